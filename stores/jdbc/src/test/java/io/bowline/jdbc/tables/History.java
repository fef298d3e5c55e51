// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.tables;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;

/**
 * Fills the tables of PostgreSQL or MariaDB as a year of use would: with the recent records of a
 * running group, the expired ones of a retired group, many keys, and old runs of producers.
 */
public final class History {
  static final String TOPIC = "aged-orders";
  static final String GROUP = "aged-billing";
  static final String OUTBOX = "aged-shop";

  private static final long HOUR = 3_600_000;
  private static final long YEAR = 365 * 24 * HOUR;
  private static final String DIGITS =
      "(select 0 as d union all select 1 union all select 2 union all select 3 union all select 4"
          + " union all select 5 union all select 6 union all select 7 union all select 8"
          + " union all select 9)";

  /** How many rows each statement adds. */
  public static final int UNIT = 1_000;

  private final Dialect dialect;
  private final long now = System.currentTimeMillis();

  private History(Dialect dialect) {
    this.dialect = dialect;
  }

  /** Adds the rows with these numbers, which are multiples of {@link #UNIT}. */
  public static void add(DataSource database, int from, int to) throws SQLException {
    try (Connection connection = database.getConnection()) {
      History history = new History(Dialects.of(connection.getMetaData()));
      for (int first = from; first < to; first += UNIT) {
        String numbers =
            "(select %1$d + a.d + 10 * b.d + 100 * c.d as n from %2$s a, %2$s b, %2$s c) s"
                .formatted(first, DIGITS);
        for (Map.Entry<String, List<String>> table : history.rows().entrySet()) {
          for (String row : table.getValue()) {
            JdbcCalls.execute(
                connection,
                "insert into %s select %s from %s".formatted(table.getKey(), row, numbers));
          }
        }
      }
    }
  }

  /** By table, the values of the row with the number {@code n}. */
  private Map<String, List<String>> rows() {
    String recent = (now - HOUR) + " - n";
    String expired = (now - YEAR) + " - n";
    String stamp = dialect.toTimestampSql("(" + recent + ")");
    String running = "'%s', '%s'".formatted(TOPIC, GROUP);
    String retired = "'%s', 'retired'".formatted(TOPIC);
    String id = "concat('old-', n)";
    String outbox = "'" + OUTBOX + "'";
    String topic = "'" + TOPIC + "'";
    String key = hash("n");
    String other = hash("'other', n");
    String group = bytes(RowKey.of(GROUP));
    String message = "outbox, lane, line_key, topic, key_name, message_id, message";
    String sent = row(outbox, "mod(n, 32)", key, topic, id, id, key);
    Map<String, List<String>> rows = new LinkedHashMap<>();
    rows.put(
        "bowline_inbox (message_key, group_key, topic, group_name, message_id, done_at)",
        List.of(
            row(key, bytes(RowKey.of(GROUP, 2)), running, id, recent),
            row(other, bytes(RowKey.of("retired", 2)), retired, id, expired)));
    rows.put(
        "bowline_version",
        List.of(
            row(key, group, running, "'shop', 1", id, "7, '', 0, 0, 0", expired),
            row(other, group, running, "'', 0", id, "-1, '', 0, 0", "-(" + recent + ")", recent)));
    rows.put(
        "bowline_dedupe",
        List.of(
            row(key, running, id, "'v2-token', 1", recent),
            row(other, retired, id, "'v2-token', 1", "10000000000000 + " + expired)));
    rows.put("bowline_attempt", List.of(row(key, running, id, "1", stamp)));
    rows.put("bowline_lock", List.of(row(key, id, "'', 1", recent)));
    rows.put("bowline_fence", List.of(row(key, id, "1", stamp)));
    rows.put("bowline_key_sequence", List.of(row(key, outbox, topic, id, "7", stamp)));
    rows.put(
        "bowline_sent_chain", List.of(row(key, bytes(RowKey.of(TOPIC)), topic, "0", key, "n")));
    rows.put("bowline_sent_mark", List.of(row(key, "1000 * (" + recent + ")", "7")));
    rows.put(
        "bowline_outbox_sent (" + message + ", key_number, appended_at, sent_at)",
        List.of(row(sent, "7", recent, recent)));
    rows.put("bowline_outbox_number", List.of(row(hash("mod(n, 32)"), "n", outbox, id, recent)));
    rows.put(
        "bowline_outbox_scheduled ("
            + message
            + ", message_key, message_size, due_at, scheduled_at)",
        List.of(row(sent, key, "16", (now + YEAR) + " + n", recent)));
    return rows;
  }

  private static String row(String... values) {
    return String.join(", ", values);
  }

  /** A hash of 16 bytes. MySQL 9.7 has no {@code md5}. */
  private String hash(String of) {
    return dialect == Dialects.POSTGRESQL
        ? "decode(md5(concat(" + of + ")), 'hex')"
        : "unhex(left(sha2(concat(" + of + "), 256), 32))";
  }

  private String bytes(byte[] key) {
    String hex = HexFormat.of().formatHex(key);
    return dialect == Dialects.POSTGRESQL ? "decode('" + hex + "', 'hex')" : "x'" + hex + "'";
  }
}
