// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.Scenario;
import io.bowline.benchmarks.measure.Entry;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** One relay drains an outbox in which many scheduled messages wait, compared with one without. */
final class ScheduledDrainScenario implements Scenario {
  private static final String PLAIN = "without scheduling";

  /** The number of scheduled messages for each second of a turn. */
  private static final int SCHEDULED = 250_000;

  /** Scheduling each by itself would take minutes. */
  private static final String COPY =
      "insert into bowline_outbox_scheduled (message_key, outbox, lane, line_key, topic, key_name,"
          + " message_id, message_size, message, due_at, scheduled_at)"
          + " select decode(md5(n::text), 'hex'), outbox, lane, line_key, topic, key_name, n::text,"
          + " message_size, message, due_at + n, scheduled_at"
          + " from bowline_outbox_scheduled, generate_series(2, ?) n";

  private final OutboxFixture fixture = new OutboxFixture();
  private final JdbcOutbox plain = JdbcOutbox.in(fixture.database.source(), "plain");
  private final JdbcOutbox scheduling =
      JdbcOutbox.in(fixture.database.source(), "scheduling").scheduling();
  private final int scheduled;

  ScheduledDrainScenario(Duration time) {
    scheduled = (int) (time.toMillis() * SCHEDULED / 1_000);
  }

  @Override
  public String title() {
    return "Draining while %,d scheduled messages wait".formatted(scheduled);
  }

  @Override
  public List<Entry<Scenario.Turner>> entries() {
    return List.of(
        Entry.yardstick(PLAIN, turner(plain)),
        new Entry<>("with scheduled messages", PLAIN, turner(scheduling)));
  }

  private Scenario.Turner turner(JdbcOutbox outbox) {
    return time -> {
      scheduleOnce();
      return DrainScenario.turn(fixture, BowlineDrain.of(outbox), time, DrainScenario.FAST);
    };
  }

  private void scheduleOnce() throws Exception {
    if (scheduling.countScheduled(1) == 0) {
      Message message = Message.to("reminders").key("user-7").text("A reminder");
      Instant tomorrow = Instant.now().plus(Duration.ofDays(1));
      scheduling.inTransaction(connection -> scheduling.schedule(connection, message, tomorrow));
      fixture.database.execute(COPY, scheduled);
    }
  }

  @Override
  public void close() {
    fixture.close();
  }
}
