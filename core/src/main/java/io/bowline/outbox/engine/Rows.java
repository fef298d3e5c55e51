// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.message.Message;
import io.bowline.outbox.OutboxRow;
import io.bowline.sequence.SequenceKey;
import java.util.Map;

/** Properties of the rows of an outbox. Pure. */
final class Rows {

  private Rows() {}

  /**
   * Identifies the rows that are sent in order with this one: its key in its topic, or the row
   * itself if it has no key.
   */
  static Object line(OutboxRow row) {
    Message message = row.message();
    String key = message.key().orElse(null);
    return key == null ? (Object) row.id() : new SequenceKey(message.topic(), key);
  }

  /** A copy that is marked as sent before under its number. */
  static OutboxRow sentBefore(OutboxRow row) {
    return new OutboxRow(row.id(), row.number(), row.message(), true);
  }

  static String messageId(OutboxRow row) {
    return row.message().id().orElseThrow();
  }

  /** The bytes of its body. */
  static int size(OutboxRow row) {
    return row.message().body().length;
  }

  /** Roughly the size that a broker compares with its limit. */
  static long sizeWithHeaders(OutboxRow row) {
    long size = (long) size(row) + row.message().key().orElse("").length();
    for (Map.Entry<String, String> header : row.message().headers().entrySet()) {
      size += header.getKey().length() + header.getValue().length();
    }
    return size;
  }
}
