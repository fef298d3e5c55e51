// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.bowline.consumer.Postponed;
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.simulation.TrafficScenario.Partner;
import io.bowline.testkit.simulation.TrafficScenario.Result;
import io.bowline.testkit.simulation.TrafficScenario.Setup;
import io.bowline.testkit.simulation.TrafficScenario.Traffic;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/**
 * Who gains and who loses by the default retries, in virtual time. A change of the rule must show
 * here, so the tables also have the poor results that are accepted.
 */
@Isolated("sets log levels")
@ExtendWith(Seed.class)
final class DefaultRetriesTest {
  private static final Duration OUTAGE_START = ofMinutes(1);
  private static final int BACKLOG = 600;
  private static final Partner HEALTHY = (_, _) -> {};

  private final Logger engine = (Logger) LoggerFactory.getLogger("io.bowline.consumer");

  enum Failure {
    REFUSED(ConnectException::new),
    STATUS_503(IllegalStateException::new),
    SQL_TIMEOUT(SQLTimeoutException::new),
    READ_TIMEOUT(SocketTimeoutException::new),
    BUG(NullPointerException::new),
    OTHER(RuntimeException::new),
    OWN(UnknownCustomer::new);

    @SuppressWarnings("ImmutableEnumChecker") // a constructor
    private final Supplier<Exception> create;

    Failure(Supplier<Exception> create) {
      this.create = create;
    }
  }

  /** An exception of the service, of which Bowline knows nothing. */
  @SuppressWarnings("serial")
  private static final class UnknownCustomer extends Exception {}

  enum Affected {
    ALL,
    ONE_TYPE,
    A_TENTH_OF_KEYS;

    boolean includes(int order) {
      return this == ALL || (this == ONE_TYPE ? order % 2 == 0 : order % 20 < 2);
    }
  }

  @BeforeEach
  void silenceTheEngine() {
    engine.setLevel(Level.OFF);
  }

  @AfterEach
  void restoreTheLogLevel() {
    engine.setLevel(null);
  }

  private static boolean isBetween(Duration now, Duration from, Duration to) {
    return now.compareTo(from) >= 0 && now.compareTo(to) < 0;
  }

  private static Partner failing(Failure failure, Affected affected, Duration length) {
    return (order, now) -> {
      if (affected.includes(order) && isBetween(now, OUTAGE_START, OUTAGE_START.plus(length))) {
        throw failure.create.get();
      }
    };
  }

  @ParameterizedTest(name = "{0} for {1} for {2} min with {3}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # failure   | affected        | minutes | setup                   | dead of 720 | pages
          REFUSED     | ALL             |      10 | DEFAULTS                |           0 | true
          REFUSED     | A_TENTH_OF_KEYS |      10 | DEFAULTS                |           0 | true
          STATUS_503  | ALL             |      10 | DEFAULTS                |           0 | true
          STATUS_503  | ONE_TYPE        |      10 | DEFAULTS                |           0 | true
          SQL_TIMEOUT | ALL             |      10 | DEFAULTS                |           0 | true
          BUG         | ALL             |      10 | DEFAULTS                |         0-2 | true
          STATUS_503  | ALL             |      10 | BATCHES                 |           0 | true
          STATUS_503  | ONE_TYPE        |      10 | BATCHES_ACROSS_KEYS     |           0 | true
          STATUS_503  | ONE_TYPE        |      10 | SHARED_TRANSACTIONS     |           0 | true
          STATUS_503  | ALL             |      10 | RETRY_STORE             |           0 | true
          STATUS_503  | ONE_TYPE        |      10 | BREAKER                 |           0 | true
          # What the user has set is obeyed.
          REFUSED     | ALL             |      10 | SET_ATTEMPTS            |     595-600 | false
          # Accepted: an outage is taken for bad messages.
          STATUS_503  | A_TENTH_OF_KEYS |      10 | DEFAULTS                |       55-60 | false
          """)
  void anOutageEndsAsListed(
      Failure failure, Affected affected, int minutes, Setup setup, String dead, boolean pages) {
    Result result =
        new TrafficScenario(1, 720, ofMinutes(minutes + 2L).dividedBy(720))
            .play(setup, failing(failure, affected, ofMinutes(minutes)));

    assertTrue(BreakerOutcomesTest.isWithin(dead, result.deadLetters()), result::toString);
    Duration pagedAt = Objects.requireNonNullElse(result.pagedAt(), ofMinutes(1_000));
    assertEquals(
        pages, isBetween(pagedAt, OUTAGE_START, OUTAGE_START.plusMinutes(5)), result::toString);
  }

  @Tag("long")
  @ParameterizedTest(name = "{0} for {1} min with {2}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # failure  | minutes | setup                   | dead of 720
          REFUSED    |      60 | DEFAULTS                |           0
          REFUSED    |      60 | BREAKER_AND_RETRY_STORE |           0
          # Accepted: an outage is taken for bad messages.
          STATUS_503 |      30 | DEFAULTS                |      90-125
          """)
  void anOutageBeyondTheLimitEndsAsListed(Failure failure, int minutes, Setup setup, String dead) {
    anOutageEndsAsListed(failure, Affected.ALL, minutes, setup, dead, true);
  }

