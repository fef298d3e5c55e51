// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog;

import io.bowline.backlog.engine.BufferedLane;
import io.bowline.engine.Internal;
import io.bowline.transport.Backlog;
import io.bowline.transport.Backlog.Quality;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * The backlog of a group as one of its members sees it: the broker's numbers at one moment,
 * together with what the member held in memory then. Immutable.
 *
 * @param messages how many messages the group has not acknowledged; empty if unknown
 * @param lanes the backlog by lane: every lane if the broker counts by lane, otherwise those of
 *     which the member holds messages; empty if nothing is known
 * @param quality how exact the number is; {@link Quality#UNKNOWN} if there is none
 * @param age the age of the oldest message, as far as it is known: since the broker stored it, if
 *     the broker reports that; otherwise by the ids of messages in the memory of this member, which
 *     says nothing about other lanes
 * @param held how many messages this member held in memory
 * @param at when the broker was asked; empty if it was not asked yet
 * @param trouble why nothing is known; empty if something is
 * @param heldBack why the broker does not deliver some of them now; empty if it does, or does not
 *     report it
 */
public record BacklogView(
    OptionalLong messages,
    Map<Integer, Lane> lanes,
    Quality quality,
    Optional<Duration> age,
    int held,
    Optional<Instant> at,
    String trouble,
    String heldBack) {

  /** Creates a view of a backlog of which the broker holds no messages back. */
  public BacklogView(
      OptionalLong messages,
      Map<Integer, Lane> lanes,
      Quality quality,
      Optional<Duration> age,
      int held,
      Optional<Instant> at,
      String trouble) {
    this(messages, lanes, quality, age, held, at, trouble, "");
  }

  /**
   * The backlog of one lane.
   *
   * @param messages how many messages the group has not acknowledged
   * @param quality how exact that is; if the broker does not count by lane, it is what this member
   *     holds, and so {@link Quality#AT_LEAST}
   * @param age the age of the oldest message in the memory of this member, if its id has a time
   * @param held how many of them this member held in memory
   */
  public record Lane(long messages, Quality quality, Optional<Duration> age, int held) {}

  /** Copies the lanes, sorted by their numbers. */
  public BacklogView {
    lanes = Collections.unmodifiableMap(new TreeMap<>(lanes));
  }

  /** An unknown backlog, with the reason. */
  public static BacklogView unknown(String trouble, int held, Optional<Instant> at) {
    return new BacklogView(
        OptionalLong.empty(), Map.of(), Quality.UNKNOWN, Optional.empty(), held, at, trouble);
  }

  /**
   * Combines the broker's numbers with the messages in memory at that time. If the broker does not
   * count messages that members hold, those of this member are added.
   *
   * @hidden
   */
  @Internal
  @SuppressWarnings("exports")
  public static BacklogView joined(Backlog reported, Map<Integer, BufferedLane> held, Instant now) {
    boolean leavesOut = reported.quality() == Quality.AT_LEAST;
    int all = held.values().stream().mapToInt(BufferedLane::messages).sum();
    Map<Integer, Lane> lanes = new TreeMap<>();
    reported
        .lanes()
        .forEach((lane, left) -> {
          BufferedLane ours = held.getOrDefault(lane, BufferedLane.NOTHING);
          long messages = leavesOut ? left + ours.messages() : left;
          lanes.put(lane, new Lane(messages, reported.quality(), ours.age(now), ours.messages()));
        });
    held.forEach(
        (lane, ours) -> lanes.computeIfAbsent(lane, _ -> laneFromBufferedMessages(ours, now)));
    return new BacklogView(
        OptionalLong.of(leavesOut ? reported.messages() + all : reported.messages()),
        lanes,
        reported.quality(),
        reported.age().or(() -> oldestBufferedAge(held, now)),
        all,
        Optional.of(now),
        "",
        reported.heldBack());
  }

  private static Lane laneFromBufferedMessages(BufferedLane bufferedLane, Instant now) {
    return new Lane(
        bufferedLane.messages(), Quality.AT_LEAST, bufferedLane.age(now), bufferedLane.messages());
  }

  private static Optional<Duration> oldestBufferedAge(
      Map<Integer, BufferedLane> held, Instant now) {
    return held.values().stream()
        .flatMap(lane -> lane.age(now).stream())
        .max(Comparator.naturalOrder());
  }

  /** Whether the size of the backlog is known. */
  public boolean isKnown() {
    return messages.isPresent();
  }
}
