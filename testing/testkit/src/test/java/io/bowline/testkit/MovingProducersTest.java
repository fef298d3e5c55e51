// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.Silence;
import io.bowline.message.Message;
import io.bowline.message.Stamp;
import io.bowline.message.Watermark;
import io.bowline.message.engine.StampCodec;
import io.bowline.producer.BatchResult;
import io.bowline.producer.Outcome;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendResult;
import io.bowline.retry.Retry;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.sequence.KeySequences;
import io.bowline.telemetry.Telemetry;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.scenario.TopicGrowthScenario;
import io.bowline.testkit.engine.store.ConcurrentTaskRunner;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.memory.InMemoryFixture;
import io.bowline.transport.Growable;
import io.bowline.transport.Growth;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.distribution.DistributionStatisticConfig;
import io.micrometer.core.instrument.distribution.pause.PauseDetector;
import io.micrometer.core.instrument.noop.NoopTimer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Producers and consumers whose topic gets more lanes while something else goes wrong. */
final class MovingProducersTest {
  private static final Duration OFTEN = Duration.ofMillis(20);

  private final String name = "moving-" + UUID.randomUUID();
  private final InMemoryBroker broker = InMemoryBroker.named(name);
  private final BrokerTestEnvironment env = new BrokerTestEnvironment(new InMemoryFixture(name));
  private final TopicGrowthScenario topic = new TopicGrowthScenario(env);

  @AfterEach
  void close() {
    env.close();
  }

  private void grow(int lanes) {
    env.transport().admin().grow(topic.topicName(), lanes, Duration.ZERO, (_, _) -> {});
  }

  @Test
  void aFrozenProducerKeepsItsOwnOrderAndIsReported() {
    FreezingGrowth transport = new FreezingGrowth(env.transport(), OFTEN);
    ReliableProducer producer =
        topic.producerBuilder(transport).watermarks(Duration.ofMillis(200)).open();
    env.awaitReceipt(producer.send(Message.to(topic.topicName()).text("opens the topic")));
    transport.frozen = true;
    grow(4);
    grow(8);
    assertEquals(0, topic.sendRoundAndGetSlowKeyLane(producer));
    transport.frozen = false;
    topic.sendUntilLaneCountIsUsed(producer, 8);

    topic.startMember();
    topic.awaitWaitingLanes(3);
    topic.releaseAndAssertKeyOrder(topic.topicAndGroups.group());
    assertTrue(topic.metricSum("bowline.consumer.misplaced") > 0);
  }

  @Test
  void aProducerThatCannotWriteItsFencesContinuesWithItsOldLanes() {
    ReliableProducer producer =
        topic.producerBuilder(new FreezingGrowth(env.transport(), OFTEN)).open();
    topic.sendRoundAndGetSlowKeyLane(producer);
    AtomicInteger failures = new AtomicInteger();
    broker.failMatching(message -> message.lane() == 3 && failures.incrementAndGet() > 0);
    Growable growth = env.transport().capability(Growable.class).orElseThrow();
    growth.advance(topic.topicName(), new Growth(2, 4, Growth.State.PLANNED));
    growth.advance(topic.topicName(), new Growth(2, 4, Growth.State.MOVING));
    Patience.until("a fence has failed", () -> failures.get() > 0);

    assertEquals(0, topic.sendRoundAndGetSlowKeyLane(producer));
    broker.failMatching(_ -> false);
    topic.sendUntilLaneCountIsUsed(producer, 4);
    topic.startMember();
    topic.awaitWaitingLanes(1);
    topic.releaseAndAssertKeyOrder(topic.topicAndGroups.group());
  }

