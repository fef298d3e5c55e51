// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.testkit.simulation.SimulatedBroker.StoredRecord;
import io.bowline.transport.Delivery;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A delivery in the simulation. */
final class SimulatedDelivery implements Delivery {
  final StoredRecord storedMessage;
  private final int attempt;
  private final int sizeInBytes;
  boolean settled;

  SimulatedDelivery(StoredRecord storedMessage, int attempt, int sizeInBytes) {
    this.storedMessage = storedMessage;
    this.attempt = attempt;
    this.sizeInBytes = sizeInBytes;
  }

  @Override
  public String topic() {
    return storedMessage.message.topic();
  }

  @Override
  public int lane() {
    return storedMessage.message.lane();
  }

  @Override
  public @Nullable String key() {
    return storedMessage.message.key();
  }

  @Override
  public Map<String, String> headers() {
    return storedMessage.message.headers();
  }

  @Override
  public byte[] body() {
    return storedMessage.message.body();
  }

  @Override
  public int size() {
    return sizeInBytes;
  }

  @Override
  public int attempt() {
    return attempt;
  }

  @Override
  public String position() {
    return Long.toString(storedMessage.offset);
  }

  @Override
  public String nativeId() {
    return topic() + "/" + lane() + "/" + storedMessage.offset;
  }
}
