// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.released;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import java.io.IOException;
import java.io.InputStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.IntStream;
import javax.sql.DataSource;

/**
 * Databases as released versions left them: the scripts in {@code released/}, whose README says how
 * they are made. What their rows hold is written by {@link ReleasedTablesWriter}.
 */
public final class ReleasedTables {
  /** The format of commit 8379868. */
  static final int FIRST = 1;

  /** The newest format that has changed the tables. */
  static final int NEWEST = 12;

  /**
   * The first format with records for reconciliation, and the newest file of a durable producer.
   */
  static final int WITH_INBOX_RECORDS = 11;

  /** The tables before the inbox got further columns, which a script must add. */
  public static final int BEFORE_INBOX_COLUMNS = 8;

  /** The first format in which the file of a durable producer records its broker. */
  static final int WITH_PLACEMENT_IN_FILE = 9;

  /** The first format that records a message under two ids if its topic has two spellings. */
  static final int WITH_FORMER_IDS = 8;

  /** The first format with unnumbered outbox rows on PostgreSQL, and the names of databases. */
  static final int WITH_DATABASE_NAMES = 7;

  /** The first format in which a version guard records the numbers that have failed or waited. */
  static final int WITH_UNAPPLIED_NUMBERS = 6;

  /** The first format with the retry store and scheduled messages. */
  public static final int WITH_WAITING = 3;

  /** The first format with placements, the lane numbers of sent messages, and binary keys. */
  static final int WITH_PLACEMENTS = 4;

  /** Stands in the scripts for each time that a clock gave. */
  public static final Instant STORED_AT = Instant.parse("2026-12-18T00:00:00Z");

  /** How long the leases are that are still held when a test opens the tables. */
  public static final Duration FOREVER = Duration.ofDays(36_500);

  /** Stands in the scripts for each random token. */
  public static final String TOKEN = "00000000-0000-4000-8000-000000000000";

  private ReleasedTables() {}

  static IntStream versions() {
    return IntStream.concat(
        IntStream.rangeClosed(FIRST, BEFORE_INBOX_COLUMNS),
        IntStream.rangeClosed(WITH_INBOX_RECORDS, NEWEST));
  }

  static IntStream fileVersions() {
    return IntStream.concat(
        IntStream.rangeClosed(FIRST, WITH_PLACEMENT_IN_FILE), IntStream.of(WITH_INBOX_RECORDS));
  }

  /** The file of a durable producer, without its ending. */
  public static String durableFile(int version) {
    return "durable-" + version;
  }

  /** The token of a dedupe claim that is still held; since format 2 it includes the lease. */
  static String claimToken(int version) {
    String prefix = version >= 3 ? "v2-" : "";
    return version == FIRST ? TOKEN : prefix + TOKEN + "/" + FOREVER.toMillis();
  }

  /** As {@link #unmigrated}, after the script that an upgrade with an inbox requires. */
  public static DataSource restored(TestDatabases kind, int version)
      throws SQLException, IOException {
    DataSource database = unmigrated(kind, version);
    JdbcSchema.of(database).only("inbox").create();
    return database;
  }

  /** A new database with the tables and rows of a format version. */
  public static DataSource unmigrated(TestDatabases kind, int version)
      throws SQLException, IOException {
    DataSource database = kind.empty();
    String script = "released/" + file(kind, version);
    try (InputStream in = ReleasedTables.class.getClassLoader().getResourceAsStream(script)) {
      String text = new String(Objects.requireNonNull(in, script).readAllBytes(), UTF_8);
      run(database, text.split(";\n"));
    }
    return database;
  }

  static String file(TestDatabases kind, int version) {
    return "tables-" + version + "-" + kind.name().toLowerCase(Locale.ROOT) + ".sql";
  }

  private static void run(DataSource database, String... statements) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }
}
