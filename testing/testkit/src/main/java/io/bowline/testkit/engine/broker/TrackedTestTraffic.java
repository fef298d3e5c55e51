// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.Order;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.transport.engine.Connected;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Sends test messages to one topic, numbered per key, and tracks which of them have been handled.
 * The test's thread sends, and any thread may record a handled message.
 */
public final class TrackedTestTraffic {
  public static final int LANES = 3;

  /** The most sends without a result. */
  private static final int MAX_SENDS_IN_FLIGHT = 500;

  private final BrokerTestEnvironment env;
  private final TopicAndGroups topicAndGroups;
  private final ReliableProducer producer;
  private final Map<String, Integer> lastSentNumberByKey = new HashMap<>();
  private final Map<String, Integer> lastHandledNumberByKey = new HashMap<>();
  private final List<String> orderViolations = new ArrayList<>();
  private long handledCount;

  public TrackedTestTraffic(BrokerTestEnvironment env, Connected broker) {
    this.env = env;
    this.topicAndGroups = env.createTopic(LANES);
    this.producer = new ProducerBuilder(broker, "shop").order(Order.PIPELINED).open();
    env.addCleanup(producer::close);
  }

  public TopicAndGroups topicAndGroups() {
    return topicAndGroups;
  }

  /**
   * Returns the given number of keys that begin with the prefix and hash to the lane. Each call
   * returns the same keys.
   */
  public static List<String> keysInLane(String keyPrefix, int lane, int count) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> keyPrefix + "-" + i)
        .filter(key -> laneOf(key) == lane)
        .limit(count)
        .toList();
  }

  static int laneOf(String key) {
    return Lanes.of(key, LANES);
  }

  /**
   * Sends this many consecutive messages for each key, one key after the other, and waits for the
   * receipts.
   */
  public void sendKeyByKey(List<String> keys, int messagesPerKey) {
    // Each key is sent separately, since the producer may interleave the messages of keys that
    // are pending at the same time.
    keys.forEach(key -> sendToKeys(Collections.nCopies(messagesPerKey, key)));
  }

  /** Sends this many messages to a lane, with 20 keys in turn, and waits for the receipts. */
  public void sendAcrossKeysOfLane(int lane, int count) {
    List<String> keys = keysInLane("spread", lane, 20);
    sendToKeys(IntStream.range(0, count).mapToObj(i -> keys.get(i % keys.size())).toList());
  }

  private void sendToKeys(List<String> keys) {
    for (int from = 0; from < keys.size(); from += MAX_SENDS_IN_FLIGHT) {
      List<Message> messages =
          keys.subList(from, Math.min(keys.size(), from + MAX_SENDS_IN_FLIGHT)).stream()
              .map(this::nextMessage)
              .toList();
      assertEquals(List.of(), producer.sendAll(messages).join().unconfirmed());
    }
  }

  private synchronized Message nextMessage(String key) {
    int number = lastSentNumberByKey.merge(key, 1, Integer::sum);
    return Message.to(topicAndGroups.topic()).key(key).text(Integer.toString(number));
  }

  /** Counts a message as handled. A redelivery is allowed, and is not counted. */
  public synchronized void recordHandled(Received message) {
    String key = message.key().orElseThrow();
    int number = Integer.parseInt(message.text());
    int before = lastHandledNumberByKey.getOrDefault(key, 0);
    if (number > before + 1) {
      orderViolations.add(key + ": " + number + " after " + before);
    }
    if (number > before) {
      lastHandledNumberByKey.put(key, number);
      handledCount++;
    }
  }

  /**
   * Counts the unhandled messages of each key that matches the filter. Keys without any are left
   * out.
   */
  public synchronized Map<String, Integer> unhandledCountsByKey(Predicate<String> keyFilter) {
    Map<String, Integer> left = new TreeMap<>();
    lastSentNumberByKey.forEach(
        (key, count) -> left.put(key, count - lastHandledNumberByKey.getOrDefault(key, 0)));
    left.entrySet().removeIf(one -> one.getValue() == 0 || !keyFilter.test(one.getKey()));
    return left;
  }

  public static Predicate<String> keyFilterForLanes(IntPredicate lanes) {
    return key -> lanes.test(laneOf(key));
  }

  /** Waits until all messages of these keys are handled, and checks the order of each key. */
  public void awaitHandled(String description, Predicate<String> keyFilter) {
    awaitHandled(description, keyFilter, () -> {});
  }

  /**
   * Waits until all messages of the matching keys are handled, and checks their order. The given
   * action runs before each check of the progress.
   */
  public void awaitHandled(
      String description, Predicate<String> keyFilter, Runnable beforeEachCheck) {
    BooleanSupplier done = () -> unhandledCountsByKey(keyFilter).isEmpty();
    // The timeout starts again with each step of progress, since a backlog may be of any
    // length.
    while (!done.getAsBoolean()) {
      long before = handledCount();
      env.await(
          description + " to be handled",
          () -> {
            beforeEachCheck.run();
            return handledCount() > before || done.getAsBoolean();
          },
          () -> "unhandled: " + unhandledCountsByKey(keyFilter));
      env.becomesTrueWithin(
          BrokerTestEnvironment.SHORT_TIMEOUT,
          () -> {
            beforeEachCheck.run();
            return done.getAsBoolean();
          });
    }
    synchronized (this) {
      assertEquals(List.of(), orderViolations, "messages before an earlier one of their key");
    }
  }

  private synchronized long handledCount() {
    return handledCount;
  }
}
