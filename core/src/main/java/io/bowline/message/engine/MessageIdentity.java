// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The id under which an inbox or a dedupe store records a message. Stores keep it, so the result
 * for the same message must never change. Pure.
 *
 * @param header the header that holds the sender's own id; null for none
 */
public record MessageIdentity(@Nullable String header) {
  /** The id of the message itself. */
  public static final MessageIdentity OWN_ID = new MessageIdentity(null);

  /**
   * The header's name and value, or the id of a message that has no such value. The name keeps the
   * two apart, since both may be small numbers.
   */
  public String of(String id, Map<String, String> headers) {
    String value = header == null ? null : headers.get(header);
    return value == null || value.isBlank() ? id : header + "=" + value;
  }
}
