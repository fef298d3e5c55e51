// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.BenchmarkScenario;
import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.measure.ResourceUsageMeter;
import java.time.Duration;
import java.util.List;

/**
 * One relay drains an outbox, compared with a poller that keeps no order and with other libraries.
 */
final class OutboxDrainScenario implements BenchmarkScenario {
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
        .formatted(OutboxBenchmarkMessages.KEY_COUNT, OutboxFixture.LANES);
  }

  @Override
  public List<NamedContestant<BenchmarkScenario.Measurer>> contestants() {
    return List.of(
        NamedContestant.baseline(
            NAIVE_POLLER_LABEL, measurementOf(NaiveOutboxPoller::new, FAST_BACKLOG_PER_SECOND)),
        new NamedContestant<>(
            "Bowline",
            NAIVE_POLLER_LABEL,
            measurementOf(BowlineOutboxAdapter.opener(false), FAST_BACKLOG_PER_SECOND)),
        new NamedContestant<>(
            "Bowline, key sequences",
            NAIVE_POLLER_LABEL,
            measurementOf(BowlineOutboxAdapter.opener(true), FAST_BACKLOG_PER_SECOND)),
        new NamedContestant<>(
            "gruelbox, no order",
            NAIVE_POLLER_LABEL,
            measurementOf(ThirdPartyOutboxAdapter.of("GruelboxOutbox"), SLOW_BACKLOG_PER_SECOND)),
        new NamedContestant<>(
            "Namastack",
            NAIVE_POLLER_LABEL,
            measurementOf(ThirdPartyOutboxAdapter.of("NamastackOutbox"), SLOW_BACKLOG_PER_SECOND)));
  }

  private BenchmarkScenario.Measurer measurementOf(OutboxUnderTest.Opener opener, int perSecond) {
    return time -> fillAndMeasureDrain(fixture, opener, time, perSecond);
  }

  /** Fills an outbox, and measures its drain. */
  static MeasurementResult fillAndMeasureDrain(
      OutboxFixture fixture, OutboxUnderTest.Opener opener, Duration time, int perSecond)
      throws Exception {
    int messages = (int) Math.max(100, time.toMillis() * perSecond / 1_000);
    String topic = fixture.kafka.replaceTopic(OutboxFixture.LANES);
    try (OutboxUnderTest drain = opener.open(fixture, topic)) {
      drain.fill(messages);
      fixture.database.vacuumAndCheckpoint();
      ResourceUsageMeter meter = new ResourceUsageMeter();
      drain.drain(messages);
      MeasurementResult turn = new MeasurementResult(messages, meter.read());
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
