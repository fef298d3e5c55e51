// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.Scenario;
import io.bowline.benchmarks.measure.Entry;
import io.bowline.jdbc.JdbcOutbox;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** One relay drains few or many keys, at a distance from its database and its broker. */
final class FarDrainScenario implements Scenario {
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
      Drain.Opener poller =
          (servers, topic) -> new NaivePoller(servers, topic, keys, route.pool, route.hosts);
      Drain.Opener relay = (servers, topic) -> relay(topic, keys, false);
      entries.add(Entry.yardstick("naive poller" + with, turner(poller)));
      entries.add(new Entry<>("Bowline" + with, "naive poller" + with, turner(relay)));
    }
    entries.add(
        new Entry<>(
            "Bowline with tracing, %,d keys".formatted(Load.KEYS),
            entries.get(entries.size() - 1).name(),
            turner((servers, topic) -> relay(topic, Load.KEYS, true).traced())));
    return entries;
  }

  /**
   * Each turn has a new topic, and so needs a new connection: one gives large batches only to its
   * first 32 partitions.
   */
  private BowlineDrain relay(String topic, int keys, boolean tracing) throws Exception {
    JdbcOutbox outbox = JdbcOutbox.in(route.pool, topic);
    return new BowlineDrain(fixture, topic, outbox, keys, route.connect(tracing)).closingBowline();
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
