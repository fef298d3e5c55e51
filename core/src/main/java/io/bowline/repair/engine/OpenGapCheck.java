// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.gap.Gap;
import io.bowline.repair.engine.KeptNumbers.SentNumber;
import io.bowline.report.SentMark.SentChain;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds out which kept messages some gaps consist of, and what their verdicts mean for them. */
final class OpenGapCheck {
  /** The most messages of gaps that are followed in one run. */
  private static final int MAX_FOLLOWED_MESSAGES = 30_000;

  /** Applied messages are followed too, until there are so many. */
  private static final int MAX_FOLLOWED_IF_APPLIED = 1_000;

  private final Effects effects;
  private final List<FollowedGap> gaps = new ArrayList<>();
  private int followedMessages;

  private static final class FollowedGap {
    final Gap gap;

    /** Whether each followed message had an inbox row, by its id column. */
    final Map<String, Boolean> wasAppliedById = new LinkedHashMap<>();

    @Nullable Sender sender;
    long numbersFound;
    boolean isCut;

    FollowedGap(Gap gap) {
      this.gap = gap;
    }
  }

  OpenGapCheck(Effects effects) {
    this.effects = effects;
  }

  void follow(Gap gap, List<Sender> senders) {
    FollowedGap followed = new FollowedGap(gap);
    gaps.add(followed);
    if (gap.cause() != Gap.Cause.UNKNOWN) {
      return;
    }
    SentChain chain = new SentChain(gap.topic(), gap.lane(), gap.source(), gap.epoch());
    for (Sender sender : senders) {
      sender.numbers().forEachPageOfChain(chain, gap.from(), gap.to(), page -> add(followed, page));
      if (followed.numbersFound > 0) {
        followed.sender = sender;
        return;
      }
    }
  }

  private boolean add(FollowedGap followed, List<SentNumber> page) {
    List<String> ids = page.stream().map(SentNumber::idColumn).toList();
    Set<String> applied = effects.find(ids).keySet();
    followed.numbersFound += page.size();
    for (String id : ids) {
      boolean isApplied = applied.contains(id);
      if (followedMessages < (isApplied ? MAX_FOLLOWED_IF_APPLIED : MAX_FOLLOWED_MESSAGES)) {
        followed.wasAppliedById.put(id, isApplied);
        followedMessages++;
      } else if (!isApplied) {
        followed.isCut = true;
      }
    }
    return !followed.isCut;
  }

  /** The id columns of the followed messages of a sender. */
  Set<String> idsOf(Sender sender) {
    return gaps.stream()
        .filter(one -> sender.equals(one.sender))
        .flatMap(one -> one.wasAppliedById.keySet().stream())
        .collect(Collectors.toSet());
  }

  /**
   * Returns the gaps with their states.
   *
   * @param judgedById the verdicts of the followed messages, by their id columns
   */
  List<CheckedGap> conclude(Map<String, JudgedMessage> judgedById, boolean groupFilters) {
    List<CheckedGap> checked = new ArrayList<>();
    for (FollowedGap one : gaps) {
      List<JudgedMessage> messages = new ArrayList<>();
      Set<CheckedGap.State> states = EnumSet.of(CheckedGap.State.SETTLED);
      one.wasAppliedById.forEach((id, wasApplied) -> {
        JudgedMessage judged = judgedById.get(id);
        if (judged != null) {
          messages.add(judged);
          states.add(stateOf(judged.verdict(), groupFilters));
        } else if (!wasApplied) {
          states.add(CheckedGap.State.UNEXPLAINED);
        }
      });
      if (one.isCut || states.contains(CheckedGap.State.LACKING)) {
        checked.add(new CheckedGap(one.gap, CheckedGap.State.LACKING, messages));
      } else if (one.numbersFound <= one.gap.to() - one.gap.from()) {
        checked.add(new CheckedGap(one.gap, CheckedGap.State.UNEXPLAINED, messages));
      } else {
        checked.add(new CheckedGap(one.gap, Collections.max(states), messages));
      }
    }
    return checked;
  }

  private static CheckedGap.State stateOf(MessageVerdict verdict, boolean groupFilters) {
    return switch (verdict) {
      case APPLIED, SET_ASIDE, FILTERED, DISCARDED, DISMISSED -> CheckedGap.State.SETTLED;
      case OLDER_THAN_GROUP, NOT_CHECKED -> CheckedGap.State.UNEXPLAINED;
      case PASSED -> groupFilters ? CheckedGap.State.SETTLED : CheckedGap.State.LACKING;
      default -> CheckedGap.State.LACKING;
    };
  }
}
