// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.Received;
import io.bowline.transport.Delivery;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The dead letters that were polled and not yet decided, and their true order. Pure; confined to
 * the replaying thread.
 *
 * <p>A replay writes back the oldest letters of a key first. So the copies of a run are older than
 * all that it did not reach, and than all that was dead-lettered while it ran, wherever they are in
 * the lane. The true order of a key is therefore: the copies of the last run, those of the run
 * before it, and so on, then the letters that were never written back. No clock is needed for it.
 */
final class DeadLetterReorderBuffer {
  /** The most keys whose order is checked, and the most earlier replays that are distinguished. */
  static final int MAX_TRACKED_KEYS_OR_REPLAYS = 100_000;

  /**
   * A polled letter.
   *
   * @param ageRank higher for older letters; 0 if it was never written back
   */
  record PolledLetter(Delivery delivery, Received received, int ageRank) {
    private LaneScopedName keyInLane() {
      return new LaneScopedName(delivery.lane(), delivery.key());
    }

    private long sizeBytes() {
      long headers =
          delivery.headers().entrySet().stream()
              .mapToLong(header -> header.getKey().length() + (long) header.getValue().length())
              .sum();
      return headers + delivery.body().length;
    }
  }

  /** Identifies a message key, or an earlier replay, within one lane. */
  private record LaneScopedName(int lane, @Nullable String name) {}

  private final ReplayRequest request;
  private final Deque<PolledLetter> letters = new ArrayDeque<>();
  private final Map<LaneScopedName, Integer> ageRankByReplay = new HashMap<>();
  private final Map<LaneScopedName, Integer> lowestAgeRankByKey =
      new LinkedHashMap<>(16, 0.75f, true);
  private long bytes;

  DeadLetterReorderBuffer(ReplayRequest request) {
    this.request = request;
  }

  void add(Delivery delivery) {
    Received received = delivery.asReceived();
    int rank =
        request
            .idOfReplayThatWroteBack(received)
            .map(run -> ageRankOfReplay(new LaneScopedName(delivery.lane(), run)))
            .orElse(0);
    PolledLetter letter = new PolledLetter(delivery, received, rank);
    letters.add(letter);
    bytes += letter.sizeBytes();
  }

  /**
   * Ranks an earlier replay by where its written-back letters first appear in the lane, which is
   * the order in which the replays ran.
   */
  private int ageRankOfReplay(LaneScopedName run) {
    if (ageRankByReplay.size() < MAX_TRACKED_KEYS_OR_REPLAYS) {
      ageRankByReplay.putIfAbsent(run, ageRankByReplay.size() + 1);
    }
    return ageRankByReplay.getOrDefault(run, 0);
  }

  /** Puts the letters of each key into their true order; returns the lanes in which any moved. */
  Set<Integer> sortAndGetReorderedLanes() {
    List<PolledLetter> polled = new ArrayList<>(letters);
    Map<LaneScopedName, Queue<PolledLetter>> ofKeys = new HashMap<>();
    polled.stream()
        .sorted(Comparator.comparingInt(PolledLetter::ageRank).reversed())
        .forEach(one -> ofKeys.computeIfAbsent(one.keyInLane(), _ -> new ArrayDeque<>()).add(one));
    Set<Integer> moved = new HashSet<>();
    letters.clear();
    for (PolledLetter place : polled) {
      Queue<PolledLetter> ofKey = ofKeys.get(place.keyInLane());
      PolledLetter letter = ofKey == null || place.delivery.key() == null ? place : ofKey.remove();
      letters.add(letter);
      if (letter.ageRank != place.ageRank) {
        moved.add(place.delivery.lane());
      }
    }
    return moved;
  }

  Set<Integer> lanes() {
    return letters.stream().map(letter -> letter.delivery.lane()).collect(Collectors.toSet());
  }

  /** The next letter, which must exist. */
  PolledLetter first() {
    return letters.getFirst();
  }

  void removeFirst() {
    bytes -= letters.removeFirst().sizeBytes();
  }

  /**
   * Records that this dead letter is processed now, and returns whether a newer one of its key was
   * processed before it.
   */
  boolean recordAndCheckOvertaken(PolledLetter letter) {
    if (letter.delivery.key() == null) {
      return false;
    }
    int lowest = lowestAgeRankByKey.merge(letter.keyInLane(), letter.ageRank, Math::min);
    if (lowestAgeRankByKey.size() > MAX_TRACKED_KEYS_OR_REPLAYS) {
      lowestAgeRankByKey.remove(lowestAgeRankByKey.keySet().iterator().next());
    }
    return lowest < letter.ageRank;
  }

  /** Forgets lanes, whose letters the broker delivers again. */
  void dropLanes(Set<Integer> lanes) {
    letters.removeIf(letter -> lanes.contains(letter.delivery.lane()));
    lowestAgeRankByKey.keySet().removeIf(key -> lanes.contains(key.lane));
    bytes = letters.stream().mapToLong(PolledLetter::sizeBytes).sum();
  }

  boolean isEmpty() {
    return letters.isEmpty();
  }

  int size() {
    return letters.size();
  }

  /** The bytes of the bodies and headers of all unread letters. */
  long bytes() {
    return bytes;
  }
}
