// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The dead letters in the memory of a replay. Of each key only one is sent at a time, in the order
 * of arrival; those without a key are sent concurrently, except for copies of one letter. Pure;
 * confined to the replaying thread.
 */
final class ReplayKeyQueues {
  private final Map<String, Deque<InFlightDeadLetter>> lettersByKey = new HashMap<>();
  private final List<InFlightDeadLetter> lettersWithoutKey = new ArrayList<>();
  private int letterCount;
  private long bytes;

  /** Adds a letter; returns whether it can be sent at once. */
  boolean add(InFlightDeadLetter letter) {
    letterCount++;
    bytes += letter.delivery.body().length;
    String key = letter.queueKey();
    if (key == null) {
      lettersWithoutKey.add(letter);
      return true;
    }
    Deque<InFlightDeadLetter> line = lettersByKey.computeIfAbsent(key, _ -> new ArrayDeque<>());
    line.add(letter);
    return line.size() == 1;
  }

  /** Removes a letter that was sent; returns the next one of its key, if any waits. */
  Optional<InFlightDeadLetter> removeAndPeekNext(InFlightDeadLetter letter) {
    letterCount--;
    bytes -= letter.delivery.body().length;
    String key = letter.queueKey();
    if (key == null) {
      lettersWithoutKey.remove(letter);
      return Optional.empty();
    }
    Deque<InFlightDeadLetter> line = lettersByKey.getOrDefault(key, new ArrayDeque<>());
    line.remove(letter);
    if (line.isEmpty()) {
      lettersByKey.remove(key);
    }
    return Optional.ofNullable(line.peek());
  }

  int size() {
    return letterCount;
  }

  long bytes() {
    return bytes;
  }

  /** How many of the held letters have a send in flight. */
  int inFlightCount() {
    return (int) all().stream().filter(letter -> letter.sendInFlight).count();
  }

  List<InFlightDeadLetter> lettersOfLanes(Collection<Integer> lanes) {
    return all().stream().filter(letter -> lanes.contains(letter.delivery.lane())).toList();
  }

  /** The lanes of which letters are held. */
  Set<Integer> lanes() {
    return all().stream().map(letter -> letter.delivery.lane()).collect(Collectors.toSet());
  }

  /** The letters that wait for no other one. */
  List<InFlightDeadLetter> firstLettersOfQueues() {
    List<InFlightDeadLetter> heads = new ArrayList<>(lettersWithoutKey);
    lettersByKey.values().forEach(line -> heads.add(line.getFirst()));
    return heads;
  }

  List<InFlightDeadLetter> all() {
    List<InFlightDeadLetter> all = new ArrayList<>(lettersWithoutKey);
    lettersByKey.values().forEach(all::addAll);
    return all;
  }
}
