// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import static io.bowline.message.DeadLetterHeaders.AT;
import static io.bowline.message.DeadLetterHeaders.ATTEMPTS;
import static io.bowline.message.DeadLetterHeaders.DEATHS;
import static io.bowline.message.DeadLetterHeaders.EPOCH;
import static io.bowline.message.DeadLetterHeaders.EXCEPTION;
import static io.bowline.message.DeadLetterHeaders.GROUP;
import static io.bowline.message.DeadLetterHeaders.LANE;
import static io.bowline.message.DeadLetterHeaders.NUMBER;
import static io.bowline.message.DeadLetterHeaders.POSITION;
import static io.bowline.message.DeadLetterHeaders.REASON;
import static io.bowline.message.DeadLetterHeaders.SOURCE;
import static io.bowline.message.DeadLetterHeaders.STACK;
import static io.bowline.message.DeadLetterHeaders.TOPIC;

import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.engine.FormerIdSuffix;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Creates the dead letter of a message: the same id, key, headers and body, with headers of limited
 * size that say why it failed and where it was. Pure.
 */
final class DeadLetterFactory {
  /**
   * The most bytes of the exception message in a dead letter's header, not counting the ellipsis of
   * a truncated one.
   */
  static final int MAX_REASON_BYTES = 1_000;

  private static final int MAX_SHORT_REASON_BYTES = 100;
  private static final int MAX_NAME_BYTES = 250;

  private final String deadLetterTopic;
  private final String group;

  DeadLetterFactory(String deadLetterTopic, String group) {
    this.deadLetterTopic = deadLetterTopic;
    this.group = group;
  }

  /** Creates a dead letter with all headers: at most 6 KiB in addition to the message's own. */
  Message withFullHeaders(Received received, Throwable failure, Instant failedAt) {
    return copyWithFailureHeaders(received, failedAt, failure)
        .header(
            REASON, Utf8Truncator.truncateToBytes(MAX_REASON_BYTES, exceptionMessageOf(failure)))
        .header(STACK, StackTraceSummary.of(failure));
  }

  /**
   * Creates a dead letter without the stack summary and with a shorter reason, for a broker that
   * refused the full one.
   */
  Message withShortHeaders(Received received, Throwable failure, Instant failedAt) {
    return copyWithFailureHeaders(received, failedAt, failure)
        .header(
            REASON,
            Utf8Truncator.truncateToBytes(MAX_SHORT_REASON_BYTES, exceptionMessageOf(failure)))
        .withoutHeaders(STACK::equals);
  }

  private Message copyWithFailureHeaders(Received received, Instant failedAt, Throwable failure) {
    Map<String, String> why = new LinkedHashMap<>();
    why.put(EXCEPTION, Utf8Truncator.truncateToBytes(MAX_NAME_BYTES, failure.getClass().getName()));
    why.put(ATTEMPTS, Integer.toString(received.attempt()));
    why.put(DEATHS, Integer.toString(1 + earlierDeadLetterCount(received)));
    why.put(GROUP, group);
    why.put(AT, failedAt.toString());
    if (!received.headers().containsKey(TOPIC)) {
      putOriginHeaders(received, why);
    }
    return FormerIdSuffix.copyWithFormerId(received, deadLetterTopic).headers(why);
  }

  /**
   * How often the message was dead-lettered before. A dead letter that is dead-lettered again keeps
   * its first origin.
   */
  private static int earlierDeadLetterCount(Received received) {
    if (!received.headers().containsKey(TOPIC)) {
      return 0;
    }
    try {
      return Math.max(1, Integer.parseInt(received.headers().getOrDefault(DEATHS, "1")));
    } catch (NumberFormatException garbled) {
      return 1;
    }
  }

  private static void putOriginHeaders(Received received, Map<String, String> headers) {
    headers.put(TOPIC, received.topic());
    headers.put(LANE, Integer.toString(received.origin().lane()));
    headers.put(
        POSITION, Utf8Truncator.truncateToBytes(MAX_NAME_BYTES, received.origin().position()));
    received.stamp().ifPresent(stamp -> putStampHeaders(stamp, headers));
  }

  /**
   * Adds the original's stamp under header names of its own, since the copy's stamp has the numbers
   * of the dead-letter topic.
   */
  private static void putStampHeaders(Stamp stamp, Map<String, String> headers) {
    headers.put(SOURCE, Utf8Truncator.truncateToBytes(MAX_NAME_BYTES, stamp.source()));
    headers.put(EPOCH, Long.toHexString(stamp.epoch()));
    stamp.keyNumber().ifPresent(number -> headers.put(NUMBER, Long.toString(number.sequence())));
  }

  static String exceptionMessageOf(Throwable failure) {
    try {
      return Objects.toString(failure.getMessage(), "");
    } catch (RuntimeException | Error unreadable) { // user code may override getMessage
      return "";
    }
  }
}
