// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.gap.Gap;
import io.bowline.jdbc.engine.reconcile.KeptNumbers.SentNumber;
import io.bowline.report.SentMark.SentChain;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Finds out which kept messages the open gaps of a group consist of, and what became of them. */
final class OpenGapCheck {
  /** The most messages of gaps without an inbox row that are followed in one run. */
  private static final int MAX_FOLLOWED_MESSAGES = 100_000;

  private final List<FollowedGap> gaps = new ArrayList<>();

  /** The verdicts of the followed messages; one that has none yet is unknown to the sender. */
  private final Map<String, Verdict> verdictsById = new HashMap<>();

  private int followedMessages;

  /** What an open gap needs. */
  enum State {
    /** Nothing of it is lacking any more, so it can be dismissed. */
    SETTLED,
    /** Some of its messages are lacking or on their way, and have their own verdicts. */
    LACKING,
    /** The kept messages of the span do not account for all of it. */
    UNEXPLAINED
  }

  record CheckedGap(Gap gap, State state) {}

  private static final class FollowedGap {
    final Gap gap;
    final Set<String> idsWithoutInboxRow = new HashSet<>();
    long numbersFound;

    FollowedGap(Gap gap) {
      this.gap = gap;
    }
  }

  OpenGapCheck(Ledgers ledgers, ReconcileRequest request) {
    for (Gap gap : ledgers.gaps.gaps(request.topic(), request.group())) {
      if (gap.state() == Gap.State.GAP) {
        gaps.add(follow(ledgers, gap));
      }
    }
  }

  private FollowedGap follow(Ledgers ledgers, Gap gap) {
    FollowedGap followed = new FollowedGap(gap);
    if (gap.cause() != Gap.Cause.UNKNOWN) {
      return followed;
    }
    ledgers.numbers.forEachPageOfChain(
        new SentChain(gap.topic(), gap.lane(), gap.source(), gap.epoch()),
        gap.from(),
        gap.to(),
        page -> {
          if (followedMessages >= MAX_FOLLOWED_MESSAGES) {
            return false;
          }
          List<String> ids = page.stream().map(SentNumber::idColumn).toList();
          Set<String> applied = ledgers.inbox.findApplied(ids).keySet();
          followed.numbersFound += page.size();
          for (String id : ids) {
            if (!applied.contains(id) && followed.idsWithoutInboxRow.add(id)) {
              followedMessages++;
              verdictsById.put(id, Verdict.UNKNOWN_TO_SENDER);
            }
          }
          return true;
        });
    return followed;
  }

  /** Notes the verdict of a kept message, if that is in a gap. */
  void record(String idColumn, Verdict verdict) {
    verdictsById.replace(idColumn, verdict);
  }

  /** The result, once all kept messages are recorded. */
  List<CheckedGap> conclude(boolean groupFilters) {
    return gaps.stream().map(one -> new CheckedGap(one.gap, stateOf(one, groupFilters))).toList();
  }

  private State stateOf(FollowedGap followed, boolean groupFilters) {
    Gap gap = followed.gap;
    Set<Verdict> verdicts = new HashSet<>();
    followed.idsWithoutInboxRow.forEach(id -> verdicts.add(verdictsById.get(id)));
    if (gap.cause() != Gap.Cause.UNKNOWN
        || followed.numbersFound <= gap.to() - gap.from()
        || verdicts.contains(Verdict.UNKNOWN_TO_SENDER)) {
      return State.UNEXPLAINED;
    }
    verdicts.removeAll(Set.of(Verdict.APPLIED, Verdict.SET_ASIDE, Verdict.DISMISSED));
    if (groupFilters) {
      verdicts.remove(Verdict.PASSED);
    }
    return verdicts.isEmpty() ? State.SETTLED : State.LACKING;
  }
}
