// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.id.UuidV7Ids;
import io.bowline.message.Stamp;
import java.time.Clock;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The age of the oldest message in memory, by the time in its id; unknown for ids without a time.
 * Only the first message of each lane is checked, since it is the oldest. Written by the polling
 * thread, read by any.
 */
public final class OldestMessageAge {
  private static final long NOTHING_BUFFERED = Long.MAX_VALUE;
  private static final long UNKNOWN_CREATION_TIME = Long.MIN_VALUE;

  private final Clock clock;

  /** When the oldest message was created, in milliseconds since 1970. */
  private volatile long oldestCreatedAtMillis = NOTHING_BUFFERED;

  OldestMessageAge(Clock clock) {
    this.clock = clock;
  }

  /** Finds the oldest of the messages that are now in memory. */
  void findOldestMessage(ConsumerMessageBuffer held) {
    long oldest = NOTHING_BUFFERED;
    boolean known = false;
    for (AssignedLaneState lane : held.allLanes()) {
      OptionalLong time = createdAtMillis(lane.oldest());
      if (time.isPresent()) {
        known = true;
        oldest = Math.min(oldest, time.getAsLong());
      }
    }
    oldestCreatedAtMillis = known || held.messageCount() == 0 ? oldest : UNKNOWN_CREATION_TIME;
  }

  /** When a message was created, in milliseconds since 1970; empty if its id has no time. */
  public static OptionalLong createdAtMillis(@Nullable InFlightMessage inFlight) {
    return inFlight == null
        ? OptionalLong.empty()
        : inFlight
            .message
            .stamp()
            .map(Stamp::id)
            .map(UuidV7Ids::millis)
            .orElse(OptionalLong.empty());
  }

  /** The age of the oldest message; 0 if nothing is held, NaN if it is unknown. */
  double ageSeconds() {
    long time = oldestCreatedAtMillis;
    if (time == NOTHING_BUFFERED) {
      return 0;
    }
    return time == UNKNOWN_CREATION_TIME
        ? Double.NaN
        : Math.max(0, clock.millis() - time) / 1_000.0;
  }
}
