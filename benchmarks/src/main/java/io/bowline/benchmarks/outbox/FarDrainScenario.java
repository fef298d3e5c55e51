// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.Scenario;
import io.bowline.benchmarks.measure.Entry;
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
final class FarDrainScenario implements Scenario {
  private static final String POLLER_LABEL = "poller";

  private final OutboxFixture fixture = new OutboxFixture();
  private final int roundTripMillis;
  private final int backlogPerTurnSecond;
  private final Route route;

  /**
   * @param roundTripMillis the added round trip
   * @param backlogPerTurnSecond the number of waiting messages for each second of a measurement
   */
  FarDrainScenario(int roundTripMillis, int backlogPerTurnSecond) throws IOException {
    this.roundTripMillis = roundTripMillis;
    this.backlogPerTurnSecond = backlogPerTurnSecond;
    this.route = new Route(fixture, Duration.ofMillis(roundTripMillis));
  }

  @Override
  public String title() {
    return "Draining with PostgreSQL and Kafka %d ms away, 1 KiB".formatted(roundTripMillis);
  }

  @Override
  public List<Entry<Scenario.Turner>> contestants() {
    List<Entry<Scenario.Turner>> entries = new ArrayList<>();
    for (int keys : List.of(1, 10, Load.KEY_COUNT)) {
      String with = keys == 1 ? ", 1 key" : ", %,d keys".formatted(keys);
      entries.add(
          Entry.baseline(
              POLLER_LABEL + with, pollerMeasurement(keys, NaivePoller.RELAY_BATCH_SETTINGS)));
      Drain.Opener relay = (servers, topic) -> openRelayDrain(distantOutbox(topic), keys, false);
      entries.add(new Entry<>("Bowline" + with, POLLER_LABEL + with, measurementOf(relay)));
    }
    String many = ", %,d keys".formatted(Load.KEY_COUNT);
    Drain.Opener recommended =
        (servers, topic) ->
            openRelayDrain(distantOutbox(topic).keySequences(topic), Load.KEY_COUNT, false);
    Drain.Opener keeping =
        (servers, topic) ->
            openRelayDrain(
                distantOutbox(topic).keySequences(topic).keepSent(Duration.ofDays(7)),
                Load.KEY_COUNT,
                false);
    Drain.Opener traced =
        (servers, topic) ->
            openRelayDrain(distantOutbox(topic), Load.KEY_COUNT, true).withTracing();
    entries.add(
        new Entry<>(
            "Bowline as recommended" + many, POLLER_LABEL + many, measurementOf(recommended)));
    entries.add(
        new Entry<>("Bowline with keepSent" + many, POLLER_LABEL + many, measurementOf(keeping)));
    entries.add(
        new Entry<>("Bowline with tracing" + many, POLLER_LABEL + many, measurementOf(traced)));
    entries.add(
        new Entry<>(
            POLLER_LABEL + " with default batches" + many,
            POLLER_LABEL + many,
            pollerMeasurement(Load.KEY_COUNT, Map.of())));
    return entries;
  }

  private Scenario.Turner pollerMeasurement(int keys, Map<String, Object> batchSettings) {
    return measurementOf(
        (servers, topic) ->
            new NaivePoller(
                servers,
                topic,
                keys,
                route.pool,
                NaivePoller.openProducer(route.bootstrapServers, batchSettings)));
  }

  private JdbcOutbox distantOutbox(String topic) {
    return JdbcOutbox.in(route.pool, topic);
  }

  /**
   * Opens a relay with a new connection to the broker. Each measurement has a new topic, and a
   * connection gives large batches only to its first 32 partitions.
   */
  private BowlineDrain openRelayDrain(JdbcOutbox outbox, int keys, boolean tracing)
      throws Exception {
    return new BowlineDrain(fixture, outbox.name(), outbox, keys, route.connect(tracing))
        .closingBowline();
  }

  private Scenario.Turner measurementOf(Drain.Opener opener) {
    return time -> DrainScenario.fillAndMeasureDrain(fixture, opener, time, backlogPerTurnSecond);
  }

  @Override
  public void close() {
    route.close();
    fixture.close();
  }
}
