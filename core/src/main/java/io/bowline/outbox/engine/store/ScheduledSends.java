// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import io.bowline.engine.LogSafeText;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;

/** The checks of a scheduled send that all outboxes share. */
public final class ScheduledSends {
  /** The most bytes of the body and characters of the headers, together: 4 MiB. */
  public static final int MAX_MESSAGE_BYTES = 4 << 20;

  /**
   * Due times from the year 3000 on are refused as mistakes, such as milliseconds that were taken
   * for seconds.
   */
  private static final Instant DUE_TIME_LIMIT = Instant.parse("3000-01-01T00:00:00Z");

  private ScheduledSends() {}

  /**
   * A due time in milliseconds since 1970, rounded up so that nothing is sent early; 0 for a time
   * before 1970.
   *
   * @throws IllegalArgumentException if it is in the year 3000 or later
   */
  public static long toDueEpochMillis(Instant due) {
    Objects.requireNonNull(due, "The due time is null: append a message that is to be sent now");
    if (!due.isBefore(DUE_TIME_LIMIT)) {
      throw new IllegalArgumentException(
          "A message cannot be scheduled for %s, only for a time before %s: check the unit of the time"
              .formatted(due, DUE_TIME_LIMIT));
    }
    return due.isBefore(Instant.EPOCH) ? 0 : due.plusNanos(999_999).toEpochMilli();
  }

  /**
   * Checks the size of a message.
   *
   * @throws IllegalArgumentException if it is above {@link #MAX_MESSAGE_BYTES}
   */
  public static void checkSize(String topic, Map<String, String> headers, byte[] body) {
    long size = body.length;
    for (Map.Entry<String, String> header : headers.entrySet()) {
      size += (long) header.getKey().length() + header.getValue().length();
    }
    if (size > MAX_MESSAGE_BYTES) {
      throw new IllegalArgumentException(
          ("A message of %d bytes to topic %s cannot be scheduled, since body and headers may have"
                  + " %d: store the content elsewhere, and send a reference to it")
              .formatted(size, topic, MAX_MESSAGE_BYTES));
    }
  }

  /** The error for an id under which another message is scheduled. */
  public static IllegalArgumentException idInUseError(String outbox, String id) {
    return new IllegalArgumentException(
        ("Message %s was not scheduled, since one with this id is scheduled in outbox %s already:"
                + " reschedule or cancel that one, or use another id")
            .formatted(LogSafeText.formatName(id), outbox));
  }
}
