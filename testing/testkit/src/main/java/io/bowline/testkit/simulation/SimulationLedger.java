// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.gap.Gap;
import io.bowline.producer.Outcome;
import io.bowline.transport.Outgoing;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Records what was sent, stored, processed and reported in a simulation, and finds broken
 * guarantees.
 */
final class SimulationLedger {
  private final VirtualTimeScheduler time;
  private final List<String> events = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private final Map<String, SentMessage> sentById = new LinkedHashMap<>();
  private final Set<String> storedIds = new HashSet<>();
  private final Set<String> deadLetteredIds = new HashSet<>();
  private final Set<String> idsNeedingNoEffect = new HashSet<>();
  private final Set<String> crashedProducers = new HashSet<>();
  private final Map<String, Integer> scenarioCounts = new TreeMap<>();
  private Consumer<Outgoing> messageStoredListener = _ -> {};
  private int distinctHandledCount;
  private int duplicateEffectCount;
  private boolean hasCopyStoredAfterOutcome;

  /** The record of one sent message. The messages of each key and producer are numbered from 1. */
  static final class SentMessage {
    final String producer;
    final @Nullable String key;
    final int numberWithinKey;
    @Nullable Outcome outcome;
    boolean inBatch;
    int outcomeCount;
    int effectCount;
    int firstHandledOrder;

    SentMessage(String producer, @Nullable String key, int numberWithinKey) {
      this.producer = producer;
      this.key = key;
      this.numberWithinKey = numberWithinKey;
    }
  }

  SimulationLedger(VirtualTimeScheduler time) {
    this.time = time;
  }

  void logEvent(String actor, String description) {
    events.add(time.nowNanos() / 1_000 + " us " + actor + " " + description);
  }

  void recordViolation(String description) {
    logEvent("WRONG:", description);
    violations.add(description);
  }

  boolean hasViolations() {
    return !violations.isEmpty();
  }

  /**
   * Records the start of the simulation's final scenario, such as a failing key or a slow broker.
   */
  void recordScenarioStart(String kind) {
    logEvent("the simulation", "continues with one of the " + kind);
    scenarioCounts.merge(kind, 1, Integer::sum);
  }

  /**
   * Records a reported gap as a violation, since no message is lost. It is only logged if the
   * consumer has no gap store and the broker stored a copy late.
   */
  void onGapReported(String consumerName, Gap gap, boolean hasGapStore) {
    String what = consumerName + " reports a gap: " + gap;
    if (hasGapStore || !hasCopyStoredAfterOutcome) {
      recordViolation(what);
    } else {
      logEvent(
          what, "after a late copy, which docs/internals/guarantees.md excepts without a store");
    }
  }

  void recordSent(String id, SentMessage message) {
    logEvent(
        message.producer,
        "sends " + id + " key " + message.key + " number " + message.numberWithinKey);
    sentById.put(id, message);
  }

  void recordSentInBatch(String id) {
    requireSent(id).inBatch = true;
  }

  void recordOutcome(String id, Outcome outcome) {
    SentMessage message = requireSent(id);
    logEvent(message.producer, id + " is " + outcome);
    message.outcome = outcome;
    message.outcomeCount++;
    if (message.outcomeCount > 1) {
      recordViolation(id + " has " + message.outcomeCount + " outcomes");
    }
  }

  private SentMessage requireSent(String id) {
    SentMessage message = sentById.get(id);
    if (message == null) {
      throw new IllegalStateException("Never sent: " + id);
    }
    return message;
  }

  void setMessageStoredListener(Consumer<Outgoing> listener) {
    messageStoredListener = listener;
  }

  void recordStored(Outgoing message, boolean isSendAnswered) {
    messageStoredListener.accept(message);
    SentMessage of = sentById.get(message.messageId());
    // The outcomes of a batch are only recorded once its last send has ended.
    hasCopyStoredAfterOutcome |=
        of != null && (of.outcome != null || (of.inBatch && isSendAnswered));
    if (message.topic().equals(SimulatedBroker.DEAD_LETTER_TOPIC)) {
      deadLetteredIds.add(message.messageId());
    } else {
      storedIds.add(message.messageId());
    }
  }