  @Test
  void aBrokerThatReportsTheOldNumberOfLanesUndoesNoMove() {
    AtomicBoolean lags = new AtomicBoolean();
    AtomicInteger recounts = new AtomicInteger();
    Transport lagging =
        new ForwardingGrowth(env.transport()) {
          @Override
          public int lanes(String name) {
            return lags.get() ? 2 : super.lanes(name);
          }

          @Override
          public Optional<Growth> growth(String name) {
            recounts.addAndGet(lags.get() ? 1 : 0);
            return super.growth(name);
          }

          @Override
          public Duration settleTime() {
            return Duration.ofDays(1);
          }
        };
    ReliableProducer producer = topic.producerBuilder(lagging).open();
    topic.sendRoundAndGetSlowKeyLane(producer);
    broker.addLanes(topic.topicName(), 4);
    topic.sendUntilLaneCountIsUsed(producer, 4);

    lags.set(true);
    Patience.until(
        "two failures have made the producer count the lanes",
        () -> {
          broker.failNext(1, Verdict.NOT_STORED);
          assertEquals(2, topic.sendRoundAndGetSlowKeyLane(producer));
          return recounts.get() > 1;
        });
  }

  @Test
  void aMoveWaitsForAMessageThatIsBeingRetried() {
    ReliableProducer producer =
        topic
            .producerBuilder(new FreezingGrowth(env.transport(), OFTEN))
            .retry(Retry.forever().backoff(Duration.ofMillis(500), Duration.ofMillis(500)))
            .open();
    AtomicBoolean failed = new AtomicBoolean();
    broker.failMatching(
        message -> TopicGrowthScenario.SLOW_KEY.equals(message.key()) && !failed.getAndSet(true));
    CompletableFuture<BatchResult> first = producer.sendAll(topic.nextMessageOfEachKey());
    grow(4);
    Patience.until("the producer has moved", () -> fences(2) > 1);
    topic.sendRoundAndGetSlowKeyLane(producer);
    assertEquals(List.of(), first.join().unconfirmed());

    topic.startMember();
    topic.awaitWaitingLanes(1);
    topic.releaseAndAssertKeyOrder(topic.topicAndGroups.group());
  }

  @Test
  void aBatchLeavesNoHoleInAKeyThatMovesAfterARejection() {
    AtomicReference<Runnable> atNextRejection = new AtomicReference<>(() -> {});
    MeterRegistry meters = onRejection(() -> atNextRejection.getAndSet(() -> {}).run());
    ReliableProducer producer =
        new ProducerBuilder(
                env.defaultConnection().telemetry(Telemetry.NONE.meters(meters)), "shop")
            .window(10_000, 1_000)
            .maxBlock(Duration.ZERO)
            .open();
    env.addCleanup(producer::close);
    Message message = Message.to(topic.topicName()).key(TopicGrowthScenario.SLOW_KEY);
    Patience.until(
        "the topic is looked up", () -> producer.sendAll(List.of(message)).join().allConfirmed());
    // The second exceeds its lane's share of the window. The last two are routed after the move.
    List<Message> batch = new ArrayList<>();
    batch.add(message.body(new byte[800]));
    batch.add(message.body(new byte[150]));
    batch.addAll(Collections.nCopies(KeySequences.MOST_AT_ONCE, message));
    broker.pause();
    atNextRejection.set(() -> {
      broker.resume();
      grow(4);
      topic.sendUntilLaneCountIsUsed(producer, 4);
    });

    List<SendResult> results = producer.sendAll(batch).join().results();

    assertEquals(2, topic.sendRoundAndGetSlowKeyLane(producer));
    assertEquals(Outcome.CONFIRMED, results.getFirst().outcome());
    assertEquals(
        List.of(Outcome.REJECTED),
        results.stream().skip(1).map(SendResult::outcome).distinct().toList());
  }

  /** Runs an action on the thread that rejects a message, so also in the middle of a batch. */
  private static MeterRegistry onRejection(Runnable action) {
    return new SimpleMeterRegistry() {
      @Override
      protected Timer newTimer(
          Meter.Id id, DistributionStatisticConfig statistics, PauseDetector pauses) {
        return new NoopTimer(id) {
          @Override
          public void record(long amount, TimeUnit unit) {
            if ("rejected".equals(id.getTag("outcome"))) {
              action.run();
            }
          }
        };
      }
    };
  }

  private long fences(int lane) {
    return broker.stored(topic.topicName()).stream()
        .filter(stored -> stored.lane() == lane && stored.key() == null)
        .count();
  }

