// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.scheduled;

import static io.bowline.jdbc.scheduled.ScheduleFixture.FUTURE;
import static io.bowline.jdbc.scheduled.ScheduleFixture.PAST;
import static io.bowline.jdbc.scheduled.ScheduleFixture.message;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.SteppedSource;
import io.bowline.jdbc.TestDatabases;
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalMariaDb;
import io.bowline.testkit.servers.LocalPostgres;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Releases of scheduled messages against cancellations, other relays and failures. Afterwards each
 * message that was not withdrawn is in the outbox once, in order, with gapless key numbers.
 */
@ParameterizedClass(name = "{0}")
@MethodSource("io.bowline.jdbc.TestDatabases#forSlowTests")
@ExtendWith(Seed.class)
final class ReleaseRacesIT {
  private static final int ROUNDS = Boolean.getBoolean("bowline.long") ? 300 : 15;
  private static final List<String> DUE = List.of("a-1", "b-1", "a-2", "a-3");

  /** A release has more steps than this; fewer would mean that the test misses them. */
  private static final int FEWEST_STEPS = 12;

  /** Two reading transactions, and the step before the statement that locks the rows. */
  private static final int STEPS_WITHOUT_LOCK = 8;

  private final TestDatabases kind;
  private final DataSource database;

  /** The ids that a committed transaction has cancelled or moved into the future. */
  private final Set<String> withdrawn = ConcurrentHashMap.newKeySet();

  ReleaseRacesIT(TestDatabases kind) {
    this.kind = kind;
    database = kind.pooled();
    JdbcSchema.of(database).create();
  }

  private interface Step {
    void run(ScheduleFixture fixture, Connection releasing) throws Exception;
  }

  private interface Recovery {
    void run() throws Exception;
  }

  /** Runs a release once for each of its steps, with a fault at that step. */
  private void atEachStep(DataSource source, Step fault, Recovery recovery) throws Exception {
    for (int step = 0; ; step++) {
      ScheduleFixture fixture = new ScheduleFixture(source);
      fixture.schedule(PAST, DUE);
      fixture.schedule(FUTURE, List.of("a-future"));
      SteppedSource stepped =
          new SteppedSource(source, step, connection -> fault.run(fixture, connection));
      try {
        fixture.through(stepped.source()).releaseDue();
      } catch (JdbcStoreException | Killed failure) {
        assertTrue(stepped.wasReached(), failure::toString);
      }
      if (!stepped.wasReached()) {
        assertTrue(step > FEWEST_STEPS, "steps: " + step);
        return;
      }
      recovery.run();
      assertReleased(fixture, DUE, "step " + step);
    }
  }

  private void assertReleased(ScheduleFixture fixture, List<String> due, String where) {
    fixture.releaseAll();
    Map<String, List<String>> expected = new TreeMap<>();
    for (String id : due) {
      if (!withdrawn.contains(id)) {
        expected.computeIfAbsent(message(id).key().orElseThrow(), _ -> new ArrayList<>()).add(id);
      }
    }
    Map<String, List<String>> found = fixture.appended();
    found.values().forEach(ids -> ids.removeIf(id -> id.endsWith("appended")));
    found.values().removeIf(List::isEmpty);
    assertEquals(expected, found, where);
    withdrawn.clear();
  }

  /** The end of a relay's process, after which it makes no further attempt. */
  private static final class Killed extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  @Test
  void aRelayThatEndsAtAnyStepLosesAndRepeatsNothing() throws Exception {
    atEachStep(
        kind == TestDatabases.H2 ? database : kind.source(),
        (_, releasing) -> {
          releasing.close();
          throw new Killed();
        },
        () -> {});
  }

  @Test
  void aRelayThatFreezesAtAnyStepAgreesWithACancellationAndASecondRelay() throws Exception {
    atEachStep(
        database,
        (fixture, _) -> {
          JdbcOutbox impatient = fixture.outbox.lockTimeout(Duration.ofSeconds(1));
          try (Connection connection = fixture.begin()) {
            if (impatient.cancel(connection, "a-2")) {
              connection.commit();
              withdrawn.add("a-2");
            }
          } catch (SQLTimeoutException locked) {
            assertTrue(String.valueOf(locked.getMessage()).contains("Cancelling message a-2"));
          }
          fixture.outbox.releaseDue();
        },
        () -> {});
  }

