// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.engine.OncePerMinute;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says why a subscription cannot read, by the most specific cause that is known. Times are those of
 * {@code System.nanoTime}. Confined to the polling thread.
 */
final class ReadFailures {
  private static final Logger LOG = LoggerFactory.getLogger(ReadFailures.class);

  /** Joining may take this long before it is reported: a rebalance waits for all members. */
  static final long JOINING_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** If records have arrived within this time, a request without an answer was only slow. */
  private static final long ARRIVING_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The most causes that one description of a read failure lists. */
  private static final int MOST_CAUSES = 3;

  private final TopicWatch watch;
  private final StartPositions positions;
  private final FailedPolls polls;
  private final SilentLanes silent;
  private final String who;
  private final OncePerMinute warnings = new OncePerMinute();
  private boolean joined = true;
  private long joiningSince;
  private boolean arrived;
  private long arrivedAt;

  /**
   * Collects the causes of read failures from these sources.
   *
   * @param who topic and group, for the log
   */
  ReadFailures(
      TopicWatch watch,
      StartPositions positions,
      FailedPolls polls,
      SilentLanes silent,
      String who) {
    this.watch = watch;
    this.positions = positions;
    this.polls = polls;
    this.silent = silent;
    this.who = who;
  }

  /** The client is not a member of the group from now on. */
  void joining(long now) {
    joined = false;
    joiningSince = now;
  }

  /** The client has an assignment, which may be empty. */
  void joined() {
    joined = true;
  }

  /** Records that a lane's position has advanced, which shows that reading works. */
  void advanced(int lane, long now) {
    polls.advanced(lane);
    arrived = true;
    arrivedAt = now;
  }

  /**
   * What was seen, on which lanes, and what to do; empty if reading works.
   *
   * @param read the positions of the lanes that the client fetches at present
   */
  Optional<String> describe(Map<Integer, Long> read, long now) {
    Optional<String> ofAll = ofAll(now);
    if (ofAll.isPresent()) {
      return ofAll;
    }
    Map<Integer, Long> wanted = new HashMap<>(read);
    positions.waiting().forEach(lane -> wanted.put(lane, SilentLanes.UNKNOWN));
    Map<Integer, String> hidden = silent.check(wanted, now);
    if (!hidden.isEmpty() && warnings.allows("lanes")) {
      LOG.warn("Cannot read {}, {}", who, text(hidden));
    }
    Map<Integer, String> lanes = new HashMap<>(positions.failures());
    lanes.putAll(hidden);
    lanes.putAll(polls.ofLanes(now, read::containsKey));
    return lanes.isEmpty() ? Optional.empty() : Optional.of(text(lanes));
  }

  private Optional<String> ofAll(long now) {
    boolean arriving = arrived && now - arrivedAt < ARRIVING_NANOS;
    return watch.failure().filter(why -> !arriving).or(() -> polls.ofAll(now)).or(() -> group(now));
  }

  private Optional<String> group(long now) {
    return joined || now - joiningSince < JOINING_NANOS
        ? Optional.empty()
        : Optional.of(
            "this member has not joined its group. A rebalance waits for a member that has crashed"
                + " (session.timeout.ms) or does not poll; otherwise check the group's coordinator"
                + " and the topic __consumer_offsets");
  }

  private static String text(Map<Integer, String> lanes) {
    Map<String, List<Integer>> byCause = new LinkedHashMap<>();
    new TreeMap<>(lanes)
        .forEach((lane, why) -> byCause.computeIfAbsent(why, any -> new ArrayList<>()).add(lane));
    List<String> parts = new ArrayList<>();
    List<Integer> others = new ArrayList<>();
    byCause.forEach(
        (why, some) -> {
          if (parts.size() < MOST_CAUSES) {
            parts.add(named(some) + ": " + why);
          } else {
            others.addAll(some);
          }
        });
    if (!others.isEmpty()) {
      parts.add(named(others) + " cannot be read either");
    }
    return String.join("; ", parts);
  }

  private static String named(List<Integer> lanes) {
    return lanes.stream()
        .sorted()
        .map(String::valueOf)
        .collect(Collectors.joining(", ", lanes.size() == 1 ? "lane " : "lanes ", ""));
  }
}