  void recordEffect(String id, String member) {
    logEvent(member, "has done " + id);
    SentMessage message = requireSent(id);
    message.effectCount++;
    if (message.effectCount == 1) {
      distinctHandledCount++;
      message.firstHandledOrder = distinctHandledCount;
    } else {
      duplicateEffectCount++;
    }
  }

  /** The message may be acknowledged without an effect: it is filtered out, or kept elsewhere. */
  void allowWithoutEffect(String id) {
    idsNeedingNoEffect.add(id);
  }

  /** Checks at once that an acknowledged message was processed. */
  void onAccepted(String id, String member) {
    logEvent(member, "has " + id + " accepted");
    if (requireSent(id).effectCount == 0
        && !deadLetteredIds.contains(id)
        && !idsNeedingNoEffect.contains(id)) {
      recordViolation(id + " was acknowledged before it was processed");
    }
  }

  /**
   * Checks the outcome and effects of every message, and the order of each key, at the end of a
   * simulation.
   */
  void checkGuarantees() {
    sentById.forEach(this::checkOutcomeAndEffects);
    Map<String, TreeMap<Integer, SentMessage>> chains = new TreeMap<>();
    for (Map.Entry<String, SentMessage> one : sentById.entrySet()) {
      SentMessage message = one.getValue();
      boolean counts =
          message.outcome == Outcome.CONFIRMED && !deadLetteredIds.contains(one.getKey());
      if (message.key != null && message.effectCount > 0 && counts) {
        chains
            .computeIfAbsent(message.producer + " key " + message.key, _ -> new TreeMap<>())
            .put(message.numberWithinKey, message);
      }
    }
    chains.forEach(this::checkKeyOrder);
  }

  private void checkOutcomeAndEffects(String id, SentMessage message) {
    boolean crashed = message.outcomeCount == 0;
    boolean processed = message.effectCount > 0 || deadLetteredIds.contains(id);
    if (message.outcome == Outcome.CONFIRMED && !processed) {
      recordViolation(id + " is CONFIRMED and was never processed");
    }
    if (message.outcome == Outcome.REJECTED && storedIds.contains(id)) {
      recordViolation(id + " is REJECTED and yet stored");
    }
    if (crashed && !crashedProducers.contains(message.producer)) {
      recordViolation(id + " has no outcome");
    }
  }

  private void checkKeyOrder(String producerAndKey, Map<Integer, SentMessage> messages) {
    int before = 0;
    for (SentMessage message : messages.values()) {
      if (message.firstHandledOrder < before) {
        recordViolation(
            producerAndKey + " number " + message.numberWithinKey + " came before an earlier one");
      }
      before = Math.max(before, message.firstHandledOrder);
    }
  }

  void onProducerCrashed(String producer) {
    crashedProducers.add(producer);
  }

  /** Whether every send has an outcome, except those of producers that have crashed. */
  boolean haveAllSendsEnded() {
    return sentById.values().stream()
        .allMatch(one -> one.outcomeCount > 0 || crashedProducers.contains(one.producer));
  }

  SimulationResult toResult(long seed) {
    Map<String, Integer> counts = new TreeMap<>(scenarioCounts);
    for (Outcome outcome : Outcome.values()) {
      counts.put(
          outcome.name(),
          (int) sentById.values().stream().filter(one -> one.outcome == outcome).count());
    }
    counts.put("sent", sentById.size());
    counts.put("effects", distinctHandledCount);
    counts.put("repetitions", duplicateEffectCount);
    counts.put("dead letters", deadLetteredIds.size());
    return new SimulationResult(seed, events, violations, counts);
  }
}