  @Test
  void aMessageThatIsRescheduledAfterARelayFoundItDueStays() throws Exception {
    for (int step = 0; step < STEPS_WITHOUT_LOCK; step++) {
      ScheduleFixture fixture = new ScheduleFixture(database);
      fixture.schedule(PAST, DUE);
      JdbcOutbox outbox = fixture.outbox;
      SteppedSource stepped =
          new SteppedSource(
              database,
              step,
              _ -> {
                if (outbox.inTransaction(c -> outbox.reschedule(c, "a-2", FUTURE))) {
                  withdrawn.add("a-2");
                }
              });
      fixture.through(stepped.source()).releaseDue();
      assertEquals(Set.of("a-2"), withdrawn);
      assertReleased(fixture, DUE, "step " + step);
    }
  }

  private BrokerServer ownServer() {
    assumeTrue(kind != TestDatabases.H2, "H2 has no server");
    BrokerServer server =
        kind == TestDatabases.POSTGRESQL ? LocalPostgres.startNew() : LocalMariaDb.startNew();
    JdbcSchema.of(TestDatabases.source(server)).create();
    return server;
  }

  @Test
  @Tag("long")
  void aDatabaseThatIsKilledAtAnyStepLosesAndRepeatsNothing() throws Exception {
    try (BrokerServer server = ownServer()) {
      atEachStep(TestDatabases.source(server), (_, _) -> server.kill(), server::start);
    }
  }

  @Test
  @Tag("long")
  void aDatabaseThatFreezesAtAnyStepLosesAndRepeatsNothing() throws Exception {
    try (BrokerServer server = ownServer();
        var pool = TestDatabases.pool(server)) {
      atEachStep(pool, (_, _) -> server.pause(), server::resume);
    }
  }

  @Test
  void transactionsAndTwoRelaysRaceWithoutDeadlock() throws Exception {
    Random random = new Random(Seed.value());
    ExecutorService threads = Executors.newFixedThreadPool(5);
    try {
      for (int round = 0; round < ROUNDS; round++) {
        ScheduleFixture fixture = new ScheduleFixture(database);
        List<String> due =
            IntStream.range(0, 12).mapToObj(i -> "k" + random.nextInt(3) + "-" + i).toList();
        fixture.schedule(PAST, due);
        List<Callable<Object>> racers = new ArrayList<>();
        for (String id : due) {
          Random own = new Random(random.nextLong());
          racers.add(
              own.nextInt(3) == 0 ? fixture.outbox::releaseDue : () -> withdraw(fixture, id, own));
        }
        racers.addAll(Collections.nCopies(2, fixture.outbox::releaseDue));
        Collections.shuffle(racers, random);
        for (Future<Object> racer : threads.invokeAll(racers)) {
          racer.get();
        }
        assertReleased(fixture, due, "round " + round);
      }
    } finally {
      threads.shutdownNow();
    }
  }

  /** Cancels or postpones a message, and appends to its key before or after that. */
  private boolean withdraw(ScheduleFixture fixture, String id, Random random) throws SQLException {
    JdbcOutbox outbox = fixture.outbox;
    try (Connection connection = fixture.begin()) {
      boolean appendsFirst = random.nextBoolean();
      if (appendsFirst) {
        outbox.append(connection, message(id + "-appended"));
      }
      boolean done =
          random.nextBoolean()
              ? outbox.cancel(connection, id)
              : outbox.reschedule(connection, id, FUTURE);
      if (!appendsFirst) {
        outbox.append(connection, message(id + "-appended"));
      }
      if (random.nextInt(4) == 0) {
        connection.rollback();
        return false;
      }
      connection.commit();
      return done && withdrawn.add(id);
    }
  }
}
