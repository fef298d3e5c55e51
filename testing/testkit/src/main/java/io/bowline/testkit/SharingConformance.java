// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.RecordedDelivery;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.testkit.engine.broker.RoundRobinKeySender;
import io.bowline.testkit.engine.broker.SampleMessages;
import io.bowline.testkit.engine.broker.SlowRevocationListener;
import io.bowline.transport.Delivery;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how the members of groups share messages, and how they poll. */
abstract class SharingConformance extends SettlingConformance {

  @Test
  final void everyGroupSeesEveryMessage() {
    TopicAndGroups place = env().createTopic(2, 2);
    env().sendTextsAndConfirm(place, 0, "a", "b");
    env().sendTextsAndConfirm(place, 1, "c", "d");
    for (String group : place.groups()) {
      env().awaitTexts(env().startAcceptingMember(place.withGroup(group)), "a", "b", "c", "d");
    }
  }

  @Test
  @Tag("long")
  final void twoMembersShareWithoutLoss() {
    TopicAndGroups place = env().createTopic(4);
    env().startAcceptingMember(place);
    env().startAcceptingMember(place);
    List<CompletableFuture<Receipt>> sends = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      sends.add(env().sendKeyed(place, "k" + i, "m" + i));
    }
    sends.forEach(env()::awaitReceipt);
    env()
        .await(
            "100 messages",
            () -> env().distinctReceivedTexts().size() == 100,
            env()::distinctReceivedTexts);
  }

  @Test
  final void bothMembersGetWork() {
    TopicAndGroups place = env().createTopic(4);
    RecordingGroupMember one = env().startAcceptingMember(place);
    RecordingGroupMember other = env().startAcceptingMember(place);
    RoundRobinKeySender round = new RoundRobinKeySender(env(), place);
    round.sendUntil(
        env().awaitTimeout(), () -> !one.arrivals().isEmpty() && !other.arrivals().isEmpty());
    assertFalse(one.arrivals().isEmpty(), "the first member got nothing");
    assertFalse(other.arrivals().isEmpty(), "the second member got nothing");
  }

  @Test
  final void aCrashedMembersMessagesMoveOn() {
    TopicAndGroups place = env().createTopic(1);
    List<String> all = List.of("a", "b", "c", "d", "e", "f");
    env().sendTextsAndConfirm(place, 0, all.toArray(String[]::new));
    OtherMember doomed = env().startKillableMember(place, 2);
    env()
        .await(
            "another process to be in mid-work",
            () -> doomed.settled().size() == 2 && doomed.received().size() > 2,
            () -> doomed);
    doomed.kill();
    RecordingGroupMember next = env().startAcceptingMember(place);
    env().awaitTexts(next, "c", "d", "e", "f");
    assertEquals(List.of("a", "b"), doomed.settled());
    assertEquals(
        List.of("c", "d", "e", "f"), env().distinctReceivedTexts(), "settled comes no more");
  }

  @Test
  @Tag("long")
  final void aSlowHandlerKeepsItsLanes() {
    TopicAndGroups place = env().createTopic(2);
    env().sendTextsAndConfirm(place, 0, "a");
    env().sendTextsAndConfirm(place, 1, "b");
    RecordingGroupMember slow = env().startNonAckingMember(place);
    env().awaitTexts(slow, "a", "b");
    slow.setPollSize(0);
    Duration longer = fixture().lease().multipliedBy(3).dividedBy(2);
    boolean disturbed = env().becomesTrueWithin(longer, () -> slow.arrivals().size() > 2);
    assertFalse(
        disturbed, () -> "something came while nothing was wanted: " + slow.receivedTexts());
    assertTrue(slow.accept(slow.latestArrival("a")), "a is still ours");
    assertTrue(slow.accept(slow.latestArrival("b")), "b is still ours");
    slow.close();
    assertNothingIsRedelivered(place);
  }

  @Test
  final void joiningAndLeavingMidStreamLosesNothingAndKeepsOrder() {
    TopicAndGroups place = env().createTopic(4);
    RecordingGroupMember first = env().startAcceptingMember(place);
    RoundRobinKeySender round = new RoundRobinKeySender(env(), place);
    round.sendUntil(env().awaitTimeout(), () -> first.arrivals().size() >= 20);
    RecordingGroupMember second = env().startAcceptingMember(place);
    round.sendUntil(REBALANCE_TIMEOUT, () -> second.arrivals().size() >= 20);
    first.close();
    int before = second.arrivals().size();
    round.sendUntil(env().awaitTimeout(), () -> second.arrivals().size() >= before + 20);
    env()
        .await(
            "all of " + round.sentTexts().size(),
            () -> env().distinctReceivedTexts().size() >= round.sentTexts().size(),
            () -> env().distinctReceivedTexts().size() + " of them");
    assertEquals(
        RoundRobinKeySender.groupByKey(round.sentTexts()),
        RoundRobinKeySender.groupByKey(env().distinctReceivedTexts()));
  }

  @Test
  final void lanesAreAssignedBeforeTheirDeliveries() {
    TopicAndGroups place = env().createTopic(4);
    env().startAcceptingMember(place);
    RoundRobinKeySender round = new RoundRobinKeySender(env(), place);
    round.sendUntil(env().awaitTimeout(), () -> env().allArrivals().size() >= 20);
    RecordingGroupMember second = env().startAcceptingMember(place);
    round.sendUntil(REBALANCE_TIMEOUT, () -> second.arrivals().size() >= 20);
    for (RecordedDelivery arrival : env().allArrivals()) {
      assertTrue(
          arrival.assignment().assigned(), () -> arrival + " came by a lane that was not assigned");
    }
  }

  @Test
  final void aLaneHasOneOwnerDuringItsHandOver() {
    TopicAndGroups place = env().createTopic(2);
    env().sendTextsAndConfirm(place, 0, "a");
    env().sendTextsAndConfirm(place, 1, "b");
    SlowRevocationListener first = new SlowRevocationListener(env());
    RecordingGroupMember second;
    try (Subscription subscription = env().transport().subscribe(place.subscriptionSpec(), first)) {
      Assumptions.assumeTrue(
          subscription.holdsLanesAlone(), "Nothing to show: members share lanes");
      env().awaitDelivery(subscription);
      env().awaitDelivery(subscription);
      second = env().startNonAckingMember(place);
      // The wait may time out, since some brokers hand a lane over only when its member leaves
      // the group.
      env()
          .becomesTrueWithin(
              REBALANCE_TIMEOUT,
              () -> {
                subscription.poll(1, Duration.ofMillis(50));
                return first.hasHandedOver() && !second.arrivals().isEmpty();
              });
      first.recordLanesWithTwoOwners();
    }
    assertEquals(Set.of(), first.lanesWithTwoOwners(), "lanes that two members owned at once");
    env().awaitTexts(second, "a", "b");
  }

  @Test
  final void whoHoldsLanesAloneMissesNothingOfThem() {
    TopicAndGroups place = env().createTopic(4);
    RecordingGroupMember first = env().startAcceptingMember(place);
    Assumptions.assumeTrue(
        first.callBetweenPolls(Subscription::holdsLanesAlone),
        "Nothing to show: whoHoldsLanesAloneMissesNothingOfThem: here members share lanes without"
            + " notice");
    RoundRobinKeySender round = new RoundRobinKeySender(env(), place);
    round.sendUntil(env().awaitTimeout(), () -> first.arrivals().size() >= 20);
    RecordingGroupMember second = env().startAcceptingMember(place);
    round.sendUntil(REBALANCE_TIMEOUT, () -> second.arrivals().size() >= 20);
    second.close();
    round.sendUntil(REBALANCE_TIMEOUT, () -> first.countArrivals(round.sentTexts().getLast()) > 0);
    assertEquals(
        List.of(),
        RoundRobinKeySender.findSkippedNumbers(first.arrivals()),
        "holes the first member saw");
    assertEquals(
        List.of(),
        RoundRobinKeySender.findSkippedNumbers(second.arrivals()),
        "holes the second member saw");
  }

  /**
   * Checks the maximum lateness that a subscription reports, which is how long a message may arrive
   * after later ones. On brokers that do not assign lanes to members, it must exceed the time until
   * the messages of a crashed member are redelivered.
   */
  @Test
  final void latenessIsPositiveBoundedAndNeverChanges() {
    TopicAndGroups place = env().createTopic(1);
    env().sendTextsAndConfirm(place, 0, "a");
    try (Subscription subscription = env().subscribe(place)) {
      Duration before = TransportCapabilityLookup.lossFacts(subscription).maxLateness();
      env().awaitAndAcceptOne(subscription);
      assertEquals(before, TransportCapabilityLookup.lossFacts(subscription).maxLateness());
      assertTrue(before.toMillis() > 0, before::toString);
      assertTrue(before.compareTo(fixture().patience()) <= 0, before::toString);
      if (TransportCapabilityLookup.lossFacts(subscription).deliversInTurns()) {
        assertTrue(before.compareTo(fixture().lease()) > 0, before::toString);
      }
    }
  }

  @Test
  final void pollNeverExceedsItsMax() {
    TopicAndGroups place = env().createTopic(2);
    env().sendTextsAndConfirm(place, 0, SampleMessages.numberedTexts("a", 20));
    env().sendTextsAndConfirm(place, 1, SampleMessages.numberedTexts("b", 20));
    Set<String> got = new TreeSet<>();
    try (Subscription subscription = env().subscribe(place)) {
      env()
          .await(
              "40 messages",
              () -> got.addAll(pollAndAcceptAtMost(subscription, 3)) && got.size() == 40,
              got::size);
    }
  }

  private static List<String> pollAndAcceptAtMost(Subscription subscription, int maxDeliveries) {
    List<Delivery> some = subscription.poll(maxDeliveries, Duration.ofMillis(100));
    assertTrue(
        some.size() <= maxDeliveries,
        some.size() + " deliveries instead of at most " + maxDeliveries);
    some.forEach(subscription::accept);
    return some.stream().map(delivery -> new String(delivery.body(), UTF_8)).toList();
  }

  @Test
  final void pollOfZeroReturnsNone() {
    TopicAndGroups place = env().createTopic(1);
    env().sendTextsAndConfirm(place, 0, "a", "b");
    try (Subscription subscription = env().subscribe(place)) {
      env().awaitAndAcceptOne(subscription);
      for (int i = 0; i < 10; i++) {
        assertEquals(List.of(), subscription.poll(0, Duration.ofMillis(100)));
      }
      env().awaitAndAcceptOne(subscription);
    }
  }

  @Test
  final void pollKeepsItsTimeout() {
    TopicAndGroups place = env().createTopic(1);
    env().sendTextsAndConfirm(place, 0, "a");
    try (Subscription subscription = env().subscribe(place)) {
      env().awaitAndAcceptOne(subscription);
      assertEquals(List.of(), pollExpectingTimeout(place, subscription, Duration.ZERO));
      long start = System.nanoTime();
      assertEquals(List.of(), pollExpectingTimeout(place, subscription, Duration.ofSeconds(1)));
      long waited = NANOSECONDS.toMillis(System.nanoTime() - start);
      assertTrue(waited >= 500, "a poll of 1 s gave up after " + waited + " ms");
    }
  }

  /**
   * Polls while there is no message. A poll that exceeds its timeout receives a late message in the
   * end, and the test fails.
   */
  private List<Delivery> pollExpectingTimeout(
      TopicAndGroups place, Subscription subscription, Duration timeout) {
    BrokerTestEnvironment env = env();
    return env.callExpectingNoBlock(
        "An empty poll of " + timeout,
        () -> env.sendTextsAndConfirm(place, 0, "late"),
        () -> subscription.poll(10, timeout));
  }

  @Test
  final void anInterruptEndsThePollAndStaysSet() {
    TopicAndGroups place = env().createTopic(1);
    env().sendTextsAndConfirm(place, 0, "a");
    try (Subscription subscription = env().subscribe(place)) {
      env().awaitAndAcceptOne(subscription);
      Thread poller = Thread.currentThread();
      CompletableFuture<Void> alarm =
          CompletableFuture.runAsync(
              poller::interrupt, CompletableFuture.delayedExecutor(300, MILLISECONDS));
      assertEquals(List.of(), pollExpectingTimeout(place, subscription, Duration.ofHours(1)));
      alarm.join();
      assertTrue(Thread.interrupted(), "the flag was cleared");
      env().sendTextsAndConfirm(place, 0, "b");
      env().awaitAndAcceptOne(subscription);
    } finally {
      boolean cleared = Thread.interrupted();
      assertFalse(cleared, "an interrupt came late");
    }
  }
}
