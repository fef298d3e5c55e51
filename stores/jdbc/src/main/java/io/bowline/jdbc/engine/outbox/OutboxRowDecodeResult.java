// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sql.SqlInClause;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.store.OutboxCodec;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The message of a row, or why it cannot be read.
 *
 * @param decodedRow null if the message cannot be decoded
 */
record OutboxRowDecodeResult(long id, @Nullable OutboxRow decodedRow, String decodingError) {
  /** Selects rows by id. The order makes PostgreSQL use the primary key despite its statistics. */
  static final String SELECT_BY_IDS =
      "select id, key_number, message from bowline_outbox where id in (%s) order by id";

  /**
   * Decodes the message of a row, or records why that failed.
   *
   * @param signedKeyNumber the key number; negative if the message was sent before under that
   *     number
   */
  static OutboxRowDecodeResult decode(long id, long signedKeyNumber, byte[] message) {
    try {
      return new OutboxRowDecodeResult(
          id,
          new OutboxRow(
              id, Math.abs(signedKeyNumber), OutboxCodec.decode(message), signedKeyNumber < 0),
          "");
    } catch (IllegalStateException | IllegalArgumentException unreadable) {
      return new OutboxRowDecodeResult(id, null, String.valueOf(unreadable.getMessage()));
    }
  }

  /** Reads rows by id; rows that no longer exist are left out. */
  static Map<Long, OutboxRowDecodeResult> fetchByIds(Transaction transaction, List<Long> ids)
      throws SQLException {
    Map<Long, OutboxRowDecodeResult> rows = new HashMap<>();
    SqlInClause.queryInParts(
            transaction,
            SELECT_BY_IDS,
            row -> decode(row.getLong(1), row.getLong(2), row.getBytes(3)),
            ids)
        .forEach(row -> rows.put(row.id, row));
    return rows;
  }
}
