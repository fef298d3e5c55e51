// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Standing;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.scenario.TopicGrowthScenario;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.memory.InMemoryFixture;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import io.bowline.transport.Growable;
import io.bowline.transport.Growth;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Transport;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Relays that take over from each other while a topic grows. */
final class MovingRelaysTest {
  private static final Duration NEVER = Duration.ofDays(1);

  private final String name = "relays-" + UUID.randomUUID();
  private final InMemoryBroker broker = InMemoryBroker.named(name);
  private final BrokerTestEnvironment env = new BrokerTestEnvironment(new InMemoryFixture(name));
  private final TopicGrowthScenario topic = new TopicGrowthScenario(env);

  @AfterEach
  void close() {
    env.close();
  }

  private final InMemoryOutboxStore outbox = new InMemoryOutboxStore(name);

  /** The outbox as a relay sees it that can be cut off. */
  private final class Link extends BrokenOutboxes.Healthy {
    volatile boolean cut;

    Link() {
      super(outbox);
    }

    @Override
    public Standing beat(String relay, Duration lease) {
      if (cut) {
        throw new IllegalStateException("cut off");
      }
      return super.beat(relay, lease);
    }
  }

  private OutboxRelay relay(OutboxStore store, Duration checkInterval) {
    Transport transport = new FreezingGrowth(env.transport(), checkInterval);
    OutboxRelay relay =
        OutboxRelay.of(store, topic.producerBuilder(transport))
            .lease(Duration.ofSeconds(2))
            .start();
    env.addCleanup(relay::close);
    Patience.until("the relay has all lanes", () -> relay.lanes() == outbox.lanes());
    relayed(List.of(Message.to(topic.topicName()).id(UUID.randomUUID().toString()).text("no key")));
    return relay;
  }

  private void relayed(List<Message> messages) {
    outbox.append(messages);
    Patience.until("the outbox is empty", () -> outbox.pending().rows() == 0);
  }

  private void beginGrowth() {
    Growable growth = env.transport().capability(Growable.class).orElseThrow();
    growth.advance(topic.topicName(), new Growth(2, 4, Growth.State.PLANNED));
    growth.advance(topic.topicName(), new Growth(2, 4, Growth.State.MOVING));
  }

  @Test
  void aRelayThatHasNotNoticedTheGrowthMovesBeforeItSucceedsOneThatHas() {
    Link link = new Link();
    relay(link, NEVER);
    link.cut = true;
    beginGrowth();
    try (OutboxRelay moved = relay(outbox, NEVER)) {
      relayed(topic.nextMessageOfEachKey());
      assertEquals(outbox.lanes(), moved.lanes());
    }
    link.cut = false;
    relayed(topic.nextMessageOfEachKey());

    topic.startMember();
    topic.awaitWaitingLanes(0);
    assertEquals(List.of(2, 2), lanesOfSlowKey());
    topic.releaseAndAssertKeyOrder(topic.topicAndGroups.group());
  }

  @Test
  void aRelayThatHasMovedWritesFencesAgainWhenItSucceedsOneThatHasNot() {
    Link link = new Link();
    relay(link, Duration.ofMillis(20));
    link.cut = true;
    try (OutboxRelay unaware = relay(outbox, NEVER)) {
      beginGrowth();
      Patience.until(
          "the first relay has moved",
          () -> broker.stored(topic.topicName()).stream().anyMatch(stored -> stored.lane() == 2));
      relayed(topic.nextMessageOfEachKey());
      assertEquals(outbox.lanes(), unaware.lanes());
    }
    link.cut = false;
    relayed(topic.nextMessageOfEachKey());

    assertEquals(List.of(0, 2), lanesOfSlowKey());
    topic.startMember();
    topic.awaitWaitingLanes(1);
    topic.releaseAndAssertKeyOrder(topic.topicAndGroups.group());
  }

  @Test
  void aRelayNamesTheNewLaneThatFailsAfterAGrowth() {
    OutboxRelay relay = relay(outbox, Duration.ofMillis(20));
    beginGrowth();
    Patience.until(
        "the relay has moved",
        () -> {
          relayed(topic.nextMessageOfEachKey());
          return lanesOfSlowKey().contains(2);
        });

    // It counts the lanes in the background, and rows that it has read keep their destination.
    Patience.until(
        "health names the lane among four",
        () -> reasonWhileLaneFails(relay, 3).contains("lane 3 of topic " + topic.topicName()));
  }

  private String reasonWhileLaneFails(OutboxRelay relay, int lane) {
    Supplier<String> reasons = () -> String.join("\n", relay.health().reasons());
    Patience.until("no lane is reported", () -> !reasons.get().contains(topic.topicName()));
    broker.failMatching(message -> message.lane() == lane);
    outbox.append(topic.nextMessageOfEachKey());
    Patience.until("a lane is reported", () -> reasons.get().contains(topic.topicName()));
    String reported = reasons.get();
    broker.failMatching(_ -> false);
    relay.retryNow();
    relayed(topic.nextMessageOfEachKey());
    return reported;
  }

  private List<Integer> lanesOfSlowKey() {
    return broker.stored(topic.topicName()).stream()
        .filter(stored -> TopicGrowthScenario.SLOW_KEY.equals(stored.key()))
        .sorted(Comparator.comparing(Outgoing::messageId))
        .map(Outgoing::lane)
        .toList();
  }
}
