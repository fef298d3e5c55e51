// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.Parked;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.telemetry.Telemetry;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.testkit.engine.broker.TrackedTestTraffic;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.engine.BrokerState;
import io.bowline.transport.engine.Connected;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/**
 * Tests that a topic or lane that stores nothing for a while delays no other, in a producer and in
 * the relay of an outbox, and that its own messages follow afterwards. Subclass it like {@link
 * IsolationConformance}, with a fixture that has {@link BrokerFixture#topicOutage} and, if a lane
 * can fail alone, {@link BrokerFixture#laneOutage}.
 */
public abstract class OutageConformance extends FaultConformance {
  private static final Duration BACKOFF = Duration.ofMillis(100);

  /**
   * The number of outbox rows for the offline topic: more than the 4,000 that a relay keeps in
   * memory for one outbox lane.
   */
  private static final int OFFLINE_TOPIC_OUTBOX_ROWS = 4_500;

  /**
   * The number of keys in the tests: more than the 256 that a relay has in flight for one outbox
   * lane.
   */
  private static final int KEYS = 300;

  /** Lets a subclass run these tests against its broker. */
  protected OutageConformance() {}

  @Test
  final void anOfflineTopicLeavesRoomInTheWindowForOthers() {
    int window = isLongRun() ? ProducerBuilder.DEFAULT_WINDOW_MESSAGES : 512;
    TopicAndGroups offline = env().createTopic(TrackedTestTraffic.LANES);
    TopicAndGroups healthy = env().createTopic(TrackedTestTraffic.LANES);
    List<String> keys = endlessKeys().limit(KEYS).toList();
    ReliableProducer producer =
        openProducer(producerBuilder().window(window, ProducerBuilder.DEFAULT_WINDOW_BYTES));
    env().awaitReceipt(producer.send(warmUpMessage(offline)));
    BrokerFault outage = startOutageOrSkip(fixture().topicOutage(offline.topic()));
    List<Message> burst = messagesWithKeys(offline, keys, window + window / 4);
    List<CompletableFuture<Receipt>> waiting = new CopyOnWriteArrayList<>();
    Thread caller = new Thread(() -> burst.forEach(one -> waiting.add(producer.send(one))));
    env().addCleanup(caller::interrupt);
    caller.start();
    env()
        .await(
            "a send to wait for the window",
            () ->
                waiting.size() > window * 7 / 8 && caller.getState() == Thread.State.TIMED_WAITING,
            waiting::size);
    messagesWithKeys(healthy, keys, 100).forEach(one -> env().awaitReceipt(producer.send(one)));
    assertTrue(waiting.size() <= window, "the window took more sends than it holds");
    assertNoSendCompleted(waiting);
    outage.heal();
    IntStream.range(0, burst.size())
        .forEach(i -> {
          env().await("room in the window", () -> waiting.size() > i, waiting::size);
          env().awaitReceipt(waiting.get(i));
        });
  }

  @Test
  final void aRefusedLanePausesAndProbesWhileOthersContinue() {
    TopicAndGroups place = env().createTopic(TrackedTestTraffic.LANES);
    Optional<BrokerFault> ofLane = fixture().laneOutage(place.topic(), 0);
    TopicAndGroups healthy =
        ofLane.isPresent() ? place : env().createTopic(TrackedTestTraffic.LANES);
    MeterRegistry meters = new SimpleMeterRegistry();
    // A client may repeat a refused send by itself until the confirm timeout.
    Connected broker = connect(fixture().config().confirmTimeout(shortTimeout()));
    ReliableProducer producer =
        openProducer(new ProducerBuilder(broker.telemetry(Telemetry.NONE.meters(meters)), "shop"));
    Gauge paused = meters.get("bowline.producer.paused.lanes").gauge();
    env().awaitReceipt(producer.send(warmUpMessage(place)));
    BrokerFault outage = startOutageOrSkip(ofLane.or(() -> fixture().topicOutage(place.topic())));
    List<Message> refused =
        messagesWithKeys(place, TrackedTestTraffic.keysInLane("refused", 0, 50), 150);
    long begun = System.nanoTime();
    List<CompletableFuture<Receipt>> waiting = refused.stream().map(producer::send).toList();
    env().await("the lane to pause", () -> paused.value() > 0, () -> "no paused lane");
    letTimePass(faultDuration());
    double retries =
        meters.get("bowline.producer.retries").tag("topic", place.topic()).counter().count();
    assertTrue(retries <= maxExpectedAttempts(refused, begun), () -> retries + " attempts failed");
    messagesWithKeys(healthy, TrackedTestTraffic.keysInLane("healthy", 1, 50), 150).stream()
        .map(producer::send)
        .toList()
        .forEach(env()::awaitReceipt);
    assertNoSendCompleted(waiting);
    outage.heal();
    waiting.forEach(env()::awaitReceipt);
    long most = refused.size() + maxExpectedAttempts(refused, begun);
    env().await("the pause to end", () -> paused.value() == 0, paused::value);
    long copies =
        receiveAndAssertKeyOrder(place, refused).arrivals().stream()
            .filter(arrival -> arrival.text().startsWith("refused"))
            .map(arrival -> arrival.delivery().position())
            .distinct()
            .count();
    assertTrue(copies <= most, () -> copies + " copies of " + refused.size() + " messages");
  }