  @Test
  void aProducerWithoutThePermissionToReadTheGrowthKeepsItsOwnOrder() {
    FreezingGrowth transport = new FreezingGrowth(env.transport(), OFTEN);
    transport.unreadable = new TransportException(Verdict.REFUSED, "not permitted");
    ReliableProducer producer = topic.producerBuilder(transport).open();
    env.awaitReceipt(producer.send(Message.to(topic.topicName()).text("opens the topic")));
    transport.frozen = true;
    grow(4);
    topic.sendRoundAndGetSlowKeyLane(producer);
    transport.frozen = false;
    topic.sendUntilLaneCountIsUsed(producer, 4);

    topic.startMember();
    topic.awaitWaitingLanes(1);
    topic.releaseAndAssertKeyOrder(topic.topicAndGroups.group());
    assertEquals(1, topic.metricSum("bowline.producer.unprotected.moves"));
  }

  @Test
  void lanesThatAreAddedByHandAreUsedAndReportedOnceWithoutAFalseGap() {
    Logger logger = (Logger) LoggerFactory.getLogger("io.bowline.producer");
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    logger.addAppender(logged);
    env.addCleanup(() -> logger.detachAppender(logged));
    ReliableProducer producer =
        topic.producerBuilder(env.transport()).watermarks(Duration.ofMillis(200)).open();
    topic.releaseSlowMessage();
    topic.startMember();
    topic.sendRoundAndGetSlowKeyLane(producer);

    broker.addLanes(topic.topicName(), 5);
    Patience.until(
        "the producer has moved",
        () ->
            topic.sendRoundAndGetSlowKeyLane(producer) >= 0
                && topic.metricSum("bowline.producer.unprotected.moves") > 0);
    topic.sendRoundAndGetSlowKeyLane(producer);
    producer.close();

    topic.awaitAllHandled(topic.topicAndGroups.group());
    Patience.until(
        "all is read",
        () -> broker.unaccepted(topic.topicName(), topic.topicAndGroups.group()) == 0);
    assertEquals(List.of(), topic.gapAndSilenceReports());
    assertEquals(
        5, broker.stored(topic.topicName()).stream().map(Outgoing::lane).distinct().count());
    numbersByKey()
        .forEach((key, numbers) -> assertEquals(countedUpTo(numbers.size()), numbers, key));
    List<String> warnings =
        logged.list.stream()
            .map(ILoggingEvent::getFormattedMessage)
            .filter(
                line -> line.contains(topic.topicName() + " has") && line.contains("not protected"))
            .toList();
    assertEquals(1, warnings.size(), warnings::toString);
  }

  private static List<Long> countedUpTo(int last) {
    return LongStream.rangeClosed(1, last).boxed().toList();
  }

  /** The numbers in the stamps of each key, in the order of the rounds. */
  private Map<String, List<Long>> numbersByKey() {
    Map<String, List<Long>> numbers = new HashMap<>();
    broker.stored(topic.topicName()).stream()
        .filter(stored -> stored.key() != null)
        .sorted(Comparator.comparing(stored -> Integer.valueOf(new String(stored.body(), UTF_8))))
        .forEach(stored ->
            numbers
                .computeIfAbsent(stored.key(), _ -> new ArrayList<>())
                .add(
                    StampCodec.read(Objects.requireNonNull(stored.headers().get(StampCodec.HEADER)))
                        .flatMap(Stamp::keyNumber)
                        .orElseThrow()
                        .sequence()));
    return numbers;
  }

  @Test
  void theNumbersOfForgottenKeysDoNotStartAgainInTheirNewLanes() {
    ReliableProducer producer = topic.producerBuilder(env.transport()).open();
    topic.sendRoundAndGetSlowKeyLane(producer);
    List<Message> beyondMemory =
        IntStream.range(0, 110_000)
            .mapToObj(i -> Message.to(topic.topicName()).key("once-" + i).text("1"))
            .toList();
    for (int i = 0; i < beyondMemory.size(); i += 5_000) {
      assertEquals(
          List.of(), producer.sendAll(beyondMemory.subList(i, i + 5_000)).join().unconfirmed());
    }
    grow(4);
    Patience.until("the producer has moved", () -> fences(2) > 1);
    assertEquals(2, topic.sendRoundAndGetSlowKeyLane(producer));

    numbersByKey()
        .forEach((key, numbers) ->
            assertEquals(numbers.stream().sorted().distinct().toList(), numbers, key));
  }

