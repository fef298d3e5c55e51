// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.servers.RabbitBenchmarkBroker;
import io.bowline.producer.Order;
import java.util.List;

/** One RabbitMQ node: a topic of several quorum queues, emptied before each measurement. */
final class RabbitSendFixture implements SendBenchmarkFixture {
  private static final int LANES = 4;
  private static final String TOPIC = "benchmark";

  private final RabbitBenchmarkBroker rabbit = new RabbitBenchmarkBroker();

  @Override
  public String title() {
    return rabbit.title + ", " + LANES + " quorum queues";
  }

  @Override
  public List<Comparison> comparisons() {
    return List.of(
        new Comparison("pipelined, window 1,000", false, contestantsWithWindow(1_000)),
        new Comparison("pipelined, window 10,000", false, contestantsWithWindow(10_000)),
        new Comparison("one by one", true, contestantsWithWindow(1_000)));
  }

  private List<NamedContestant<ProducerUnderTest.Opener>> contestantsWithWindow(int window) {
    return List.of(
        NamedContestant.baseline(
            "bare", PlainRabbitProducerAdapter.opener(rabbit.address, LANES, window)),
        new NamedContestant<>(
            "Spring", "bare", SpringRabbitProducerAdapter.opener(rabbit, LANES, window)),
        new NamedContestant<>(
            "Bowline", "bare", BowlineProducerAdapter.opener(rabbit.address, window)),
        new NamedContestant<>(
            "Bowline, pipelined order",
            "bare",
            BowlineProducerAdapter.opener(rabbit.address, window, Order.PIPELINED)));
  }

  @Override
  public String freshTopic(Comparison comparison) throws Exception {
    rabbit.ensureEmptyTopic(TOPIC, LANES);
    return TOPIC;
  }

  @Override
  public void close() {
    rabbit.close();
  }
}
