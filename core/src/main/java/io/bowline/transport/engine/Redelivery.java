// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.message.RawMessage;
import io.bowline.transport.Delivery;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A delivery of a transport, handed out with a higher attempt number. */
record Redelivery(Delivery original, int attempt) implements Delivery {
  @Override
  public String topic() {
    return original.topic();
  }

  @Override
  public int lane() {
    return original.lane();
  }

  @Override
  public @Nullable String key() {
    return original.key();
  }

  @Override
  public @Nullable String orderKey() {
    return original.orderKey();
  }

  @Override
  public Map<String, String> headers() {
    return original.headers();
  }

  @Override
  public byte[] body() {
    return original.body();
  }

  @Override
  public int size() {
    return original.size();
  }

  @Override
  public boolean hasDeadLetterRoute() {
    return original.hasDeadLetterRoute();
  }

  @Override
  public CompletableFuture<Void> copyToDeadLetterRoute() {
    return original.copyToDeadLetterRoute();
  }

  @Override
  public String position() {
    return original.position();
  }

  @Override
  public String nativeId() {
    return original.nativeId();
  }

  @Override
  public OptionalLong logTimestamp() {
    return original.logTimestamp();
  }

  @Override
  public RawMessage raw() {
    return original.raw();
  }
}