  @Test
  void aKeyInTheRetryStoreIsNotOvertakenInItsNewLanes() {
    InMemoryRetryStore store = new InMemoryRetryStore();
    StoredKeys stored = store.keys(topic.topicName(), topic.topicAndGroups.group());
    ReliableProducer producer = topic.producerBuilder(env.transport()).open();
    ReliableConsumer first = storing(store);
    topic.sendRoundAndGetSlowKeyLane(producer);
    grow(4);
    topic.sendUntilLaneCountIsUsed(producer, 4);
    awaitAcknowledged();
    first.close();

    storing(store); // it has seen no fence
    topic.sendRoundAndGetSlowKeyLane(producer);
    grow(8);
    topic.sendUntilLaneCountIsUsed(producer, 8);
    awaitAcknowledged();

    assertEquals(List.of(), topic.finishedNumbers(TopicGrowthScenario.SLOW_KEY));
    assertEquals(1, stored.summary().keys());
    topic.releaseSlowMessage();
    assertTrue(stored.retry(TopicGrowthScenario.SLOW_KEY));
    topic.releaseAndAssertKeyOrder(topic.topicAndGroups.group());
    topic.sendRoundAndGetSlowKeyLane(producer);
    topic.releaseAndAssertKeyOrder(topic.topicAndGroups.group());
  }

  @Test
  void aKeyThatIsStoredAfterItsNewLaneHasStartedIsFoundAtTheNextFence() {
    InMemoryRetryStore store = new InMemoryRetryStore();
    FreezingGrowth transport = new FreezingGrowth(env.transport(), OFTEN);
    ReliableProducer late = topic.producerBuilder(transport).open();
    env.awaitReceipt(late.send(Message.to(topic.topicName()).text("opens the topic")));
    transport.frozen = true;
    grow(4);
    storing(store);
    List<Message> forEachLane =
        Collections.nCopies(4, Message.to(topic.topicName()).text("no key"));
    env.sendByNewProducer("other", forEachLane);
    awaitAcknowledged();

    topic.sendRoundAndGetSlowKeyLane(late);
    transport.frozen = false;
    topic.sendUntilLaneCountIsUsed(late, 4);
    awaitAcknowledged();

    assertEquals(List.of(), topic.finishedNumbers(TopicGrowthScenario.SLOW_KEY));
  }

  @Test
  void aLaneThatWaitsAtAFenceIsNotReportedAsSilent() {
    FreezingGrowth transport = new FreezingGrowth(env.transport(), OFTEN);
    ReliableProducer late = topic.producerBuilder(transport).open();
    env.awaitReceipt(late.send(Message.to(topic.topicName()).text("opens the topic")));
    transport.frozen = true;
    grow(4);
    topic.startMember();
    ReliableProducer dying =
        new ProducerBuilder(env.defaultConnection(), "dying")
            .watermarks(Duration.ofMillis(200))
            .open();
    env.addCleanup(() -> dying.close(Duration.ZERO));
    dying.sendAll(Collections.nCopies(4, Message.to(topic.topicName()).text("no key"))).join();
    Patience.until("each lane has a watermark", () -> lanesWithWatermarks() == 4);
    awaitAcknowledged();
    topic.sendRoundAndGetSlowKeyLane(late);
    transport.frozen = false;
    topic.sendUntilLaneCountIsUsed(late, 4);
    topic.awaitWaitingLanes(1);

    int before = topic.gapAndSilenceReports().size();
    broker.failMatching(message -> message.key() == null);
    Supplier<Set<Integer>> silent =
        () ->
            topic.gapAndSilenceReports().stream()
                .skip(before)
                .map(alarm -> ((Silence) alarm).chain().lane())
                .collect(Collectors.toSet());
    Patience.until(
        "other lanes are silent",
        () -> silent.get().containsAll(Set.of(1, 3)),
        topic::gapAndSilenceReports);
    assertFalse(silent.get().contains(2), () -> topic.gapAndSilenceReports().toString());
  }

