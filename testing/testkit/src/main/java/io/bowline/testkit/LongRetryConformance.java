// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.RawMessage;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import io.bowline.telemetry.Telemetry;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.CallInterceptor;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.testkit.engine.broker.TrackedTestTraffic;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Subscription;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.Connected;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests consumers with a {@linkplain ConsumerBuilder#retryStore retry store}, with the transport
 * under test on a real broker and the store in memory. The transport must report each change of a
 * lane's owner, or say that it shares lanes, and must {@linkplain
 * io.bowline.transport.HeaderCodec#encode encode} the header values of its client.
 *
 * <pre>{@code
 * final class KafkaLongRetriesIT extends LongRetryConformance {
 *   @Override
 *   protected BrokerFixture broker() {
 *     return BrokerFixture.of(Servers.kafka());
 *   }
 * }
 * }</pre>
 */
public abstract class LongRetryConformance extends Conformance {
  private static final Duration BACKOFF = Duration.ofHours(1);
  private static final int MAX_MESSAGES_IN_MEMORY = 48;

  private RetryStore store = new InMemoryRetryStore();

  /**
   * How far the retry store's clock is ahead of real time. Tests increase this to skip back-offs.
   */
  private volatile Duration storeClockOffset = Duration.ZERO;

  /** Lets a subclass run these tests against its broker. */
  protected LongRetryConformance() {}

  @BeforeEach
  final void createStore() {
    storeClockOffset = Duration.ZERO;
    InstantSource clock = () -> Instant.now().plus(storeClockOffset);
    store = new InMemoryRetryStore(clock.withZone(ZoneOffset.UTC));
  }

  private void advanceClockPastBackoffs() {
    storeClockOffset = BACKOFF;
  }

  private Connected toConnected(Transport transport) {
    return new Connected(transport, fixture().config(), _ -> {});
  }

  private TrackedTestTraffic newTraffic() {
    return new TrackedTestTraffic(env(), env().defaultConnection());
  }

  /** A member with a connection of its own, whose failed messages wait in the store. */
  private ConsumerBuilder memberBuilder(TopicAndGroups place) {
    return memberBuilder(toConnected(env().connect(fixture().config())), place);
  }

  private ConsumerBuilder memberBuilder(Connected broker, TopicAndGroups place) {
    return new ConsumerBuilder(broker, place.topic(), place.group())
        .retry(Retry.attempts(3).backoff(BACKOFF, BACKOFF))
        .retryStore(store, Duration.ofSeconds(1));
  }

  private ReliableConsumer startMember(ConsumerBuilder member, Handler handler) {
    ReliableConsumer consumer = member.start(handler);
    env().addCleanup(() -> consumer.close(shortTimeout()));
    return consumer;
  }

  private StoredKeys storedKeysOf(TopicAndGroups place) {
    return store.keys(place.topic(), place.group());
  }

  /** Waits until each sent message has been handled or is in the retry store. */
  private void awaitHandledOrStored(TrackedTestTraffic traffic) {
    StoredKeys stored = storedKeysOf(traffic.topicAndGroups());
    Predicate<Map.Entry<String, Integer>> isStored =
        left ->
            stored.messages(left.getKey(), Integer.MAX_VALUE).stream()
                    .map(row -> row.content().id())
                    .distinct()
                    .count()
                >= left.getValue();
    env()
        .await(
            "each message to be handled or stored",
            () -> traffic.unhandledCountsByKey(_ -> true).entrySet().stream().allMatch(isStored),
            () ->
                "unhandled: " + traffic.unhandledCountsByKey(_ -> true) + "; " + stored.summary());
  }

  /** Closes the last member, and checks that it has left nothing at the broker. */
  private void closeAndAssertAllAcknowledged(TopicAndGroups place, ReliableConsumer lastMember) {
    awaitNoBacklog(place); // some brokers omit delivered messages from the backlog
    assertEquals(0, lastMember.close(fixture().patience()).returned(), "returned to the broker");
  }

  private void awaitNoBacklog(TopicAndGroups place) {
    BrokerAdmin admin = env().transport().admin();
    env()
        .await(
            "no backlog",
            () -> admin.backlog(place.topic(), place.group()).messages() == 0,
            () -> admin.backlog(place.topic(), place.group()));
  }

