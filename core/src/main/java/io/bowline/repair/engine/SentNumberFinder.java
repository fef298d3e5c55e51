// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.repair.engine.KeptMessages.Kept;
import io.bowline.repair.engine.KeptNumbers.SentNumber;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Finds the lane numbers under which some kept messages, and their copies, were sent. */
final class SentNumberFinder {
  /** While its database fails, a relay may record a number much earlier or later. */
  static final long MAX_DISTANCE_MILLIS = Duration.ofHours(1).toMillis();

  /** A relay records a number just before it moves the message among the kept ones. */
  private static final long USUAL_DISTANCE_MILLIS = Duration.ofSeconds(10).toMillis();

  private final Sender sender;
  private final GroupProgress progress;
  private final Set<String> wantedIds = new HashSet<>();
  private final Map<String, List<SentNumber>> originalsById = new HashMap<>();
  private @Nullable Map<String, List<SentNumber>> copiesById;

  private SentNumberFinder(Sender sender, GroupProgress progress) {
    this.sender = sender;
    this.progress = progress;
  }

  static SentNumberFinder read(Sender sender, GroupProgress progress, List<Kept> messages) {
    SentNumberFinder finder = new SentNumberFinder(sender, progress);
    List<Kept> sorted = messages.stream().sorted(Comparator.comparingLong(Kept::sentAt)).toList();
    sorted.forEach(one -> finder.wantedIds.add(one.idColumn()));
    finder.readAround(sorted, USUAL_DISTANCE_MILLIS);
    finder.readAround(
        sorted.stream().filter(one -> !finder.originalsById.containsKey(one.idColumn())).toList(),
        MAX_DISTANCE_MILLIS);
    return finder;
  }

  private void readAround(List<Kept> messages, long distance) {
    for (int next = 0; next < messages.size(); ) {
      long since = messages.get(next).sentAt() - distance;
      long until;
      do {
        until = messages.get(next++).sentAt() + distance;
      } while (next < messages.size() && messages.get(next).sentAt() - distance <= until);
      sender.numbers().forEachRecordedBetween(since, until, addIfWanted(originalsById));
    }
  }

  private Consumer<SentNumber> addIfWanted(Map<String, List<SentNumber>> numbersById) {
    return sent -> {
      if (wantedIds.contains(sent.idColumn())) {
        List<SentNumber> known =
            numbersById.computeIfAbsent(sent.idColumn(), _ -> new ArrayList<>(1));
        if (!known.contains(sent)) {
          known.add(sent);
        }
      }
    };
  }

  /**
   * The numbers that were recorded when a message was sent. A number of an unknown chain may belong
   * to a message of another topic with the same id, so it counts only if the message has no other.
   */
  List<SentNumber> numbersOf(Kept message) {
    List<SentNumber> found =
        originalsById.getOrDefault(message.idColumn(), List.of()).stream()
            .filter(one -> !progress.isCopyForOtherGroup(sender, one))
            .toList();
    List<SentNumber> known =
        found.stream().filter(one -> progress.chainOf(sender, one).isPresent()).toList();
    return known.isEmpty() ? found : known;
  }

  /** The numbers of its resent copies, as far as the group knows their chains. */
  List<SentNumber> numbersOfCopies(Kept message) {
    if (copiesById == null) {
      copiesById = new HashMap<>();
      progress.forEachCopy(sender.numbers(), addIfWanted(copiesById));
    }
    return copiesById.getOrDefault(message.idColumn(), List.of());
  }
}
