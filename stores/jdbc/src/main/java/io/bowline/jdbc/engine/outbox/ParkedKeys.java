// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sql.Transaction;
import java.nio.ByteBuffer;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;

/**
 * The parked keys of an outbox, as a relay sees them. While a key is being unparked, some of its
 * rows are back in their lane, and it is parked from the next row on. Such a key is stored with a
 * negative time, and with the id of the last row that is back instead of the refused message's id.
 */
final class ParkedKeys {
  /** The columns for {@link #read}. */
  static final String COLUMNS = "line_key, parked_at, message_id";

  static final ParkedKeys NONE = new ParkedKeys();

  private final Map<ByteBuffer, Long> returned = new HashMap<>();

  private ParkedKeys() {}

  /** Reads the rows of a query for {@link #COLUMNS}. */
  static ParkedKeys read(Transaction transaction, String query, Object... values)
      throws SQLException {
    ParkedKeys keys = new ParkedKeys();
    try (PreparedStatement select = transaction.prepare(query, values);
        ResultSet row = select.executeQuery()) {
      while (row.next()) {
        long last = returned(row.getLong(2), row.getString(3));
        keys.returned.put(ByteBuffer.wrap(row.getBytes(1)), last);
      }
    }
    return keys;
  }

  /** The id of the last row of a key that is back in its lane; 0 if none is. */
  static long returned(long parkedAt, String messageId) {
    return parkedAt < 0 ? Long.parseLong(messageId) : 0;
  }

  /** Whether the key of this row is parked at this row. */
  boolean have(ByteBuffer line, long id) {
    Long last = returned.get(line);
    return last != null && id > last;
  }
}
