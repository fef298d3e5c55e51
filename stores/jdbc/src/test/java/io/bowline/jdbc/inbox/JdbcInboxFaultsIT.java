// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.message.Received;
import io.bowline.testkit.Patience;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.BrokerServer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** What real databases and networks do to an inbox. */
@ParameterizedClass(name = "{0}")
@MethodSource("io.bowline.jdbc.TestDatabases#toBreak")
final class JdbcInboxFaultsIT {
  private static final Pattern PLACE = Pattern.compile("//127\\.0\\.0\\.1:(\\d+)/");

  private final TestDatabases kind;
  private final BrokerServer server;
  private final InboxFixture fixture;
  private final AtomicInteger calls = new AtomicInteger();
  private final CyclicBarrier both = new CyclicBarrier(2);
  private ExecutorService threads;

  JdbcInboxFaultsIT(TestDatabases kind) throws SQLException {
    this.kind = kind;
    server = kind.server();
    fixture = new InboxFixture(kind.source());
  }

  @BeforeEach
  void open() {
    threads = Executors.newCachedThreadPool();
  }

  @AfterEach
  void close() {
    threads.shutdownNow();
  }

  private static JdbcInbox inbox(String address) {
    return JdbcInbox.in(new UrlDataSource(address), "billing").purgeByHand().open();
  }

  private FaultProxy proxy() {
    return FaultProxy.to("127.0.0.1", Integer.parseInt(place().group(1)));
  }

  private Matcher place() {
    Matcher place = PLACE.matcher(server.address());
    assertTrue(place.find(), "a database on this machine");
    return place;
  }

  private String through(FaultProxy proxy) {
    return place().replaceFirst("//127.0.0.1:" + proxy.port() + "/");
  }

  private void deduct(Received message, Connection connection) throws SQLException {
    calls.incrementAndGet();
    fixture.deduct(message, connection);
  }

  private void assertOnce() throws SQLException {
    assertEquals(1, fixture.effects("m"));
    assertEquals(1, fixture.paid("user-7"));
    assertEquals(1, fixture.remembered());
  }

  /** The server commits, and nobody hears of it. */
  @Test
  void aCommitWhoseAnswerIsLostIsNotDoneAgain() throws Exception {
    try (FaultProxy proxy = proxy();
        JdbcInbox inbox = inbox(through(proxy))) {
      CountDownLatch atCommit = new CountDownLatch(1);
      Handler handler =
          inbox.handler((message, connection) -> {
            deduct(message, connection);
            proxy.dropAnswers();
            atCommit.countDown();
          });
      long before = proxy.dropped();
      Future<?> cut =
          threads.submit(() -> {
            assertTrue(atCommit.await(Patience.limit().toSeconds(), TimeUnit.SECONDS));
            proxy.awaitDropped(before + 1, Patience.limit());
            return proxy.cutAfterRequests();
          });
      handler.handle(fixture.message("m"));
      assertEquals(1, cut.get());
    }
    assertEquals(1, calls.get(), "its row reported that it was committed");
    assertOnce();
  }

  /** The commit does not reach the server. */
  @Test
  void aCommitThatIsLostIsDoneAgain() throws Exception {
    try (FaultProxy proxy = proxy();
        JdbcInbox inbox = inbox(through(proxy))) {
      Handler handler =
          inbox.handler((message, connection) -> {
            deduct(message, connection);
            if (calls.get() == 1) {
              assertEquals(1, proxy.cutAll());
            }
          });
      handler.handle(fixture.message("m"));
    }
    assertEquals(2, calls.get());
    assertOnce();
  }

  /** And the server has not noticed: it holds the row until it does, and nothing is guessed. */
  @Test
  void whileTheOldTransactionMayStillBeAliveNothingIsDone() throws Exception {
    if (kind != TestDatabases.MARIADB) {
      return; // PostgreSQL ends it by itself, which is shown below
    }
    try (FaultProxy proxy = proxy();
        JdbcInbox inbox =
            JdbcInbox.in(new UrlDataSource(through(proxy)), "billing")
                .timeout(Duration.ofSeconds(5))
                .purgeByHand()
                .open()) {
      Handler handler =
          inbox.handler((message, connection) -> {
            deduct(message, connection);
            if (calls.get() == 1) {
              JdbcCalls.execute(connection, "set wait_timeout = 3600"); // lifts the idle limit
              proxy.freezePresent();
            }
          });
      Postponed error = assertThrows(Postponed.class, () -> handler.handle(fixture.message("m")));
      assertInstanceOf(SQLException.class, error.getCause());
      assertEquals(1, calls.get());
      assertEquals(0, fixture.effects("m"));
      assertEquals(1, proxy.cutFrozen());
      Patience.until("the server has noticed", TestDatabases.holds(() -> handled(handler)));
    }
    assertOnce();
  }

