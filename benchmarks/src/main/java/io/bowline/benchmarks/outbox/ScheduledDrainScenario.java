// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.BenchmarkScenario;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** One relay drains an outbox in which many scheduled messages wait, compared with one without. */
final class ScheduledDrainScenario implements BenchmarkScenario {
  private static final String NO_SCHEDULING_LABEL = "without scheduling";

  /** The number of scheduled messages for each second of a measurement. */
  private static final int SCHEDULED_PER_MEASURED_SECOND = 250_000;

  /**
   * Copies one scheduled row many times, because scheduling each message separately would take
   * minutes.
   */
  private static final String COPY_SCHEDULED_ROW_SQL =
      "insert into bowline_outbox_scheduled (message_key, outbox, lane, line_key, topic, key_name,"
          + " message_id, message_size, message, due_at, scheduled_at)"
          + " select decode(md5(n::text), 'hex'), outbox, lane, line_key, topic, key_name, n::text,"
          + " message_size, message, due_at + n, scheduled_at"
          + " from bowline_outbox_scheduled, generate_series(2, ?) n";

  private final OutboxFixture fixture = new OutboxFixture();
  private final JdbcOutbox plainOutbox = JdbcOutbox.in(fixture.database.dataSource(), "plain");
  private final JdbcOutbox schedulingOutbox =
      JdbcOutbox.in(fixture.database.dataSource(), "scheduling").scheduling();
  private final int scheduledCount;

  ScheduledDrainScenario(Duration time) {
    scheduledCount = (int) (time.toMillis() * SCHEDULED_PER_MEASURED_SECOND / 1_000);
  }

  @Override
  public String title() {
    return "Draining while %,d scheduled messages wait".formatted(scheduledCount);
  }

  @Override
  public List<NamedContestant<BenchmarkScenario.Measurer>> contestants() {
    return List.of(
        NamedContestant.baseline(NO_SCHEDULING_LABEL, measurementOf(plainOutbox)),
        new NamedContestant<>(
            "with scheduled messages", NO_SCHEDULING_LABEL, measurementOf(schedulingOutbox)));
  }

  private BenchmarkScenario.Measurer measurementOf(JdbcOutbox outbox) {
    return time -> {
      ensureScheduledMessages();
      return OutboxDrainScenario.fillAndMeasureDrain(
          fixture,
          BowlineOutboxAdapter.of(outbox),
          time,
          OutboxDrainScenario.FAST_BACKLOG_PER_SECOND);
    };
  }

  private void ensureScheduledMessages() throws Exception {
    if (schedulingOutbox.countScheduled(1) == 0) {
      Message message = Message.to("reminders").key("user-7").text("A reminder");
      Instant tomorrow = Instant.now().plus(Duration.ofDays(1));
      schedulingOutbox.inTransaction(
          connection -> schedulingOutbox.schedule(connection, message, tomorrow));
      fixture.database.execute(COPY_SCHEDULED_ROW_SQL, scheduledCount);
    }
  }

  @Override
  public void close() {
    fixture.close();
  }
}
