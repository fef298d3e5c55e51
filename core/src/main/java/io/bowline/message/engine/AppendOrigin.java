// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.Message;
import io.bowline.message.Received;
import java.util.Optional;

/**
 * Identifies an append to an outbox that keeps its messages. It travels in the stamp of the
 * message, and of its dead letters, replays and resent copies. A sender of a copy passes it to
 * {@link Message#withAppendOrigin}. A copy that a user makes has none.
 *
 * @param source the producer that first sent the message. In a message that is yet to be sent, an
 *     empty text stands for the producer that sends it
 * @param appendedAtMillis the time in the outbox's row, by the clock of its database
 */
public record AppendOrigin(String source, long appendedAtMillis) {
  /** The origin for the producer that sends the message. */
  public static AppendOrigin appendedAt(long millis) {
    return new AppendOrigin("", millis);
  }

  /** Empty if no outbox keeps the message, or an older version has sent or copied it. */
  public static Optional<AppendOrigin> of(Received message) {
    return message.matchingStampText().flatMap(AppendOrigin::parse);
  }

  /** Gives a copy the origin of its original, if that has one. */
  public static Message passOn(Received original, Message copy) {
    return of(original).map(copy::withAppendOrigin).orElse(copy);
  }

  private static Optional<AppendOrigin> parse(String stamp) {
    return StampCodec.parseFields(stamp, StampParser::toAppendOrigin);
  }
}