  private boolean handled(Handler handler) throws Exception {
    try {
      handler.handle(fixture.message("m"));
      return true;
    } catch (Postponed _) {
      return false;
    }
  }

  @Test
  void aDeadlockIsDoneAgainRowAndEffect() throws Exception {
    try (JdbcInbox inbox = inbox(server.address())) {
      Future<?> one = threads.submit(() -> cross(inbox, "m1", "user-7", "user-8"));
      Future<?> other = threads.submit(() -> cross(inbox, "m2", "user-8", "user-7"));
      one.get();
      other.get();
    }
    assertTrue(calls.get() > 2, "no transaction was retried");
    assertEquals(2, fixture.paid("user-7"));
    assertEquals(2, fixture.paid("user-8"));
    assertEquals(2, fixture.remembered());
  }

  private boolean cross(JdbcInbox inbox, String id, String first, String second) throws Exception {
    AtomicBoolean again = new AtomicBoolean();
    inbox
        .handler((_, connection) -> {
          calls.incrementAndGet();
          fixture.pay(first, connection);
          if (!again.getAndSet(true)) {
            both.await(Patience.limit().toSeconds(), TimeUnit.SECONDS);
          }
          fixture.pay(second, connection);
        })
        .handle(fixture.message(id));
    return true;
  }

  /** A process that is stopped in its transaction must not hold the message for ever. */
  @Test
  void aPausedMemberLosesItsTransactionAndFindsTheMessageProcessed() throws Exception {
    if (kind != TestDatabases.POSTGRESQL) {
      return; // MariaDB has a setting of the server for that
    }
    CountDownLatch inside = new CountDownLatch(1);
    CountDownLatch proceed = new CountDownLatch(1);
    try (JdbcInbox still =
            JdbcInbox.in(new UrlDataSource(server.address()), "billing")
                .timeout(Duration.ofSeconds(3))
                .open();
        JdbcInbox quick = inbox(server.address())) {
      Handler paused =
          still.handler((message, connection) -> {
            deduct(message, connection);
            inside.countDown();
            assertTrue(proceed.await(Patience.limit().toSeconds(), TimeUnit.SECONDS));
            fixture.pay("user-8", connection);
          });
      Future<?> first =
          threads.submit(() -> {
            paused.handle(fixture.message("m"));
            return true;
          });
      assertTrue(inside.await(Patience.limit().toSeconds(), TimeUnit.SECONDS));
      Patience.until(
          "the other one does it", TestDatabases.holds(() -> handled(quick.handler(this::deduct))));
      proceed.countDown();
      first.get();
    }
    assertEquals(0, fixture.paid("user-8"));
    assertOnce();
  }

  @Test
  void aHandlerThatIsCutOffByTheTimeoutFailsAndIsNotRepeated() throws Exception {
    try (JdbcInbox inbox =
        JdbcInbox.in(new UrlDataSource(server.address()), "billing")
            .timeout(Duration.ofSeconds(2))
            .purgeByHand()
            .open()) {
      Handler slow =
          inbox.handler((message, connection) -> {
            deduct(message, connection);
            outlastTimeout(connection);
          });
      SQLException error =
          assertThrows(SQLTimeoutException.class, () -> slow.handle(fixture.message("m")));
      assertTrue(error.toString().contains("timeout of 2000 ms"), error::toString);
    }
    assertEquals(1, calls.get());
    assertEquals(0, fixture.effects("m"));
  }

  /** PostgreSQL ends an idle transaction; MariaDB keeps the locks of a statement that was left. */
  private void outlastTimeout(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      if (kind == TestDatabases.MARIADB) {
        statement.execute("select sleep(9)");
        return;
      }
      ResultSet pid = statement.executeQuery("select pg_backend_pid()");
      assertTrue(pid.next());
      String session = "select count(*) from pg_stat_activity where pid = " + pid.getInt(1);
      Patience.until("the server ends it", TestDatabases.holds(() -> fixture.count(session) == 0));
    }
  }
}