  private void awaitRetryStoreDrained(TrackedTestTraffic traffic) {
    traffic.awaitHandled("the stored messages", _ -> true);
    StoredKeys stored = storedKeysOf(traffic.topicAndGroups());
    env().await("an empty store", () -> stored.summary().messages() == 0, stored::summary);
  }

  @Test
  final void aLaneContinuesPastAFailingKeyWithMoreMessagesThanFitIntoMemory() {
    TrackedTestTraffic traffic = newTraffic();
    String failing = TrackedTestTraffic.keysInLane("failing", 1, 1).getFirst();
    AtomicBoolean broken = new AtomicBoolean(true);
    traffic.sendKeyByKey(List.of(failing), 3 * MAX_MESSAGES_IN_MEMORY);
    traffic.sendAcrossKeysOfLane(1, MAX_MESSAGES_IN_MEMORY);
    ReliableConsumer consumer =
        startMember(
            memberBuilder(traffic.topicAndGroups())
                .maxInMemory(MAX_MESSAGES_IN_MEMORY, ConsumerBuilder.DEFAULT_MAX_BYTES),
            message -> {
              boolean first = message.text().equals("1");
              if (first && broken.get() && message.key().orElseThrow().equals(failing)) {
                throw new IOException("the first message of this key fails on purpose");
              }
              traffic.recordHandled(message);
            });
    traffic.awaitHandled("the other keys of the lane", key -> !key.equals(failing));
    awaitHandledOrStored(traffic);
    awaitNoBacklog(traffic.topicAndGroups());
    assertEquals(
        Map.of(failing, 3 * MAX_MESSAGES_IN_MEMORY), traffic.unhandledCountsByKey(_ -> true));
    broken.set(false);
    advanceClockPastBackoffs();
    awaitRetryStoreDrained(traffic);
    closeAndAssertAllAcknowledged(traffic.topicAndGroups(), consumer);
  }

  @Test
  final void aMemberThatGetsALaneBackOvertakesNothingThatAnotherHasStored() {
    TrackedTestTraffic traffic = newTraffic();
    StoredKeys stored = storedKeysOf(traffic.topicAndGroups());
    ReliableConsumer first =
        startMember(memberBuilder(traffic.topicAndGroups()), traffic::recordHandled);
    traffic.sendKeyByKey(keyOfEachLane("before"), 1);
    traffic.awaitHandled("a message of each lane", _ -> true);

    ReliableConsumer second =
        startMember(
            memberBuilder(traffic.topicAndGroups()),
            _ -> {
              throw new IOException("this member fails on purpose");
            });
    List<String> keys = new ArrayList<>();
    env()
        .await(
            "the second member to store keys",
            () -> {
              List<String> more = keyOfEachLane("key" + keys.size());
              keys.addAll(more);
              traffic.sendKeyByKey(more, 1);
              return stored.summary().keys() >= TrackedTestTraffic.LANES;
            },
            stored::summary);
    second.close(fixture().patience());

    List<StoredKey> waiting = stored.waiting(Integer.MAX_VALUE);
    traffic.sendKeyByKey(waiting.stream().map(one -> one.key().orElseThrow()).toList(), 2);
    awaitHandledOrStored(traffic);
    advanceClockPastBackoffs();
    awaitRetryStoreDrained(traffic);
    closeAndAssertAllAcknowledged(traffic.topicAndGroups(), first);
  }

  private static List<String> keyOfEachLane(String keyPrefix) {
    List<String> keys = new ArrayList<>();
    for (int lane = 0; lane < TrackedTestTraffic.LANES; lane++) {
      keys.addAll(TrackedTestTraffic.keysInLane(keyPrefix, lane, 1));
    }
    return keys;
  }

