// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.transport.Receipt;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Sends test messages in rounds: one numbered message for each of eight keys, all confirmed before
 * the next round.
 */
public final class RoundRobinKeySender {
  private static final int KEYS = 8;
  private static final Duration ROUND_INTERVAL = Duration.ofMillis(20);

  private final BrokerTestEnvironment env;
  private final TopicAndGroups place;
  private final List<String> sentTexts = new ArrayList<>();
  private int roundNumber;

  public RoundRobinKeySender(BrokerTestEnvironment env, TopicAndGroups place) {
    this.env = env;
    this.place = place;
  }

  /**
   * Keeps sending one message for each key until the condition is true or the timeout has passed.
   */
  public void sendUntil(Duration timeout, BooleanSupplier condition) {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!condition.getAsBoolean() && deadline - System.nanoTime() > 0) {
      Map<String, CompletableFuture<Receipt>> sends = new LinkedHashMap<>();
      roundNumber++;
      for (int i = 0; i < KEYS; i++) {
        // The keys key-0 to key-7 reach every lane of a topic with two, three or four lanes.
        // The names k0 to k7 would leave two of four lanes empty.
        String key = "key-" + i;
        String text = key + ":" + roundNumber;
        sends.put(text, env.sendKeyed(place, key, text));
      }
      sends.values().forEach(env::awaitReceipt);
      sentTexts.addAll(sends.keySet());
      env.becomesTrueWithin(ROUND_INTERVAL, condition);
    }
  }

  /** All texts, each "key:number", in the order of sending. */
  public List<String> sentTexts() {
    return sentTexts;
  }

  /** Groups texts of the form "key:number" by their key, and keeps their order within each key. */
  public static Map<String, List<String>> groupByKey(List<String> texts) {
    Map<String, List<String>> keys = new TreeMap<>();
    for (String text : texts) {
      String key = text.substring(0, text.indexOf(':'));
      keys.computeIfAbsent(key, _ -> new ArrayList<>()).add(text);
    }
    return keys;
  }

  /**
   * Finds places where a member received a number of a key and then, during the same assignment of
   * the lane, not the next one.
   */
  public static List<String> findSkippedNumbers(List<RecordedDelivery> arrivals) {
    record KeyInAssignment(int revocationCount, String key) {}
    List<String> holes = new ArrayList<>();
    Map<KeyInAssignment, Integer> latest = new HashMap<>();
    for (RecordedDelivery arrival : arrivals) {
      int colon = arrival.text().indexOf(':');
      KeyInAssignment line =
          new KeyInAssignment(
              arrival.assignment().revocationCount(), arrival.text().substring(0, colon));
      int number = Integer.parseInt(arrival.text().substring(colon + 1));
      int before = latest.getOrDefault(line, number - 1);
      if (number > before + 1) {
        holes.add(arrival.text() + " after " + before);
      }
      latest.put(line, Math.max(before, number));
    }
    return holes;
  }
}
