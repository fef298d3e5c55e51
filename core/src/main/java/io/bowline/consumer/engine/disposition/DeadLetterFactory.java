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
import static io.bowline.message.DeadLetterHeaders.PREFIX;
import static io.bowline.message.DeadLetterHeaders.REASON;
import static io.bowline.message.DeadLetterHeaders.SOURCE;
import static io.bowline.message.DeadLetterHeaders.STACK;
import static io.bowline.message.DeadLetterHeaders.TOPIC;

import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.engine.EarlierLetterHeaders;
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
   * Creates a dead letter without stack summaries and with shorter reasons, for a broker that
   * refused the full one.
   */
  Message withShortHeaders(Received received, Throwable failure, Instant failedAt) {
    Message letter =
        copyWithFailureHeaders(received, failedAt, failure)
            .header(REASON, exceptionMessageOf(failure));
    Map<String, String> reasons = new LinkedHashMap<>(letter.headers());
    reasons.keySet().removeIf(name -> !name.startsWith(PREFIX) || !name.endsWith("-reason"));
    reasons.replaceAll((_, text) -> Utf8Truncator.truncateToBytes(MAX_SHORT_REASON_BYTES, text));
    return letter
        .headers(reasons)
        .withoutHeaders(name -> name.startsWith(PREFIX) && name.endsWith("-stack"));
  }

  private Message copyWithFailureHeaders(Received received, Instant failedAt, Throwable failure) {
    Map<String, String> why = new LinkedHashMap<>();
    why.put(EXCEPTION, Utf8Truncator.truncateToBytes(MAX_NAME_BYTES, failure.getClass().getName()));
    why.put(ATTEMPTS, Integer.toString(received.attempt()));
    why.put(DEATHS, Integer.toString(1 + EarlierLetterHeaders.deathCount(received.headers())));
    why.put(GROUP, group);
    why.put(AT, failedAt.toString());
    putOriginHeaders(received, why);
    Message copy = FormerIdSuffix.copyWithFormerId(received, deadLetterTopic);
    why.putAll(EarlierLetterHeaders.setAside(copy.headers()));
    return copy.withoutHeaders(name -> name.startsWith(PREFIX)).headers(why);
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
    } catch (RuntimeException | Error _) { // user code may override getMessage
      return "";
    }
  }
}
