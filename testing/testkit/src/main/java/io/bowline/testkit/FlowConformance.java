// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.backlog.BacklogAlert;
import io.bowline.backlog.BacklogPolicy;
import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.DrainReport;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Received;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.retry.Retry;
import io.bowline.telemetry.Telemetry;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.NumberedTestMessages;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.engine.Connected;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests consumers that stop taking messages, with the transport under test on a real broker:
 * paused, stuck, stopped by the circuit breaker, or too slow. Configure short timeouts for silent
 * members in {@link BrokerFixture#config}, and return the longest of them as {@link
 * BrokerFixture#lease}: a pause lasts 1.5 times as long.
 *
 * <pre>{@code
 * final class KafkaFlowIT extends FlowConformance {
 *   @Override
 *   protected BrokerFixture broker() {
 *     return BrokerFixture.of(Servers.kafka());
 *   }
 * }
 * }</pre>
 */
public abstract class FlowConformance extends Conformance {
  private static final int LANES = 4;
  private static final int MESSAGES = 24;
  private static final int KEYS = 6;
  private static final int FAILURES_TO_OPEN_CIRCUIT = 5;
  private static final NumberedTestMessages NUMBERED_MESSAGES = new NumberedTestMessages(KEYS);

  /**
   * The backlog policy of the tests: a backlog is high above 10 messages, and low again once it is
   * empty.
   */
  private static final BacklogPolicy BACKLOG_POLICY = BacklogPolicy.above(10).below(0);

  /** Lets a subclass run these tests against its broker. */
  protected FlowConformance() {}

  /** A topic with its group and its dead letters, and what the consumer has begun and handled. */
  private record FlowTestContext(
      Connected broker,
      String topic,
      String group,
      String deadLetterTopic,
      SimpleMeterRegistry registry,
      Queue<String> startedTexts,
      Queue<String> handledTexts) {

    ConsumerBuilder consumerBuilder() {
      return new ConsumerBuilder(broker, topic, group).deadLetters(deadLetterTopic);
    }

    /**
     * Records the message as started, waits until the gate is open, and records the message as
     * handled.
     */
    void handleWhenGateOpens(Received message, CountDownLatch gate) throws InterruptedException {
      startedTexts.add(message.text());
      gate.await();
      handledTexts.add(message.text());
    }

    double laneChangeCount(String changeTag) {
      return registry.get("bowline.consumer.lanes").tag("change", changeTag).counter().count();
    }

    double messagesInMemory() {
      return registry.get("bowline.consumer.held.messages").gauge().value();
    }

    double deadLetteredCount() {
      return registry.get("bowline.consumer.deadlettered").counter().count();
    }

    double shedCount() {
      return registry.get("bowline.consumer.shed").counter().count();
    }

    /**
     * Counts the messages that the consumer acknowledged, after either handling or shedding them.
     */
    double handledOrShedCount() {
      return registry.get("bowline.consumer.acknowledged").counter().count() + shedCount();
    }

    long deadLetterBacklog() {
      return broker.transport().admin().backlog(deadLetterTopic, group).messages();
    }
  }

  private FlowTestContext createTopics() {
    String topic = BrokerTestEnvironment.uniqueTopicName();
    String group = topic + "-g";
    String dead = topic + "-dead";
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    Connected broker = env().defaultConnection().telemetry(Telemetry.NONE.meters(registry));
    broker.transport().admin().ensure(new TopicSpec(topic, LANES, List.of(group)));
    broker.transport().admin().ensure(new TopicSpec(dead, LANES, List.of(group)));
    return new FlowTestContext(
        broker,
        topic,
        group,
        dead,
        registry,
        new ConcurrentLinkedQueue<>(),
        new ConcurrentLinkedQueue<>());
  }

  private void sendNumbered(FlowTestContext setup, int from, int to) {
    env().sendByNewProducer("shop", NUMBERED_MESSAGES.messages(setup.topic, from, to));
  }

  private void awaitHandled(FlowTestContext setup, int count) {
    env()
        .await(
            count + " to be handled",
            () -> setup.handledTexts.size() >= count,
            () -> setup.handledTexts);
  }

  private void awaitStatus(ReliableConsumer consumer, Status status) {
    env().await(status + "", () -> consumer.health().status() == status, consumer::health);
  }

  /**
   * Closes the consumer, and checks that everything was settled, each message handled once, and
   * keys in order.
   */
  private void assertAllHandledOnce(FlowTestContext setup, ReliableConsumer consumer) {
    DrainReport report = consumer.close(fixture().patience());
    assertEquals(MESSAGES, report.settled(), report::toString);
    assertEachOnceInOrder(setup);
    assertEquals(0, setup.deadLetterBacklog(), "dead letters");
  }

  private static void assertEachOnceInOrder(FlowTestContext setup) {
    List<Integer> numbers = setup.handledTexts.stream().map(Integer::valueOf).toList();
    assertEquals(IntStream.range(0, MESSAGES).boxed().toList(), numbers.stream().sorted().toList());
    NUMBERED_MESSAGES.assertOrderPerKey(setup.handledTexts);
  }

  @Test
  final void aPausedMemberKeepsItsLanesPastItsLeaseAndLosesNothing() {
    FlowTestContext setup = createTopics();
    CountDownLatch first = new CountDownLatch(1);
    sendNumbered(setup, 0, MESSAGES / 2);
    ConsumerBuilder builder = setup.consumerBuilder().concurrency(1);
    try (ReliableConsumer consumer =
        builder.start(message -> setup.handleWhenGateOpens(message, first))) {
      env()
          .await(
              "one at work",
              () -> setup.startedTexts.size() == 1 && setup.messagesInMemory() > 1,
              setup::messagesInMemory);
      consumer.pause("the till is counted");
      first.countDown();
      awaitHandled(setup, 1);
      sendNumbered(setup, MESSAGES / 2, MESSAGES);
      Duration longer = fixture().lease().multipliedBy(3).dividedBy(2);
      boolean more = env().becomesTrueWithin(longer, () -> setup.handledTexts.size() > 1);
      assertFalse(more, () -> "handled in a pause: " + setup.handledTexts);
      assertEquals(Status.DEGRADED, consumer.health().status());
      consumer.resume();
      awaitHandled(setup, MESSAGES);
      awaitStatus(consumer, Status.UP);
      assertEquals(
          0,
          setup.laneChangeCount("lost") + setup.laneChangeCount("revoked"),
          "lanes that went away");
      assertAllHandledOnce(setup, consumer);
    }
  }

  @Test
  final void aHandlerThatHangsIsStuckAndUpAgainOnceItReturns() {
    FlowTestContext setup = createTopics();
    CountDownLatch answer = new CountDownLatch(1);
    CountDownLatch none = new CountDownLatch(0);
    sendNumbered(setup, 0, MESSAGES);
    ConsumerBuilder builder = setup.consumerBuilder().stuckAfter(shortTimeout().dividedBy(2));
    try (ReliableConsumer consumer =
        builder.start(message ->
            setup.handleWhenGateOpens(message, message.text().equals("0") ? answer : none))) {
      awaitHandled(setup, MESSAGES - MESSAGES / KEYS);
      awaitStatus(consumer, Status.STUCK);
      env()
          .await(
              "the message to be named",
              () -> consumer.health().reason().contains(" of " + setup.topic),
              consumer::health);
      answer.countDown();
      awaitStatus(consumer, Status.UP);
      awaitHandled(setup, MESSAGES);
      assertAllHandledOnce(setup, consumer);
    }
  }

  @Test
  final void aCircuitThatOpensSpendsNothingAndAllIsHandledOnceItCloses() {
    FlowTestContext setup = createTopics();
    AtomicBoolean down = new AtomicBoolean(true);
    sendNumbered(setup, 0, MESSAGES);
    // Without a circuit breaker, each message would be dead-lettered within half a second.
    ConsumerBuilder builder =
        setup
            .consumerBuilder()
            .retry(
                Retry.attempts(FAILURES_TO_OPEN_CIRCUIT + 1)
                    .backoff(Duration.ofMillis(1), shortTimeout().dividedBy(60)))
            .circuitBreaker(
                CircuitBreaker.after(FAILURES_TO_OPEN_CIRCUIT)
                    .backoff(shortTimeout().dividedBy(20), shortTimeout().dividedBy(5))
                    .on(IOException.class));
    try (ReliableConsumer consumer =
        builder.start(message -> {
          if (down.get()) {
            throw new IOException("the till does not answer");
          }
          setup.handledTexts.add(message.text());
        })) {
      awaitStatus(consumer, Status.DEGRADED);
      boolean dies = env().becomesTrueWithin(shortTimeout(), () -> setup.deadLetteredCount() > 0);
      assertFalse(dies, "a message died while what its handler needs was away");
      assertEquals(Status.DEGRADED, consumer.health().status());
      down.set(false);
      awaitHandled(setup, MESSAGES);
      awaitStatus(consumer, Status.UP);
      assertAllHandledOnce(setup, consumer);
    }
  }

  @Test
  final void aBacklogIsSeenAndToldOnceWithAdviceAndOnceMoreWhenItIsDrained() {
    FlowTestContext setup = createTopics();
    CountDownLatch gate = new CountDownLatch(1);
    Queue<BacklogAlert> alerts = new ConcurrentLinkedQueue<>();
    ConsumerBuilder builder =
        setup
            .consumerBuilder()
            .lagEvery(shortTimeout().dividedBy(30))
            .onBacklog(BACKLOG_POLICY, alerts::add);
    try (ReliableConsumer consumer =
        builder.start(message -> setup.handleWhenGateOpens(message, gate))) {
      awaitBacklog(consumer, 0);
      sendNumbered(setup, 0, MESSAGES);
      awaitBacklog(consumer, MESSAGES);
      env().await("the alert", () -> !alerts.isEmpty(), consumer::backlog);
      BacklogAlert high = alerts.element();
      assertTrue(high.high() && high.backlog().isKnown(), high::toString);
      assertFalse(high.advice().text().isEmpty());
      assertTrue(consumer.backlog().held() <= MESSAGES, () -> consumer.backlog().toString());
      gate.countDown();
      awaitHandled(setup, MESSAGES);
      awaitBacklog(consumer, 0);
      env().await("the second alert", () -> alerts.size() > 1, consumer::backlog);
      boolean more = env().becomesTrueWithin(shortTimeout().dividedBy(3), () -> alerts.size() > 2);
      assertFalse(more, alerts::toString);
      assertEquals(List.of(true, false), alerts.stream().map(BacklogAlert::high).toList());
      assertAllHandledOnce(setup, consumer);
    }
  }

  private void awaitBacklog(ReliableConsumer consumer, long expectedMessageCount) {
    env()
        .await(
            expectedMessageCount + " to be left",
            () -> consumer.backlog().messages().orElse(-1) == expectedMessageCount,
            consumer::backlog);
  }

  @Test
  final void whatIsShedIsParkedOnceAndComesBackByAReplay() {
    FlowTestContext setup = createTopics();
    String parked = setup.topic + "-parked";
    List<String> readers = List.of(ReplayBuilder.reader(setup.group));
    setup.broker.transport().admin().ensure(new TopicSpec(parked, LANES, readers));
    int shed = runSheddingConsumer(setup, parked);
    assertTrue(shed > MESSAGES / 4, () -> shed + " were shed");
    assertEquals(
        MESSAGES, shed + setup.handledTexts.size(), () -> "handled: " + setup.handledTexts);
    for (int i = 0; i < MESSAGES; i += 2) {
      assertTrue(setup.handledTexts.contains(Integer.toString(i)), i + " is critical");
    }
    ReplayReport report =
        new ReplayBuilder(setup.broker, parked, setup.group)
            .quiet(shortTimeout())
            .all()
            .run(fixture().patience());
    assertEquals(Map.of(Fate.REPLAYED, (long) shed), report.counts(), report::toString);
    try (ReliableConsumer consumer =
        setup.consumerBuilder().start(message -> setup.handledTexts.add(message.text()))) {
      awaitHandled(setup, MESSAGES);
      boolean more =
          env()
              .becomesTrueWithin(
                  shortTimeout().dividedBy(3), () -> setup.handledTexts.size() > MESSAGES);
      assertFalse(more, () -> "handled twice: " + setup.handledTexts);
      assertEquals(shed, consumer.close(fixture().patience()).settled());
    }
    assertEachOnceInOrder(setup);
  }

  /**
   * Runs a consumer that is behind and sheds the messages of odd keys; returns how many it shed.
   */
  private int runSheddingConsumer(FlowTestContext setup, String shedTopic) {
    CountDownLatch gate = new CountDownLatch(1);
    Queue<BacklogAlert> alerts = new ConcurrentLinkedQueue<>();
    sendNumbered(setup, 0, MESSAGES);
    ConsumerBuilder builder =
        setup
            .consumerBuilder()
            .concurrency(1)
            .lagEvery(shortTimeout().dividedBy(30))
            .shed(BACKLOG_POLICY, message -> Integer.parseInt(message.text()) % 2 != 0, shedTopic)
            .onBacklog(BACKLOG_POLICY, alerts::add);
    try (ReliableConsumer consumer =
        builder.start(message -> setup.handleWhenGateOpens(message, gate))) {
      env().await("the alert", () -> !alerts.isEmpty(), consumer::backlog);
      gate.countDown();
      awaitBacklog(consumer, 0);
      env()
          .await(
              "all to end",
              () -> setup.handledOrShedCount() == MESSAGES,
              setup::handledOrShedCount);
      assertEquals(MESSAGES - setup.handledTexts.size(), setup.shedCount(), "counted as shed");
      DrainReport report = consumer.close(fixture().patience());
      assertEquals(MESSAGES, report.settled(), report::toString);
      return MESSAGES - setup.handledTexts.size();
    }
  }
}
