// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.servers.Rocket;
import io.bowline.transport.TopicSpec;
import java.util.List;

/** One RocketMQ broker with its proxy. Its log keeps all messages. */
final class RocketSendFixture implements SendFixture {
  private static final int WINDOW = 1_000;
  private static final List<Integer> LANE_COUNTS = List.of(64, 1_000);

  private final Rocket rocket = new Rocket();

  RocketSendFixture() throws Exception {
    for (int lanes : LANE_COUNTS) {
      rocket.bowline.admin().ensure(TopicSpec.of(topicName(lanes)).lanes(lanes));
    }
    rocket.createUnorderedTopic(BareRocket.UNORDERED_TOPIC);
  }

  private static String topicName(int lanes) {
    return "benchmark-" + lanes;
  }

  @Override
  public String title() {
    return rocket.title + ", " + Rocket.QUEUES_PER_TOPIC + " queues";
  }

  @Override
  public List<Discipline> disciplines() {
    return List.of(
        new Discipline("pipelined, 64 message groups", false, pipelinedContestants(64)),
        new Discipline("pipelined, 1,000 message groups", false, pipelinedContestants(1_000)),
        new Discipline("one by one, 64 message groups", true, oneByOneContestants()));
  }

  private List<Entry<Contestant.Opener>> pipelinedContestants(int lanes) {
    String name = "bare, in order";
    return List.of(
        Entry.baseline(name, BareRocket.opener(rocket, lanes, WINDOW)),
        new Entry<>("Bowline", name, BowlineContestant.opener(rocket.address, WINDOW)),
        new Entry<>("bare, without order", name, BareRocket.opener(rocket, 0, WINDOW)));
  }

  private List<Entry<Contestant.Opener>> oneByOneContestants() {
    return List.of(
        Entry.baseline("bare", BareRocket.opener(rocket, 64, WINDOW)),
        new Entry<>("Bowline", "bare", BowlineContestant.opener(rocket.address, WINDOW)));
  }

  @Override
  public String freshTopic(Discipline discipline) {
    return topicName(discipline.name().contains("1,000") ? 1_000 : 64);
  }

  @Override
  public void close() {
    rocket.close();
  }
}