  @ParameterizedTest(name = "{0} among {2} orders every {1} s with {3}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # failure    | every s | orders | setup               | leaves after s | pages
          OTHER        |     0.1 |    200 | DEFAULTS            |            1-5 | false
          OTHER        |       1 |     60 | DEFAULTS            |            1-5 | false
          BUG          |      60 |     10 | DEFAULTS            |            1-2 | false
          OTHER        |      60 |     10 | DEFAULTS            |        120-180 | false
          READ_TIMEOUT |       5 |    360 | DEFAULTS            |      1500-1530 | false
          OTHER        |       1 |     60 | BATCHES             |            1-5 | false
          OTHER        |       1 |     60 | SHARED_TRANSACTIONS |            1-5 | false
          OTHER        |       1 |     60 | RETRY_STORE         |           1-15 | false
          OTHER        |       1 |     60 | BREAKER             |            1-5 | false
          # Accepted: a message that is alone of its type looks like an outage.
          READ_TIMEOUT |       5 |      8 | DEFAULTS            |      1500-1530 | true
          OTHER        |       1 |      5 | DEFAULTS            |      1500-1530 | false
          """)
  void oneBadOrderLeavesItsKeyAsListed(
      Failure failure, double every, int orders, Setup setup, String seconds, boolean pages) {
    int bad = 4;
    Duration interval = ofMillis(Math.round(every * 1_000));
    Result result =
        new TrafficScenario(1, orders, interval)
            .play(
                setup,
                (order, _) -> {
                  if (order == bad) {
                    throw failure.create.get();
                  }
                });

    Duration leftAfter = result.lastLetterAt().minus(interval.multipliedBy(bad));
    assertEquals(1, result.deadLetters());
    assertTrue(
        BreakerOutcomesTest.isWithin(seconds, (int) leftAfter.toSeconds()), leftAfter::toString);
    assertEquals(pages, result.pagedAt() != null, result::toString);
  }

  /** Fails the bad orders, and checks that exactly these become dead letters. */
  private static Result playWithBadOrders(
      long seed, Traffic traffic, Setup setup, Failure failure, Set<Integer> bad, Partner partner) {
    TrafficScenario scenario = new TrafficScenario(seed, traffic);
    Result result =
        scenario.play(
            setup,
            (order, now) -> {
              partner.call(order, now);
              if (bad.contains(order)) {
                throw failure.create.get();
              }
            });
    assertEquals(bad, scenario.deadLetters(), "seed " + seed);
    return result;
  }

  private static Set<Integer> drawBadOrders(long seed, int orders, int percent) {
    return new Random(seed)
        .ints(0, orders)
        .distinct()
        .limit(orders * percent / 100)
        .boxed()
        .collect(toSet());
  }

  @ParameterizedTest(name = "{1} % fail by {0}, with {2} keys, {3} queues and {5}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # Quick is at most three times as long as with five fixed attempts. Queues are RocketMQ's.
          # failure | % bad | keys | queues | later orders | setup       | quick
          BUG       |     1 |    5 |      0 |          200 | DEFAULTS    | true
          BUG       |     5 |    5 |      0 |          200 | DEFAULTS    | true
          OWN       |     1 |    5 |      0 |          200 | DEFAULTS    | true
          OWN       |     5 |    5 |      0 |          200 | DEFAULTS    | true
          OWN       |     5 |   20 |      0 |          200 | DEFAULTS    | true
          OWN       |     5 | 1000 |      0 |          200 | DEFAULTS    | true
          OWN       |     5 | 1000 |      7 |          200 | DEFAULTS    | true
          BUG       |     5 |    5 |      0 |            0 | DEFAULTS    | true
          BUG       |     1 | 1000 |      1 |          200 | DEFAULTS    | true
          OWN       |     5 | 1000 |      1 |          200 | RETRY_STORE | true
          # Accepted: nothing can be tried after a bad order at the end of the only queue's batch.
          OWN       |     1 | 1000 |      1 |          200 | DEFAULTS    | false
          """)
  void aBacklogWithBadOrdersEndsAsListed(
      Failure failure, int percent, int keys, int queues, int later, Setup setup, boolean isQuick) {
    Traffic traffic = new Traffic(BACKLOG + later, BACKLOG, ofMillis(200), keys, queues);
    Set<Integer> bad = drawBadOrders(1, BACKLOG, percent);
    Result fixed = playWithBadOrders(1, traffic, Setup.SET_ATTEMPTS, failure, bad, HEALTHY);
    Result result = playWithBadOrders(1, traffic, setup, failure, bad, HEALTHY);

    Duration limit = fixed.backlogEndedAt().multipliedBy(3);
    assertEquals(
        isQuick, result.backlogEndedAt().compareTo(limit) <= 0, result + " beside " + fixed);
    assertEquals(!isQuick, result.pagedAt() != null, result::toString);
  }

