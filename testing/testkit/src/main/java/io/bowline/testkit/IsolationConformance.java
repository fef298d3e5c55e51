// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.retry.Retry;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.TrackedTestTraffic;
import io.bowline.transport.Subscription;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the trouble of one message, key, lane or topic delays or fails no other, that a slow
 * link fails nothing, and that a consumer's health shows what stands still. It is for transports
 * that can {@linkplain io.bowline.transport.LanePausing#laneCount pause a lane alone}; others fail
 * it.
 *
 * <pre>{@code
 * final class KafkaIsolationIT extends IsolationConformance {
 *   @Override
 *   protected BrokerFixture broker() {
 *     return BrokerFixture.of(Servers.kafka());
 *   }
 * }
 * }</pre>
 *
 * <p>The tests set small limits, and exceed them. If the transport limits the unsettled messages of
 * a lane, set that limit to about 100 in {@link BrokerFixture#config}, so that they reach it too.
 * With {@code -Dbowline.long=true} they use the default limits, and {@linkplain #backlog more
 * messages}. The tests for subscriptions and for sending are in the superclasses of this class.
 */
public abstract class IsolationConformance extends SendIsolationConformance {
  private static final int FAILING_LANE = 1;
  private static final String FAILING_KEY =
      TrackedTestTraffic.keysInLane("failing", FAILING_LANE, 1).getFirst();
  private static final Retry RETRY_FOREVER =
      Retry.forever().backoff(Duration.ofMillis(50), Duration.ofMillis(200));

  private @Nullable Boolean cachedUnsettledBlocksLane;

  /** Lets a subclass run these tests against its broker. */
  protected IsolationConformance() {}

  /**
   * Returns how many messages of one key the tests send in a row: more than a consumer prefetches
   * at first, but within its largest prefetch.
   */
  private int consecutiveMessagesPerKey() {
    return usesDefaultConsumerLimits() ? 1_500 : 60;
  }

  /** Whether a lane delivers nothing more while one of its messages is unsettled. */
  private boolean unsettledMessageBlocksLane() {
    if (cachedUnsettledBlocksLane == null) {
      try (Subscription subscription = subscribe(env().createTopic(1))) {
        cachedUnsettledBlocksLane =
            TransportCapabilityLookup.lanePausing(subscription).deliversAfterSettling();
      }
    }
    return cachedUnsettledBlocksLane;
  }

  private ConsumerBuilder consumerBuilder(TrackedTestTraffic traffic) {
    return consumerBuilder(traffic.topicAndGroups(), fixture().config());
  }

  private ConsumerBuilder consumerBuilder(TopicAndGroups place, TransportConfig config) {
    return new ConsumerBuilder(connect(config), place.topic(), place.group()).retry(RETRY_FOREVER);
  }

  private ReliableConsumer startConsumer(ConsumerBuilder builder, Handler handler) {
    ReliableConsumer consumer = builder.start(handler);
    env().addCleanup(() -> consumer.close(shortTimeout()));
    return consumer;
  }

  /** A handler that fails for one key while the condition is true. */
  private static Handler handlerFailingWhile(
      BooleanSupplier isKeyFailing, TrackedTestTraffic traffic) {
    return message -> {
      if (message.key().orElseThrow().equals(FAILING_KEY) && isKeyFailing.getAsBoolean()) {
        throw new IOException("this key fails on purpose");
      }
      traffic.recordHandled(message);
    };
  }

  private static boolean isDegradedByFailingKey(Health health) {
    return health.status() == Status.DEGRADED
        && health.reasons().stream()
            .anyMatch(one -> one.contains(FAILING_KEY) && one.contains("lane " + FAILING_LANE));
  }

  private void awaitStatus(ReliableConsumer consumer, Status status) {
    env().await(status + "", () -> consumer.health().status() == status, consumer::health);
  }

  @Test
  final void aKeyThatFailsBehindAFullMemoryDelaysNoOtherLaneAndIsNamed() {
    TrackedTestTraffic traffic = newTraffic();
    AtomicBoolean broken = new AtomicBoolean(true);
    traffic.sendKeyByKey(List.of(FAILING_KEY), backlog());
    ReliableConsumer consumer =
        startConsumer(
            consumerBuilder(traffic)
                .maxInMemory(maxMessagesInMemory(64), ConsumerBuilder.DEFAULT_MAX_BYTES),
            handlerFailingWhile(broken::get, traffic));
    env()
        .await(
            "health to name key and lane",
            () -> isDegradedByFailingKey(consumer.health()),
            consumer::health);
    traffic.sendAcrossKeysOfLane(0, 2 * consecutiveMessagesPerKey());
    traffic.sendAcrossKeysOfLane(2, 2 * consecutiveMessagesPerKey());
    traffic.awaitHandled(
        "the other lanes", TrackedTestTraffic.keyFilterForLanes(lane -> lane != FAILING_LANE));
    env()
        .await(
            "health to name them still",
            () -> isDegradedByFailingKey(consumer.health()),
            consumer::health);
    broken.set(false);
    traffic.awaitHandled("the key that works again", FAILING_KEY::equals);
    awaitStatus(consumer, Status.UP);
  }

  @Test
  final void otherKeysOfALaneContinueBehindAFailingKey() {
    Assumptions.assumeFalse(
        unsettledMessageBlocksLane(), "a lane waits until its batch is settled");
    TrackedTestTraffic traffic = newTraffic();
    traffic.sendKeyByKey(List.of(FAILING_KEY), consecutiveMessagesPerKey());
    traffic.sendAcrossKeysOfLane(FAILING_LANE, 2 * consecutiveMessagesPerKey());
    startConsumer(consumerBuilder(traffic), handlerFailingWhile(() -> true, traffic));
    traffic.awaitHandled("the other keys of the lane", key -> !key.equals(FAILING_KEY));
  }

  @Test
  final void aLaneThatStopsAtALimitOfTheTransportIsNamed() {
    TrackedTestTraffic traffic = newTraffic();
    AtomicBoolean broken = new AtomicBoolean(true);
    traffic.sendKeyByKey(List.of(FAILING_KEY), 2 * consecutiveMessagesPerKey());
    traffic.sendAcrossKeysOfLane(FAILING_LANE, consecutiveMessagesPerKey());
    traffic.sendAcrossKeysOfLane(0, consecutiveMessagesPerKey());
    ReliableConsumer consumer =
        startConsumer(
            consumerBuilder(traffic).maxSpan(consecutiveMessagesPerKey()),
            handlerFailingWhile(broken::get, traffic));
    traffic.awaitHandled(
        "the other lane", TrackedTestTraffic.keyFilterForLanes(lane -> lane != FAILING_LANE));
    env()
        .await(
            "the other keys of the lane to be handled, or health to name key and lane",
            () ->
                traffic.unhandledCountsByKey(key -> !key.equals(FAILING_KEY)).isEmpty()
                    || isDegradedByFailingKey(consumer.health()),
            consumer::health);
    broken.set(false);
    traffic.awaitHandled("all keys", _ -> true);
    awaitStatus(consumer, Status.UP);
  }

  @Test
  final void aBacklogWithRunsOfOneKeyIsHandledOnSeveralLanesAndKeysAtOnce() {
    TrackedTestTraffic traffic = newTraffic();
    int length = usesDefaultConsumerLimits() ? 250 : 20;
    int keysAtOnce = unsettledMessageBlocksLane() ? 1 : 2;
    Set<String> first = new HashSet<>();
    for (int lane = 0; lane < TrackedTestTraffic.LANES; lane++) {
      List<String> keys = TrackedTestTraffic.keysInLane("run", lane, backlog() / length);
      traffic.sendKeyByKey(keys, length);
      first.addAll(keys.subList(0, keysAtOnce));
    }
    Set<String> running = ConcurrentHashMap.newKeySet();
    CountDownLatch gate = new CountDownLatch(1);
    // All handler calls block until the test lets them go, so that no lane can finish before
    // the next one begins. The concurrency allows one call for each key that fits into the
    // consumer's memory.
    startConsumer(
        consumerBuilder(traffic)
            .concurrency(256)
            .maxInMemory(maxMessagesInMemory(180), ConsumerBuilder.DEFAULT_MAX_BYTES),
        message -> {
          running.add(message.key().orElseThrow());
          gate.await();
          traffic.recordHandled(message);
        });
    env().addCleanup(gate::countDown);
    env().await(first + " to be handled at once", () -> running.containsAll(first), () -> running);
    gate.countDown();
    traffic.awaitHandled("the backlog", _ -> true);
  }

  @Test
  @Tag("long")
  final void aMessageThatWaitsForItsRetryIsDegradedAndNotStuck() {
    TrackedTestTraffic traffic = newTraffic();
    Duration stuckAfter = Duration.ofSeconds(1);
    CountDownLatch failed = new CountDownLatch(1);
    traffic.sendKeyByKey(List.of(FAILING_KEY), 1);
    traffic.sendAcrossKeysOfLane(0, 20);
    ReliableConsumer consumer =
        startConsumer(
            consumerBuilder(traffic)
                .stuckAfter(stuckAfter)
                .retry(Retry.forever().backoff(Duration.ofHours(1), Duration.ofHours(1))),
            handlerFailingWhile(
                () -> {
                  failed.countDown();
                  return true;
                },
                traffic));
    traffic.awaitHandled("the other lane", key -> !key.equals(FAILING_KEY));
    env().await("the failure", () -> failed.getCount() == 0, consumer::health);
    letTimePass(stuckAfter.multipliedBy(2));
    awaitStatus(consumer, Status.DEGRADED);
  }

  @Test
  final void anUnreachableBrokerShowsInHealthUntilItIsBack() {
    boolean proxied = fixture().proxied().isPresent();
    BrokerFault outage = faultOrSkip(proxied ? FaultKind.UNREACHABLE : FaultKind.KILLED);
    TrackedTestTraffic traffic = newTraffic();
    ReliableConsumer consumer =
        startConsumer(
            consumerBuilder(traffic.topicAndGroups(), configThroughProxy()),
            traffic::recordHandled);
    traffic.sendAcrossKeysOfLane(0, 20);
    traffic.awaitHandled("the messages before the outage", _ -> true);
    awaitStatus(consumer, Status.UP);
    outage.strike();
    awaitStatus(consumer, Status.DEGRADED);
    outage.heal();
    for (int lane = 0; lane < TrackedTestTraffic.LANES; lane++) {
      traffic.sendAcrossKeysOfLane(lane, 20);
    }
    traffic.awaitHandled("the messages after the outage", _ -> true);
    awaitStatus(consumer, Status.UP);
  }
}
