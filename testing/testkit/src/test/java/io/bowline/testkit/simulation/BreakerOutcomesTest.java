// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.retry.Retry;
import io.bowline.retrystore.InMemoryRetryStore;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/**
 * Who gains and who loses by the circuit breaker's rule, in virtual time. A change of the rule must
 * show here, so the table also has the poor results that are accepted.
 */
@Isolated("sets log levels")
@Tag("long")
final class BreakerOutcomesTest {
  private final Logger engine = (Logger) LoggerFactory.getLogger("io.bowline.consumer");
  private final Map<Long, Integer> callsByMinute = new HashMap<>();

  enum Setting {
    DEFAULT,
    ORDERED_LANES,
    NAMED,
    FAST_PROBES,
    GIVES_UP,
    RETRY_STORE
  }

  /** What fails, with a number n. */
  enum Fault {
    /** The first n orders fail with a NullPointerException. */
    BUGS,
    /** Of each ten orders, n fail with a NullPointerException. */
    MIXED_BUGS,
    /** The first n orders fail with an IOException. */
    UNREADABLE,
    /** The partner is down for n minutes. */
    OUTAGE,
    /**
     * The partner is down for n minutes, and every other order fails with a bug before its call.
     */
    OUTAGE_AND_BUGS,
    /** The partner is down for n minutes, and the first 20 orders fail with a bug. */
    HIDDEN_OUTAGE,
    /** The partner is down for n minutes, and its client throws IllegalStateException. */
    OUTAGE_AS_BUG,
    /** The partner of every nth order is down. */
    ONE_PARTNER,
    /** The partner accepts n calls a minute. */
    QUOTA,
    /** The inbox's database is down for n minutes, and the partner for 3 more. */
    DATABASE
  }

  @BeforeEach
  void silenceTheEngine() {
    engine.setLevel(Level.OFF);
  }

  @AfterEach
  void restoreTheLogLevel() {
    engine.setLevel(null);
  }

