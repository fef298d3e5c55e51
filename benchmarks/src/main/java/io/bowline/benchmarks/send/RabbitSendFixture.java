// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.servers.Rabbit;
import io.bowline.producer.Order;
import java.util.List;

/** One RabbitMQ node: a topic of several quorum queues, emptied before each measurement. */
final class RabbitSendFixture implements SendFixture {
  private static final int LANES = 4;
  private static final String TOPIC = "benchmark";

  private final Rabbit rabbit = new Rabbit();

  @Override
  public String title() {
    return rabbit.title + ", " + LANES + " quorum queues";
  }

  @Override
  public List<Discipline> disciplines() {
    return List.of(
        new Discipline("pipelined, window 1,000", false, contestantsWithWindow(1_000)),
        new Discipline("pipelined, window 10,000", false, contestantsWithWindow(10_000)),
        new Discipline("one by one", true, contestantsWithWindow(1_000)));
  }

  private List<Entry<Contestant.Opener>> contestantsWithWindow(int window) {
    return List.of(
        Entry.baseline("Spring", SpringRabbit.opener(rabbit, LANES, window)),
        new Entry<>("bare", "Spring", BareRabbit.opener(rabbit.address, LANES, window)),
        new Entry<>("Bowline", "Spring", BowlineContestant.opener(rabbit.address, window)),
        new Entry<>(
            "Bowline, pipelined order",
            "Spring",
            BowlineContestant.opener(rabbit.address, window, Order.PIPELINED)));
  }

  @Override
  public String freshTopic(Discipline discipline) throws Exception {
    rabbit.ensureEmptyTopic(TOPIC, LANES);
    return TOPIC;
  }

  @Override
  public void close() {
    rabbit.close();
  }
}
