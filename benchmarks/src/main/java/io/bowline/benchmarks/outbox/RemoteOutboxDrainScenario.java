// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.BenchmarkScenario;
import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.jdbc.JdbcOutbox;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * One relay drains an outbox with few or many keys, with added network latency to its database and
 * its broker.
 */
final class RemoteOutboxDrainScenario implements BenchmarkScenario {
  private static final String POLLER_LABEL = "poller";

  private final OutboxFixture fixture = new OutboxFixture();
  private final int roundTripMillis;
  private final int backlogPerMeasuredSecond;
  private final DelayedConnections delayedConnections;

  /**
   * @param roundTripMillis the added round trip
   * @param backlogPerMeasuredSecond the number of waiting messages for each second of a measurement
   */
  RemoteOutboxDrainScenario(int roundTripMillis, int backlogPerMeasuredSecond) throws IOException {
    this.roundTripMillis = roundTripMillis;
    this.backlogPerMeasuredSecond = backlogPerMeasuredSecond;
    this.delayedConnections = new DelayedConnections(fixture, Duration.ofMillis(roundTripMillis));
  }

  @Override
  public String title() {
    return "Draining with PostgreSQL and Kafka %d ms away, 1 KiB".formatted(roundTripMillis);
  }

  @Override
  public List<NamedContestant<BenchmarkScenario.Measurer>> contestants() {
    List<NamedContestant<BenchmarkScenario.Measurer>> entries = new ArrayList<>();
    for (int keys : List.of(1, 10, OutboxBenchmarkMessages.KEY_COUNT)) {
      String with = keys == 1 ? ", 1 key" : ", %,d keys".formatted(keys);
      entries.add(
          NamedContestant.baseline(
              POLLER_LABEL + with,
              pollerMeasurement(keys, NaiveOutboxPoller.RELAY_BATCH_SETTINGS)));
      OutboxUnderTest.Opener relay =
          (servers, topic) -> openRelayDrain(distantOutbox(topic), keys, false);
      entries.add(
          new NamedContestant<>("Bowline" + with, POLLER_LABEL + with, measurementOf(relay)));
    }
    String many = ", %,d keys".formatted(OutboxBenchmarkMessages.KEY_COUNT);
    OutboxUnderTest.Opener recommended =
        (servers, topic) ->
            openRelayDrain(
                distantOutbox(topic).keySequences(topic), OutboxBenchmarkMessages.KEY_COUNT, false);
    OutboxUnderTest.Opener keeping =
        (servers, topic) ->
            openRelayDrain(
                distantOutbox(topic).keySequences(topic).keepSent(Duration.ofDays(7)),
                OutboxBenchmarkMessages.KEY_COUNT,
                false);
    OutboxUnderTest.Opener traced =
        (servers, topic) ->
            openRelayDrain(distantOutbox(topic), OutboxBenchmarkMessages.KEY_COUNT, true)
                .withTracing();
    entries.add(
        new NamedContestant<>(
            "Bowline as recommended" + many, POLLER_LABEL + many, measurementOf(recommended)));
    entries.add(
        new NamedContestant<>(
            "Bowline with keepSent" + many, POLLER_LABEL + many, measurementOf(keeping)));
    entries.add(
        new NamedContestant<>(
            "Bowline with tracing" + many, POLLER_LABEL + many, measurementOf(traced)));
    entries.add(
        new NamedContestant<>(
            POLLER_LABEL + " with default batches" + many,
            POLLER_LABEL + many,
            pollerMeasurement(OutboxBenchmarkMessages.KEY_COUNT, Map.of())));
    return entries;
  }

  private BenchmarkScenario.Measurer pollerMeasurement(
      int keys, Map<String, Object> batchSettings) {
    return measurementOf(
        (servers, topic) ->
            new NaiveOutboxPoller(
                servers,
                topic,
                keys,
                delayedConnections.pool,
                NaiveOutboxPoller.openProducer(
                    delayedConnections.bootstrapServers, batchSettings)));
  }

  private JdbcOutbox distantOutbox(String topic) {
    return JdbcOutbox.in(delayedConnections.pool, topic);
  }

  /**
   * Opens a relay with a new connection to the broker. Each measurement has a new topic, and a
   * connection gives large batches only to its first 32 partitions.
   */
  private BowlineOutboxAdapter openRelayDrain(JdbcOutbox outbox, int keys, boolean tracing)
      throws Exception {
    return new BowlineOutboxAdapter(
            fixture, outbox.name(), outbox, keys, delayedConnections.connect(tracing))
        .closingBowline();
  }

  private BenchmarkScenario.Measurer measurementOf(OutboxUnderTest.Opener opener) {
    return time ->
        OutboxDrainScenario.fillAndMeasureDrain(fixture, opener, time, backlogPerMeasuredSecond);
  }

  @Override
  public void close() {
    delayedConnections.close();
    fixture.close();
  }
}
