// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.search;

import io.bowline.message.Received;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A row that a search for messages has selected. A large message is read separately, so that only
 * one is in memory at a time.
 *
 * @param storedAt when the row was written
 * @param locator the token of its key in an outbox, or the topic of a recorded letter; else empty
 * @param primaryKey where a scan continues
 */
public record SearchedRow(
    String topic,
    Found found,
    Instant storedAt,
    String locator,
    List<Object> primaryKey,
    VersionReader versions) {
  /** The largest message that a scan reads together with its row: 8 KiB. */
  public static final int MAX_INLINE_BYTES = 8 << 10;

  /** Reads the message of one row, in the transaction that has selected it. */
  public interface VersionReader {
    /** Returns the message, and then the original if it was corrected; empty if the row is gone. */
    List<Received> read() throws SQLException;
  }

  /** Combines the parts of a stored message, which has no position at the broker. */
  public static Received toMessage(
      String topic, String id, @Nullable String key, Map<String, String> headers, byte[] body) {
    return Received.of(new Received.Origin(topic, 0, "", id), key, headers, body);
  }
}
