// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.NamedContestant;
import io.bowline.benchmarks.servers.RocketBenchmarkBroker;
import io.bowline.transport.TopicSpec;
import java.util.List;

/** One RocketMQ broker with its proxy. Its log keeps all messages. */
final class RocketSendFixture implements SendBenchmarkFixture {
  private static final int WINDOW = 1_000;
  private static final List<Integer> LANE_COUNTS = List.of(64, 1_000);

  private final RocketBenchmarkBroker rocket = new RocketBenchmarkBroker();

  RocketSendFixture() throws Exception {
    for (int lanes : LANE_COUNTS) {
      rocket.bowline.admin().ensure(TopicSpec.of(topicName(lanes)).lanes(lanes));
    }
    rocket.createUnorderedTopic(PlainRocketProducerAdapter.UNORDERED_TOPIC);
  }

  private static String topicName(int lanes) {
    return "benchmark-" + lanes;
  }

  @Override
  public String title() {
    return rocket.title + ", " + RocketBenchmarkBroker.QUEUES_PER_TOPIC + " queues";
  }

  @Override
  public List<Comparison> comparisons() {
    return List.of(
        new Comparison("pipelined, 64 message groups", false, pipelinedContestants(64)),
        new Comparison("pipelined, 1,000 message groups", false, pipelinedContestants(1_000)),
        new Comparison("one by one, 64 message groups", true, oneByOneContestants()));
  }

  private List<NamedContestant<ProducerUnderTest.Opener>> pipelinedContestants(int lanes) {
    String name = "bare, in order";
    return List.of(
        NamedContestant.baseline(name, PlainRocketProducerAdapter.opener(rocket, lanes, WINDOW)),
        new NamedContestant<>(
            "Bowline", name, BowlineProducerAdapter.opener(rocket.address, WINDOW)),
        new NamedContestant<>(
            "bare, without order", name, PlainRocketProducerAdapter.opener(rocket, 0, WINDOW)));
  }

  private List<NamedContestant<ProducerUnderTest.Opener>> oneByOneContestants() {
    return List.of(
        NamedContestant.baseline("bare", PlainRocketProducerAdapter.opener(rocket, 64, WINDOW)),
        new NamedContestant<>(
            "Bowline", "bare", BowlineProducerAdapter.opener(rocket.address, WINDOW)));
  }

  @Override
  public String freshTopic(Comparison comparison) {
    return topicName(comparison.name().contains("1,000") ? 1_000 : 64);
  }

  @Override
  public void close() {
    rocket.close();
  }
}
