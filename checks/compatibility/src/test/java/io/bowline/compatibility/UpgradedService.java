// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.lock.HeldLock;
import io.bowline.lock.LeasedLocks;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;

/**
 * A service in a process of its own, on the released classes or on today's: it calls only what both
 * have. It writes to an outbox and relays it, handles what comes back with an inbox, and counts
 * under a lock. A byte on its standard input ends its writing, and the end of the input all of it.
 */
final class UpgradedService {
  private static final int KEYS = 20;
  private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);

  private final DataSource database;
  private final String topic;
  private final String name;
  private final CountDownLatch writingEnds = new CountDownLatch(1);
  private final CountDownLatch serviceEnds = new CountDownLatch(1);

  private UpgradedService(DataSource database, String topic, String name) {
    this.database = database;
    this.topic = topic;
    this.name = name;
  }

  static String group(String topic) {
    return topic + "-service";
  }

  /** Arguments: the address of the broker, that of the database, the topic, and a name. */
  public static void main(String[] args) throws Exception {
    try (HikariDataSource database = new HikariDataSource()) {
      database.setJdbcUrl(args[1]);
      new UpgradedService(database, args[2], args[3]).serve(args[0]);
    }
    // Some clients take long to end, and nobody waits for them.
    Runtime.getRuntime().halt(0);
  }

  private void serve(String broker) throws Exception {
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, topic);
    try (Bowline bowline = Bowline.at(broker).connectTimeout(LONGEST_WAIT).connect();
        LeasedLocks locks = LeasedLocks.in(JdbcLockLeases.in(database, topic));
        JdbcInbox inbox = JdbcInbox.in(database, group(topic)).open();
        OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer(topic)).start();
        ReliableConsumer consumer =
            bowline
                .consumer(topic, group(topic))
                .start(
                    inbox.handler((message, connection) ->
                        insert(
                            connection,
                            "insert into effects (message_key, number, service)",
                            message.key().orElseThrow(),
                            Integer.parseInt(message.text()))))) {
      String classes = String.valueOf(Bowline.class.getProtectionDomain().getCodeSource());
      System.out.printf("%s: %d lanes, on %s%n", consumer.group(), relay.lanes(), classes);
      Thread reader = new Thread(this::follow, "orders");
      reader.setDaemon(true);
      reader.start();
      for (int number = 0; writingEnds.getCount() > 0; number++) {
        write(outbox, name + "-" + number % KEYS, number);
        count(locks);
      }
      try (Connection connection = database.getConnection()) {
        insert(connection, "insert into done (message_key, number, service)", classes, 0);
      }
      serviceEnds.await();
    }
  }

  private void follow() {
    try {
      System.in.read();
      writingEnds.countDown();
      System.in.read();
      serviceEnds.countDown();
    } catch (IOException broken) {
      throw new UncheckedIOException(broken);
    }
  }

  private void write(JdbcOutbox outbox, String key, int number) throws Exception {
    outbox.inTransaction(connection -> {
      insert(connection, "insert into sent (message_key, number, service)", key, number);
      return outbox.append(connection, Message.to(topic).key(key).text("" + number));
    });
  }

  private void insert(Connection connection, String into, String key, int number)
      throws SQLException {
    try (PreparedStatement row = connection.prepareStatement(into + " values (?, ?, ?)")) {
      row.setString(1, key);
      row.setInt(2, number);
      row.setString(3, name);
      row.executeUpdate();
    }
  }

  /** Reads and writes in two steps, so that a second holder of the lock would lose a count. */
  private void count(LeasedLocks locks) throws Exception {
    try (HeldLock lock = locks.take("counter", LONGEST_WAIT).orElseThrow();
        Connection connection = database.getConnection()) {
      int before;
      try (PreparedStatement read = connection.prepareStatement("select counted from counter");
          ResultSet row = read.executeQuery()) {
        before = row.next() ? row.getInt(1) : -1;
      }
      insert(connection, "insert into counts (message_key, number, service)", lock.name(), before);
      try (PreparedStatement write =
          connection.prepareStatement("update counter set counted = ?")) {
        write.setInt(1, before + 1);
        write.executeUpdate();
      }
    }
  }
}
