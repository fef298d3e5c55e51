// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.attempt.AttemptKey;
import io.bowline.attempt.AttemptStore;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.jdbc.JdbcAttemptStore;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcKeySequences;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.lock.LockLease;
import io.bowline.sequence.SequenceKey;
import io.bowline.testkit.AttemptStoreConformance;
import io.bowline.testkit.DedupeStoreConformance;
import io.bowline.testkit.KeyLockConformance;
import io.bowline.testkit.Patience;
import io.bowline.testkit.SeverableLeases;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Store calls whose statements commit themselves. That needs a pool without a wrapper, so the kits
 * run here once more.
 */
@ParameterizedClass(name = "{0}")
@EnumSource(
    value = TestDatabases.class,
    names = {"POSTGRESQL", "MARIADB"})
final class SingleRowCallsIT {
  private static final Duration HOUR = Duration.ofHours(1);

  private final TestDatabases kind;
  private final String name = "single-" + UUID.randomUUID();
  @AutoClose private final HikariDataSource pool = new HikariDataSource();
  private final JdbcLockLeases locks = JdbcLockLeases.in(pool, name);
  private final JdbcDedupeStore dedupe = JdbcDedupeStore.in(pool);
  private final JdbcAttemptStore attempts = JdbcAttemptStore.in(pool);

  SingleRowCallsIT(TestDatabases kind) {
    this.kind = kind;
    pool.setJdbcUrl(kind.server().address() + ObservedSockets.IN_ADDRESS);
    pool.setMaximumPoolSize(1);
  }

  @BeforeEach
  void createTables() throws SQLException {
    try (Connection connection = kind.pooled().getConnection()) {
      assumeTrue(
          !connection.getMetaData().getDatabaseProductName().equals("MySQL"),
          "MySQL and its driver keep their transactions");
    }
    JdbcSchema.of(kind.pooled()).create();
  }

  private void takeAndRelease(String lock) {
    locks.giveBack(locks.take(lock, "owner", HOUR).orElseThrow());
  }

  private DedupeKey message(String id) {
    return new DedupeKey("orders", name, id);
  }

  private void claimAndFinish(String id) {
    assertTrue(dedupe.done(assertInstanceOf(Answer.Mine.class, dedupe.claim(message(id))).claim()));
  }

  private void beginAndClear(String id) {
    List<AttemptKey> one = List.of(new AttemptKey("orders", name, id));
    assertEquals(List.of(1), attempts.begin(one));
    attempts.clear(one);
  }

  /** The first call checks the tables, and the pool tests a connection that was idle. */
  private static int fewestRoundTrips(Consumer<String> call) {
    int fewest = Integer.MAX_VALUE;
    for (int round = 0; round < 10; round++) {
      int before = ObservedSockets.roundTrips();
      call.accept("id-" + round);
      fewest = Math.min(fewest, ObservedSockets.roundTrips() - before);
    }
    return fewest;
  }

