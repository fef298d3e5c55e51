// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.outbox.OutboxRow;
import java.util.Collection;
import java.util.Map;

/** Properties of the rows of an outbox. Pure. */
public final class OutboxRowAccessors {

  private OutboxRowAccessors() {}

  /** A copy of a row that is marked as sent before under its key number. */
  static OutboxRow asSentBefore(OutboxRow row) {
    return new OutboxRow(row.id(), row.number(), row.message(), true);
  }

  public static String messageId(OutboxRow row) {
    return row.message().id().orElseThrow();
  }

  /** The size in bytes of the message's body. */
  public static int bodyBytes(OutboxRow row) {
    return row.message().body().length;
  }

  public static long bodyBytes(Collection<OutboxRow> rows) {
    long bytes = 0;
    for (OutboxRow row : rows) {
      bytes += bodyBytes(row);
    }
    return bytes;
  }

  /** The approximate size of body, key and headers, which a broker compares with its limit. */
  public static long sizeWithHeaders(OutboxRow row) {
    long size = (long) bodyBytes(row) + row.message().key().orElse("").length();
    for (Map.Entry<String, String> header : row.message().headers().entrySet()) {
      size += header.getKey().length() + header.getValue().length();
    }
    return size;
  }
}
