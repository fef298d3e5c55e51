// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Records what becomes of the messages of a {@link RetryScenario}, and finds broken promises.
 *
 * <p>A call of the handler is <em>stale</em> if its member has lost the delivery or the lease, or
 * if its row was stored by a member that the store could not fence. Such calls are duplicates: they
 * may overlap with others and repeat old messages, but they must not overtake.
 */
final class RetryLedger {
  private static final String NUMBER = "number";
  private static final String DELIVERY = "delivery";

  /** Each must occur in some seed of a series. */
  enum Seen {
    CRASH_BETWEEN_INSERT_AND_ACKNOWLEDGEMENT,
    UNKNOWN_COMMIT,
    OLD_OWNER_INSERTS_BEFORE_THE_CLAIM,
    OLD_OWNER_IS_REFUSED,
    FROZEN_OWNER_IS_REFUSED,
    OLD_OWNER_CLAIMS,
    TRUE_OWNER_IS_REFUSED,
    MESSAGE_JOINS_A_LEAVING_LAST_ROW,
    MESSAGE_MISSES_THE_LAST_ROW,
    FROZEN_RUNNER_HAS_A_STALE_TOKEN,
    CRASH_BETWEEN_EFFECT_AND_DELETE,
    KEY_OF_A_SHARED_LANE_IS_LOADED,
    STORE_AWAY,
    STORE_FULL,
    PAUSE_DURING_A_STORED_CALL,
    POSTPONED_IN_THE_STORE,
    BATCH_FROM_THE_STORE,
    BATCH_ACROSS_KEYS,
    DRAINING_MEMBER_RUNS_A_KEY,
    OPERATOR_RETRIES,
    OPERATOR_SKIPS,
    OPERATOR_EDITS,
    DEAD_LETTER
  }

  /** A message; later ones have higher numbers. */
  static final class Sent {
    final int number;
    final @Nullable String key;
    final int lane;
    boolean succeeded;
    boolean deadLettered;
    boolean skipped;

    /** The member that stored it last; null if none did. */
    @Nullable SimulatedMachine storedBy;

    Sent(int number, @Nullable String key, int lane) {
      this.number = number;
      this.key = key;
      this.lane = lane;
    }

    String id() {
      return "m" + number;
    }

    boolean isDone() {
      return succeeded || deadLettered;
    }

    @Override
    public String toString() {
      return id() + " of " + key;
    }
  }

  /** One delivery of a message, which its headers identify also after it was stored. */
  record Copy(Sent sent, int delivery) {
    Map<String, String> headers() {
      return new TreeMap<>(Map.of(NUMBER, "" + sent.number, DELIVERY, "" + delivery));
    }

    @Override
    public String toString() {
      return sent + " (" + delivery + ")";
    }
  }

  /** A running call of the handler for one message. */
  record Call(SimulatedMachine member, Sent sent, BooleanSupplier entitled) {
    boolean isStale() {
      return !member.alive || !entitled.getAsBoolean();
    }
  }

  private final SimulationLedger log;
  private final List<Sent> sent = new ArrayList<>();
  private final List<Call> calls = new ArrayList<>();
  private final Map<String, Integer> counts = new TreeMap<>();

  /** The number of the message whose effect each key shows. */
  private final Map<String, Integer> states = new HashMap<>();

  RetryLedger(VirtualTimeScheduler time) {
    log = new SimulationLedger(time);
  }

  void note(Object who, String what) {
    log.logEvent(who.toString(), what);
  }

  void wrong(String what) {
    log.recordViolation(what);
  }

  boolean hasWrongs() {
    return log.hasViolations();
  }

  /** Counts the situation if it has occurred. */
  void count(Seen situation, boolean occurred) {
    if (occurred) {
      counts.merge(situation.name(), 1, Integer::sum);
    }
  }

  Sent send(@Nullable String key, int lane) {
    Sent message = new Sent(sent.size(), key, lane);
    sent.add(message);
    return message;
  }

  Copy copy(Map<String, String> headers) {
    Sent message = sent.get(Integer.parseInt(headers.getOrDefault(NUMBER, "")));
    return new Copy(message, Integer.parseInt(headers.getOrDefault(DELIVERY, "")));
  }

  void acknowledged(Sent message) {
    if (!message.isDone() && message.storedBy == null) {
      wrong(message + " was acknowledged before it was handled, dead-lettered or stored");
    }
  }

  /** One call of the handler begins, with these messages. */
  void began(List<Call> batch) {
    for (Call call : batch) {
      String key = call.sent.key;
      for (Call other : calls) {
        if (key != null && key.equals(other.sent.key) && !call.isStale() && !other.isStale()) {
          wrong("two handlers at once: " + call.sent + " and " + other.sent);
        }
      }
    }
    calls.addAll(batch);
  }

  void ended(List<Call> batch) {
    calls.removeAll(batch);
  }

  void succeeded(Call call) {
    Sent message = call.sent;
    String key = message.key;
    if (key != null) {
      int state = states.getOrDefault(key, -1);
      if (!message.succeeded) {
        checkFirstSuccess(call, key, state);
      }
      states.put(key, call.isStale() ? Math.max(state, message.number) : message.number);
    }
    message.succeeded = true;
  }

  /** The state is checked as at the end: without this message, the key would have ended so. */
  private void checkFirstSuccess(Call call, String key, int state) {
    Sent message = call.sent;
    for (Sent earlier : sent.subList(0, message.number)) {
      if (key.equals(earlier.key) && !earlier.deadLettered) {
        if (!earlier.succeeded) {
          wrong(message + " overtakes " + earlier);
        } else if (state < earlier.number && !call.isStale()) {
          wrong(message + " finds its key on an old message: m" + state + " instead of " + earlier);
        }
      }
    }
  }

  /** Checks everything, once the broker and the store are empty. */
  void audit() {
    Set<String> checked = new HashSet<>();
    for (int i = sent.size() - 1; i >= 0; i--) {
      Sent message = sent.get(i);
      String key = message.key;
      if (!message.isDone() || (message.skipped && !message.deadLettered)) {
        wrong(message + " is lost");
      } else if (key != null && !message.deadLettered && checked.add(key)) {
        int state = states.getOrDefault(key, -1);
        if (state < message.number) {
          wrong("a key ends on an old message: m" + state + " instead of " + message);
        }
      }
    }
  }

  SimulationResult result(long seed) {
    SimulationResult logged = log.toResult(seed);
    return new SimulationResult(seed, logged.events(), logged.wrongs(), counts);
  }
}
