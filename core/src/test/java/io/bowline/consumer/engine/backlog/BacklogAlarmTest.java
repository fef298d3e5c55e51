// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.backlog.BacklogView;
import io.bowline.backlog.Team;
import io.bowline.backlog.WorkSum;
import io.bowline.machine.Machine;
import io.bowline.transport.Backlog.Quality;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** The advice on a backlog that is high before any rate is known. */
@Isolated("reads the log")
final class BacklogAlarmTest {
  @Test
  void aBacklogThatIsHighFromTheStartGetsItsAdviceLaterAndOnce() {
    Logger log = (Logger) LoggerFactory.getLogger(BacklogAlarm.class);
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.start();
    log.addAppender(logged);
    BacklogAlarm alarm =
        new BacklogAlarm(
            "billing of orders",
            "orders",
            "billing",
            BacklogPolicy.above(10),
            new BacklogNotifier(alert -> {}, Machine.REAL),
            (owned, lanes) -> new Team(10, 4, 4, Double.POSITIVE_INFINITY, ""),
            () -> true);
    try {
      for (long check = 1; check <= 5; check++) {
        WorkSum busy = new WorkSum(check, 10 * check, 500 * check, 1_000 * check, 0);
        alarm.onMeasurement(
            view(3_000 * check),
            new InMemoryBacklogSampler.BacklogSnapshot(Map.of(), 1, 600 * check, busy),
            TimeUnit.SECONDS.toNanos(30 * check));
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
