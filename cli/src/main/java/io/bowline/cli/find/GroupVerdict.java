// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** What a search can say that a group did with a message. Pure. */
public enum GroupVerdict {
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
  public static Optional<GroupVerdict> of(
      Sighting subject, List<Sighting> sameId, Set<Evidence> searched) {
    if (subject.place() instanceof Place.Group position) {
      return Optional.of(judgePosition(position, sameId, searched));
    }
    if (subject.place() instanceof Place.Processed) {
      return Optional.of(
          isOfAnotherMessage(subject, sameId, searched) ? POSSIBLY_SKIPPED : APPLIED);
    }
    return subject.place().group() == null || subject.place() instanceof Place.Judged
        ? Optional.empty()
        : Optional.of(FAILED);
  }

  private static GroupVerdict judgePosition(
      Place.Group position, List<Sighting> sameId, Set<Evidence> searched) {
    List<Sighting> ofGroup =
        sameId.stream().filter(one -> position.group().equals(one.place().group())).toList();
    List<Sighting> records =
        ofGroup.stream().filter(one -> one.place() instanceof Place.Processed).toList();
    if (!position.copy().reusesId()
        && records.stream().anyMatch(one -> !isOfAnotherMessage(one, sameId, searched))) {
      return position.acknowledged() && hasLetter(position, ofGroup) ? FAILED : APPLIED;
    }
    if (!position.acknowledged()) {
      return WAITING;
    }
    if (!records.isEmpty()) {
      return POSSIBLY_SKIPPED;
    }
    if (hasLetter(position, ofGroup)
        || ofGroup.stream().anyMatch(one -> one.place() instanceof Place.RetryStore)) {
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

  /** Whether each message that was sent with the id reuses it, or is younger than the record. */
  private static boolean isOfAnotherMessage(
      Sighting record, List<Sighting> sameId, Set<Evidence> searched) {
    Duration allowance =
        searched.contains(Evidence.EARLIER_MESSAGES)
            ? LARGE_CLOCK_DIFFERENCE
            : SMALL_CLOCK_DIFFERENCE;
    Instant latest = record.since() == null ? Instant.MAX : record.since().plus(allowance);
    List<Sighting> sent = sameId.stream().filter(GroupVerdict::isAsSent).toList();
    return !sent.isEmpty()
        && sent.stream()
            .allMatch(one ->
                (one.inTopic() != null && one.inTopic().reusesId())
                    || (one.since() != null && one.since().isAfter(latest)));
  }

  /** Whether a sighting has the time of sending, and not that of a failure or a replay. */
  private static boolean isAsSent(Sighting one) {
    return one.place() instanceof Place.Scheduled
        || one.place() instanceof Place.Outbox
        || (one.inTopic() != null && one.place().replays() == 0);
  }
}