  @Test
  void eachStatementTakesOneRoundTrip() {
    JdbcKeySequences sequences = JdbcKeySequences.in(pool);
    Consumer<String> number =
        key -> sequences.next(name, List.of(new SequenceKey("orders", key)), Patience.limit());

    assertEquals(
        List.of(3, 3, 2, 3, kind == TestDatabases.POSTGRESQL ? 2 : 6),
        List.of(
            fewestRoundTrips(this::takeAndRelease),
            fewestRoundTrips(_ -> takeAndRelease("known")),
            fewestRoundTrips(this::claimAndFinish),
            fewestRoundTrips(this::beginAndClear),
            fewestRoundTrips(number)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void changesAreCommittedAndTheSessionStaysAsItWas(boolean autoCommit) {
    boolean isPostgres = kind == TestDatabases.POSTGRESQL;
    pool.setAutoCommit(autoCommit);
    pool.setTransactionIsolation("TRANSACTION_SERIALIZABLE");
    String settings =
        isPostgres
            ? "select concat_ws(' ', current_setting('transaction_isolation'),"
                + " current_setting('statement_timeout'), current_setting('synchronous_commit'),"
                + " current_setting('idle_in_transaction_session_timeout'))"
            : "select concat_ws(' ', @@tx_isolation, @@innodb_lock_wait_timeout,"
                + " @@lock_wait_timeout, @@wait_timeout, @@autocommit)";
    String before = new JdbcTemplate(pool).queryForObject(settings, String.class);

    takeAndRelease("first");
    assertTrue(locks.take("held", "owner", HOUR).isPresent());
    claimAndFinish("m1");

    assertTrue(JdbcLockLeases.in(kind.pooled(), name).take("held", "other", HOUR).isEmpty());
    assertInstanceOf(Answer.Done.class, JdbcDedupeStore.in(kind.pooled()).claim(message("m1")));
    assertEquals(before, new JdbcTemplate(pool).queryForObject(settings, String.class));
  }

  @Test
  void aClaimWhoseAnswerWasLostIsRecognized() {
    claimAndFinish("first");
    ObservedSockets.loseAnswerTo("unanswered");

    claimAndFinish("unanswered");

    assertTrue(ObservedSockets.hasLostAnswer());
  }

  @Test
  void aLockWhoseAnswerWasLostIsRecognized() {
    takeAndRelease("first");
    ObservedSockets.loseAnswerTo("unanswered");

    LockLease lease = locks.take("user-7", "unanswered", HOUR).orElseThrow();

    assertTrue(ObservedSockets.hasLostAnswer());
    assertTrue(locks.take("user-7", "other", HOUR).isEmpty());
    locks.giveBack(lease);
    assertTrue(locks.take("user-7", "other", HOUR).orElseThrow().token() > lease.token());
  }

  @Test
  void onlyItsOwnerReleasesALock() {
    assertTrue(locks.take("user-7", "owner-12", HOUR).isPresent());

    List.of("owner-1", "owner-123", "OWNER-12")
        .forEach(other -> locks.giveBack(new LockLease("user-7", other, 0)));

    assertTrue(locks.take("user-7", "next", HOUR).isEmpty());
  }

  @Test
  void aLockWaitsForTheDiskOfPostgresql() throws SQLException {
    assumeTrue(kind == TestDatabases.POSTGRESQL, "only there can a session choose");
    UrlDataSource own = (UrlDataSource) kind.empty();
    JdbcSchema.of(own).only("locks").create();
    new JdbcTemplate(own)
        .execute(
            "alter table bowline_lock add check"
                + " (owner = '' or current_setting('synchronous_commit') = 'on')");
    pool.setJdbcUrl(
        own.url() + ObservedSockets.IN_ADDRESS + "&options=-c%20synchronous_commit%3Doff");

    assertEquals(3, fewestRoundTrips(this::takeAndRelease));
  }

  @Test
  @Tag("long")
  void theServerEndsTheWaitForALockedRow() throws SQLException {
    LockLease lease = locks.take("user-7", "owner", HOUR).orElseThrow();
    String update = "update bowline_lock set token = token + 1 where name = '%s: user-7'";
    try (Connection other = kind.source().getConnection()) {
      other.setAutoCommit(false);
      JdbcCalls.execute(other, update.formatted(name));

      var failure = assertThrows(JdbcStoreException.class, () -> locks.giveBack(lease));

      assertTrue(String.valueOf(failure.getMessage()).contains("may take 5 s"), failure::toString);
      String state = assertInstanceOf(SQLException.class, failure.getCause()).getSQLState();
      assertEquals(kind == TestDatabases.POSTGRESQL ? "57014" : "HY000", state);
      other.rollback();
    }
    locks.giveBack(lease);
    assertTrue(locks.take("user-7", "next", HOUR).isPresent());
  }

  @Nested
  final class Dedupe extends DedupeStoreConformance {
    @Override
    protected DedupeStore open(Duration lease) {
      JdbcDedupeStore store = JdbcDedupeStore.in(kind.pooled()).lease(lease);
      var _ = store.claim(message("first"));
      return store;
    }
  }

  @Nested
  final class Attempts extends AttemptStoreConformance {
    @Override
    protected AttemptStore open() {
      JdbcAttemptStore store = JdbcAttemptStore.in(kind.pooled());
      store.clear(List.of());
      return store;
    }
  }

  @Nested
  @Tag("long")
  final class Locks extends KeyLockConformance {
    @Override
    protected Opened open(String realm, Duration lease) {
      return SeverableLeases.process(JdbcLockLeases.in(kind.pooled(), realm), lease);
    }
  }
}
