// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.testkit.engine.broker.BreakableBroker;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.RecordedDelivery;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.testkit.engine.broker.SampleMessages;
import io.bowline.testkit.engine.child.IgnoringListener;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.Provisioning.Part.State;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicDeleting;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.BrokerState;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.ResourceLockTarget;

/**
 * The tests that every transport must pass. The tests of a transport inherit them:
 *
 * <pre>{@code
 * final class KafkaConformanceIT extends TransportConformance {
 *   @Override
 *   protected BrokerFixture broker() {
 *     return BrokerFixture.of(Servers.kafka());
 *   }
 *
 *   @Override
 *   protected Map<String, String> impossible() {
 *     return Map.of("bothMembersGetWork", "why the broker, not the transport, cannot");
 *   }
 * }
 * }</pre>
 *
 * <p>{@link ServerFixture} has methods to override if the client needs properties, longer waits or
 * another lease.
 *
 * <p>Each test uses its own names, so that one broker serves the whole class. Some tests pause or
 * kill the broker, so nothing else may use it at the same time. With JUnit's parallel execution and
 * {@code @Execution(CONCURRENT)} on your class, the other tests overlap. A test that needs several
 * unsettled deliveries of a lane sends before it subscribes, and holds at most six. The tests for
 * sending, settling, sharing, backlogs, copies, filters and new groups are in the superclasses of
 * this class.
 */
@ResourceLock(
    value = Conformance.BROKER,
    mode = ResourceAccessMode.READ,
    target = ResourceLockTarget.CHILDREN)
public abstract class TransportConformance extends SelectingConformance {
  /** Lets a subclass run these tests against its transport. */
  protected TransportConformance() {}

  @Test
  @Tag("full")
  @ResourceLock(BROKER)
  final void aRestartLosesNoConfirmedMessage() {
    BreakableBroker broker = env().breakableBrokerOrSkip();
    TopicAndGroups place = env().createTopic(2);
    Map<String, CompletableFuture<Receipt>> sends = new LinkedHashMap<>();
    for (int i = 0; i < 200; i++) {
      Outgoing message = SampleMessages.message(place.topic(), i % 2, "m" + i);
      sends.put("m" + i, env().transport().send(message));
      if (i == 100) {
        sends.values().forEach(env()::awaitReceipt);
      }
    }
    broker.kill();
    broker.heal();
    sends.values().removeIf(send -> !env().awaitWhetherConfirmed(send));
    RecordingGroupMember member = env().startAcceptingMember(place);
    env().awaitTexts(member, sends.keySet().toArray(String[]::new));
  }

  @Test
  @Tag("long")
  @ResourceLock(BROKER)
  final void sendsAndSubscriptionsResumeAfterARestart() {
    BreakableBroker broker = env().breakableBrokerOrSkip();
    TopicAndGroups place = env().createTopic(2);
    Transport transport = env().connect(fixture().config().confirmTimeout(shortTimeout()));
    RecordingGroupMember member = env().startMember(transport, place, true);
    env().awaitTexts(member, env().sendUntilConfirmed(transport, place, 0, "before"));
    broker.kill();
    broker.heal();
    env().awaitTexts(member, env().sendUntilConfirmed(transport, place, 0, "after"));
    env().awaitTexts(member, env().sendUntilConfirmed(transport, place, 1, "after too"));
  }

  @Test
  @Tag("long")
  @ResourceLock(BROKER)
  final void aDeliveryFromBeforeARestartSettlesTrulyOrNotAtAll() {
    BreakableBroker broker = env().breakableBrokerOrSkip();
    TopicAndGroups place = env().createTopic(2);
    RecordingGroupMember member = env().startNonAckingMember(place);
    env().sendTextsAndConfirm(place, 0, "held");
    env().awaitTexts(member, "held");
    RecordedDelivery held = member.latestArrival("held");
    broker.kill();
    broker.heal();
    String later = env().sendUntilConfirmed(env().transport(), place, 1, "later");
    env().awaitTexts(member, later);
    boolean lostBefore = member.lostLanes().contains(0);
    boolean accepted = member.accept(held);
    assertFalse(lostBefore && accepted, "its lane was lost before it was accepted");
    member.close();
    boolean settled = accepted && !member.lostLanes().contains(0);
    env().sendTextsAndConfirm(place, 0, "sentinel");
    RecordingGroupMember next = env().startAcceptingMember(place);
    env().awaitTexts(next, "sentinel");
    if (settled) {
      assertEquals(0, next.countArrivals("held"), "it was said to be settled, and came again");
    } else {
      env().awaitTexts(next, "held");
    }
  }

