// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.Received;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The id under which an inbox or a dedupe store records a message. Stores keep it, so the result
 * for the same message must never change. Pure.
 *
 * @param idHeader the header that holds the sender's own id; null for none
 */
public record DedupeIdResolver(@Nullable String idHeader) {
  /** Identifies duplicates by the message id, and not by a header. */
  public static final DedupeIdResolver BY_MESSAGE_ID = new DedupeIdResolver(null);

  private static final int REPLACEMENT_CHARACTER = 0xfffd;

  /**
   * The id of a received message. A transport may have replaced bytes that are no UTF-8, after
   * which different values look equal: the bytes decide then, or the message's id if they are lost.
   */
  public String dedupeIdOf(Received message) {
    if (idHeader == null
        || !hasReplacementCharacter(message.headers().getOrDefault(idHeader, ""))) {
      return dedupeIdOf(message.id(), message.headers());
    }
    return message
        .binaryHeader(idHeader)
        .map(BinaryKeyCodec::toText)
        .filter(value -> !hasReplacementCharacter(value))
        .map(value -> dedupeIdOf(message.id(), Map.of(idHeader, value)))
        .orElse(message.id());
  }

  /**
   * The {@linkplain Received#formerId former id} of a message, unless a header identifies it. The
   * message is a duplicate also if a store knows this id.
   */
  public Optional<String> formerDedupeIdOf(Received message) {
    return message.formerId().filter(_ -> dedupeIdOf(message).equals(message.id()));
  }

  private static boolean hasReplacementCharacter(String value) {
    return value.indexOf(REPLACEMENT_CHARACTER) >= 0;
  }

  /**
   * The header's name and value, or the id of a message that has no such value. The name keeps the
   * two apart, since both may be small numbers.
   */
  public String dedupeIdOf(String id, Map<String, String> headers) {
    String value = idHeader == null ? null : headers.get(idHeader);
    return value == null || value.isBlank() ? id : idHeader + "=" + value;
  }
}