  /** Accepted: the first bad order delays its key until the other keys have finished. */
  @Test
  void aBadOrderInTheLastKeyOfAQuietTopicWaitsAndPages() {
    Traffic traffic = new Traffic(100, 100, Duration.ZERO, 5, 0);
    Result result =
        playWithBadOrders(1, traffic, Setup.DEFAULTS, Failure.OWN, Set.of(0, 20), HEALTHY);

    assertTrue(isBetween(result.lastLetterAt(), ofMinutes(25), ofMinutes(26)), result::toString);
    assertNotNull(result.pagedAt());
  }

  @Test
  void noBacklogWithAFewBadOrdersPagesOrLosesAGoodOne() {
    List<Failure> failures = List.of(Failure.BUG, Failure.STATUS_503, Failure.OWN);
    List<Setup> setups = List.copyOf(EnumSet.range(Setup.DEFAULTS, Setup.RETRY_STORE));
    for (long seed : Seed.series(Boolean.getBoolean("bowline.long") ? 200 : 4)) {
      Random random = new Random(seed);
      Traffic traffic =
          new Traffic(
              BACKLOG + 200,
              BACKLOG,
              ofMillis(500),
              15 + 2 * random.nextInt(50),
              random.nextBoolean() ? 0 : 7);
      Setup setup = setups.get(random.nextInt(setups.size()));
      Failure failure = failures.get(random.nextInt(failures.size()));
      Set<Integer> bad = drawBadOrders(seed, BACKLOG, 1 + random.nextInt(5));

      assertNull(
          playWithBadOrders(seed, traffic, setup, failure, bad, HEALTHY).pagedAt(),
          "seed %d: %s in %s with %s".formatted(seed, failure, traffic, setup));
    }
  }

  @Test
  void badOrdersDoNotStopTheBacklogThatAnOutageHasLeft() {
    Traffic traffic = new Traffic(900, 0, ofMillis(200), 5, 0);
    Partner down = failing(Failure.STATUS_503, Affected.ALL, ofSeconds(70));
    Set<Integer> bad = drawBadOrders(1, 300, 5).stream().map(order -> 350 + order).collect(toSet());

    Result result = playWithBadOrders(1, traffic, Setup.DEFAULTS, Failure.OWN, bad, down);

    assertTrue(result.lastLetterAt().compareTo(ofMinutes(4)) < 0, result::toString);
  }

