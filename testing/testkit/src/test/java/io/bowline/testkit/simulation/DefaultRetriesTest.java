// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.simulation.TrafficScenario.Partner;
import io.bowline.testkit.simulation.TrafficScenario.Result;
import io.bowline.testkit.simulation.TrafficScenario.Setup;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/**
 * Who gains and who loses by the default retries, in virtual time. A change of the rule must show
 * here, so the tables also have the poor results that are accepted.
 */
@Isolated("sets log levels")
@ExtendWith(Seed.class)
final class DefaultRetriesTest {
  private static final Duration OUTAGE_START = ofMinutes(1);

  private final Logger engine = (Logger) LoggerFactory.getLogger("io.bowline.consumer");

  enum Failure {
    REFUSED(ConnectException::new),
    STATUS_503(IllegalStateException::new),
    SQL_TIMEOUT(SQLTimeoutException::new),
    READ_TIMEOUT(SocketTimeoutException::new),
    BUG(NullPointerException::new),
    OTHER(RuntimeException::new);

    @SuppressWarnings("ImmutableEnumChecker") // a constructor
    private final Supplier<Exception> create;

    Failure(Supplier<Exception> create) {
      this.create = create;
    }
  }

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
          REFUSED     | ALL             |      60 | DEFAULTS                |           0 | true
          STATUS_503  | ALL             |      10 | BATCHES                 |           0 | true
          STATUS_503  | ONE_TYPE        |      10 | BATCHES_ACROSS_KEYS     |           0 | true
          STATUS_503  | ONE_TYPE        |      10 | SHARED_TRANSACTIONS     |           0 | true
          STATUS_503  | ALL             |      10 | RETRY_STORE             |           0 | true
          STATUS_503  | ONE_TYPE        |      10 | BREAKER                 |           0 | true
          REFUSED     | ALL             |      60 | BREAKER_AND_RETRY_STORE |           0 | true
          # What the user has set is obeyed.
          REFUSED     | ALL             |      10 | SET_ATTEMPTS            |     595-600 | false
          # Accepted: an outage is taken for bad messages.
          STATUS_503  | A_TENTH_OF_KEYS |      10 | DEFAULTS                |       55-60 | false
          STATUS_503  | ALL             |      30 | DEFAULTS                |      90-125 | true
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
          OTHER        |       1 |      5 | DEFAULTS            |      1500-1530 | true
          """)
  void oneBadOrderLeavesItsKeyAsListed(
      Failure failure, double every, int orders, Setup setup, String seconds, boolean pages) {
    int bad = 4;
    Duration interval = ofMillis(Math.round(every * 1_000));
    Result result =
        new TrafficScenario(1, orders, interval)
            .play(
                setup,
                (order, now) -> {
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
        (order, now) -> {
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
