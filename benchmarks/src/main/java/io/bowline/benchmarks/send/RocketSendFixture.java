// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.measure.Entry;
import io.bowline.benchmarks.servers.Rocket;
import io.bowline.transport.TopicSpec;
import java.util.List;

/** One RocketMQ broker with its proxy. Its log keeps all messages. */
final class RocketSendFixture implements SendFixture {
  private static final int WINDOW = 1_000;
  private static final List<Integer> LANES = List.of(64, 1_000);

  private final Rocket rocket = new Rocket();

  RocketSendFixture() throws Exception {
    for (int lanes : LANES) {
      rocket.bowline.admin().ensure(TopicSpec.of(topic(lanes)).lanes(lanes));
    }
    rocket.createWithoutOrder(BareRocket.WITHOUT_ORDER);
  }

  private static String topic(int lanes) {
    return "benchmark-" + lanes;
  }

  @Override
  public String title() {
    return rocket.title + ", " + Rocket.QUEUES + " queues";
  }

  @Override
  public List<Discipline> disciplines() {
    return List.of(
        new Discipline("pipelined, 64 message groups", false, entries(64)),
        new Discipline("pipelined, 1,000 message groups", false, entries(1_000)),
        new Discipline("one by one, 64 message groups", true, oneByOne()));
  }

  private List<Entry<Contestant.Opener>> entries(int lanes) {
    String name = "bare, in order";
    return List.of(
        Entry.yardstick(name, BareRocket.opener(rocket, lanes, WINDOW)),
        new Entry<>("Bowline", name, BowlineContestant.opener(rocket.address, WINDOW)),
        new Entry<>("bare, without order", name, BareRocket.opener(rocket, 0, WINDOW)));
  }

  private List<Entry<Contestant.Opener>> oneByOne() {
    return List.of(
        Entry.yardstick("bare", BareRocket.opener(rocket, 64, WINDOW)),
        new Entry<>("Bowline", "bare", BowlineContestant.opener(rocket.address, WINDOW)));
  }

  @Override
  public String freshTopic(Discipline discipline) {
    return topic(discipline.name().contains("1,000") ? 1_000 : 64);
  }

  @Override
  public void close() {
    rocket.close();
  }
}