  @ParameterizedTest
  @EnumSource(names = {"OWN", "STATUS_503"})
  void failuresThatPassDoNotHideTheBadOrdersOfABacklog(Failure passing) {
    Traffic traffic = new Traffic(BACKLOG + 200, BACKLOG, ofMillis(200), 5, 0);
    Set<Integer> failingOnce = new HashSet<>(drawBadOrders(3, BACKLOG, 3));
    Set<Integer> bad = drawBadOrders(1, BACKLOG, 4);
    failingOnce.removeAll(bad);
    Partner flaky =
        (order, _) -> {
          if (failingOnce.remove(order)) {
            throw passing.create.get();
          }
        };

    assertNull(playWithBadOrders(1, traffic, Setup.DEFAULTS, Failure.OWN, bad, flaky).pagedAt());
  }

  /** Accepted: until enough have failed, the first orders of such an outage look bad. */
  @Test
  void anOutageForAThirdOfTheOrdersOfABacklogCostsOnlyAFew() {
    Set<Integer> affected = drawBadOrders(1, BACKLOG, 33);
    Partner partner =
        (order, now) -> {
          if (order > 100 && affected.contains(order) && now.toSeconds() < 90) {
            throw Failure.OWN.create.get();
          }
        };
    Result result =
        new TrafficScenario(1, new Traffic(BACKLOG, BACKLOG, Duration.ZERO, 1_000, 4))
            .play(Setup.DEFAULTS, partner);

    assertTrue(result.deadLetters() < affected.size() / 10, result::toString);
  }

  @Test
  void ifEverySecondOrderIsBadOnlyThoseBecomeDeadLetters() {
    Traffic traffic = new Traffic(40, 40, Duration.ZERO, 5, 0);
    Set<Integer> bad =
        IntStream.range(0, 40).filter(order -> order % 4 < 2).boxed().collect(toSet());

    playWithBadOrders(1, traffic, Setup.DEFAULTS, Failure.OWN, bad, HEALTHY);
  }

  @Test
  void aReleaseThatBreaksAllOrdersOfABacklogWaitsAndPages() {
    Partner released =
        (_, now) -> {
          if (now.toMinutes() < 10) {
            throw Failure.BUG.create.get();
          }
        };
    Result result =
        new TrafficScenario(1, new Traffic(100, 100, Duration.ZERO, 5, 0))
            .play(Setup.DEFAULTS, released);

    assertEquals(0, result.deadLetters());
    assertNotNull(result.pagedAt());
  }

  @ParameterizedTest
  @CsvSource({"5, 3", "200, 1"})
  void shortBreaksOfAnOutageSpeakAgainstNoWaitingOrder(int keys, long seed) {
    Partner crashing =
        (_, now) -> {
          if (now.toSeconds() < 200 && now.toSeconds() % 30 != 0) {
            throw Failure.STATUS_503.create.get();
          }
        };
    TrafficScenario scenario =
        new TrafficScenario(seed, new Traffic(400, 0, ofMillis(500), keys, 0));

    assertEquals(0, scenario.play(Setup.DEFAULTS, crashing).deadLetters());
  }

