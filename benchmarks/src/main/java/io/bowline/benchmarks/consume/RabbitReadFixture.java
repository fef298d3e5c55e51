// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.servers.Rabbit;
import java.time.Duration;
import java.util.List;

/** One RabbitMQ node: quorum queues, filled before each turn. */
final class RabbitReadFixture implements ReadFixture {
  private static final int LANES = 4;
  private static final String TOPIC = "to-read";
  private static final List<String> QUEUES = Rabbit.queues(TOPIC, LANES);

  private final Rabbit rabbit = new Rabbit();

  @Override
  public String title() {
    return rabbit.title + ", " + LANES + " quorum queues";
  }

  @Override
  public List<Discipline> disciplines() {
    String bare = "bare, ack multiple per 100";
    return List.of(
        new Discipline(
            "nothing to do, 10,000 keys",
            50_000,
            10_000,
            Duration.ZERO,
            List.of(
                Entry.yardstick(bare, BareRabbitReader.opener(rabbit, QUEUES, 100)),
                new Entry<>("bare, ack each", bare, BareRabbitReader.opener(rabbit, QUEUES, 1)),
                new Entry<>("Bowline, 1 handler", bare, BowlineReader.opener(rabbit.address, 1)),
                new Entry<>(
                    "Bowline, 64 handlers", bare, BowlineReader.opener(rabbit.address, 64)))));
  }

  @Override
  public Task.Source source(Discipline discipline, Entry<Reader.Opener> reader, Fill fill)
      throws Exception {
    rabbit.empty(TOPIC, LANES);
    fill.into(rabbit.bowline, TOPIC);
    return new Task.Source(TOPIC, Rabbit.GROUP);
  }

  @Override
  public void close() {
    rabbit.close();
  }
}
