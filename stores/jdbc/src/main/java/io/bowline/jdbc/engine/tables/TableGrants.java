// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.tables;

import io.bowline.engine.LogSafeText;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The statements that give accounts their rights on Bowline's tables, in every database. Pure. */
public final class TableGrants {
  private static final Pattern CREATED_TABLE = Pattern.compile("create table if not exists (\\w+)");

  /** A plain or quoted name, which may have a host on MariaDB and MySQL. */
  private static final Pattern ACCOUNT =
      Pattern.compile("(\\w+|\"[\\w$.@ -]+\"|'[\\w$.@ -]+')(@(\\w+|'[\\w.%:/-]+'))?");

  /** The tables that the command line and the console change. */
  private static final Pattern REPAIRED_TABLE =
      Pattern.compile("bowline_(outbox|retry|gap|key_sequence|inbox_letter|inbox_unsettled).*");

  private final List<String> tables;

  /** For the tables that this script creates. */
  public TableGrants(String script) {
    this.tables =
        CREATED_TABLE
            .matcher(script)
            .results()
            .map(found -> found.group(1))
            .distinct()
            .sorted()
            .toList();
  }

  /** A service may change all tables. */
  public List<String> forService(String account) {
    return tables.stream().map(table -> grant(true, table, account)).toList();
  }

  /** An operator may repair, but cannot make an inbox forget a message. */
  public List<String> forOperator(String account) {
    return tables.stream()
        .map(table -> grant(REPAIRED_TABLE.matcher(table).matches(), table, account))
        .toList();
  }

  /** A viewer may only read. */
  public List<String> forViewer(String account) {
    return tables.stream().map(table -> grant(false, table, account)).toList();
  }

  /** Another team's service may compare its inbox with an outbox, and reads no body or header. */
  public static List<String> forChecker(String account) {
    requireAccount(account);
    String columns = " (id, outbox, topic, key_name, message_id, appended_at";
    return Stream.of(
            columns + ") on bowline_outbox",
            " on bowline_outbox_lane",
            " on bowline_outbox_number",
            " on bowline_outbox_relay",
            columns + ", sent_at) on bowline_outbox_sent")
        .map(what -> "grant select%s to %s;".formatted(what, account))
        .toList();
  }

  private static void requireAccount(String account) {
    if (!ACCOUNT.matcher(account).matches()) {
      throw new IllegalArgumentException(
          "%s is no name of an account. Write it as in SQL, such as shop, \"shop-eu\" or 'shop'@'%%'"
              .formatted(LogSafeText.formatName(account)));
    }
  }

  private static String grant(boolean mayChange, String table, String account) {
    requireAccount(account);
    return "grant %s on %s to %s;"
        .formatted(mayChange ? "select, insert, update, delete" : "select", table, account);
  }
}