  @ParameterizedTest(name = "with {0}, postponed: {1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # setup    | postponed | dead of 1,000
          DEFAULTS   | true      |             0
          RATE_LIMIT | false     |             0
          # Accepted: the refused orders fail while others succeed.
          DEFAULTS   | false     |          1-60
          """)
  void aPartnerThatRefusesAbove100CallsASecondAfterAnOutageEndsAsListed(
      Setup setup, boolean isPostponed, String dead) {
    AtomicLong nextFreeMillis = new AtomicLong(15_000);
    Partner throttling =
        (_, now) -> {
          if (now.toMillis() < nextFreeMillis.get() - 100) {
            throw isPostponed ? new Postponed("Status 429") : new IllegalStateException("429");
          }
          nextFreeMillis.set(Math.max(nextFreeMillis.get(), now.toMillis()) + 10);
        };
    Result result =
        new TrafficScenario(1, new Traffic(1_000, 1_000, Duration.ZERO, 200, 0))
            .play(setup, throttling);

    assertTrue(BreakerOutcomesTest.isWithin(dead, result.deadLetters()), result::toString);
  }

  @ParameterizedTest(name = "{0} with {1} orders of {2} keys, {3} queues and {4}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # The first order fails for ten minutes, and further ones come every 5 s.
          # failure    | orders | keys | queues | setup       | pages
          OWN          |      1 |    1 |      0 | DEFAULTS    | false
          REFUSED      |      1 |    1 |      0 | DEFAULTS    | true
          # More than ten wait behind it.
          OWN          |     11 |    1 |      0 | DEFAULTS    | false
          OWN          |     12 |    1 |      0 | DEFAULTS    | true
          OWN          |     11 |    1 |      0 | RETRY_STORE | false
          OWN          |     12 |    1 |      0 | RETRY_STORE | true
          # It holds up the other keys of its RocketMQ queue.
          READ_TIMEOUT |    130 |  200 |      0 | DEFAULTS    | false
          READ_TIMEOUT |    130 |  200 |      7 | DEFAULTS    | true
          READ_TIMEOUT |    130 |  200 |      7 | RETRY_STORE | false
          """)
  void oneWaitingOrderPagesAsListed(
      Failure failure, int orders, int keys, int queues, Setup setup, boolean pages) {
    Partner partner =
        (order, now) -> {
          if (order == 0 && now.toMinutes() < 10) {
            throw failure.create.get();
          }
        };
    Result result =
        new TrafficScenario(1, new Traffic(orders, 0, ofSeconds(5), keys, queues))
            .play(setup, partner);

    assertEquals(0, result.deadLetters());
    assertEquals(pages, result.pagedAt() != null, result::toString);
  }

  @Test
  void theSecondOrderOfOneKeyPagesIfNothingHasSucceededSinceTheFirstWasGivenUp() {
    Result result =
        playWithBadOrders(
            1,
            new Traffic(2, 2, Duration.ZERO, 1, 0),
            Setup.DEFAULTS,
            Failure.OWN,
            Set.of(0, 1),
            HEALTHY);

    Duration pagedAt = Objects.requireNonNull(result.pagedAt());
    assertTrue(isBetween(pagedAt, ofMinutes(25), ofMinutes(30)), result::toString);
  }

  @Test
  void healthSaysThatMessagesWaitAndWhatEndsTheWait() {
    Result result =
        new TrafficScenario(1, 3, ofMinutes(1))
            .play(Setup.DEFAULTS, failing(Failure.REFUSED, Affected.ALL, ofMinutes(5)));

    assertTrue(
        result.healthAtPage().contains("2 failed messages wait for the end of an outage"),
        result::toString);
    assertTrue(
        result.healthAtPage().contains("throw Unprocessable, or set retry.attempts"),
        result::toString);
  }

  @Test
  void aProxysErrorsAtTheEndOfALongOutageMakeNoDeadLetters() {
    Partner refusing = failing(Failure.REFUSED, Affected.ALL, ofMinutes(30));
    Partner starting = failing(Failure.STATUS_503, Affected.ALL, ofMinutes(32));
    Result result =
        new TrafficScenario(1, 20, ofSeconds(10))
            .play(
                Setup.DEFAULTS,
                (order, now) -> {
                  refusing.call(order, now);
                  starting.call(order, now);
                });

    assertEquals(0, result.deadLetters());
  }

  @Test
  void aProxysErrorsAtBothEndsOfALongOutageMakeNoDeadLetters() {
    Partner proxy = failing(Failure.STATUS_503, Affected.ALL, ofMinutes(32));
    Result result =
        new TrafficScenario(1, 20, ofSeconds(10))
            .play(
                Setup.DEFAULTS,
                (order, now) -> {
                  if (isBetween(now, ofMinutes(2), ofMinutes(31))) {
                    throw new ConnectException();
                  }
                  proxy.call(order, now);
                });

    assertEquals(0, result.deadLetters());
  }

