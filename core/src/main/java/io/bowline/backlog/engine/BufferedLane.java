// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog.engine;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The messages of a lane that a member has received and not settled. Immutable.
 *
 * @param messages how many messages
 * @param born when the oldest one was created, in milliseconds since 1970, if its id contains the
 *     time
 */
public record BufferedLane(int messages, OptionalLong born) {
  /** A lane of which the member buffers no messages. */
  public static final BufferedLane NOTHING = new BufferedLane(0, OptionalLong.empty());

  /** The age of the oldest buffered message; never negative, whatever the sender's clock. */
  public Optional<Duration> age(Instant now) {
    return born.isEmpty()
        ? Optional.empty()
        : Optional.of(Duration.ofMillis(Math.max(0, now.toEpochMilli() - born.getAsLong())));
  }
}
