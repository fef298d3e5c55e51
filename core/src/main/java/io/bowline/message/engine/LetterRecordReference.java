// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The value of {@link DeadLetterHeaders#RECORDED}: the key, the letter's time, and the database if
 * it has a name, with spaces between them. The time ties it to one failure, since a consumer of
 * 1.10.0 that failed on a letter has left the header on its own. Pure.
 *
 * @param key the key of the record, in 32 hexadecimal digits
 * @param database the name of the database; empty if the group has only one
 */
public record LetterRecordReference(String key, String database) {
  private static final Pattern FORM =
      Pattern.compile("([0-9a-f]{32}) ([^ ]+)(?: (.+))?", Pattern.DOTALL);

  /** Empty unless the message is a letter that its group has recorded. */
  public static Optional<LetterRecordReference> of(Received letter) {
    return Optional.ofNullable(letter.headers().get(DeadLetterHeaders.RECORDED))
        .map(FORM::matcher)
        .filter(Matcher::matches)
        .filter(parts -> parts.group(2).equals(letter.headers().get(DeadLetterHeaders.AT)))
        .map(parts ->
            new LetterRecordReference(
                parts.group(1), parts.group(3) == null ? "" : parts.group(3)));
  }

  /** The header of a letter whose {@link DeadLetterHeaders#AT} is this time. */
  public String toHeader(Instant failedAt) {
    return key + " " + failedAt + (database.isEmpty() ? "" : " " + database);
  }
}