  @Test
  final void parkedKeysSurviveARestartAndAreEditedRetriedAndSkippedForOneGroup() {
    TrackedTestTraffic traffic = newTraffic();
    TopicAndGroups place = traffic.topicAndGroups();
    TopicAndGroups other = place.withGroup(place.group() + "-other");
    TopicAndGroups dead = env().createTopic(1);
    env()
        .transport()
        .admin()
        .ensure(
            new TopicSpec(
                place.topic(), TrackedTestTraffic.LANES, List.of(place.group(), other.group())));
    StoredKeys stored = storedKeysOf(place);
    List<String> keys = List.of("edited", "retried", "skipped");
    Set<String> failing = ConcurrentHashMap.newKeySet();
    failing.addAll(keys);
    RecordingHandler ours = new RecordingHandler();
    Handler handler =
        message -> {
          if (message.text().equals("1") && failing.contains(message.key().orElseThrow())) {
            throw new Unprocessable("the first message fails on purpose");
          }
          ours.handle(message);
        };

    traffic.sendKeyByKey(keys, 2);
    ReliableConsumer before =
        startMember(memberBuilder(place).deadLetters(dead.topic()).parkKey(), handler);
    awaitHandledOrStored(traffic);
    before.close(fixture().patience());
    ReliableConsumer after =
        startMember(memberBuilder(place).deadLetters(dead.topic()).parkKey(), handler);
    RecordingHandler theirs = new RecordingHandler();
    ReliableConsumer neighbour =
        startMember(memberBuilder(other).deadLetters(dead.topic()).parkKey(), theirs);
    traffic.sendKeyByKey(keys, 1);
    awaitHandledOrStored(traffic);
    List<String> all = List.of("1", "2", "3");
    Map<String, List<String>> sent = Map.of("edited", all, "retried", all, "skipped", all);
    env()
        .await(
            "the other group's messages",
            () -> theirs.distinctTextsByKey().equals(sent),
            theirs::distinctTextsByKey);
    assertEquals(Map.of(), ours.distinctTextsByKey(), "handled while parked");
    assertEquals(Set.copyOf(keys), after.parkedKeys());
    assertEquals(Set.of(), neighbour.parkedKeys());

    awaitNoBacklog(place); // a later redelivery would park its key again
    String skipped = stored.find("skipped").orElseThrow().messageId();
    String edited = stored.find("edited").orElseThrow().messageId();
    failing.remove("retried");
    assertTrue(stored.retry("retried"));
    assertTrue(stored.edit("edited", edited, "one".getBytes(UTF_8)));
    assertTrue(stored.skip("skipped", skipped));
    env().await("an empty store", () -> stored.summary().messages() == 0, stored::summary);
    assertEquals(
        Map.of("edited", List.of("one", "2", "3"), "retried", all, "skipped", List.of("2", "3")),
        ours.distinctTextsByKey());
    assertEquals(
        List.of(skipped), awaitDeadLetters(dead, 1).stream().map(Received::id).distinct().toList());
    closeAndAssertAllAcknowledged(place, after);
    closeAndAssertAllAcknowledged(other, neighbour);
    assertEquals(sent, theirs.distinctTextsByKey());
  }

  /** A handler that records its messages. */
  private static final class RecordingHandler implements Handler {
    private final Queue<Received> handled = new ConcurrentLinkedQueue<>();

    @Override
    public void handle(Received message) {
      handled.add(message);
    }

    /** The texts of each key, in the order of their first success. */
    Map<String, List<String>> distinctTextsByKey() {
      return handled.stream()
          .map(message -> Map.entry(message.key().orElseThrow(), message.text()))
          .distinct()
          .collect(
              Collectors.groupingBy(
                  Map.Entry::getKey, Collectors.mapping(Map.Entry::getValue, Collectors.toList())));
    }
  }

  private List<Received> awaitDeadLetters(TopicAndGroups deadLetterPlace, int count) {
    RecordingGroupMember reader = env().startAcceptingMember(deadLetterPlace);
    env()
        .await(
            count + " dead letters",
            () -> reader.arrivals().size() >= count,
            reader::receivedTexts);
    return reader.arrivals().stream().map(arrival -> arrival.delivery().asReceived()).toList();
  }