  @ParameterizedTest(name = "{0} {1} with {2}: {3} orders of {4} keys")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # fault         | n    | setting       | orders | keys | memory | minutes | handled | dead
          # Good messages get past bad ones.
          BUGS            |   15 | DEFAULT       |    115 |    5 |  32000 |      40 |     100 |    15
          BUGS            |  100 | DEFAULT       |    200 |   20 |  32000 |      40 |     100 |   100
          BUGS            |   80 | ORDERED_LANES |    180 |  180 |  32000 |      40 |     100 |    80
          BUGS            |  300 | DEFAULT       |    400 |  400 |    200 |      40 |     100 |   300
          BUGS            | 1500 | DEFAULT       |   1800 | 1800 |  32000 |       5 |     300 | 0-100
          BUGS            |  100 | GIVES_UP      |    200 |   20 |  32000 |      40 |     100 |   100
          BUGS            |  100 | NAMED         |    200 |   20 |  32000 |       1 |     100 |   100
          MIXED_BUGS      |    6 | DEFAULT       |   1000 | 1000 |  32000 |      40 |     400 |   600
          MIXED_BUGS      |    9 | NAMED         |   1000 | 1000 |  32000 |       2 |     100 |   900
          UNREADABLE      | 1500 | DEFAULT       |   1800 | 1800 |  32000 |       5 |     300 | 0-100
          UNREADABLE      |  100 | GIVES_UP      |    200 |   20 |  32000 |      40 |     100 |   100
          ONE_PARTNER     |   10 | RETRY_STORE   |   1000 | 1000 |  32000 |       1 |     900 |     0
          # A backlog outlasts an outage.
          OUTAGE          |  120 | DEFAULT       |   1000 | 1000 |    500 |     125 |    1000 |     0
          OUTAGE          |  120 | NAMED         |   1000 | 1000 |    500 |     125 |    1000 |     0
          OUTAGE          |    2 | FAST_PROBES   |   1000 | 1000 |    500 |       3 |    1000 |     0
          OUTAGE_AND_BUGS |  120 | DEFAULT       |   1000 | 1000 |    500 |     119 |       0 |     0
          HIDDEN_OUTAGE   |   50 | DEFAULT       |    500 |   20 |  32000 |      55 |     480 |    20
          OUTAGE_AS_BUG   |   25 | DEFAULT       |   1000 | 1000 |    500 |      30 |    1000 |     0
          QUOTA           |  150 | NAMED         |   6000 | 6000 |    500 |      60 |    6000 |     0
          DATABASE        |   45 | GIVES_UP      |    500 |  500 |    200 |      55 |     500 |     0
          # Accepted: an outage is taken for bad messages.
          OUTAGE_AS_BUG   |   60 | DEFAULT       |    500 |  500 |    200 |      59 |       0 |   500
          OUTAGE          |   60 | GIVES_UP      |    500 |  500 |    200 |      59 |       0 |   500
          OUTAGE          |  120 | NAMED         |      5 |    5 |  32000 |     119 |       0 |     5
          # Accepted: bad messages are taken for an outage.
          UNREADABLE      |  100 | DEFAULT       |    200 |   20 |  32000 |      90 |       0 | 10-20
          MIXED_BUGS      |    9 | GIVES_UP      |   1000 | 1000 |  32000 |      40 |   20-60 |  0-50
          """)
  void eachBacklogEndsAsListed(
      Fault fault,
      int n,
      Setting setting,
      int orders,
      int keys,
      int memory,
      int minutes,
      String handled,
      String dead) {
    PartnerScenario scenario = new PartnerScenario(1, orders, 1, keys, 8);
    if (fault == Fault.DATABASE) {
      scenario.useInboxThatIsDownFor(ofMinutes(n));
    }
    var result =
        scenario.play(
            ofMinutes(minutes),
            consumer -> configure(consumer.maxInMemory(memory, 64 << 20), setting, scenario),
            (order, now) -> call(fault, n, order, now));

    assertTrue(
        isWithin(handled, result.handled()) && isWithin(dead, result.deadLetters()),
        result::toString);
  }

  static boolean isWithin(String range, int count) {
    String[] ends = range.split("-", -1);
    return count >= Integer.parseInt(ends[0]) && count <= Integer.parseInt(ends[ends.length - 1]);
  }

  private static ConsumerBuilder configure(
      ConsumerBuilder consumer, Setting setting, PartnerScenario scenario) {
    CircuitBreaker any = CircuitBreaker.after(10);
    CircuitBreaker named = any.on(ConnectException.class);
    return switch (setting) {
      case DEFAULT -> consumer.circuitBreaker(any);
      case ORDERED_LANES -> consumer.circuitBreaker(any).orderPerLane();
      case NAMED -> consumer.circuitBreaker(named);
      case FAST_PROBES -> consumer.circuitBreaker(named.backoff(ofSeconds(1), ofSeconds(2)));
      case GIVES_UP -> consumer.circuitBreaker(any, ofMinutes(30));
      case RETRY_STORE ->
          consumer
              .circuitBreaker(named)
              .retry(Retry.attempts(20).backoff(ofSeconds(1), ofHours(1)))
              .retryStore(new InMemoryRetryStore(scenario.clock()), ofSeconds(5));
    };
  }

  private void call(Fault fault, int n, int order, Duration now) throws IOException {
    if (isBad(fault, n, order)) {
      if (fault == Fault.UNREADABLE) {
        throw new IOException("on purpose");
      }
      throw new NullPointerException("on purpose");
    }
    if (isRefused(fault, n, order, now.toMinutes())) {
      if (fault == Fault.OUTAGE_AS_BUG) {
        throw new IllegalStateException("on purpose");
      }
      throw new ConnectException("on purpose");
    }
  }

  private static boolean isBad(Fault fault, int n, int order) {
    return switch (fault) {
      case BUGS, UNREADABLE -> order < n;
      case MIXED_BUGS -> order % 10 < n;
      case OUTAGE_AND_BUGS -> order % 2 == 0;
      case HIDDEN_OUTAGE -> order < 20;
      default -> false;
    };
  }

  private boolean isRefused(Fault fault, int n, int order, long minute) {
    return switch (fault) {
      case OUTAGE, OUTAGE_AND_BUGS, HIDDEN_OUTAGE, OUTAGE_AS_BUG -> minute < n;
      case DATABASE -> minute < n + 3L;
      case ONE_PARTNER -> order % n == 0;
      case QUOTA -> callsByMinute.merge(minute, 1, Integer::sum) > n;
      default -> false;
    };
  }
}
