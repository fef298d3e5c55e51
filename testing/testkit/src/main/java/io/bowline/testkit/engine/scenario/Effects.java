// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.testkit.SendLedger;
import io.bowline.testkit.SendLedger.Arrived;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Evaluates the lines of an {@link EffectWriter}: which member is handling what, and which effects
 * there are. They are passed to the ledger of their topic. If a member begins a message while it
 * handles another one of the same key, that is a finding, and so is a gap, since nothing is lost
 * here. Not thread-safe.
 */
final class Effects {
  private static final int MOST_FINDINGS = 20;
  private static final int PARTS = 7;

  private final Map<String, SendLedger> ledgers;
  private final Map<String, Map<String, String>> inHand = new LinkedHashMap<>();
  private final Map<String, Set<String>> begun = new HashMap<>();
  private final Map<String, Integer> done = new HashMap<>();
  private final List<String> findings = new ArrayList<>();
  private int all;

  /** Creates an evaluation that passes effects to these ledgers, by topic. */
  Effects(Map<String, SendLedger> ledgers) {
    this.ledgers = Map.copyOf(ledgers);
  }

  /** Adds a line; ignores empty and incomplete ones. */
  void line(String line) {
    if (!line.endsWith(EffectWriter.END)) {
      return;
    }
    String whole = line.substring(0, line.length() - EffectWriter.END.length());
    String[] parts = whole.split(" ", PARTS);
    if (parts.length < PARTS) {
      finding("a line of an unknown kind: " + line);
    } else if (parts[0].equals(EffectWriter.MISSES)) {
      finding(parts[1] + " misses what was not lost: " + parts[6]);
    } else if (parts[0].equals(EffectWriter.BEGAN)) {
      began(parts[1], parts[3], parts[2] + " " + parts[4], !parts[4].equals(EffectWriter.NONE));
    } else {
      did(parts);
    }
  }

  private void began(String member, String id, String key, boolean keyed) {
    Map<String, String> hand = inHand.computeIfAbsent(member, fresh -> new LinkedHashMap<>());
    if (keyed && hand.containsValue(key)) {
      finding(member + " began " + id + " while at work on another of " + key + ": " + hand);
    }
    hand.put(id, key);
    begun.computeIfAbsent(member, fresh -> new HashSet<>()).add(id);
  }

  private void did(String[] parts) {
    String member = parts[1];
    String id = parts[3];
    inHand.getOrDefault(member, Map.of()).keySet().remove(id);
    done.merge(member, 1, Integer::sum);
    all++;
    SendLedger ledger = ledgers.get(parts[2]);
    if (ledger == null) {
      finding("an effect of a topic without sends: " + id);
      return;
    }
    boolean keyed = !parts[4].equals(EffectWriter.NONE);
    boolean numbered = !parts[5].equals(EffectWriter.NONE);
    ledger.arrived(
        new Arrived(
            id,
            keyed ? parts[4] : null,
            parts[6],
            numbered ? EffectWriter.number(parts[5]) : null));
  }

  private void finding(String what) {
    if (findings.size() < MOST_FINDINGS) {
      findings.add(what);
    }
  }

  /** The ids of messages that a member has begun and not finished. */
  Set<String> inHand(String member) {
    return Set.copyOf(inHand.getOrDefault(member, Map.of()).keySet());
  }

  /** The ids of all messages that a member has begun. */
  Set<String> begun(String member) {
    return Collections.unmodifiableSet(begun.getOrDefault(member, Set.of()));
  }

  /** The number of effects of this member, including repetitions. */
  int done(String member) {
    return done.getOrDefault(member, 0);
  }

  /** The number of effects of all members, including repetitions. */
  int done() {
    return all;
  }

  /** The findings, the first {@value #MOST_FINDINGS} as sentences. */
  List<String> findings() {
    return List.copyOf(findings);
  }

  /** The counts of each member, for failure messages. */
  @Override
  public String toString() {
    return all + " effects, by member " + done + ", in hand " + inHand;
  }
}
