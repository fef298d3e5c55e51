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

/** One relay drains few or many keys, at a distance from its database and its broker. */
final class FarDrainScenario implements Scenario {
  private static final String POLLER = "poller";

  private final OutboxFixture fixture = new OutboxFixture();
  private final int millis;
  private final int perSecond;
  private final Route route;

  /**
   * @param millis the added round trip
   * @param perSecond the number of waiting messages for each second of a turn
   */
  FarDrainScenario(int millis, int perSecond) throws IOException {
    this.millis = millis;
    this.perSecond = perSecond;
    this.route = new Route(fixture, Duration.ofMillis(millis));
  }

  @Override
  public String title() {
    return "Draining with PostgreSQL and Kafka %d ms away, 1 KiB".formatted(millis);
  }

  @Override
  public List<Entry<Scenario.Turner>> entries() {
    List<Entry<Scenario.Turner>> entries = new ArrayList<>();
    for (int keys : List.of(1, 10, Load.KEYS)) {
      String with = keys == 1 ? ", 1 key" : ", %,d keys".formatted(keys);
      entries.add(Entry.yardstick(POLLER + with, poller(keys, NaivePoller.RELAYS_BATCHES)));
      Drain.Opener relay = (servers, topic) -> relay(outbox(topic), keys, false);
      entries.add(new Entry<>("Bowline" + with, POLLER + with, turner(relay)));
    }
    String many = ", %,d keys".formatted(Load.KEYS);
    Drain.Opener recommended =
        (servers, topic) -> relay(outbox(topic).keySequences(topic), Load.KEYS, false);
    Drain.Opener keeping =
        (servers, topic) ->
            relay(outbox(topic).keySequences(topic).keepSent(Duration.ofDays(7)), Load.KEYS, false);
    Drain.Opener traced = (servers, topic) -> relay(outbox(topic), Load.KEYS, true).traced();
    entries.add(new Entry<>("Bowline as recommended" + many, POLLER + many, turner(recommended)));
    entries.add(new Entry<>("Bowline with keepSent" + many, POLLER + many, turner(keeping)));
    entries.add(new Entry<>("Bowline with tracing" + many, POLLER + many, turner(traced)));
    entries.add(
        new Entry<>(
            POLLER + " with default batches" + many, POLLER + many, poller(Load.KEYS, Map.of())));
    return entries;
  }

  private Scenario.Turner poller(int keys, Map<String, Object> batches) {
    return turner(
        (servers, topic) ->
            new NaivePoller(
                servers, topic, keys, route.pool, NaivePoller.producer(route.hosts, batches)));
  }

  private JdbcOutbox outbox(String topic) {
    return JdbcOutbox.in(route.pool, topic);
  }

  /**
   * Each turn has a new topic, and so needs a new connection: one gives large batches only to its
   * first 32 partitions.
   */
  private BowlineDrain relay(JdbcOutbox outbox, int keys, boolean tracing) throws Exception {
    return new BowlineDrain(fixture, outbox.name(), outbox, keys, route.connect(tracing))
        .closingBowline();
  }

  private Scenario.Turner turner(Drain.Opener opener) {
    return time -> DrainScenario.turn(fixture, opener, time, perSecond);
  }

  @Override
  public void close() {
    route.close();
    fixture.close();
  }
}
