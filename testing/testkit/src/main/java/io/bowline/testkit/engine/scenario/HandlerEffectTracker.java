// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.testkit.engine.SendLedger;
import io.bowline.testkit.engine.SendLedger.Arrived;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Evaluates the lines of an {@link EffectJournalWriter}: which member is handling what, and which
 * effects there are. They are passed to the ledger of their topic. If a member begins a message
 * while it handles another one of the same key, that is a violation, and so is a gap, since nothing
 * is lost here. Not thread-safe.
 */
final class HandlerEffectTracker {
  private static final int MAX_VIOLATIONS = 20;
  private static final int FIELDS_PER_LINE = 7;

  private final Map<String, SendLedger> ledgersByTopic;
  private final Map<String, Map<String, String>> inProgressByMember = new LinkedHashMap<>();
  private final Map<String, Set<String>> startedIdsByMember = new HashMap<>();
  private final Map<String, Integer> effectCountsByMember = new HashMap<>();
  private final List<String> violations = new ArrayList<>();
  private int totalEffects;

  /** Creates a tracker that reports each handled message to the send ledger of its topic. */
  HandlerEffectTracker(Map<String, SendLedger> ledgersByTopic) {
    this.ledgersByTopic = Map.copyOf(ledgersByTopic);
  }

  /** Applies one line of the journal of effects. Empty and incomplete lines are ignored. */
  void applyJournalLine(String line) {
    if (!line.endsWith(EffectJournalWriter.COMPLETE_LINE_SUFFIX)) {
      return;
    }
    String whole =
        line.substring(0, line.length() - EffectJournalWriter.COMPLETE_LINE_SUFFIX.length());
    String[] parts = whole.split(" ", FIELDS_PER_LINE);
    if (parts.length < FIELDS_PER_LINE) {
      addViolation("a line of an unknown kind: " + line);
    } else if (parts[0].equals(EffectJournalWriter.GAP_EVENT)) {
      addViolation(parts[1] + " misses what was not lost: " + parts[6]);
    } else if (parts[0].equals(EffectJournalWriter.STARTED_EVENT)) {
      onHandlerStarted(
          parts[1],
          parts[3],
          parts[2] + " " + parts[4],
          !parts[4].equals(EffectJournalWriter.NO_VALUE));
    } else {
      onHandlerFinished(parts);
    }
  }

  private void onHandlerStarted(String member, String id, String topicAndKey, boolean hasKey) {
    Map<String, String> hand =
        inProgressByMember.computeIfAbsent(member, _ -> new LinkedHashMap<>());
    if (hasKey && hand.containsValue(topicAndKey)) {
      addViolation(
          member + " began " + id + " while at work on another of " + topicAndKey + ": " + hand);
    }
    hand.put(id, topicAndKey);
    startedIdsByMember.computeIfAbsent(member, _ -> new HashSet<>()).add(id);
  }

  private void onHandlerFinished(String[] journalFields) {
    String member = journalFields[1];
    String id = journalFields[3];
    inProgressByMember.getOrDefault(member, Map.of()).keySet().remove(id);
    effectCountsByMember.merge(member, 1, Integer::sum);
    totalEffects++;
    SendLedger ledger = ledgersByTopic.get(journalFields[2]);
    if (ledger == null) {
      addViolation("an effect of a topic without sends: " + id);
      return;
    }
    boolean keyed = !journalFields[4].equals(EffectJournalWriter.NO_VALUE);
    boolean numbered = !journalFields[5].equals(EffectJournalWriter.NO_VALUE);
    ledger.arrived(
        new Arrived(
            id,
            keyed ? journalFields[4] : null,
            journalFields[6],
            numbered ? EffectJournalWriter.parseKeyNumber(journalFields[5]) : null));
  }

  private void addViolation(String description) {
    if (violations.size() < MAX_VIOLATIONS) {
      violations.add(description);
    }
  }

  /** The ids of messages that a member has begun and not finished. */
  Set<String> idsInProgress(String member) {
    return Set.copyOf(inProgressByMember.getOrDefault(member, Map.of()).keySet());
  }

  /** The ids of all messages that a member has begun. */
  Set<String> startedIds(String member) {
    return Collections.unmodifiableSet(startedIdsByMember.getOrDefault(member, Set.of()));
  }

  /** The number of effects of this member, including repetitions. */
  int effectCount(String member) {
    return effectCountsByMember.getOrDefault(member, 0);
  }

  /** The number of effects of all members, including repetitions. */
  int effectCount() {
    return totalEffects;
  }

  /**
   * Describes the first violations found, such as a reported gap or two messages of a key handled
   * at once, in one sentence each.
   */
  List<String> violations() {
    return List.copyOf(violations);
  }

  /** The counts of each member, for failure messages. */
  @Override
  public String toString() {
    return totalEffects
        + " effects, by member "
        + effectCountsByMember
        + ", in hand "
        + inProgressByMember;
  }
}
