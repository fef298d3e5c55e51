// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.BenchmarkScenario;
import io.bowline.benchmarks.measure.MeasurementResult;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.measure.ResourceUsageMeter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * One relay drains an outbox with few or many keys, with added network latency to its database and
 * its broker.
 */
final class RemoteOutboxDrainScenario implements BenchmarkScenario {
  private static final Duration ROUND_TRIP = Duration.ofMillis(2);

  /** The number of waiting messages for each second of a measurement. */
  private static final int BACKLOG_PER_SECOND = 25_000;

  private final OutboxFixture fixture = new OutboxFixture();
  private final DelayedConnections delayedConnections;

  RemoteOutboxDrainScenario() throws IOException {
    delayedConnections = new DelayedConnections(fixture, ROUND_TRIP);
  }

  @Override
  public String title() {
    return "Draining with PostgreSQL and Kafka %d ms away, 1 KiB".formatted(ROUND_TRIP.toMillis());
  }

  @Override
  public List<NamedContestant<Measurer>> contestants() {
    List<NamedContestant<Measurer>> entries = new ArrayList<>();
    for (int keys : List.of(1, OutboxBenchmarkMessages.KEY_COUNT)) {
      String with = keys == 1 ? ", 1 key" : ", %,d keys".formatted(keys);
      OutboxUnderTest.Opener poller =
          topic -> new NaiveOutboxPoller(fixture, delayedConnections, topic, keys);
      OutboxUnderTest.Opener relay =
          topic -> new BowlineOutboxAdapter(fixture, delayedConnections, topic, keys);
      entries.add(NamedContestant.baseline("poller" + with, time -> measureDrain(poller, time)));
      entries.add(
          new NamedContestant<>(
              "Bowline" + with, "poller" + with, time -> measureDrain(relay, time)));
    }
    return entries;
  }

  private MeasurementResult measureDrain(OutboxUnderTest.Opener opener, Duration time)
      throws Exception {
    int messages = (int) Math.max(100, time.toMillis() * BACKLOG_PER_SECOND / 1_000);
    String topic = fixture.kafka.replaceTopic(OutboxFixture.LANES);
    try (OutboxUnderTest outbox = opener.open(topic)) {
      outbox.fill(messages);
      fixture.database.vacuumAndCheckpoint();
      ResourceUsageMeter meter = new ResourceUsageMeter();
      outbox.drain(messages);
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
    delayedConnections.close();
    fixture.close();
  }
}
