// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.Gap;
import io.bowline.gap.GapListener;
import io.bowline.gap.Silence;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.telemetry.Telemetry;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.transport.Receipt;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.Connected;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A test topic that starts with two lanes and gets more, with numbered messages of many keys. The
 * handler blocks on the first message of {@link #SLOW_KEY} until {@link #releaseSlowMessage}, so
 * that a test can detect whether later messages overtake it through a new lane.
 */
public final class TopicGrowthScenario {
  /**
   * The key whose first message blocks its handler. It moves with each growth: from lane 0 of 2 to
   * lane 2 of 4, and then to lane 6 of 8.
   */
  public static final String SLOW_KEY =
      IntStream.iterate(0, i -> i + 1)
          .mapToObj(i -> "slow-" + i)
          .filter(key -> Lanes.of(key, 8) == 6)
          .findFirst()
          .orElseThrow();

  private static final List<String> KEYS =
      Stream.concat(Stream.of(SLOW_KEY), IntStream.range(0, 40).mapToObj(i -> "key-" + i)).toList();

  public final BrokerTestEnvironment.TopicAndGroups topicAndGroups;
  public final MeterRegistry meters = new SimpleMeterRegistry();
  private final BrokerTestEnvironment env;
  private final CountDownLatch slowMessageGate = new CountDownLatch(1);
  private final AtomicInteger sentRoundCount = new AtomicInteger();
  private final List<Object> gapAndSilenceReports = new CopyOnWriteArrayList<>();

  /** The numbers in the order in which they were first finished, by group and key. */
  private final Map<List<String>, Set<Integer>> finishedByGroupAndKey = new ConcurrentHashMap<>();

  public TopicGrowthScenario(BrokerTestEnvironment env) {
    this.env = env;
    this.topicAndGroups = env.createTopic(2, 2);
  }

  public String topicName() {
    return topicAndGroups.topic();
  }

  private Connected toConnected(Transport transport) {
    return new Connected(
            transport,
            env.defaultConnection().config(),
            opened -> env.addCleanup(() -> releaseSlowMessageAndClose(opened)))
        .telemetry(Telemetry.NONE.meters(meters));
  }

  private void releaseSlowMessageAndClose(AutoCloseable resource) {
    releaseSlowMessage();
    try {
      resource.close();
    } catch (Exception e) {
      throw new AssertionError("Closing " + resource, e);
    }
  }

  public ProducerBuilder producerBuilder(Transport transport) {
    return new ProducerBuilder(toConnected(transport), "shop");
  }

  /** The next message of each key. */
  public List<Message> nextMessageOfEachKey() {
    int round = sentRoundCount.incrementAndGet();
    return KEYS.stream()
        .map(key -> Message.to(topicName()).id(key + "/" + round).key(key).text("" + round))
        .toList();
  }

  /** Sends the next message of each key, and returns the lane of {@link #SLOW_KEY}. */
  public int sendRoundAndGetSlowKeyLane(ReliableProducer producer) {
    List<CompletableFuture<Receipt>> sent =
        nextMessageOfEachKey().stream().map(producer::send).toList();
    sent.forEach(env::awaitReceipt);
    return sent.getFirst().join().lane();
  }

  /**
   * Sends the next message of each key by a new producer; returns the lane of {@link #SLOW_KEY}.
   */
  public int sendRoundByNewProducer() {
    try (ReliableProducer producer = producerBuilder(env.transport()).open()) {
      return sendRoundAndGetSlowKeyLane(producer);
    }
  }

  /** Sends until the producer uses this number of lanes. */
  public void sendUntilLaneCountIsUsed(ReliableProducer producer, int laneCount) {
    env.await(
        "the producer to use " + laneCount + " lanes",
        () -> sendRoundAndGetSlowKeyLane(producer) == Lanes.of(SLOW_KEY, laneCount),
        () -> "fewer");
  }

  /**
   * Returns the builder of a consumer whose reports of gaps and of silent producers are collected
   * by this object.
   */
  public ConsumerBuilder consumerBuilder(String group) {
    GapListener listener =
        new GapListener() {
          @Override
          public void onGap(Gap gap) {
            gapAndSilenceReports.add(gap);
          }

          @Override
          public void onSilence(Silence silence) {
            gapAndSilenceReports.add(silence);
          }
        };
    return new ConsumerBuilder(toConnected(env.transport()), topicName(), group).onGap(listener);
  }

  /** Starts a member of the first group. */
  public ReliableConsumer startMember() {
    return consumerBuilder(topicAndGroups.group()).start(handler(topicAndGroups.group()));
  }

  public Handler handler(String group) {
    return message -> {
      if (isBlockedSlowMessage(message)) {
        slowMessageGate.await();
      }
      recordFinished(group, message);
    };
  }

  /**
   * Whether this is the first message of {@link #SLOW_KEY}, and the test still blocks its handler.
   */
  public boolean isBlockedSlowMessage(Received message) {
    return message.id().equals(SLOW_KEY + "/1") && slowMessageGate.getCount() > 0;
  }

  public void recordFinished(String group, Received message) {
    message
        .key()
        .ifPresent(key -> finishedNumbersOf(group, key).add(Integer.parseInt(message.text())));
  }

  private Set<Integer> finishedNumbersOf(String group, String key) {
    return finishedByGroupAndKey.computeIfAbsent(
        List.of(group, key), _ -> Collections.synchronizedSet(new LinkedHashSet<>()));
  }

  /** The numbers of a key that the first group has finished. */
  public List<Integer> finishedNumbers(String key) {
    return List.copyOf(finishedNumbersOf(topicAndGroups.group(), key));
  }

  public void releaseSlowMessage() {
    slowMessageGate.countDown();
  }

  /** The sum of the gauges or counters of this name. */
  public double metricSum(String name) {
    return meters.find(name).meters().stream()
        .mapToDouble(meter -> meter.measure().iterator().next().getValue())
        .sum();
  }

  /**
   * Waits until the given number of new lanes wait for their parent lanes, and all keys that never
   * shared a lane with {@link #SLOW_KEY} are handled. Fails if the blocked message was overtaken.
   */
  public void awaitWaitingLanes(int waitingLaneCount) {
    List<String> others = KEYS.stream().filter(key -> Lanes.of(key, 2) == 1).toList();
    env.await(
        waitingLaneCount + " lanes to wait, and the others to be finished",
        () ->
            !finishedNumbers(SLOW_KEY).isEmpty()
                || (hasHandledAllOfKeys(topicAndGroups.group(), others)
                    && metricSum("bowline.consumer.lanes.waiting") == waitingLaneCount),
        () ->
            metricSum("bowline.consumer.lanes.waiting")
                + " waiting lanes, and "
                + finishedByGroupAndKey);
    assertEquals(
        List.of(), finishedNumbers(SLOW_KEY), "messages that overtook the first one of their key");
  }

  private boolean hasHandledAllOfKeys(String group, List<String> keys) {
    return keys.stream()
        .allMatch(key -> finishedNumbersOf(group, key).size() == sentRoundCount.get());
  }

  /** Waits until a group has finished every message. */
  public void awaitAllHandled(String group) {
    env.await(
        "every message to be finished",
        () -> hasHandledAllOfKeys(group, KEYS),
        () -> finishedByGroupAndKey);
  }

  /**
   * Lets the handler of the blocked message finish, and checks that the group handles all messages
   * of each key in order, without reporting a gap or a silent producer.
   */
  public void releaseAndAssertKeyOrder(String group) {
    releaseSlowMessage();
    awaitAllHandled(group);
    List<Integer> all = IntStream.rangeClosed(1, sentRoundCount.get()).boxed().toList();
    KEYS.forEach(key -> assertEquals(all, List.copyOf(finishedNumbersOf(group, key)), key));
    assertEquals(List.of(), gapAndSilenceReports(), "gaps and silences");
  }

  public List<Object> gapAndSilenceReports() {
    return List.copyOf(gapAndSilenceReports);
  }
}
