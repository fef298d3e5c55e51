// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.find.Place.State;
import io.bowline.repair.engine.MessageVerdict;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** What a search can say that a group did with a message. Pure. */
enum GroupVerdict {
  /** The group has not acknowledged it. */
  WAITING,
  /** It is in the retry store, or became a dead letter. */
  FAILED,
  /** A store has recorded its id, and nothing suggests that another message had that id. */
  APPLIED,
  /** A store has recorded its id, probably for another message. */
  POSSIBLY_SKIPPED,
  /** The group has acknowledged it, and no other place has anything on it. */
  ACKNOWLEDGED,
  /** The group has acknowledged it, and a place that could say more was not searched. */
  UNKNOWN;

  /** How far clocks may differ, if an earlier message with the same id could have been missed. */
  private static final Duration SMALL_CLOCK_DIFFERENCE = Duration.ofSeconds(5);

  /** How far clocks may differ, if the topic was read from its start and had no such message. */
  private static final Duration LARGE_CLOCK_DIFFERENCE = Duration.ofMinutes(5);

  private static final Set<Evidence> OUTCOMES =
      Set.of(Evidence.DEAD_LETTERS, Evidence.RETRY_STORES, Evidence.PROCESSED_IDS);

  /**
   * Judges one sighting; empty if the message has not reached a group there.
   *
   * @param sameId all sightings with its id
   * @param searched what was searched completely
   */
  static Optional<GroupVerdict> of(
      Sighting subject, List<Sighting> sameId, Set<Evidence> searched) {
    return switch (subject.place()) {
      case Place.Group position -> Optional.of(judgePosition(position, sameId, searched));
      case Place.Processed _ ->
          Optional.of(isOfAnotherMessage(subject, sameId, searched) ? POSSIBLY_SKIPPED : APPLIED);
      case Place.RetryStore _, Place.DeadLetter _ -> Optional.of(FAILED);
      default -> Optional.of(UNKNOWN).filter(_ -> subject.place().state() == State.UNKNOWN);
    };
  }

  private static GroupVerdict judgePosition(
      Place.Group position, List<Sighting> sameId, Set<Evidence> searched) {
    List<Sighting> ofGroup =
        sameId.stream().filter(one -> position.group().equals(one.place().group())).toList();
    List<Sighting> records =
        ofGroup.stream().filter(one -> one.place() instanceof Place.Processed).toList();
    if (!position.copy().reusesId()
        && records.stream().anyMatch(one -> !isOfAnotherMessage(one, sameId, searched))) {
      return position.state() == State.ACKNOWLEDGED && hasLetter(position, ofGroup)
          ? FAILED
          : APPLIED;
    }
    if (position.state() == State.WAITING) {
      return WAITING;
    }
    if (!records.isEmpty()) {
      return POSSIBLY_SKIPPED;
    }
    if (hasLetter(position, ofGroup)
        || ofGroup.stream().anyMatch(one -> one.place() instanceof Place.RetryStore)
        || isJudged(ofGroup, position.group(), MessageVerdict.SET_ASIDE)
        || isJudged(ofGroup, position.group(), MessageVerdict.DISCARDED)) {
      return FAILED;
    }
    return searched.containsAll(OUTCOMES) ? ACKNOWLEDGED : UNKNOWN;
  }

  /** Whether this copy became a dead letter, and not one before or after a replay. */
  private static boolean hasLetter(Place.Group position, List<Sighting> ofGroup) {
    return ofGroup.stream()
        .anyMatch(one ->
            one.place() instanceof Place.DeadLetter letter
                && letter.replays() == position.replays());
  }

  private static boolean isJudged(List<Sighting> sameId, String group, MessageVerdict verdict) {
    return sameId.stream()
        .anyMatch(one ->
            one.place() instanceof Place.Judged judged
                && judged.group().equals(group)
                && judged.verdict() == verdict);
  }

  /**
   * Whether each message that was sent with the id reuses it, or is younger than the record. Clocks
   * decide that only if no outbox keeps the message, so that the repair engine cannot.
   */
  private static boolean isOfAnotherMessage(
      Sighting record, List<Sighting> sameId, Set<Evidence> searched) {
    if (isJudged(sameId, String.valueOf(record.place().group()), MessageVerdict.REUSED_ID)) {
      return true;
    }
    Duration allowance =
        searched.contains(Evidence.EARLIER_MESSAGES)
            ? LARGE_CLOCK_DIFFERENCE
            : SMALL_CLOCK_DIFFERENCE;
    boolean isKept = sameId.stream().anyMatch(one -> one.place().state() == State.KEPT);
    Instant latest =
        isKept || record.since() == null ? Instant.MAX : record.since().plus(allowance);
    List<Sighting> sent =
        sameId.stream()
            .filter(one -> one.isUnsent() || (one.inTopic() != null && one.place().replays() == 0))
            .toList();
    return !sent.isEmpty()
        && sent.stream()
            .allMatch(one ->
                (one.inTopic() != null && one.inTopic().reusesId())
                    || (one.since() != null && one.since().isAfter(latest)));
  }
}