  @Test
  final void aStoredMessageOfAnotherClientMakesTheSameDeadLetterAsOneThatWasNotStored() {
    Optional<PlainClient> client = fixture().plainClient();
    Assumptions.assumeTrue(client.isPresent(), "the fixture has no plain client");
    TopicAndGroups place = env().createTopic(1, 2);
    int count;
    try (PlainClient plain = client.get()) {
      count = plain.features().size();
      plain.features().forEach(feature -> plain.write(place.topic(), feature));
    }
    TopicAndGroups direct = env().createTopic(1);
    startMember(
        memberBuilder(place.withGroup(place.groups().get(1))).deadLetters(direct.topic()),
        _ -> {
          throw new Unprocessable("it fails on purpose");
        });
    TopicAndGroups indirect = env().createTopic(1);
    Set<String> delivered = ConcurrentHashMap.newKeySet();
    AtomicBoolean waits = new AtomicBoolean(true);
    startMember(
        memberBuilder(place).deadLetters(indirect.topic()),
        message -> {
          if (waits.get()) {
            delivered.add(message.id() + " " + message.origin().position());
            throw new IOException("the first attempt fails on purpose");
          }
          throw new Unprocessable("it fails on purpose");
        });
    StoredKeys stored = storedKeysOf(place);
    env().await(count + " stored", () -> stored.summary().messages() >= count, stored::summary);
    waits.set(false);
    advanceClockPastBackoffs();

    List<Received> letters = awaitDeadLetters(indirect, count);
    assertEquals(describeMessages(awaitDeadLetters(direct, count)), describeMessages(letters));
    // Ids and positions are not compared with the other group's, since a broker may give each
    // delivery its own.
    assertEquals(
        delivered,
        letters.stream()
            .map(letter -> letter.id() + " " + letter.headers().get(DeadLetterHeaders.POSITION))
            .collect(Collectors.toSet()));
  }

  /**
   * Describes the key, headers, properties and body that the original producer gave each message,
   * with the types of the values.
   */
  private static List<String> describeMessages(List<Received> messages) {
    return messages.stream().map(LongRetryConformance::describeMessage).sorted().toList();
  }

  private static String describeMessage(Received message) {
    RawMessage raw = message.raw();
    List<String> headers =
        raw.headers().stream()
            .filter(header -> !header.name().startsWith("bowline-"))
            .sorted(Comparator.comparing(RawMessage.Header::name))
            .map(header ->
                header.name() + "=" + header.value().map(LongRetryConformance::describeWithType))
            .toList();
    return "key %s %s, headers %s, properties %s, body %s"
        .formatted(
            message.key(),
            raw.key().map(LongRetryConformance::describeWithType),
            headers,
            new TreeMap<>(raw.properties()),
            raw.hasBody() ? describeWithType(message.body()) : "none");
  }

  private static String describeWithType(Object value) {
    Object shown = value instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : value;
    return value.getClass().getSimpleName() + " " + shown;
  }

  @Test
  final void healthyMessagesCostNoCallOfTheStoreExceptOneForEachPollOfSharedLanes() {
    TrackedTestTraffic traffic = newTraffic();
    Map<String, Integer> calls = new ConcurrentHashMap<>();
    CallInterceptor counter =
        (method, call) -> {
          Object result = call.proceed();
          boolean emptyPoll = method.equals("poll") && List.of().equals(result);
          calls.merge(method, emptyPoll ? 0 : 1, Integer::sum);
          return result;
        };
    ToIntFunction<String> count = method -> calls.getOrDefault(method, 0);
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    Connected broker =
        toConnected(counter.wrap(Transport.class, env().transport()))
            .telemetry(Telemetry.NONE.meters(meters));
    boolean alone;
    try (Subscription any = env().subscribe(env().createTopic(1))) {
      alone = any.holdsLanesAlone();
    }
    store = counter.wrap(RetryStore.class, store);
    long start = System.nanoTime();
    ReliableConsumer consumer =
        startMember(memberBuilder(broker, traffic.topicAndGroups()), traffic::recordHandled);
    for (int round = 0; round < 3 * TrackedTestTraffic.LANES; round++) {
      traffic.sendAcrossKeysOfLane(round % TrackedTestTraffic.LANES, 40);
      traffic.awaitHandled("healthy messages", _ -> true);
    }
    Counter assigned = meters.get("bowline.consumer.lanes").tag("change", "assigned").counter();
    consumer.close(fixture().patience());
    long seconds = Duration.ofNanos(System.nanoTime() - start).toSeconds();

    assertEquals(0, count.applyAsInt("append") + count.applyAsInt("update"), calls::toString);
    assertTrue(
        count.applyAsInt("claim") > 0 && count.applyAsInt("claim") <= assigned.count(),
        calls::toString);
    int polls = alone ? 0 : count.applyAsInt("poll");
    // Each time a member takes over a lane, one more call loads the keys that were stored when
    // the topic had another number of lanes.
    int inherited = count.applyAsInt("claim");
    assertTrue(count.applyAsInt("entered") <= polls + inherited, calls::toString);
    // A consumer queries the retry store for due keys and for counts once per second, even
    // without messages.
    assertTrue(
        count.applyAsInt("lease") + count.applyAsInt("summary") <= 2 * seconds + 3,
        calls::toString);
  }
}
