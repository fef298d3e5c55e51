// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The application of a {@link RelayScenario}, with its database. Some transactions commit late,
 * behind rows with higher ids; the counter of ids sometimes goes back; and the broker refuses some
 * messages until an operator has removed the cause.
 */
final class OutboxWriter {
  private static final int MESSAGES = 100;
  private static final int BURST = 25;

  private final SimulatedSystem system;
  private final VirtualTimeScheduler time;
  private final InMemoryOutboxStore outbox;
  private final RandomKeyGenerator keys;

  /** The ids of each key's messages, in order. */
  private final Map<String, List<String>> messages = new HashMap<>();

  /** An open transaction has locked these keys. */
  private final Set<String> locked = new HashSet<>();

  private final Set<String> unacceptable = new HashSet<>();
  private long lastRow;
  private int appended;

  OutboxWriter(SimulatedSystem system, InMemoryOutboxStore outbox) {
    this.system = system;
    this.time = system.time;
    this.outbox = outbox;
    this.keys = new RandomKeyGenerator(time);
  }

  boolean isDone() {
    return appended == MESSAGES && locked.isEmpty();
  }

  /** Appends until it is done. */
  void append() {
    String key = keys.next();
    for (int left = time.chance(0.04) ? BURST : 1;
        left > 0 && appended < MESSAGES && !locked.contains(key);
        left--) {
      append(key, left == 1 && time.chance(0.1));
    }
    if (appended < MESSAGES) {
      system.schedule(time.randomDurationUpTo(time.chance(0.2) ? 1_500 : 5), this::append);
    }
  }

  /** Appends one more message after it is done, which the broker accepts, and returns its id. */
  String appendAcceptable() {
    append(keys.next(), false);
    makeAcceptable("m" + appended);
    return "m" + appended;
  }

  private void append(String key, boolean late) {
    String id = "m" + ++appended;
    List<String> ofKey = messages.computeIfAbsent(key, _ -> new ArrayList<>());
    ofKey.add(id);
    system.ledger.recordSent(id, new SimulationLedger.SentMessage("the outbox", key, ofKey.size()));
    if (time.chance(0.04)) {
      unacceptable.add(id);
    }
    long row = ++lastRow;
    locked.add(key);
    Runnable commit =
        () -> {
          locked.remove(key);
          system.ledger.recordOutcome(
              id, Outcome.CONFIRMED); // a commit promises as much as a confirm
          outbox.appendAs(row, Message.to(SimulatedBroker.TOPIC).id(id).key(key).text("work"));
        };
    if (late) {
      system.ledger.recordScenarioStart("late commits");
      system.schedule(time.randomDurationUpTo(3_000), commit);
    } else {
      commit.run();
    }
  }

  /** As after a restore, the next row gets the id after the highest one that exists. */
  void rewindIds() {
    if (locked.isEmpty()) {
      system.ledger.recordScenarioStart("restores");
      lastRow = outbox.highestId();
    }
  }

  boolean isUnacceptable(String id) {
    return unacceptable.contains(id);
  }

  void makeAcceptable(String id) {
    unacceptable.remove(id);
  }

  /** The ids of the messages of its key that were appended before this one. */
  List<String> before(Message message) {
    List<String> ofKey = messages.getOrDefault(message.key().orElseThrow(), List.of());
    return ofKey.subList(0, ofKey.indexOf(message.id().orElseThrow()));
  }
}
