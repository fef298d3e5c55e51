// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Commits trades together with their messages, by an outbox in a database. One in five trades fails
 * and is rolled back, and no message is sent for it. Arguments: {@code [kafka://host:port
 * [jdbc:…]]}; without an address a broker is started, and without a database an H2. The exit status
 * is 0 only if exactly the messages of the committed trades arrived.
 */
public final class OutboxWithJdbc {
  private static final int TRADES = 200;
  private static final int FAIL_EVERY_NTH_TRADE = 5;
  private static final int USERS = 20;
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final PrintStream out = System.out;
  private final String topic = "trades." + Long.toString(System.nanoTime(), 36);
  private final String address;
  private final HikariDataSource database;
  private final Set<String> arrivedTrades = new ConcurrentSkipListSet<>();

  OutboxWithJdbc(String address, HikariDataSource database) {
    this.address = address;
    this.database = database;
  }

  /** Runs the example. */
  public static void main(String[] args) throws Exception {
    String address = args.length > 0 ? args[0] : Servers.kafka().address();
    boolean right;
    try (BeanDatabase place = BeanDatabase.openOrStart(args.length > 1 ? args[1] : null);
        HikariDataSource database = BeanDatabase.newPool(place.url(), 8)) {
      right = new OutboxWithJdbc(address, database).run();
    }
    System.exit(right ? 0 : 1);
  }

  /** Runs the example, and returns whether exactly the messages of the committed trades arrived. */
  boolean run() throws Exception {
    createTables();
    JdbcOutbox outbox = JdbcOutbox.in(database, topic).keySequences("trade-service");
    try (Bowline bowline = Bowline.connect(address)) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(4).groups("beans"));
      try (ReliableConsumer beans =
              bowline.consumer(topic, "beans").start(message -> arrivedTrades.add(message.text()));
          OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("trade-service")).start()) {
        int failed = runTrades(outbox);
        Set<String> expected = readCommittedTrades();
        long end = System.nanoTime() + Patience.limit().toNanos();
        while (!arrivedTrades.containsAll(expected) && System.nanoTime() - end < 0) {
          LockSupport.parkNanos(CHECK_INTERVAL_NANOS);
        }
        boolean right = arrivedTrades.equals(expected);
        out.printf(
            "RESULT committed=%d rolled back=%d arrived=%d right=%b (%s, %s)%n",
            expected.size(), failed, arrivedTrades.size(), right, beans.group(), relay.health());
        return right;
      }
    }
  }

  private void createTables() throws SQLException {
    JdbcSchema.of(database).create();
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(
          "create table if not exists trade (run_id varchar(64) not null, trade varchar(64) not"
              + " null)");
    }
  }

  /** Runs the trades, and returns how many failed. */
  private int runTrades(JdbcOutbox outbox) throws Exception {
    int failed = 0;
    for (int i = 0; i < TRADES; i++) {
      String trade = "trade-" + i;
      String user = TradeService.userName(i % USERS);
      boolean fails = i % FAIL_EVERY_NTH_TRADE == 0;
      try {
        outbox.inTransaction(
            connection -> {
              insertTrade(connection, trade);
              return appendAndMaybeFail(
                  outbox, connection, Message.to(topic).key(user).text(trade), fails);
            });
      } catch (IllegalStateException rolledBack) {
        failed++;
      }
    }
    return failed;
  }

  private void insertTrade(Connection connection, String trade) throws SQLException {
    try (PreparedStatement row = connection.prepareStatement("insert into trade values (?, ?)")) {
      row.setString(1, topic);
      row.setString(2, trade);
      row.executeUpdate();
    }
  }

  private static String appendAndMaybeFail(
      JdbcOutbox outbox, Connection connection, Message message, boolean fails)
      throws SQLException {
    String id = outbox.append(connection, message);
    if (fails) {
      throw new IllegalStateException("The trade failed after its message was appended");
    }
    return id;
  }

  private Set<String> readCommittedTrades() throws SQLException {
    Set<String> all = new TreeSet<>();
    try (Connection connection = database.getConnection();
        PreparedStatement select =
            connection.prepareStatement("select trade from trade where run_id = ?")) {
      select.setString(1, topic);
      try (ResultSet row = select.executeQuery()) {
        while (row.next()) {
          all.add(row.getString(1));
        }
      }
    }
    return all;
  }
}
