// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import io.bowline.jdbc.JdbcMessageSearch.Found;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;

/**
 * A row that a search for messages has selected. Its body is read separately, so that only one is
 * in memory at a time.
 *
 * @param storedAt when the row was written
 * @param keyToken the token of its key in an outbox; empty for other tables
 */
public record SearchedRow(Found found, Instant storedAt, String keyToken, BodyReader bodies) {
  /** Reads the bodies of one row, in the transaction that has selected it. */
  public interface BodyReader {
    /** Returns the body, and then the original if it was corrected; empty if the row is gone. */
    List<byte[]> read() throws SQLException;
  }
}
