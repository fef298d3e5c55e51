// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.pauses;

import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalPostgres;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The service's database, whose commit timestamps give the delay of each order. */
final class OrderLedger implements AutoCloseable {
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);
  private static final String UNBILLED =
      "select count(*) from orders o where billable and not exists (select from invoices where"
          + " order_id = o.id)";

  /** An order's invoice, with the position of its message at the broker. */
  record Effect(int order, String customer, String position, double delaySeconds) {}

  private final BenchmarkDatabase database =
      new BenchmarkDatabase(
          LocalPostgres.startNew("track_commit_timestamp=on", "max_connections=200"), 1);

  OrderLedger() throws SQLException {
    database.execute(
        """
        create table orders (id int primary key, customer text, billable boolean);
        create table invoices (number bigserial, order_id int, position text);
        create table seen (id int primary key)
        """);
  }

  String address() {
    return database.address();
  }

  /** Waits until no billable order of this age lacks its invoice, or the patience is over. */
  void awaitBilled(Duration age) {
    String overdue =
        UNBILLED
            + " and pg_xact_commit_timestamp(o.xmin) < clock_timestamp() - interval '%s'"
                .formatted(age);
    PreciseWaiter.awaitCondition(() -> count(overdue) == 0, CHECK_INTERVAL, Patience.limit());
  }

  /** Whether a replica is in a transaction that has written or locked a row. */
  boolean hasOpenTransaction(String replica) {
    return count(
            "select count(*) from pg_stat_activity where backend_xid is not null and application_name = '%s'"
                .formatted(replica))
        > 0;
  }

  List<Effect> readEffects(int firstOrder) throws SQLException {
    String query =
        """
        select o.id, customer, position,
          extract(epoch from pg_xact_commit_timestamp(i.xmin) - pg_xact_commit_timestamp(o.xmin))
        from orders o join invoices i on order_id = o.id where o.id >= %s order by o.id
        """
            .formatted(firstOrder);
    List<Effect> effects = new ArrayList<>();
    try (Connection connection = database.dataSource().getConnection();
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      while (row.next()) {
        effects.add(
            new Effect(row.getInt(1), row.getString(2), row.getString(3), row.getDouble(4)));
      }
    }
    return effects;
  }

  /** What is wrong with all effects so far; empty if each came once and in its customer's order. */
  List<String> findViolations() {
    long missing = count(UNBILLED);
    long doubled = count("select count(*) - count(distinct order_id) from invoices");
    long reordered =
        count(
            """
            select count(*) from (
              select number < lag(number) over (
                partition by customer order by pg_xact_commit_timestamp(o.xmin), number) as early
              from orders o join invoices on order_id = o.id) effects
            where early
            """);
    return Stream.of(missing + " missing", doubled + " doubled", reordered + " out of order")
        .filter(violation -> !violation.startsWith("0 "))
        .toList();
  }

  private long count(String query) {
    try {
      return database.queryNumber(query);
    } catch (SQLException failure) {
      throw new IllegalStateException("The ledger cannot run " + query, failure);
    }
  }

  @Override
  public void close() {
    database.close();
  }
}
