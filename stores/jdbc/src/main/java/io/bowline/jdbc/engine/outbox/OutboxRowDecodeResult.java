// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.engine.CauseChain;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.engine.AppendOrigin;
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
      "select id, key_number, message, appended_at from bowline_outbox where id in (%s) order by"
          + " id";

  /** H2's storage engine ends its messages with their code, which is 6 for a corrupt file. */
  private static final String H2_CORRUPT_PAGE_SUFFIX = "/6]";

  /**
   * Decodes the message of a row, or records why that failed.
   *
   * @param signedKeyNumber the key number; negative if the message was sent before under that
   *     number
   */
  static OutboxRowDecodeResult decode(
      long id, long signedKeyNumber, byte[] message, long appendedAtMillis) {
    try {
      return new OutboxRowDecodeResult(
          id,
          new OutboxRow(
              id,
              Math.abs(signedKeyNumber),
              OutboxCodec.decode(message)
                  .withAppendOrigin(AppendOrigin.appendedAt(appendedAtMillis)),
              signedKeyNumber < 0),
          "");
    } catch (IllegalStateException | IllegalArgumentException unreadable) {
      return new OutboxRowDecodeResult(id, null, String.valueOf(unreadable.getMessage()));
    }
  }

  /** Reads rows by id; rows that no longer exist are left out. */
  static Map<Long, OutboxRowDecodeResult> fetchByIds(Transaction transaction, List<Long> ids)
      throws SQLException {
    Map<Long, OutboxRowDecodeResult> rows = new HashMap<>();
    try {
      SqlInClause.queryInParts(
              transaction,
              SELECT_BY_IDS,
              row -> decode(row.getLong(1), row.getLong(2), row.getBytes(3), row.getLong(4)),
              ids)
          .forEach(row -> rows.put(row.id, row));
    } catch (SQLException failure) {
      if (!isCorruptPageOfH2(failure)) {
        throw failure;
      }
      for (long id : ids) {
        rows.putAll(
            ids.size() == 1
                ? Map.of(id, new OutboxRowDecodeResult(id, null, "H2's file is damaged"))
                : fetchByIds(transaction, List.of(id)));
      }
    }
    return rows;
  }

  /** H2 keeps a large message on pages of its own, so damage there affects few rows. */
  private static boolean isCorruptPageOfH2(SQLException failure) {
    for (Throwable cause : CauseChain.of(failure)) {
      if (cause.getClass().getName().equals("org.h2.mvstore.MVStoreException")
          && String.valueOf(cause.getMessage()).endsWith(H2_CORRUPT_PAGE_SUFFIX)) {
        return true;
      }
    }
    return false;
  }
}
