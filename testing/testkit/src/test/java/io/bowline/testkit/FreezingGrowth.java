// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.transport.Growth;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A transport whose producers notice a growth only while they are not frozen. */
final class FreezingGrowth extends ForwardingGrowth {
  private final Duration checkInterval;
  volatile boolean frozen;

  /** Thrown by the question for the growth, unless it is null. */
  volatile @Nullable TransportException unreadable;

  FreezingGrowth(Transport healthy, Duration checkInterval) {
    super(healthy);
    this.checkInterval = checkInterval;
  }

  @Override
  public Duration checkInterval() {
    return checkInterval;
  }

  @Override
  public int lanes(String topic) {
    int lanes = super.lanes(topic);
    if (frozen) { // after the answer, so that a check which had begun sees no growth either
      throw new TransportException(Verdict.UNKNOWN, "frozen");
    }
    return lanes;
  }

  @Override
  public Optional<Growth> growth(String topic) {
    TransportException failure = unreadable;
    if (failure != null) {
      throw failure;
    }
    return super.growth(topic);
  }
}
