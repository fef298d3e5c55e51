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
import io.bowline.testkit.engine.broker.Environment;
import io.bowline.testkit.engine.broker.Numbered;
import io.bowline.transport.Connected;
import io.bowline.transport.TopicSpec;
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
  private static final int FAILURES = 5;
  private static final Numbered NUMBERED = new Numbered(KEYS);

  /** The backlog counts as high above 10 messages, and as low again at none. */
  private static final BacklogPolicy POLICY = BacklogPolicy.above(10).below(0);

  /** For subclasses. */
  protected FlowConformance() {}

  /** A topic with its group and its dead letters, and what the consumer has begun and handled. */
  private record Setup(
      Connected broker,
      String topic,
      String group,
      String dead,
      SimpleMeterRegistry registry,
      Queue<String> begun,
      Queue<String> handled) {

    ConsumerBuilder consumer() {
      return new ConsumerBuilder(broker, topic, group).deadLetters(dead);
    }

    /** Waits until the gate is open. */
    void handle(Received message, CountDownLatch gate) throws InterruptedException {
      begun.add(message.text());
      gate.await();
      handled.add(message.text());
    }

    double lanes(String change) {
      return registry.get("bowline.consumer.lanes").tag("change", change).counter().count();
    }

    double held() {
      return registry.get("bowline.consumer.held.messages").gauge().value();
    }

    double died() {
      return registry.get("bowline.consumer.deadlettered").counter().count();
    }

    double shed() {
      return registry.get("bowline.consumer.shed").counter().count();
    }

    /** The messages that were acknowledged: handled or shed. */
    double ended() {
      return registry.get("bowline.consumer.acknowledged").counter().count() + shed();
    }

    long deadLetters() {
      return broker.transport().admin().backlog(dead, group).messages();
    }
  }

  private Setup setup() {
    String topic = Environment.name();
    String group = topic + "-g";
    String dead = topic + "-dead";
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    Connected broker = env().connected().telemetry(Telemetry.NONE.meters(registry));
    broker.transport().admin().ensure(new TopicSpec(topic, LANES, List.of(group)));
    broker.transport().admin().ensure(new TopicSpec(dead, LANES, List.of(group)));
    return new Setup(
        broker,
        topic,
        group,
        dead,
        registry,
        new ConcurrentLinkedQueue<>(),
        new ConcurrentLinkedQueue<>());
  }

  private void send(Setup setup, int from, int to) {
    env().send("shop", NUMBERED.messages(setup.topic, from, to));
  }

  private void awaitHandled(Setup setup, int count) {
    env().await(count + " to be handled", () -> setup.handled.size() >= count, () -> setup.handled);
  }

  private void awaitStatus(ReliableConsumer consumer, Status status) {
    env().await(status + "", () -> consumer.health().status() == status, consumer::health);
  }

  /**
   * Closes the consumer, and checks that everything was settled, each message handled once, and
   * keys in order.
   */
  private void assertAllHandledOnce(Setup setup, ReliableConsumer consumer) {
    DrainReport report = consumer.close(fixture().patience());
    assertEquals(MESSAGES, report.settled(), report::toString);
    assertEachOnceInOrder(setup);
    assertEquals(0, setup.deadLetters(), "dead letters");
  }

  private static void assertEachOnceInOrder(Setup setup) {
    List<Integer> numbers = setup.handled.stream().map(Integer::valueOf).toList();
    assertEquals(IntStream.range(0, MESSAGES).boxed().toList(), numbers.stream().sorted().toList());
    NUMBERED.assertInOrder(setup.handled);
  }

  @Test
  final void aPausedMemberKeepsItsLanesPastItsLeaseAndLosesNothing() {
    Setup setup = setup();
    CountDownLatch first = new CountDownLatch(1);
    send(setup, 0, MESSAGES / 2);
    ConsumerBuilder builder = setup.consumer().concurrency(1);
    try (ReliableConsumer consumer = builder.start(message -> setup.handle(message, first))) {
      env().await("one at work", () -> setup.begun.size() == 1 && setup.held() > 1, setup::held);
      consumer.pause("the till is counted");
      first.countDown();
      awaitHandled(setup, 1);
      send(setup, MESSAGES / 2, MESSAGES);
      Duration longer = fixture().lease().multipliedBy(3).dividedBy(2);
      boolean more = env().holdsWithin(longer, () -> setup.handled.size() > 1);
      assertFalse(more, () -> "handled in a pause: " + setup.handled);
      assertEquals(Status.DEGRADED, consumer.health().status());
      consumer.resume();
      awaitHandled(setup, MESSAGES);
      awaitStatus(consumer, Status.UP);
      assertEquals(0, setup.lanes("lost") + setup.lanes("revoked"), "lanes that went away");
      assertAllHandledOnce(setup, consumer);
    }
  }

  @Test
  final void aHandlerThatHangsIsStuckAndUpAgainOnceItReturns() {
    Setup setup = setup();
    CountDownLatch answer = new CountDownLatch(1);
    CountDownLatch none = new CountDownLatch(0);
    send(setup, 0, MESSAGES);
    ConsumerBuilder builder = setup.consumer().stuckAfter(soon().dividedBy(2));
    try (ReliableConsumer consumer =
        builder.start(
            message -> setup.handle(message, message.text().equals("0") ? answer : none))) {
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
    Setup setup = setup();
    AtomicBoolean down = new AtomicBoolean(true);
    send(setup, 0, MESSAGES);
    // Without a circuit breaker, each message would be dead-lettered within half a second.
    ConsumerBuilder builder =
        setup
            .consumer()
            .retry(Retry.attempts(FAILURES + 1).backoff(Duration.ofMillis(1), soon().dividedBy(60)))
            .circuitBreaker(
                CircuitBreaker.after(FAILURES)
                    .backoff(soon().dividedBy(20), soon().dividedBy(5))
                    .on(IOException.class));
    try (ReliableConsumer consumer =
        builder.start(
            message -> {
              if (down.get()) {
                throw new IOException("the till does not answer");
              }
              setup.handled.add(message.text());
            })) {
      awaitStatus(consumer, Status.DEGRADED);
      boolean dies = env().holdsWithin(soon(), () -> setup.died() > 0);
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
    Setup setup = setup();
    CountDownLatch gate = new CountDownLatch(1);
    Queue<BacklogAlert> alerts = new ConcurrentLinkedQueue<>();
    ConsumerBuilder builder =
        setup.consumer().lagEvery(soon().dividedBy(30)).onBacklog(POLICY, alerts::add);
    try (ReliableConsumer consumer = builder.start(message -> setup.handle(message, gate))) {
      awaitLeft(consumer, 0);
      send(setup, 0, MESSAGES);
      awaitLeft(consumer, MESSAGES);
      env().await("the alert", () -> !alerts.isEmpty(), consumer::backlog);
      BacklogAlert high = alerts.element();
      assertTrue(high.high() && high.backlog().isKnown(), high::toString);
      assertFalse(high.advice().text().isEmpty());
      assertTrue(consumer.backlog().held() <= MESSAGES, () -> consumer.backlog().toString());
      gate.countDown();
      awaitHandled(setup, MESSAGES);
      awaitLeft(consumer, 0);
      env().await("the second alert", () -> alerts.size() > 1, consumer::backlog);
      boolean more = env().holdsWithin(soon().dividedBy(3), () -> alerts.size() > 2);
      assertFalse(more, alerts::toString);
      assertEquals(List.of(true, false), alerts.stream().map(BacklogAlert::high).toList());
      assertAllHandledOnce(setup, consumer);
    }
  }

  private void awaitLeft(ReliableConsumer consumer, long messages) {
    env()
        .await(
            messages + " to be left",
            () -> consumer.backlog().messages().orElse(-1) == messages,
            consumer::backlog);
  }

  @Test
  final void whatIsShedIsParkedOnceAndComesBackByAReplay() {
    Setup setup = setup();
    String parked = setup.topic + "-parked";
    List<String> readers = List.of(ReplayBuilder.reader(setup.group));
    setup.broker.transport().admin().ensure(new TopicSpec(parked, LANES, readers));
    int shed = shed(setup, parked);
    assertTrue(shed > MESSAGES / 4, () -> shed + " were shed");
    assertEquals(MESSAGES, shed + setup.handled.size(), () -> "handled: " + setup.handled);
    for (int i = 0; i < MESSAGES; i += 2) {
      assertTrue(setup.handled.contains(Integer.toString(i)), i + " is critical");
    }
    ReplayReport report =
        new ReplayBuilder(setup.broker, parked, setup.group)
            .quiet(soon())
            .all()
            .run(fixture().patience());
    assertEquals(Map.of(Fate.REPLAYED, (long) shed), report.counts(), report::toString);
    try (ReliableConsumer consumer =
        setup.consumer().start(message -> setup.handled.add(message.text()))) {
      awaitHandled(setup, MESSAGES);
      boolean more = env().holdsWithin(soon().dividedBy(3), () -> setup.handled.size() > MESSAGES);
      assertFalse(more, () -> "handled twice: " + setup.handled);
      assertEquals(shed, consumer.close(fixture().patience()).settled());
    }
    assertEachOnceInOrder(setup);
  }

  /**
   * Runs a consumer that is behind and sheds the messages of odd keys; returns how many it shed.
   */
  private int shed(Setup setup, String parked) {
    CountDownLatch gate = new CountDownLatch(1);
    Queue<BacklogAlert> alerts = new ConcurrentLinkedQueue<>();
    send(setup, 0, MESSAGES);
    ConsumerBuilder builder =
        setup
            .consumer()
            .concurrency(1)
            .lagEvery(soon().dividedBy(30))
            .shed(POLICY, message -> Integer.parseInt(message.text()) % 2 != 0, parked)
            .onBacklog(POLICY, alerts::add);
    try (ReliableConsumer consumer = builder.start(message -> setup.handle(message, gate))) {
      env().await("the alert", () -> !alerts.isEmpty(), consumer::backlog);
      gate.countDown();
      awaitLeft(consumer, 0);
      env().await("all to end", () -> setup.ended() == MESSAGES, setup::ended);
      assertEquals(MESSAGES - setup.handled.size(), setup.shed(), "counted as shed");
      DrainReport report = consumer.close(fixture().patience());
      assertEquals(MESSAGES, report.settled(), report::toString);
      return MESSAGES - setup.handled.size();
    }
  }
}
