// SPDX-License-Identifier: Apache-2.0
package io.bowline.retrystore.engine;

import java.util.List;
import java.util.Map;

/** Decides which messages with one key and id are duplicates: those of one database. */
public final class StoredDuplicates {
  private StoredDuplicates() {}

  /**
   * The rows of a message and its duplicates.
   *
   * @param databasesByRow the {@linkplain RetryEnvelopeCodec#databaseOf database} of each row of a
   *     queue that has the message's id
   * @param candidateRows the message is the last of these that has the id
   */
  public static List<Long> findRows(Map<Long, String> databasesByRow, List<Long> candidateRows) {
    String database = databaseOfLast(databasesByRow, candidateRows);
    return databasesByRow.keySet().stream()
        .filter(row -> database.equals(databasesByRow.get(row)))
        .sorted()
        .toList();
  }

  private static String databaseOfLast(Map<Long, String> databasesByRow, List<Long> rows) {
    String database = "";
    for (long row : rows) {
      database = databasesByRow.getOrDefault(row, database);
    }
    return database;
  }
}
