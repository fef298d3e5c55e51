// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.jdbc.engine.reconcile.KeptMessages.Kept;
import io.bowline.jdbc.engine.reconcile.KeptNumbers;
import io.bowline.jdbc.engine.reconcile.KeptNumbers.SentNumber;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Finds the lane numbers under which some kept messages, and their copies, were sent. */
final class SentNumberFinder {
  /** A relay records a number just before it moves the message among the kept ones. */
  private static final long USUAL_DISTANCE_MILLIS = Duration.ofSeconds(10).toMillis();

  /** While its database fails, a relay may record a number much earlier or later. */
  private static final long MAX_DISTANCE_MILLIS = Duration.ofHours(1).toMillis();

  private final KeptNumbers table;
  private final GroupProgress progress;
  private final Set<String> wantedIds = new HashSet<>();
  private final Map<String, List<SentNumber>> originalsById = new HashMap<>();
  private final Map<String, List<SentNumber>> copiesById = new HashMap<>();

  /** Reads the numbers of these messages, which are in the order of their sending. */
  SentNumberFinder(KeptNumbers table, GroupProgress progress, List<Kept> messages) {
    this.table = table;
    this.progress = progress;
    messages.forEach(one -> wantedIds.add(one.idColumn()));
    readAround(messages, USUAL_DISTANCE_MILLIS);
    readAround(
        messages.stream().filter(one -> !originalsById.containsKey(one.idColumn())).toList(),
        MAX_DISTANCE_MILLIS);
    progress.forEachCopy(table, addIfWanted(copiesById));
  }

  private void readAround(List<Kept> messages, long distance) {
    for (int next = 0; next < messages.size(); ) {
      long since = messages.get(next).sentAt() - distance;
      long until;
      do {
        until = messages.get(next++).sentAt() + distance;
      } while (next < messages.size() && messages.get(next).sentAt() - distance <= until);
      table.forEachRecordedBetween(since, until, addIfWanted(originalsById));
    }
  }

  private Consumer<SentNumber> addIfWanted(Map<String, List<SentNumber>> numbersById) {
    return sent -> {
      if (wantedIds.contains(sent.idColumn())) {
        List<SentNumber> known =
            numbersById.computeIfAbsent(sent.idColumn(), id -> new ArrayList<>(1));
        if (!known.contains(sent)) {
          known.add(sent);
        }
      }
    };
  }

  /** The numbers of the copies that a resend has sent, as far as the group knows their chains. */
  List<SentNumber> numbersOfCopies(Kept message) {
    return copiesById.getOrDefault(message.idColumn(), List.of());
  }

  /**
   * All numbers of a message. A number of an unknown chain may belong to a message of another topic
   * with the same id, so it counts only if the message has no other.
   */
  List<SentNumber> allNumbers(Kept message) {
    List<SentNumber> found =
        new ArrayList<>(originalsById.getOrDefault(message.idColumn(), List.of()));
    found.addAll(numbersOfCopies(message));
    List<SentNumber> known =
        found.stream().filter(one -> progress.laneOf(one).isPresent()).toList();
    return known.isEmpty() ? found : known;
  }
}