  private long lanesWithWatermarks() {
    return broker.stored(topic.topicName()).stream()
        .filter(stored -> stored.headers().getOrDefault(Watermark.HEADER, "").contains("dying"))
        .map(Outgoing::lane)
        .distinct()
        .count();
  }

  private void awaitAcknowledged() {
    Patience.until(
        "all is finished or stored",
        () -> broker.unaccepted(topic.topicName(), topic.topicAndGroups.group()) == 0);
  }

  private ReliableConsumer storing(RetryStore store) {
    String group = topic.topicAndGroups.group();
    return topic
        .consumerBuilder(group)
        .retry(Retry.forever().backoff(Duration.ofHours(1), Duration.ofHours(1)))
        .retryStore(store, Duration.ofSeconds(1))
        .start(message -> {
          if (topic.isBlockedSlowMessage(message)) {
            throw new IllegalStateException("not yet");
          }
          topic.recordFinished(group, message);
        });
  }

  @Test
  void threadsThatSendWithoutAPauseKeepTheirOrderThroughFiveGrowths() throws Exception {
    ReliableProducer producer =
        topic
            .producerBuilder(new FreezingGrowth(env.transport(), OFTEN))
            .window(2_000, 1 << 20)
            .open();
    Map<String, Integer> last = new ConcurrentHashMap<>();
    List<String> overtaking = new CopyOnWriteArrayList<>();
    Handler checking =
        message -> {
          int number = Integer.parseInt(message.text());
          int before = Objects.requireNonNullElse(last.get(message.key().orElseThrow()), 0);
          if (number > before + 1) {
            overtaking.add(message.key() + ": " + number + " after " + before);
          }
          last.merge(message.key().orElseThrow(), number, Math::max);
        };
    topic.consumerBuilder(topic.topicAndGroups.group()).start(checking);
    topic.consumerBuilder(topic.topicAndGroups.group()).start(checking);
    AtomicInteger highestLane = new AtomicInteger();
    CompletableFuture<Void> grown =
        CompletableFuture.runAsync(
            () -> {
              for (int lanes : List.of(4, 8, 16, 32, 64)) {
                grow(lanes);
                Patience.until("the new lanes are used", () -> highestLane.get() >= lanes / 2);
              }
            },
            task -> new Thread(task, "grow").start());

    Map<String, Integer> sent = new ConcurrentHashMap<>();
    ConcurrentTaskRunner.callAllAndFlatten(
        4, thread -> List.of(sendUntil(grown, thread, producer, sent, highestLane)));

    grown.join();
    Patience.until("all is handled", () -> last.equals(sent), () -> last + " of " + sent);
    assertEquals(List.of(), overtaking);
    assertEquals(List.of(), topic.gapAndSilenceReports());
    numbersByKey()
        .forEach((key, numbers) -> assertEquals(countedUpTo(numbers.size()), numbers, key));
  }

  /** Sends single messages or batches, at most a few thousand ahead of the group. */
  private int sendUntil(
      CompletableFuture<Void> end,
      int thread,
      ReliableProducer producer,
      Map<String, Integer> sent,
      AtomicInteger highestLane) {
    Random random = new Random(thread);
    while (!end.isDone()) {
      List<Message> batch = new ArrayList<>();
      for (int i = 0; i < 50; i++) {
        String key = thread + "-" + random.nextInt(20);
        batch.add(
            Message.to(topic.topicName()).key(key).text("" + sent.merge(key, 1, Integer::sum)));
      }
      if (thread % 2 == 0) {
        assertEquals(List.of(), producer.sendAll(batch).join().unconfirmed());
      } else {
        batch.stream()
            .map(producer::send)
            .toList()
            .forEach(one -> highestLane.accumulateAndGet(one.join().lane(), Math::max));
      }
      Patience.until(
          "the group keeps up",
          () -> broker.unaccepted(topic.topicName(), topic.topicAndGroups.group()) < 5_000);
    }
    return thread;
  }
}
