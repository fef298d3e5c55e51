// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.engine.scenario.TopicGrowthScenario;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Growable;
import io.bowline.transport.Growth;
import io.bowline.transport.Provisioning;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/**
 * Tests a transport whose topics {@linkplain io.bowline.transport.Growable can grow}: the order of
 * keys holds while producers move, start and stop, and a growth can be repeated. Configure a short
 * {@link Growable#checkInterval} in the fixture, since tests wait for it.
 *
 * <pre>{@code
 * final class MyGrowthIT extends GrowthConformance {
 *   @Override
 *   protected BrokerFixture broker() {
 *     return new MyFixture();
 *   }
 * }
 * }</pre>
 */
public abstract class GrowthConformance extends Conformance {
  /** Lets a subclass run these tests against its broker. */
  protected GrowthConformance() {}

  private BrokerAdmin admin() {
    return env().transport().admin();
  }

  /** Adds lanes to a topic, and runs the action once, when the growth reaches the given state. */
  private void growWithActionAtState(
      TopicGrowthScenario topic, int targetLaneCount, Growth.State state, Runnable action) {
    AtomicBoolean ran = new AtomicBoolean();
    Growth grown =
        admin()
            .grow(
                topic.topicName(),
                targetLaneCount,
                Duration.ZERO,
                (growth, _) -> {
                  if (growth.state() == state && !ran.getAndSet(true)) {
                    action.run();
                  }
                });
    assertEquals(Growth.State.DONE, grown.state());
    assertTrue(ran.get(), () -> "the growth was never " + state);
  }

  @Test
  final void keysKeepTheirOrderThroughTwoGrowthsWhileAParentIsSlow() {
    TopicGrowthScenario topic = new TopicGrowthScenario(env());
    ReliableProducer producer = topic.producerBuilder(env().transport()).open();
    topic.sendRoundAndGetSlowKeyLane(producer);
    List<ReliableConsumer> members = List.of(topic.startMember(), topic.startMember());
    for (int lanes : List.of(4, 8)) {
      growWithActionAtState(
          topic, lanes, Growth.State.MOVING, () -> topic.sendUntilLaneCountIsUsed(producer, lanes));
    }
    topic.sendRoundAndGetSlowKeyLane(producer);

    topic.awaitWaitingLanes(3);
    env()
        .await(
            "health to name a lane and its parent",
            () ->
                members.stream()
                    .map(ReliableConsumer::health)
                    .filter(health -> health.status() == Health.Status.DEGRADED)
                    .anyMatch(
                        health -> health.reason().contains("lane 6 has been waiting for lane 2")),
            () -> members.stream().map(ReliableConsumer::health).toList());
    topic.releaseAndAssertKeyOrder(topic.topicAndGroups.group());
    assertEquals(0, topic.metricSum("bowline.consumer.misplaced"));
    assertEquals(0, topic.metricSum("bowline.producer.unprotected.moves"));
  }

  @Test
  final void aProducerThatStartsAfterAGrowthDoesNotOvertakeAnEarlierOne() {
    TopicGrowthScenario topic = new TopicGrowthScenario(env());
    topic.sendRoundByNewProducer();
    growWithActionAtState(
        topic, 4, Growth.State.DONE, () -> assertEquals(2, topic.sendRoundByNewProducer()));
    topic.startMember();
    topic.awaitWaitingLanes(1);
    topic.releaseAndAssertKeyOrder(topic.topicAndGroups.group());
  }

  @Test
  final void aProducerThatStartsDuringAGrowthDoesNotOvertakeAnEarlierOne() {
    TopicGrowthScenario topic = new TopicGrowthScenario(env());
    admin()
        .growable()
        .orElseThrow()
        .advance(topic.topicName(), new Growth(2, 4, Growth.State.PLANNED));
    assertEquals(
        0,
        topic.sendRoundByNewProducer(),
        "the lane of a key while the new lanes are only planned");
    growWithActionAtState(
        topic, 4, Growth.State.MOVING, () -> assertEquals(2, topic.sendRoundByNewProducer()));
    topic.startMember();
    topic.awaitWaitingLanes(1);
    topic.releaseAndAssertKeyOrder(topic.topicAndGroups.group());
  }

  @Test
  final void aLateGroupWithRoomForTwoMessagesFinishesParentsBeforeNewLanes() {
    TopicGrowthScenario topic = new TopicGrowthScenario(env());
    for (int lanes : List.of(4, 8)) {
      topic.sendRoundByNewProducer();
      growWithActionAtState(topic, lanes, Growth.State.MOVING, topic::sendRoundByNewProducer);
    }
    String late = topic.topicAndGroups.groups().get(1);
    topic.releaseSlowMessage();
    topic.consumerBuilder(late).concurrency(2).maxInMemory(2, 1 << 20).start(topic.handler(late));
    topic.releaseAndAssertKeyOrder(late);
  }

  @Test
  final void anInterruptedGrowthRefusesAnotherAndCanBeRepeated() {
    TopicGrowthScenario topic = new TopicGrowthScenario(env());
    assertThrows(
        TransportException.class,
        () ->
            admin()
                .grow(
                    topic.topicName(),
                    4,
                    Duration.ofHours(1),
                    (growth, _) -> {
                      if (growth.state() == Growth.State.MOVING) {
                        Thread.currentThread().interrupt();
                      }
                    }));
    assertTrue(Thread.interrupted(), "the interrupt is kept");
    assertGrowthRefused(topic, 8, "under way (MOVING). Wait for it, or finish it by growing to 4");
    assertEquals(new Growth(2, 4, Growth.State.MOVING), admin().planGrowth(topic.topicName(), 4));

    growWithActionAtState(topic, 4, Growth.State.MOVING, () -> {});
    assertEquals(new Growth(2, 4, Growth.State.DONE), admin().grow(topic.topicName(), 4));
    Provisioning old =
        admin().ensure(new TopicSpec(topic.topicName(), 2, topic.topicAndGroups.groups()));
    assertEquals(4, old.lanes());
    assertEquals(1, old.parts(Provisioning.Part.State.DIFFERENT).size(), old::toString);
  }

  @Test
  final void aNumberThatDoesNotWorkIsRefusedBeforeAnythingChanges() {
    TopicGrowthScenario topic = new TopicGrowthScenario(env());
    assertGrowthRefused(topic, 1, "The nearest number that works is 4");
    assertGrowthRefused(topic, 7, "The nearest number that works is 8");
    assertGrowthRefused(topic, 2_048, "The nearest number that works is 1024");
    assertEquals(new Growth(2, 6, Growth.State.PLANNED), admin().planGrowth(topic.topicName(), 6));
    Growable broker = admin().growable().orElseThrow();
    assertEquals(2, broker.lanes(topic.topicName()));
    assertEquals(Optional.empty(), broker.growth(topic.topicName()));
  }

  private void assertGrowthRefused(
      TopicGrowthScenario topic, int targetLaneCount, String expectedReason) {
    TransportException refused =
        assertThrows(
            TransportException.class, () -> admin().grow(topic.topicName(), targetLaneCount));
    assertEquals(Verdict.REFUSED, refused.verdict());
    assertTrue(String.valueOf(refused.getMessage()).contains(expectedReason), refused::toString);
  }
}