  @Test
  void withoutADeadLetterTopicTheAlertLastsAsLongAsTheOutage() {
    Result result =
        new TrafficScenario(1, 20, ofSeconds(10))
            .play(Setup.NO_DEAD_LETTERS, failing(Failure.STATUS_503, Affected.ALL, ofMinutes(40)));

    assertTrue(result.lastPagedAt().compareTo(ofMinutes(40)) >= 0, result::toString);
  }

  @Test
  void shortFailuresBeforeARebalanceRaiseNoAlertUnderALongBackoff() {
    Partner starting =
        (_, now) -> {
          if (now.toSeconds() < 4) {
            throw new ConnectException();
          }
        };
    TrafficScenario scenario = new TrafficScenario(1, 2, ofMinutes(15));
    scenario.addMemberAt(ofSeconds(2), Setup.LONG_BACKOFF, starting);

    assertNull(scenario.play(Setup.LONG_BACKOFF, starting).pagedAt());
  }

  @Test
  void underALongBackoffTheAlertLastsAsLongAsTheOutage() {
    Result result =
        new TrafficScenario(1, 3, ofMinutes(1))
            .play(Setup.LONG_BACKOFF, failing(Failure.REFUSED, Affected.ALL, ofMinutes(40)));

    assertTrue(result.lastPagedAt().compareTo(ofMinutes(40)) >= 0, result::toString);
  }

  @Test
  void theTimeOfAPauseDoesNotCountTowardsTheLimit() {
    TrafficScenario scenario = new TrafficScenario(1, 20, ofSeconds(10));
    scenario.pauseBetween(ofMinutes(5), ofMinutes(40));

    assertEquals(
        0,
        scenario
            .play(Setup.DEFAULTS, failing(Failure.STATUS_503, Affected.ALL, ofMinutes(41)))
            .deadLetters());
  }

  @Test
  void oneSuccessInAnOutageDoesNotSpeakAgainstAllWaitingOrders() {
    Partner down = failing(Failure.STATUS_503, Affected.ALL, ofMinutes(10));
    Result result =
        new TrafficScenario(1, 21, ofSeconds(10))
            .play(
                Setup.DEFAULTS,
                (order, now) -> {
                  if (order != 20) {
                    down.call(order, now);
                  }
                });

    assertEquals(0, result.deadLetters());
  }

  @Test
  void shortFailuresOfMembersThatShareARetryStoreRaiseNoAlert() {
    Partner flaky =
        (order, now) -> {
          if (order % 7 == 0 && now.toSeconds() <= order) {
            throw new ConnectException();
          }
        };
    TrafficScenario scenario = new TrafficScenario(1, 420, ofSeconds(1));
    scenario.addMemberAt(ofSeconds(1), Setup.RETRY_STORE, flaky);

    assertNull(scenario.play(Setup.RETRY_STORE, flaky).pagedAt());
  }

  @Test
  void noOutageWithARebalanceMakesADeadLetterOrReordersAKey() {
    List<Failure> outages =
        List.of(Failure.REFUSED, Failure.STATUS_503, Failure.SQL_TIMEOUT, Failure.OTHER);
    List<Setup> setups = List.copyOf(EnumSet.range(Setup.DEFAULTS, Setup.BREAKER_AND_RETRY_STORE));
    for (long seed : Seed.series(Boolean.getBoolean("bowline.long") ? 200 : 8)) {
      Random random = new Random(seed);
      Setup setup = setups.get(random.nextInt(setups.size()));
      Failure failure = outages.get(random.nextInt(outages.size()));
      Affected affected = random.nextBoolean() ? Affected.ALL : Affected.ONE_TYPE;
      int seconds = 1 + random.nextInt(600);
      Partner partner = failing(failure, affected, ofSeconds(seconds));
      TrafficScenario scenario =
          new TrafficScenario(seed, 300, ofMillis(300L + random.nextInt(3_000)));
      scenario.addMemberAt(OUTAGE_START.plusSeconds(random.nextInt(seconds)), setup, partner);

      assertEquals(
          0,
          scenario.play(setup, partner).deadLetters(),
          "seed %d: %s for %s with %s".formatted(seed, failure, affected, setup));
    }
  }
}