  @Test
  final void aRelayPassesAnOfflineTopicAndParksOnlyAFaultyMessage() {
    TopicAndGroups offline = env().createTopic(TrackedTestTraffic.LANES);
    TopicAndGroups healthy = env().createTopic(TrackedTestTraffic.LANES);
    InMemoryOutboxStore outbox = new InMemoryOutboxStore("orders");
    ProducerBuilder producer = producerBuilder().window(KEYS / 2, 2L * fixture().tooLarge());
    OutboxRelay relay = OutboxRelay.of(outbox, producer).backoff(BACKOFF, BACKOFF).start();
    env().addCleanup(() -> relay.close(shortTimeout()));
    outbox.append(List.of(warmUpMessage(offline)));
    awaitRemainingRows(outbox, 0);
    BrokerFault outage = startOutageOrSkip(fixture().topicOutage(offline.topic()));
    // All rows are in one lane of the outbox, the healthy ones last.
    List<String> keys =
        endlessKeys().filter(key -> Lanes.of(key, outbox.lanes()) == 0).limit(KEYS + 1).toList();
    Message faulty = Message.to(healthy.topic()).id("faulty").key(keys.get(KEYS));
    List<Message> others = messagesWithKeys(healthy, keys.subList(0, 50), 150);
    outbox.append(messagesWithKeys(offline, keys.subList(0, KEYS), OFFLINE_TOPIC_OUTBOX_ROWS));
    outbox.append(List.of(faulty.body(new byte[fixture().tooLarge()])));
    outbox.append(others);
    receiveAndAssertKeyOrder(healthy, others);
    awaitRemainingRows(outbox, OFFLINE_TOPIC_OUTBOX_ROWS + 1);
    env().await("a parked key", () -> outbox.pending().parked() > 0, relay::health);
    outage.heal();
    awaitRemainingRows(outbox, 1);
    assertEquals(List.of("faulty"), outbox.parked(10).stream().map(Parked::messageId).toList());
  }

  /**
   * The most attempts that a paused lane may make: one for each message that was in flight when it
   * paused, and one for each back-off.
   */
  private static long maxExpectedAttempts(List<Message> refusedMessages, long startNanos) {
    // The back-offs count twice, since jitter shortens them.
    return refusedMessages.size() + 2 * (System.nanoTime() - startNanos) / BACKOFF.toNanos();
  }

  private ProducerBuilder producerBuilder() {
    return new ProducerBuilder(connect(fixture().config()), "shop");
  }

  private Connected connect(TransportConfig config) {
    TransportConfig reporting = config.events(new BrokerState());
    return new Connected(env().connect(reporting), reporting, _ -> {});
  }

  private ReliableProducer openProducer(ProducerBuilder builder) {
    ReliableProducer producer =
        builder
            .retry(Retry.forever().backoff(BACKOFF, BACKOFF))
            .deadline(Duration.ofDays(1))
            .maxBlock(env().awaitTimeout())
            .open();
    env().addCleanup(() -> producer.close(Duration.ZERO));
    return producer;
  }

  private BrokerFault startOutageOrSkip(Optional<BrokerFault> outage) {
    Assumptions.assumeTrue(outage.isPresent(), "no way to take a topic offline");
    BrokerFault fault = withHealAtTestEnd(outage.get());
    fault.strike();
    return fault;
  }

  /**
   * Returns the message that is sent before an outage. A client that first uses a topic during an
   * outage may be slow to notice that the outage has ended.
   */
  private static Message warmUpMessage(TopicAndGroups place) {
    return Message.to(place.topic()).id("first").text("first");
  }

  private static Stream<String> endlessKeys() {
    return Stream.iterate(0, i -> i + 1).map(i -> "key-" + i);
  }

  /**
   * Builds messages that cycle through the given keys. Each has a unique text, which begins with
   * its key.
   */
  private static List<Message> messagesWithKeys(
      TopicAndGroups place, List<String> keys, int count) {
    List<Message> messages = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String key = keys.get(i % keys.size());
      messages.add(Message.to(place.topic()).id(place.topic() + i).key(key).text(key + " " + i));
    }
    return messages;
  }

  private static void assertNoSendCompleted(List<CompletableFuture<Receipt>> sends) {
    assertFalse(sends.stream().anyMatch(CompletableFuture::isDone), "a send ended in the outage");
  }

  /**
   * Waits until the outbox has this many rows left. The timeout starts again with each step of
   * progress.
   */
  private void awaitRemainingRows(InMemoryOutboxStore outbox, long expectedRows) {
    for (long rows = outbox.pending().rows(); rows > expectedRows; rows = outbox.pending().rows()) {
      long before = rows;
      env().await(expectedRows + " rows", () -> outbox.pending().rows() < before, outbox::pending);
    }
    assertEquals(expectedRows, outbox.pending().rows(), "rows in the outbox");
  }

  /** Waits for these messages, and checks the order in which those of each key first arrive. */
  private RecordingGroupMember receiveAndAssertKeyOrder(TopicAndGroups place, List<Message> sent) {
    List<String> texts = sent.stream().map(one -> new String(one.body(), UTF_8)).toList();
    RecordingGroupMember member = env().startAcceptingMember(place);
    env().awaitTexts(member, texts.toArray(String[]::new));
    assertEquals(
        groupByKey(texts.stream()),
        groupByKey(member.receivedTexts().stream().distinct().filter(texts::contains)));
    return member;
  }

  private static Map<String, List<String>> groupByKey(Stream<String> texts) {
    return texts.collect(Collectors.groupingBy(text -> text.substring(0, text.indexOf(' '))));
  }
}