  @Test
  @Tag("long")
  @ResourceLock(BROKER)
  final void aPauseEndsNoSubscription() {
    BreakableBroker broker = env().breakableBrokerOrSkip();
    TopicAndGroups place = env().createTopic(1);
    env().sendTextsAndConfirm(place, 0, "a");
    try (Subscription subscription = env().subscribe(place)) {
      env().awaitAndAcceptOne(subscription);
      broker.pause();
      List<Delivery> none =
          env()
              .callExpectingNoBlock(
                  "A poll of a paused broker",
                  broker::heal,
                  () -> subscription.poll(10, shortTimeout()));
      assertEquals(List.of(), none);
      broker.heal();
      env().sendUntilConfirmed(env().transport(), place, 0, "b");
      env().awaitAndAcceptOne(subscription);
    }
  }

  @Test
  @Tag("full")
  @ResourceLock(BROKER)
  final void aLostConnectionOfConsumersIsReportedUntilItIsBack() {
    BreakableBroker broker = env().breakableBrokerOrSkip();
    TopicAndGroups place = env().createTopic(1);
    BrokerState state = new BrokerState();
    Transport transport = env().connect(fixture().config().events(state));
    try (Subscription subscription =
        transport.subscribe(place.subscriptionSpec(), new IgnoringListener())) {
      broker.kill();
      env()
          .await(
              "a report that the connection 'consuming' is lost",
              () -> {
                subscription.poll(1, Duration.ofMillis(50));
                return state.away().stream()
                    .anyMatch(lost -> lost.connection().equals("consuming"));
              },
              state::away);
      broker.heal();
      env()
          .await(
              "all connections to come back",
              () -> {
                subscription.poll(1, Duration.ofMillis(50));
                return state.away().isEmpty();
              },
              state::away);
    }
  }

  @Test
  @ResourceLock(BROKER)
  final void closingIsBoundedWhileTheBrokerIsPaused() {
    BreakableBroker broker = env().breakableBrokerOrSkip();
    TopicAndGroups place = env().createTopic(1);
    TransportConfig hasty =
        fixture().config().connectTimeout(shortTimeout()).confirmTimeout(shortTimeout());
    Transport transport = env().retryUntilAnswered("a connection", () -> env().connect(hasty));
    Subscription subscription =
        env()
            .retryUntilAnswered(
                "a subscription",
                () -> transport.subscribe(place.subscriptionSpec(), new IgnoringListener()));
    subscription.poll(10, shortTimeout());
    broker.pause();
    env().runExpectingNoBlock("Closing a subscription", broker::heal, subscription::close);
    env().runExpectingNoBlock("Closing a transport", broker::heal, transport::close);
  }

  @Test
  final void anAddressWithoutBrokerIsNamedInTime() {
    BrokerTestEnvironment env = env();
    TransportConfig nowhere = fixture().nowhere().connectTimeout(shortTimeout());
    TransportException failure =
        env()
            .callExpectingNoBlock(
                "Connecting to an unreachable address",
                () -> {},
                () -> assertThrows(TransportException.class, () -> env.connect(nowhere)));
    assertEquals(Verdict.UNKNOWN, failure.verdict(), failure.getMessage());
    String host = nowhere.address().hosts(0).getFirst();
    String name = host.endsWith(":0") ? host.substring(0, host.length() - 2) : host;
    assertTrue(
        String.valueOf(failure.getMessage()).contains(name),
        name + " is not in: " + failure.getMessage());
  }

  @Test
  final void anUnknownTopicCannotBeSubscribed() {
    String missing = BrokerTestEnvironment.uniqueTopicName();
    SubscriptionSpec spec = new SubscriptionSpec(missing, missing + "-g", 10);
    TransportException failure =
        assertThrows(
            TransportException.class,
            () -> env().transport().subscribe(spec, new IgnoringListener()).close());
    assertEquals(Verdict.REFUSED, failure.verdict(), failure.getMessage());
  }

