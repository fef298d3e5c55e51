// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.RecordedDelivery;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.testkit.engine.broker.SampleMessages;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.BrokerServer.Proxied;
import io.bowline.transport.Receipt;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/**
 * Tests that a faulty message or topic makes no other send fail, and that sends over a slow link
 * are not treated as failed.
 */
abstract class SendIsolationConformance extends LaneRoomConformance {
  private static final int BODY_BYTES = 8 * 1024;

  /** How many bodies of {@link #BODY_BYTES} the slow link carries in a second. */
  static final int SLOW_LINK_BODIES_PER_SECOND = 64;

  private static final Duration SHORT_CONFIRM_TIMEOUT = Duration.ofSeconds(5);

  /**
   * Returns a fault that limits the bandwidth to the broker, or empty if the fixture has no proxy.
   */
  Optional<BrokerFault> bandwidthLimitFault() {
    long rate = (long) SLOW_LINK_BODIES_PER_SECOND * BODY_BYTES;
    return proxy().map(proxy -> BrokerFault.of(() -> proxy.bandwidth(rate), proxy::forward));
  }

  private Optional<FaultProxy> proxy() {
    return fixture().proxied().map(Proxied::proxy);
  }

  @Test
  final void onlyTheFaultOfAMessageIsOfThatMessage() {
    TopicAndGroups place = env().createTopic(1);
    Transport transport = env().transport();
    byte[] huge = new byte[fixture().tooLarge()];
    TransportException tooLarge =
        env().awaitFailure(transport.send(SampleMessages.message(place.topic(), 0, null, huge)));
    assertTrue(tooLarge.isOfMessage(), () -> "not of the message: " + tooLarge.getMessage());
    String missing = BrokerTestEnvironment.uniqueTopicName();
    List<CompletableFuture<Receipt>> lost = new ArrayList<>();
    List<CompletableFuture<Receipt>> healthy = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      lost.add(transport.send(SampleMessages.message(missing, 0, "lost " + i)));
      healthy.add(transport.send(SampleMessages.message(place.topic(), 0, "healthy " + i)));
    }
    healthy.forEach(env()::awaitReceipt);
    for (CompletableFuture<Receipt> send : lost) {
      TransportException failure = env().awaitFailure(send);
      assertFalse(failure.isOfMessage(), () -> "of the message: " + failure.getMessage());
    }
  }

  @Test
  final void oversizedMessagesInABurstFailAlone() {
    List<TopicAndGroups> places = List.of(env().createTopic(1), env().createTopic(1));
    byte[] huge = new byte[fixture().tooLarge()];
    List<CompletableFuture<Receipt>> oversized = new ArrayList<>();
    List<CompletableFuture<Receipt>> small = new ArrayList<>();
    try (ReliableProducer producer =
        new ProducerBuilder(connect(fixture().config()), "shop")
            .window(ProducerBuilder.DEFAULT_WINDOW_MESSAGES, 5L * huge.length + (1 << 20))
            .open()) {
      for (TopicAndGroups place : places) {
        env().awaitReceipt(producer.send(Message.to(place.topic()).text("first")));
      }
      for (int i = 0; i < 200; i++) {
        Message message = Message.to(places.get(i % 2).topic()).key("k" + i);
        if (i % 50 == 20) {
          oversized.add(producer.send(message.body(huge)));
        } else {
          small.add(producer.send(message.text("small")));
        }
      }
      awaitAndAssertOutcomes(Outcome.CONFIRMED, small);
      awaitAndAssertOutcomes(Outcome.REJECTED, oversized);
    }
  }

  @Test
  final void aBurstOverASlowLinkIsConfirmedAndStoredOnce() {
    Optional<BrokerFault> link = bandwidthLimitFault();
    Assumptions.assumeTrue(link.isPresent(), "no way to slow the link down");
    TransportConfig config =
        usesDefaultConsumerLimits()
            ? configThroughProxy()
            : configThroughProxy().confirmTimeout(SHORT_CONFIRM_TIMEOUT);
    // The slow link needs twice the confirm timeout to carry this many messages.
    int count = (int) (2 * config.confirmTimeout().toSeconds() * SLOW_LINK_BODIES_PER_SECOND);
    TopicAndGroups place = env().createTopic(1);
    Connected far = connect(config);
    List<CompletableFuture<Receipt>> sends = new ArrayList<>();
    ConfirmLatencyProbe probe = new ConfirmLatencyProbe();
    env().awaitReceipt(probe.lastSend);
    try (probe;
        ReliableProducer producer =
            new ProducerBuilder(far, "shop")
                .window(count, 2L * count * BODY_BYTES)
                .deadline(env().awaitTimeout().plus(config.confirmTimeout().multipliedBy(4)))
                .open()) {
      env().awaitReceipt(producer.send(Message.to(place.topic()).text("first")));
      link.get().strike();
      Random random = new Random(seed());
      for (int i = 0; i < count; i++) {
        byte[] incompressible = new byte[BODY_BYTES];
        random.nextBytes(incompressible);
        sends.add(producer.send(Message.to(place.topic()).key("k" + i).body(incompressible)));
      }
      for (CompletableFuture<Receipt> send : sends) {
        env()
            .await(
                "the next outcome",
                () -> {
                  probe.recordWaitAndProbeIfDue();
                  return send.isDone();
                },
                () -> "none");
      }
    } finally {
      link.get().heal();
    }
    far.transport().close();
    List<String> keys = consumeStoredKeys(place);
    if (!sends.stream().allMatch(env()::awaitWhetherConfirmed) || keys.size() > count) {
      Assumptions.assumeTrue(
          probe.longestConfirmWait.compareTo(config.confirmTimeout().dividedBy(3)) < 0,
          () ->
              "the machine stalled: a send that avoided the slow link took "
                  + probe.longestConfirmWait);
    }
    awaitAndAssertOutcomes(Outcome.CONFIRMED, sends);
    assertEquals(count, keys.stream().distinct().count(), "different messages at the broker");
    assertEquals(count, keys.size(), "messages at the broker, with duplicates");
  }

  /**
   * Measures how long the broker takes for a small message that avoids the slow link. That shows a
   * stalled machine. Silence on the link itself would not, since a faulty sender causes it too.
   */
  private final class ConfirmLatencyProbe implements AutoCloseable {
    private static final Duration PROBE_INTERVAL = Duration.ofMillis(100);

    private final Message message = Message.to(env().createTopic(1).topic()).text("probe");
    private final ReliableProducer producer =
        new ProducerBuilder(connect(fixture().config()), "probe").open();
    private CompletableFuture<Receipt> lastSend = producer.send(message);
    private long sentAtNanos;
    private boolean hasSentTimedProbe;
    Duration longestConfirmWait = Duration.ZERO;

    void recordWaitAndProbeIfDue() {
      long now = System.nanoTime();
      Duration waited = hasSentTimedProbe ? Duration.ofNanos(now - sentAtNanos) : PROBE_INTERVAL;
      longestConfirmWait = waited.compareTo(longestConfirmWait) > 0 ? waited : longestConfirmWait;
      if (proxy().isPresent() && lastSend.isDone() && waited.compareTo(PROBE_INTERVAL) >= 0) {
        hasSentTimedProbe = true;
        sentAtNanos = now;
        lastSend = producer.send(message);
      }
    }

    @Override
    public void close() {
      producer.close(Duration.ZERO);
    }
  }

  /** The key of each stored message that has one, in a topic of one lane. */
  private List<String> consumeStoredKeys(TopicAndGroups place) {
    env().sendTextsAndConfirm(place, 0, "last");
    RecordingGroupMember member = env().startAcceptingMember(place);
    env().awaitTexts(member, "last");
    Map<String, String> byPosition = new TreeMap<>();
    for (RecordedDelivery arrival : member.arrivals()) {
      String key = arrival.delivery().key();
      if (key != null) {
        byPosition.put(arrival.delivery().position(), key);
      }
    }
    return List.copyOf(byPosition.values());
  }

  /** Waits for the sends, and checks their outcomes. */
  private void awaitAndAssertOutcomes(Outcome expected, List<CompletableFuture<Receipt>> sends) {
    List<String> others = new ArrayList<>();
    for (CompletableFuture<Receipt> send : sends) {
      if (env().awaitWhetherConfirmed(send)) {
        if (expected != Outcome.CONFIRMED) {
          others.add("confirmed: " + send.join());
        }
      } else if (failureOf(send).outcome() != expected) {
        others.add(failureOf(send).toString());
      }
    }
    assertEquals(
        0,
        others.size(),
        () ->
            "sends of "
                + sends.size()
                + " are not "
                + expected
                + "; the first: "
                + others.getFirst());
  }

  private static SendException failureOf(CompletableFuture<Receipt> failedSend) {
    return (SendException) failedSend.handle((_, failure) -> failure).join();
  }
}
