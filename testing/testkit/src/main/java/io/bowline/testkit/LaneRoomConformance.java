// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.RecordedDelivery;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.testkit.engine.broker.SampleMessages;
import io.bowline.testkit.engine.broker.TrackedTestTraffic;
import io.bowline.testkit.engine.child.IgnoringListener;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.engine.BrokerState;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a subscription's part in flow control: it respects the consumer's free capacity for each
 * lane, serves all lanes, and reports the size of each delivery.
 */
abstract class LaneRoomConformance extends FaultConformance {
  private static final Duration POLL_WAIT = Duration.ofMillis(50);
  private static final int MAX_DELIVERIES_PER_POLL = 50;

  /**
   * A number of messages of one lane that exceeds a consumer's memory, and what the transport
   * fetches ahead: 200, where the tests set a small memory. With {@code -Dbowline.long=true} they
   * use the default memory, and this is a quarter more than that.
   */
  protected int backlog() {
    return usesDefaultConsumerLimits() ? ConsumerBuilder.DEFAULT_MAX_MESSAGES / 4 * 5 : 200;
  }

  /**
   * Whether consumers run with the product's default limits instead of small ones. They do with
   * {@code -Dbowline.long=true}, except where the kit itself is tested.
   */
  boolean usesDefaultConsumerLimits() {
    return isLongRun();
  }

  /**
   * Returns how many messages a consumer may keep in memory: the given limit, or the product's
   * default in a long test run.
   */
  final int maxMessagesInMemory(int shortRunLimit) {
    return usesDefaultConsumerLimits() ? ConsumerBuilder.DEFAULT_MAX_MESSAGES : shortRunLimit;
  }

  /** A new transport for producers and consumers, closed with the environment. */
  final Connected connect(TransportConfig config) {
    TransportConfig reporting = config.events(new BrokerState());
    return new Connected(env().connect(reporting), reporting, _ -> {});
  }

  final TrackedTestTraffic newTraffic() {
    return new TrackedTestTraffic(env(), env().defaultConnection());
  }

  final Subscription subscribe(TopicAndGroups place) {
    SubscriptionSpec spec =
        new SubscriptionSpec(place.topic(), place.group(), maxMessagesInMemory(64));
    return env().transport().subscribe(spec, new IgnoringListener());
  }

  /**
   * Polls once, checks that neither the total limit nor a lane's limit is exceeded, and records and
   * acknowledges each delivery.
   */
  private static List<Delivery> pollAndAccept(
      Subscription subscription,
      int maxDeliveries,
      IntUnaryOperator capacityOfLane,
      TrackedTestTraffic traffic) {
    List<Delivery> polled = subscription.poll(maxDeliveries, capacityOfLane, POLL_WAIT);
    assertTrue(
        polled.size() <= maxDeliveries,
        () -> polled.size() + " deliveries for a max of " + maxDeliveries);
    int[] counts = new int[TrackedTestTraffic.LANES];
    for (Delivery delivery : polled) {
      int lane = delivery.lane();
      counts[lane]++;
      assertTrue(
          counts[lane] <= capacityOfLane.applyAsInt(lane),
          () ->
              "lane "
                  + lane
                  + " delivered more than its room of "
                  + capacityOfLane.applyAsInt(lane));
      traffic.recordHandled(delivery.asReceived());
      subscription.accept(delivery);
    }
    return polled;
  }

  /** Takes messages until a poll returns none. */
  private static void pollUntilEmpty(
      Subscription subscription, IntUnaryOperator capacityOfLane, TrackedTestTraffic traffic) {
    List<Delivery> polled;
    do {
      polled = pollAndAccept(subscription, MAX_DELIVERIES_PER_POLL, capacityOfLane, traffic);
    } while (!polled.isEmpty());
  }

  @Test
  final void aLaneWithoutRoomWaitsAloneAndContinuesInOrder() {
    TrackedTestTraffic traffic = newTraffic();
    traffic.sendAcrossKeysOfLane(0, backlog());
    try (Subscription subscription = subscribe(traffic.topicAndGroups())) {
      // The test takes only a few messages of lane 0, so that the lane is then paused while the
      // transport still has prefetched messages of it.
      env()
          .await(
              "a first delivery",
              () ->
                  !pollAndAccept(subscription, MAX_DELIVERIES_PER_POLL, _ -> 3, traffic).isEmpty(),
              () -> "none");
      assertEquals(
          TrackedTestTraffic.LANES,
          TransportCapabilityLookup.lanePausing(subscription).laneCount(),
          "lanes that can be paused");
      traffic.sendAcrossKeysOfLane(1, 100);
      traffic.sendAcrossKeysOfLane(2, 100);
      traffic.awaitHandled(
          "the lanes with room",
          TrackedTestTraffic.keyFilterForLanes(lane -> lane != 0),
          () -> pollUntilEmpty(subscription, lane -> lane * 7, traffic));
      traffic.awaitHandled(
          "the lane that has room again",
          TrackedTestTraffic.keyFilterForLanes(lane -> lane == 0),
          () -> pollUntilEmpty(subscription, _ -> MAX_DELIVERIES_PER_POLL / 2, traffic));
    }
  }

  @Test
  @Tag("long")
  final void aLaneThatNeverRunsEmptyLetsTheOthersTakeTurns() {
    TrackedTestTraffic traffic = newTraffic();
    for (int lane = 0; lane < TrackedTestTraffic.LANES; lane++) {
      traffic.sendAcrossKeysOfLane(lane, 20);
    }
    int[] counts = new int[TrackedTestTraffic.LANES];
    try (Subscription subscription = subscribe(traffic.topicAndGroups())) {
      env()
          .await(
              "10 deliveries of each lane",
              () -> {
                for (Delivery delivery : pollAndAccept(subscription, 2, _ -> 2, traffic)) {
                  counts[delivery.lane()]++;
                  traffic.sendAcrossKeysOfLane(delivery.lane(), 1);
                }
                return Arrays.stream(counts).allMatch(count -> count >= 10);
              },
              () -> Arrays.toString(counts));
    }
  }

  @Test
  final void theSizeOfADeliveryCountsBodyKeyAndHeaders() {
    int part = 3_000;
    TopicAndGroups place = env().createTopic(1);
    Outgoing small = SampleMessages.message(place.topic(), 0, "small");
    Outgoing plain =
        SampleMessages.message(
            place.topic(), 0, "k".repeat(part), SampleMessages.bytesOfEveryValue(part));
    Map<String, String> headers = new HashMap<>(plain.headers());
    headers.put("note", "h".repeat(part));
    Outgoing large =
        new Outgoing(plain.messageId(), plain.topic(), 0, plain.key(), headers, plain.body());
    env().awaitReceipt(env().transport().send(small));
    env().awaitReceipt(env().transport().send(large));
    RecordingGroupMember member = env().startAcceptingMember(place);
    env().await("both messages", () -> member.arrivals().size() >= 2, member::receivedTexts);
    for (RecordedDelivery arrival : member.arrivals()) {
      int size = arrival.delivery().size();
      if (arrival.delivery().key() == null) {
        assertTrue(size > 0 && size < part, () -> "a small message has the size " + size);
      } else {
        assertTrue(size >= 3 * part, () -> "3 parts of " + part + " bytes have the size " + size);
      }
    }
  }
}
