// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.Scenario;
import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.measure.Meter;
import io.bowline.benchmarks.measure.Turn;
import java.time.Duration;
import java.util.List;

/**
 * One relay drains an outbox, compared with a poller that keeps no order and with other libraries.
 */
final class DrainScenario implements Scenario {
  private static final String NAIVE_POLLER_LABEL = "naive poller, no order";

  /**
   * The number of waiting messages for each second of a measurement; it does not affect the result.
   */
  static final int FAST_BACKLOG_PER_SECOND = 25_000;

  private static final int SLOW_BACKLOG_PER_SECOND = 2_500;

  private final OutboxFixture fixture = new OutboxFixture();

  @Override
  public String title() {
    return "Draining from PostgreSQL to Kafka, 1 KiB, %,d keys, %d partitions"
        .formatted(Load.KEY_COUNT, OutboxFixture.LANES);
  }

  @Override
  public List<Entry<Scenario.Turner>> contestants() {
    return List.of(
        Entry.baseline(
            NAIVE_POLLER_LABEL, measurementOf(NaivePoller::new, FAST_BACKLOG_PER_SECOND)),
        new Entry<>(
            "Bowline",
            NAIVE_POLLER_LABEL,
            measurementOf(BowlineDrain.opener(false), FAST_BACKLOG_PER_SECOND)),
        new Entry<>(
            "Bowline, key sequences",
            NAIVE_POLLER_LABEL,
            measurementOf(BowlineDrain.opener(true), FAST_BACKLOG_PER_SECOND)),
        new Entry<>(
            "gruelbox, no order",
            NAIVE_POLLER_LABEL,
            measurementOf(OtherDrain.of("GruelboxOutbox"), SLOW_BACKLOG_PER_SECOND)),
        new Entry<>(
            "Namastack",
            NAIVE_POLLER_LABEL,
            measurementOf(OtherDrain.of("NamastackOutbox"), SLOW_BACKLOG_PER_SECOND)));
  }

  private Scenario.Turner measurementOf(Drain.Opener opener, int perSecond) {
    return time -> fillAndMeasureDrain(fixture, opener, time, perSecond);
  }

  /** Fills an outbox, and measures its drain. */
  static Turn fillAndMeasureDrain(
      OutboxFixture fixture, Drain.Opener opener, Duration time, int perSecond) throws Exception {
    int messages = (int) Math.max(100, time.toMillis() * perSecond / 1_000);
    String topic = fixture.kafka.replaceTopic(OutboxFixture.LANES);
    try (Drain drain = opener.open(fixture, topic)) {
      drain.fill(messages);
      fixture.database.vacuumAndCheckpoint();
      Meter meter = new Meter();
      drain.drain(messages);
      Turn turn = new Turn(messages, meter.read());
      long stored = fixture.countMessagesInTopic(topic);
      if (stored != messages) {
        throw new IllegalStateException(
            "Of " + messages + " messages there are " + stored + " in the topic");
      }
      return turn;
    }
  }

  @Override
  public void close() {
    fixture.close();
  }
}
