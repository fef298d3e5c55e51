// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.message.Received;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Assertions;

/** The calls of a group's handlers, for messages whose texts are their numbers. Thread-safe. */
public final class HandlerCallLog {
  /**
   * Matches a message's position in the broker: an offset, optionally after the name of a queue
   * that several lanes share.
   */
  private static final Pattern QUEUE_AND_OFFSET_PATTERN =
      Pattern.compile("(?:([^ ]*)@)?([0-9]+)(?: .*)?");

  private record LoggedCall(int number, int lane, String position) {}

  private final List<LoggedCall> calls = new ArrayList<>();
  private final BitSet handledNumbers = new BitSet();
  private final Map<String, Integer> highestNumberByKey = new HashMap<>();
  private final List<Integer> repeatedNumbers = new ArrayList<>();
  private final List<Integer> outOfOrderNumbers = new ArrayList<>();

  synchronized void add(Received message) {
    int number = Integer.parseInt(message.text());
    calls.add(new LoggedCall(number, message.origin().lane(), message.origin().position()));
    if (handledNumbers.get(number)) {
      repeatedNumbers.add(number);
    } else if (highestNumberByKey.merge(message.key().orElseThrow(), number, Math::max) > number) {
      outOfOrderNumbers.add(number);
    }
    handledNumbers.set(number);
  }

  /** How many different messages were handled. */
  synchronized int handledCount() {
    return calls.size() - repeatedNumbers.size();
  }

  /** Counts the messages with a number below the given count that have not been handled. */
  synchronized int countUnhandled(int sentCount) {
    return sentCount - handledNumbers.get(0, sentCount).cardinality();
  }

  /** The messages that were first handled after a later one of their key. */
  public synchronized List<Integer> outOfOrderNumbers() {
    return List.copyOf(outOfOrderNumbers);
  }

  /** The messages that were handled again, once for each repeat. */
  public synchronized List<Integer> repeatedNumbers() {
    return List.copyOf(repeatedNumbers);
  }

  /**
   * The messages that were handled again although no older one of their queue was handled after
   * them. The queue's position could have passed them, so a commit was lost.
   */
  public synchronized List<Integer> numbersRepeatedByLostCommit() {
    List<Integer> found = new ArrayList<>();
    BitSet comesAgain = new BitSet();
    Map<String, Long> oldestLater = new HashMap<>();
    for (int i = calls.size() - 1; i >= 0; i--) {
      LoggedCall call = calls.get(i);
      Matcher at = QUEUE_AND_OFFSET_PATTERN.matcher(call.position);
      Assertions.assertTrue(at.matches(), () -> "Not an offset: " + call.position);
      String queue = Objects.requireNonNullElse(at.group(1), "lane " + call.lane);
      long offset = Long.parseLong(at.group(2));
      if (oldestLater.merge(queue, offset, Math::min) == offset && comesAgain.get(call.number)) {
        found.add(call.number);
      }
      comesAgain.set(call.number);
    }
    return found;
  }

  @Override
  public synchronized String toString() {
    return "%d messages handled, %d repeated, %d out of order"
        .formatted(handledCount(), repeatedNumbers.size(), outOfOrderNumbers.size());
  }
}