  @Test
  final void ensureMakesTheLanesOnce() {
    TopicAndGroups place = env().createTopic(3);
    TopicSpec spec = TopicSpec.of(place.topic()).groups(place.group());
    assertEquals(3, env().transport().lanes(place.topic()));
    env().sendTextsAndConfirm(place, 2, "kept");
    env().transport().admin().ensure(spec.lanes(3));
    TransportException failure =
        assertThrows(
            TransportException.class, () -> env().transport().admin().ensure(spec.lanes(5)));
    assertEquals(Verdict.REFUSED, failure.verdict(), failure.getMessage());
    assertEquals(3, env().transport().lanes(place.topic()));
    env().awaitTexts(env().startAcceptingMember(place), "kept");
  }

  @Test
  final void aPlanMakesNothingAndTellsWhatIsMissing() {
    String topic = BrokerTestEnvironment.uniqueTopicName();
    TopicSpec spec = TopicSpec.of(topic).lanes(2).groups("billing").deadLetters(topic + "-dead");
    BrokerAdmin admin = env().transport().admin();
    List<Part> planned = admin.plan(spec).parts();
    assertTrue(planned.stream().allMatch(part -> part.state() == State.MISSING), planned::toString);
    assertTrue(hasBrokerResource(planned, "topic " + topic), planned::toString);
    assertTrue(hasBrokerResource(planned, "topic " + topic + "-dead"), planned::toString);
    assertEquals(planned, admin.plan(spec).parts(), "the first plan made something");
    List<Part> made = admin.ensure(spec).parts();
    assertEquals(
        brokerResourceNames(planned),
        brokerResourceNames(made),
        "other things were made than were planned");
    assertTrue(made.stream().allMatch(part -> part.state() == State.MADE), made::toString);
    Provisioning after = admin.plan(spec);
    assertTrue(after.isAsAsked(), after::toString);
    assertEquals(1, env().transport().lanes(topic + "-dead"));
  }

  @Test
  final void aPlanTellsOtherLanesWithBothSides() {
    TopicAndGroups place = env().createTopic(3);
    Provisioning plan = env().transport().admin().plan(TopicSpec.of(place.topic()).lanes(5));
    assertEquals(3, plan.lanes());
    Part lanes = plan.parts(State.DIFFERENT).getFirst();
    assertEquals("5 lanes", lanes.wanted());
    assertEquals("3 lanes", lanes.found());
  }

  @Test
  final void deadLettersOfOtherLanesAreTakenAsTheyAre() {
    TopicAndGroups dead = env().createTopic(3);
    TopicSpec spec =
        TopicSpec.of(BrokerTestEnvironment.uniqueTopicName()).lanes(2).deadLetters(dead.topic());
    env().transport().admin().ensure(spec);
    assertEquals(3, env().transport().lanes(dead.topic()));
  }

  private static Set<String> brokerResourceNames(List<Part> parts) {
    return parts.stream().map(Part::what).collect(Collectors.toSet());
  }

  private static boolean hasBrokerResource(List<Part> parts, String resourceName) {
    return brokerResourceNames(parts).contains(resourceName);
  }

  @Test
  @Tag("long")
  final void aDeletionCanBeRepeatedAndSparesTopicsWithSimilarNames() {
    Transport transport = env().transport();
    Optional<TopicDeleting> deleting = transport.capability(TopicDeleting.class);
    assumeTrue(deleting.isPresent(), "this transport deletes no topics");
    TopicAndGroups place = env().createTopic(2);
    TopicAndGroups similar =
        new TopicAndGroups(place.topic() + "-0", List.of(place.group() + "-0"));
    transport.admin().ensure(new TopicSpec(similar.topic(), 2, similar.groups()));
    transport.lanes(similar.topic());
    env().sendTextsAndConfirm(place, 0, "deleted");
    env().sendTextsAndConfirm(similar, 0, "spared");

    TopicSpec spec = new TopicSpec(place.topic(), 2, place.groups());
    deleting.orElseThrow().delete(spec);
    deleting.orElseThrow().delete(spec);

    Supplier<List<Part>> parts =
        () -> transport.admin().provide(spec, Provisioning.Mode.LOOK).parts();
    env().await("all parts are missing", () -> areAllMissing(parts), parts);
    env().awaitTexts(env().startAcceptingMember(similar), "spared");
  }

  private static boolean areAllMissing(Supplier<List<Part>> parts) {
    try {
      return parts.get().stream().allMatch(part -> part.state() == Part.State.MISSING);
    } catch (TransportException _) {
      return false; // a broker deletes in the background, also between the requests of one look
    }
  }
}
