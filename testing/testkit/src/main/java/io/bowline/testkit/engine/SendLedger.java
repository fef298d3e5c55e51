// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.producer.Order;
import io.bowline.producer.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Records the messages given to one producer, the outcome of each send, and the messages that a
 * reader found in the topic. {@link #findings} returns the contradictions between them. It checks
 * that
 *
 * <ul>
 *   <li>every send completed exactly once;
 *   <li>confirmed messages were found, rejected ones were not, and nothing else was found;
 *   <li>duplicates have the same key, body and number;
 *   <li>the first arrivals of a key are in the order of the calls of send;
 *   <li>no number of a key was used for two messages, none that a consumer would wait for is
 *       missing, and none of a confirmed message is declared void.
 * </ul>
 *
 * <p>Calls and outcomes may be reported by any thread, but calls for one key one after another.
 * Arrivals are added in the order of their lane.
 */
public final class SendLedger {
  private static final int MAX_FINDINGS = 20;

  private final Map<String, RecordedSend> sendsById = new LinkedHashMap<>();
  private final Map<String, KeyArrivalState> arrivalStatesByKey = new LinkedHashMap<>();
  private final List<String> contradictions = new ArrayList<>();
  private final Map<Outcome, Integer> countsByOutcome = new LinkedHashMap<>();
  private int contradictionCount;
  private int duplicateArrivalCount;

  private final Order order;

  /** Creates an empty ledger for a producer with this order. */
  public SendLedger(Order order) {
    this.order = order;
  }

  private static final class RecordedSend {
    final int sendOrderIndex;
    final @Nullable String key;
    final String body;
    int completionCount;
    @Nullable Outcome outcome;
    @Nullable Arrived firstArrival;

    RecordedSend(int sendOrderIndex, @Nullable String key, String body) {
      this.sendOrderIndex = sendOrderIndex;
      this.key = key;
      this.body = body;
    }
  }

  /** The send order and key numbers seen so far for one key, not counting duplicates. */
  private static final class KeyArrivalState {
    int highestArrivedSendIndex = -1;
    long highestKeyNumber;
    final Map<Long, String> messageIdsByNumber = new HashMap<>();
    final TreeSet<Long> missingNumbers = new TreeSet<>();
  }

  /**
   * A message that was found in the topic.
   *
   * @param id the id in its stamp
   * @param key its key, or null
   * @param body its body as text
   * @param number its sequence number, or null if it has none
   */
  public record Arrived(
      String id, @Nullable String key, String body, Stamp.@Nullable KeyNumber number) {

    /** Converts a received message. Without a stamp, the broker's own id is used. */
    public static Arrived of(Received message) {
      return new Arrived(
          message.id(),
          message.key().orElse(null),
          message.text(),
          message.stamp().flatMap(Stamp::keyNumber).orElse(null));
    }
  }

  /** Records a message before send is called with it. */
  public synchronized void called(String id, @Nullable String key, String body) {
    RecordedSend entry = new RecordedSend(sendsById.size(), key, body);
    if (sendsById.putIfAbsent(id, entry) != null) {
      throw new IllegalArgumentException("Called twice in one ledger: " + id);
    }
  }

  /** Records the outcome of a send. */
  public synchronized void ended(String id, Outcome outcome) {
    RecordedSend entry = sendsById.get(id);
    if (entry == null) {
      addContradiction("an unknown future completed: " + id + " " + outcome);
      return;
    }
    entry.completionCount++;
    if (entry.completionCount > 1) {
      addContradiction("ended twice: " + id + ", " + entry.outcome + " and then " + outcome);
      return;
    }
    entry.outcome = outcome;
    countsByOutcome.merge(outcome, 1, Integer::sum);
  }

  /** Records a message found in the topic, in the order of its lane. */
  public synchronized void arrived(Arrived message) {
    RecordedSend entry = sendsById.get(message.id());
    if (entry == null) {
      addContradiction("never sent: " + message);
      return;
    }
    Arrived before = entry.firstArrival;
    if (!message.body().equals(entry.body) || !areEqual(message.key(), entry.key)) {
      addContradiction("changed on the way: " + message);
    } else if (before == null) {
      entry.firstArrival = message;
      checkFirstArrival(message, entry);
    } else {
      duplicateArrivalCount++;
      if (!areEqual(before.number(), message.number())) {
        addContradiction("came again under another number: " + before + " and " + message);
      }
    }
  }

  private static boolean areEqual(@Nullable Object one, @Nullable Object other) {
    return one == null ? other == null : one.equals(other);
  }

  private void checkFirstArrival(Arrived message, RecordedSend entry) {
    if (message.key() == null) {
      return;
    }
    KeyArrivalState seen =
        arrivalStatesByKey.computeIfAbsent(message.key(), _ -> new KeyArrivalState());
    if (entry.sendOrderIndex < seen.highestArrivedSendIndex) {
      addContradiction("out of order: " + message + " came after a later one of its key");
    }
    seen.highestArrivedSendIndex = Math.max(seen.highestArrivedSendIndex, entry.sendOrderIndex);
    Stamp.KeyNumber number = message.number();
    if (number == null) {
      addContradiction("without a number: " + message);
    } else {
      checkKeyNumber(message, number, seen);
    }
  }

  private void checkKeyNumber(
      Arrived message, Stamp.KeyNumber number, KeyArrivalState seenNumbers) {
    String other = seenNumbers.messageIdsByNumber.putIfAbsent(number.sequence(), message.id());
    if (other != null) {
      addContradiction("one number for two messages: " + other + " and " + message);
    }
    if (number.first()) {
      seenNumbers.missingNumbers.clear();
    } else {
      for (long missing = seenNumbers.highestKeyNumber + 1;
          missing < number.sequence();
          missing++) {
        seenNumbers.missingNumbers.add(missing);
      }
    }
    seenNumbers.missingNumbers.remove(number.sequence());
    for (long dead = number.firstVoided(); dead <= number.lastVoided(); dead++) {
      seenNumbers.missingNumbers.remove(dead);
      String bearer = seenNumbers.messageIdsByNumber.get(dead);
      if (bearer != null && outcome(bearer) == Outcome.CONFIRMED) {
        addContradiction("called void by " + message + " though confirmed: " + bearer);
      }
    }
    seenNumbers.highestKeyNumber = Math.max(seenNumbers.highestKeyNumber, number.sequence());
  }

  /** The outcome of a send; null if it has not completed, or was not called. */
  public synchronized @Nullable Outcome outcome(String id) {
    RecordedSend entry = sendsById.get(id);
    return entry == null ? null : entry.outcome;
  }

  /** The number of sends with this outcome. */
  public synchronized int count(Outcome outcome) {
    return countsByOutcome.getOrDefault(outcome, 0);
  }

  /** The number of recorded sends. */
  public synchronized int calls() {
    return sendsById.size();
  }

  /** The number of sends that have not completed. */
  public synchronized int unended() {
    return sendsById.size() - countsByOutcome.values().stream().mapToInt(Integer::intValue).sum();
  }

  /** The number of duplicates found. */
  public synchronized int duplicates() {
    return duplicateArrivalCount;
  }

  /** The ids of confirmed messages that have not been found in the topic yet. */
  public synchronized List<String> missing() {
    return sendsById.entrySet().stream()
        .filter(each -> each.getValue().outcome == Outcome.CONFIRMED)
        .filter(each -> each.getValue().firstArrival == null)
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * All contradictions, one sentence each: the first {@value #MAX_FINDINGS}, and the number of the
   * others. Call it once all sends have completed and the topic has been read.
   */
  public synchronized List<String> findings() {
    List<String> all = new ArrayList<>(contradictions);
    int more = contradictionCount - contradictions.size();
    for (Map.Entry<String, RecordedSend> each : sendsById.entrySet()) {
      String finding = findContradiction(each.getKey(), each.getValue());
      if (finding != null && all.size() < MAX_FINDINGS) {
        all.add(finding);
      } else if (finding != null) {
        more++;
      }
    }
    Map<String, Integer> unexplained =
        order == Order.PIPELINED ? countFailedAndAbsentByKey() : Map.of();
    arrivalStatesByKey.forEach((key, seen) -> {
      if (seen.missingNumbers.size() > unexplained.getOrDefault(key, 0)) {
        all.add("a consumer would miss " + seen.missingNumbers + " of key " + key);
      }
    });
    if (more > 0) {
      all.add("and " + more + " more");
    }
    return all;
  }

  /**
   * Counts, for each key, the sends that failed and did not arrive. In pipelined order only a later
   * message declares their numbers void, and after the last sends there may be no such message.
   */
  private Map<String, Integer> countFailedAndAbsentByKey() {
    Map<String, Integer> absent = new HashMap<>();
    for (RecordedSend entry : sendsById.values()) {
      if (entry.key != null && entry.firstArrival == null && entry.outcome != Outcome.CONFIRMED) {
        absent.merge(entry.key, 1, Integer::sum);
      }
    }
    return absent;
  }

  private static @Nullable String findContradiction(String id, RecordedSend entry) {
    if (entry.outcome == null) {
      return "never ended: " + id;
    }
    if (entry.outcome == Outcome.CONFIRMED && entry.firstArrival == null) {
      return "confirmed and not there: " + id + " of key " + entry.key;
    }
    if (entry.outcome == Outcome.REJECTED && entry.firstArrival != null) {
      return "rejected and there: " + id + " of key " + entry.key;
    }
    return null;
  }

  private void addContradiction(String description) {
    contradictionCount++;
    if (contradictions.size() < MAX_FINDINGS) {
      contradictions.add(description);
    }
  }

  /** Summarizes the counts of sends, outcomes and duplicates for test output. */
  @Override
  public synchronized String toString() {
    return "%d calls, ended %s, %d not ended, %d duplicates"
        .formatted(sendsById.size(), countsByOutcome, unended(), duplicateArrivalCount);
  }
}
