// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.released.ReleasedTables;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.sql.DataSource;

/**
 * Bowline's tables and their rows as a script. Times that a clock gave become {@link
 * ReleasedTables#STORED_AT}, and random tokens {@link ReleasedTables#TOKEN}: so two scripts differ
 * where their formats do.
 */
public final class SqlScript {
  private static final Pattern TABLE = Pattern.compile("create table if not exists (\\w+)");
  private static final Pattern UUID = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-.{12}");
  private static final long NEAR = Duration.ofHours(1).toMillis();
  private static final long STORED_AT = ReleasedTables.STORED_AT.toEpochMilli();
  private static final long FOREVER = ReleasedTables.FOREVER.toMillis();

  private final Statement statement;
  private final Dialect dialect;
  private final long now = System.currentTimeMillis();

  private SqlScript(Statement statement, Dialect dialect) {
    this.statement = statement;
    this.dialect = dialect;
  }

  public static String of(DataSource database) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      return new SqlScript(statement, Dialects.of(connection.getMetaData())).text();
    }
  }

  /** The statements of a schema, without the blocks that look an index up first. */
  static List<String> definitions(Dialect dialect) {
    return JdbcSchema.splitStatements(JdbcSchema.ddl(dialect)).stream()
        .map(sql -> sql.replaceAll("(?s)^do '.*; (create index [^;]*); end if; end'$", "$1"))
        .toList();
  }

  private String text() throws SQLException {
    List<String> made = definitions(dialect);
    List<String> all = new ArrayList<>(made);
    for (String sql : made) {
      Matcher table = TABLE.matcher(sql);
      if (table.lookingAt()) {
        all.addAll(rows(table.group(1)));
      }
    }
    return all.stream().map(sql -> sql + ";\n").collect(Collectors.joining());
  }

  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  private List<String> rows(String table) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (ResultSet row = statement.executeQuery("select * from " + table + " order by 1, 2")) {
      ResultSetMetaData columns = row.getMetaData();
      int identity = identityColumn(columns);
      boolean numbered = dialect != Dialects.MYSQL && identity > 0;
      long last = 0;
      while (row.next()) {
        String names = each(columns, columns::getColumnName);
        String values = each(columns, at -> value(row, columns.getColumnType(at), at));
        String given = numbered ? " overriding system value" : "";
        rows.add("insert into %s (%s)%s values (%s)".formatted(table, names, given, values));
        last = numbered ? Math.max(last, row.getLong(identity)) : 0;
      }
      if (last > 0) {
        String column = columns.getColumnName(identity);
        rows.add(
            "alter table %s alter column %s restart with %d".formatted(table, column, last + 1));
      }
    }
    return rows;
  }

  /** The column whose values the database generates, or 0. */
  private static int identityColumn(ResultSetMetaData columns) throws SQLException {
    for (int at = 1; at <= columns.getColumnCount(); at++) {
      if (columns.isAutoIncrement(at)) {
        return at;
      }
    }
    return 0;
  }

  private interface Part {
    String at(int column) throws SQLException;
  }

  private static String each(ResultSetMetaData columns, Part part) throws SQLException {
    List<String> parts = new ArrayList<>();
    for (int at = 1; at <= columns.getColumnCount(); at++) {
      parts.add(part.at(at));
    }
    return String.join(", ", parts);
  }

  private String value(ResultSet row, int type, int at) throws SQLException {
    if (row.getObject(at) == null) {
      return "null";
    }
    return switch (type) {
      case Types.BIGINT, Types.INTEGER, Types.SMALLINT -> Long.toString(settled(row.getLong(at)));
      case Types.TIMESTAMP, Types.TIMESTAMP_WITH_TIMEZONE -> "'2026-12-18 00:00:00'";
      case Types.VARCHAR ->
          "'" + UUID.matcher(row.getString(at)).replaceAll(ReleasedTables.TOKEN) + "'";
      default -> {
        String hex = HexFormat.of().formatHex(row.getBytes(at));
        yield dialect == Dialects.POSTGRESQL ? "'\\x" + hex + "'" : "x'" + hex + "'";
      }
    };
  }

  /** A time in milliseconds or microseconds, or the end of a lease for ever; else the number. */
  private long settled(long number) {
    if (Math.abs(number - now) < NEAR) {
      return STORED_AT;
    }
    if (Math.abs(number - now - FOREVER) < NEAR) {
      return STORED_AT + FOREVER;
    }
    return Math.abs(number / 1_000 - now) < NEAR ? STORED_AT * 1_000 : number;
  }
}
