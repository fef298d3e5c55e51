// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.message.Received;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The calls of a group's handlers, for messages whose texts are their numbers. Thread-safe. */
public final class HandlerLog {
  private record Call(int number, int lane, String position) {}

  private final List<Call> calls = new ArrayList<>();
  private final BitSet handled = new BitSet();
  private final Map<String, Integer> highestOfKeys = new HashMap<>();
  private final List<Integer> repeated = new ArrayList<>();
  private final List<Integer> outOfOrder = new ArrayList<>();

  synchronized void add(Received message) {
    int number = Integer.parseInt(message.text());
    calls.add(new Call(number, message.origin().lane(), message.origin().position()));
    if (handled.get(number)) {
      repeated.add(number);
    } else if (highestOfKeys.merge(message.key().orElseThrow(), number, Math::max) > number) {
      outOfOrder.add(number);
    }
    handled.set(number);
  }

  /** How many different messages were handled. */
  synchronized int handled() {
    return calls.size() - repeated.size();
  }

  /** How many of the first messages were not handled. */
  synchronized int missingOf(int sent) {
    return sent - handled.get(0, sent).cardinality();
  }

  /** The messages that were first handled after a later one of their key. */
  public synchronized List<Integer> outOfOrder() {
    return List.copyOf(outOfOrder);
  }

  /** The messages that were handled again, once for each repeat. */
  public synchronized List<Integer> repeated() {
    return List.copyOf(repeated);
  }

  /**
   * The messages that were handled again although no older one of their lane was handled after
   * them. The lane's position could have passed them, so a commit was lost.
   */
  public synchronized List<Integer> repeatedAfterAllOlderOnes() {
    List<Integer> found = new ArrayList<>();
    BitSet comesAgain = new BitSet();
    Map<Integer, Long> oldestLater = new HashMap<>();
    for (int i = calls.size() - 1; i >= 0; i--) {
      Call call = calls.get(i);
      long position = Long.parseLong(call.position);
      if (oldestLater.merge(call.lane, position, Math::min) == position
          && comesAgain.get(call.number)) {
        found.add(call.number);
      }
      comesAgain.set(call.number);
    }
    return found;
  }

  @Override
  public synchronized String toString() {
    return "%d messages handled, %d repeated, %d out of order"
        .formatted(handled(), repeated.size(), outOfOrder.size());
  }
}
