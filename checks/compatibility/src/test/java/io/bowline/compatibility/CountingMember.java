// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.message.Received;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/**
 * A member with an inbox, on the released classes or on today's. It prints a line for each call of
 * its handler. A byte on its standard input has it freeze while all its handlers are running.
 */
final class CountingMember extends HikariDataSource {
  static final int HANDLERS = 4;

  /** Shorter than the broker's timeout, as with the defaults. */
  static final Duration INBOX_TIMEOUT = Duration.ofSeconds(4);

  private static final ThreadLocal<Connection> LAST_CONNECTION = new ThreadLocal<>();

  private volatile @Nullable CyclicBarrier beforeFreeze;

  @Override
  public Connection getConnection() throws SQLException {
    LAST_CONNECTION.set(super.getConnection());
    return LAST_CONNECTION.get();
  }

  /** Arguments: the address of the broker, that of the database, the topic, and a name. */
  public static void main(String[] args) throws Exception {
    try (CountingMember member = new CountingMember()) {
      member.setJdbcUrl(args[1]);
      member.serve(args[0], args[2]);
    }
    Runtime.getRuntime().halt(0); // some clients take long to end
  }

  private void serve(String broker, String topic) throws IOException {
    try (JdbcInbox inbox = JdbcInbox.in(this, topic).timeout(INBOX_TIMEOUT).open();
        Bowline bowline = Bowline.at(broker).connectTimeout(Duration.ofMinutes(1)).connect()) {
      var _ =
          bowline.consumer(topic, topic).concurrency(HANDLERS).start(inbox.handler(this::handle));
      while (System.in.read() >= 0) {
        beforeFreeze = new CyclicBarrier(HANDLERS, this::freeze);
      }
    }
  }

  private void handle(Received message, Connection connection) throws Exception {
    boolean isAhead =
        LAST_CONNECTION.get().unwrap(BaseConnection.class).getTransactionState()
            == TransactionState.IDLE;
    try (PreparedStatement insert = connection.prepareStatement("insert into effects values (?)")) {
      insert.setString(1, message.id());
      insert.executeUpdate();
    } finally {
      System.out.println((isAhead ? "ahead " : "behind ") + message.id());
    }
    CyclicBarrier barrier = beforeFreeze;
    if (barrier != null) {
      barrier.await();
    }
    var _ =
        new CountDownLatch(1).await(40, TimeUnit.MILLISECONDS); // work that makes a backlog last
  }

  private void freeze() {
    beforeFreeze = null;
    try {
      String pid = Long.toString(ProcessHandle.current().pid());
      new ProcessBuilder("kill", "-STOP", pid).start().onExit().join();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
