// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.retry;

import static io.bowline.jdbc.retry.RetryFixture.DUE;
import static io.bowline.jdbc.retry.RetryFixture.PARKED;
import static io.bowline.jdbc.retry.RetryFixture.messages;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.FickleSource;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.retrystore.RetryQueues.Leased;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** One member of a retry store is held up before its commit, while another one makes a call. */
final class RetryStoreLocksIT {
  private final String topic = "locks-" + UUID.randomUUID();

  /** Two members. */
  private final class Members {
    final TestDatabases kind;
    final DataSource database;
    final FickleSource source;
    final RetryFixture slow;
    final RetryFixture other;

    Members(TestDatabases kind) {
      this(kind, kind.pooled());
    }

    Members(TestDatabases kind, DataSource database) {
      this.kind = kind;
      this.database = database;
      JdbcSchema.of(database).create();
      source = new FickleSource(database);
      slow = new RetryFixture(source.source(), topic);
      other = new RetryFixture(database, topic);
    }

    /**
     * Makes the second call while the first is about to commit, and returns its result. On a busy
     * machine the database may end the first one, so tests compare with what is stored.
     */
    <T> T during(Runnable first, Supplier<T> second) throws Exception {
      CompletableFuture<T> result = new CompletableFuture<>();
      source.beforeCommit.set(_ -> {
        result.completeAsync(() -> repeated(second), task -> new Thread(task).start());
        try (Connection watch = database.getConnection()) {
          Patience.until(
              "the second call waits or has ended",
              TestDatabases.holds(() -> result.isDone() || kind.lockWaits(watch) > 0));
        }
      });
      try {
        first.run();
      } catch (JdbcStoreException ended) {
        assertTrue(ended.unknown(), ended::toString);
      }
      return result.get(Patience.limit().toSeconds(), TimeUnit.SECONDS);
    }
  }

  /** A call waits 5 s for a lock, and a member then makes it again. */
  private static <T> T repeated(Supplier<T> call) {
    List<T> result = new ArrayList<>();
    Patience.until(
        "the call succeeds",
        () -> {
          try {
            return result.add(call.get());
          } catch (JdbcStoreException _) {
            return false;
          }
        });
    return result.getFirst();
  }

  /** The last column of the first row. */
  private static String ask(Connection connection, String question) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(question)) {
      assertTrue(row.next());
      return row.getString(row.getMetaData().getColumnCount());
    }
  }

  @ParameterizedTest
  @EnumSource
  void aCheckForAQueueWaitsForTheCommitThatCreatesIt(TestDatabases kind) throws Exception {
    Members two = new Members(kind);
    Set<String> missing =
        two.during(
            () -> two.slow.append(messages("a", DUE, "1")),
            () -> two.other.append(messages("a", null)));
    assertEquals(two.other.keys.find("a").isEmpty(), missing.contains("a"));
  }

  @ParameterizedTest
  @EnumSource
  void aClaimIncludesAKeyWhoseCommitWasInFlight(TestDatabases kind) throws Exception {
    Members two = new Members(kind);
    Set<String> known =
        two.during(
            () -> two.slow.append(messages("a", DUE, "1")), () -> two.other.queues.claim(0).keys());
    assertEquals(two.other.keys.find("a").isPresent(), known.contains("a"));
  }

  @ParameterizedTest
  @EnumSource
  void aFollowerWaitsForTheRemovalOfTheLastMessage(TestDatabases kind) throws Exception {
    Members two = new Members(kind);
    two.slow.append(messages("a", DUE, "1"));
    List<Leased> leased = two.slow.lease(1);
    Set<String> missing =
        two.during(() -> two.slow.finish(leased), () -> two.other.append(messages("a", null, "2")));
    assertEquals(!two.other.ids("a").contains("2"), missing.contains("a"));
  }

  @ParameterizedTest
  @EnumSource
  void theRemovalOfTheLastMessageWaitsForAFollower(TestDatabases kind) throws Exception {
    Members two = new Members(kind);
    two.other.append(messages("a", DUE, "1"));
    List<Leased> leased = two.other.lease(1);
    List<String> appended = new ArrayList<>();
    two.during(
        () -> {
          two.slow.append(messages("a", null, "2"));
          appended.add("2");
        },
        () -> two.other.finish(leased));
    assertEquals(appended, two.other.ids("a"));
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void aPausedMemberLosesItsLocksAndItsChanges(TestDatabases kind) {
    Members two = new Members(kind, kind.source());
    two.other.append(messages("a", PARKED, "1"));
    two.source.beforeCommit.set(_ -> repeated(() -> two.other.append(messages("a", null, "3"))));
    assertThrows(JdbcStoreException.class, () -> two.slow.append(messages("a", null, "2")));
    assertEquals(List.of("1", "3"), two.other.ids("a"));
  }

  @Test
  void aSessionOfMariaDbGetsItsIdleTimeoutBack() throws SQLException {
    JdbcSchema.of(TestDatabases.MARIADB.pooled()).create();
    String address = TestDatabases.MARIADB.server().address();
    try (HikariDataSource one =
        TestDatabases.pool(address + "&sessionVariables=wait_timeout=777", 1)) {
      new RetryFixture(one, topic).append(messages("a", DUE, "1"));
      try (Connection connection = one.getConnection()) {
        assertEquals("777", ask(connection, "select @@session.wait_timeout"));
      }
    }
  }

  /** MariaDB is given the level for the next transaction only, before the idle timeout. */
  @Test
  void aChangeOnMariaDbReadsWhatOthersCommitMeanwhile() {
    Members two = new Members(TestDatabases.MARIADB);
    String lanes = "select count(*) from bowline_retry_lane where topic = '" + topic + "'";
    List<String> counted = new ArrayList<>();
    two.source.beforeCommit.set(open -> {
      counted.add(ask(open, lanes));
      two.other.queues.claim(1);
      counted.add(ask(open, lanes));
    });
    two.slow.queues.claim(0);
    assertEquals(List.of("1", "2"), counted);
  }

  @Test
  void eachChangeWaitsForPostgresqlsDisk() {
    String address = TestDatabases.POSTGRESQL.server().address();
    Members two =
        new Members(
            TestDatabases.POSTGRESQL,
            new UrlDataSource(address + "&options=-c%20synchronous_commit%3Doff"));
    RetryFixture member = two.slow;
    List<Leased> leased = new ArrayList<>();
    List<String> settings = new ArrayList<>();
    for (Runnable change :
        List.<Runnable>of(
            () -> member.queues.claim(0),
            () -> member.append(messages("a", PARKED, "1")),
            () -> member.keys.retry("a"),
            () -> leased.addAll(member.lease(1)),
            () -> member.finish(leased))) {
      two.source.beforeCommit.set(open -> settings.add(ask(open, "show synchronous_commit")));
      change.run();
    }
    assertEquals(List.of("on", "on", "on", "on", "on"), settings);
  }
}
