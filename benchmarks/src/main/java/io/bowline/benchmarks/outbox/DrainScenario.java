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
  private static final String NAIVE = "naive poller, no order";

  /** The number of waiting messages for each second of a turn; it does not affect the result. */
  static final int FAST = 25_000;

  private static final int SLOW = 2_500;

  private final OutboxFixture fixture = new OutboxFixture();

  @Override
  public String title() {
    return "Draining from PostgreSQL to Kafka, 1 KiB, %,d keys, %d partitions"
        .formatted(Load.KEYS, OutboxFixture.LANES);
  }

  @Override
  public List<Entry<Scenario.Turner>> entries() {
    return List.of(
        Entry.yardstick(NAIVE, turner(NaivePoller::new, FAST)),
        new Entry<>("Bowline", NAIVE, turner(BowlineDrain.numbered(false), FAST)),
        new Entry<>("Bowline, key sequences", NAIVE, turner(BowlineDrain.numbered(true), FAST)),
        new Entry<>("gruelbox, no order", NAIVE, turner(OtherDrain.of("GruelboxOutbox"), SLOW)),
        new Entry<>("Namastack", NAIVE, turner(OtherDrain.of("NamastackOutbox"), SLOW)));
  }

  private Scenario.Turner turner(Drain.Opener opener, int perSecond) {
    return time -> turn(fixture, opener, time, perSecond);
  }

  /** Fills an outbox, and measures its drain. */
  static Turn turn(OutboxFixture fixture, Drain.Opener opener, Duration time, int perSecond)
      throws Exception {
    int messages = (int) Math.max(100, time.toMillis() * perSecond / 1_000);
    String topic = fixture.kafka.freshTopic(OutboxFixture.LANES);
    try (Drain drain = opener.open(fixture, topic)) {
      drain.fill(messages);
      fixture.database.tidy();
      Meter meter = new Meter();
      drain.drain(messages);
      Turn turn = new Turn(messages, meter.read());
      long stored = fixture.stored(topic);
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
