// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.backlog.BacklogAdvice;
import io.bowline.backlog.BacklogAdvice.Limit;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.backlog.BacklogView;
import io.bowline.backlog.engine.ScalingConstraints;
import io.bowline.backlog.engine.Team;
import io.bowline.backlog.engine.WorkSum;
import io.bowline.engine.machine.Machine;
import io.bowline.transport.Backlog.Quality;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Which measurements the advice rests on, and when it is logged. */
@Isolated("reads the log")
final class BacklogAlarmTest {
  private int concurrency = 10;
  private long checks;
  private long acknowledged;
  private WorkSum work = WorkSum.ZERO;
  private final BacklogAlarm alarm =
      new BacklogAlarm(
          "billing of orders",
          "orders",
          "billing",
          BacklogPolicy.above(2_000),
          new BacklogNotifier(_ -> {}, Machine.REAL),
          (_, _) -> new Team(concurrency, 4, 4, Double.POSITIVE_INFINITY, ""),
          members -> new ScalingConstraints(Optional.of("orders"), false, members, 1, false));

  /**
   * Checks after 30 s in which so many handlers ran, and returns the bottleneck of a high backlog.
   */
  private Optional<Limit> check(long backlog, int running) {
    work = work.plus(running, 50L * running, 100L * running, 0);
    acknowledged += 1 + 60L * running;
    checks++;
    alarm.onMeasurement(
        view(backlog),
        new InMemoryBacklogSampler.BacklogSnapshot(Map.of(), 1, acknowledged, work),
        OptionalInt.empty(),
        TimeUnit.SECONDS.toNanos(30 * checks));
    return alarm.latestAdvice().map(BacklogAdvice::limit);
  }

  @ParameterizedTest(name = "with a standing backlog of {0}")
  @ValueSource(longs = {0, 1_500})
  void theQuietTimeBeforeABurstDoesNotCount(long quietBacklog) {
    for (int i = 0; i < 10; i++) {
      assertEquals(Optional.empty(), check(quietBacklog, 0));
    }
    assertEquals(Optional.of(Limit.UNKNOWN), check(5_000, 3));
    assertEquals(Optional.of(Limit.WORKERS), check(9_000, 10));
    assertEquals(Optional.empty(), check(0, 10));
  }

  @Test
  void aBurstOnABacklogThatIsHighAlreadyIsMeasuredAnew() {
    for (int i = 0; i < 10; i++) {
      check(2_100, 0);
    }
    assertEquals(Optional.of(Limit.UNKNOWN), check(5_000, 3));
    assertEquals(Optional.of(Limit.WORKERS), check(9_000, 10));
  }

  @Test
  void handlersThatWereBusyBeforeABurstHaveTheirAdviceAtOnce() {
    check(100, 10);
    check(100, 10);
    assertEquals(Optional.of(Limit.WORKERS), check(5_000, 10));
  }

  @Test
  void aBacklogThatBuildsUpSlowlyHasItsAdviceAtOnce() {
    for (int i = 0; i < 10; i++) {
      check(0, 0);
    }
    for (long backlog = 500; backlog <= 2_000; backlog += 500) {
      check(backlog, 10);
    }
    assertEquals(Optional.of(Limit.WORKERS), check(2_500, 10));
  }

  @Test
  void theTimeBeforeAChangeOfTheConcurrencyDoesNotCount() {
    for (long backlog = 3_000; backlog < 9_000; backlog += 1_000) {
      check(backlog, 10);
    }
    concurrency = 40;
    assertEquals(Limit.UNKNOWN, alarm.latestAdvice().orElseThrow().limit());
    assertEquals(Optional.of(Limit.UNKNOWN), check(9_000, 20));
    assertEquals(Optional.of(Limit.WORKERS), check(9_500, 40));
  }

  @Test
  void aBacklogThatIsHighFromTheStartGetsItsAdviceLaterAndOnce() {
    Logger log = (Logger) LoggerFactory.getLogger(BacklogAlarm.class);
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.start();
    log.addAppender(logged);
    try {
      for (long check = 1; check <= 5; check++) {
        check(3_000 * check, 10);
      }
    } finally {
      alarm.close();
      log.detachAppender(logged);
    }
    List<String> lines = logged.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    assertEquals(2, lines.size(), lines::toString);
    assertTrue(lines.get(0).contains("not measured for long enough"), lines::toString);
    assertTrue(lines.get(1).contains("bowline grow ADDRESS orders --lanes"), lines::toString);
  }

  private static BacklogView view(long messages) {
    return new BacklogView(
        OptionalLong.of(messages),
        Map.of(),
        Quality.EXACT,
        Optional.empty(),
        0,
        Optional.of(Instant.EPOCH),
        "",
        "");
  }
}
