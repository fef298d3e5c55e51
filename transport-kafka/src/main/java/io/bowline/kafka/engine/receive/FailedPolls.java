// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.engine.Backoff;
import io.bowline.engine.Causes;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.jspecify.annotations.Nullable;

/**
 * The exceptions of the client's polls that a subscription survives. The client throws that of one
 * partition in each poll and returns nothing of the others, so such a lane backs off between
 * attempts. If it does not name the partition, the lanes are read one at a time until it is thrown
 * again. Times are those of {@code System.nanoTime}. Pure; confined to the polling thread.
 */
final class FailedPolls {
  /** How long a lane is paused after its first failed poll. The pause doubles with each failure. */
  static final long FIRST_REST_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final Duration LONGEST_REST = Duration.ofSeconds(16);

  /** A failure that was not repeated for so long is over, although no record has arrived. */
  static final long OVER_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * How long each lane is read alone in the first search for a failing lane. The time doubles after
   * each search without a result.
   */
  static final long FIRST_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long LONGEST_TURN_NANOS = TimeUnit.SECONDS.toNanos(4);

  private static final Pattern CODEC = Pattern.compile("zstd|snappy|lz4", Pattern.CASE_INSENSITIVE);

  private static final class Failure {
    final String why;
    final boolean named;
    final Backoff rest = Backoff.doubling(Duration.ofNanos(FIRST_REST_NANOS), LONGEST_REST);

    /** The end of the lane's backoff, or the last time that the lane was seen paused. */
    long triedSince;

    Failure(String why, boolean named) {
      this.named = named;
      this.why = why;
    }
  }

  /**
   * Finds the partition in an exception's message, since the client's exceptions have no field for
   * it.
   */
  private final Pattern partition;

  private final Map<Integer, Failure> lanes = new HashMap<>();

  /** The last exception that named no lane. */
  private @Nullable Throwable general;

  /** The last error: it passes through the client, whose next exception may name its lane. */
  private @Nullable Throwable error;

  private long generalSince;
  private long generalAt;

  /** The lanes that are read one at a time to find the failing one. */
  private List<Integer> suspects = List.of();

  private long searchedSince;
  private long turn;
  private long nextTurn = FIRST_TURN_NANOS;

  FailedPolls(String topic) {
    partition = Pattern.compile(" " + Pattern.quote(topic) + "-(\\d{1,9})(?:[.= ]|$)");
  }

  /** The lane that the client could not read; empty if that is not known. */
  OptionalInt laneOf(Throwable seen, IntPredicate isRead) {
    OptionalInt named = named(seen);
    if (named.isPresent() || !isOfBatch(seen)) {
      return named;
    }
    int[] alone = suspects.stream().mapToInt(lane -> lane).filter(isRead).toArray();
    if (alone.length == 1) {
      return OptionalInt.of(alone[0]);
    }
    return lanes.entrySet().stream()
        .filter(lane -> !lane.getValue().named)
        .mapToInt(Map.Entry::getKey)
        .filter(isRead)
        .findAny();
  }

  private OptionalInt named(Throwable seen) {
    String message = String.valueOf(seen.getMessage());
    Matcher named = partition.matcher(message);
    return message.contains("fetch") && named.find()
        ? OptionalInt.of(Integer.parseInt(named.group(1)))
        : OptionalInt.empty();
  }

  /** Whether an exception was thrown for a batch of one lane, although it may name no lane. */
  static boolean isOfBatch(Throwable seen) {
    return seen instanceof Error || seen instanceof CorruptRecordException;
  }

  /** Begins to read these lanes one at a time, except those that are known to fail. */
  void search(List<Integer> among, long now) {
    suspects = among.stream().filter(lane -> !lanes.containsKey(lane)).toList();
    searchedSince = now;
    turn = nextTurn;
    nextTurn = Math.min(LONGEST_TURN_NANOS, 2 * turn);
  }

  /**
   * Records that a lane could not be read at this offset, and starts its backoff.
   *
   * @return what was seen and what to do
   */
  String failed(int lane, long offset, Throwable seen, long now) {
    if (suspects.contains(lane)) { // the search continues: a missing codec affects many lanes
      suspects = suspects.subList(suspects.indexOf(lane) + 1, suspects.size());
      searchedSince = now;
      nextTurn = FIRST_TURN_NANOS;
    }
    Throwable cause = error != null && seen.getCause() == null ? error : seen;
    error = null;
    general = null;
    // The first cause is kept: later attempts only find that a class could not be initialized.
    Failure failure =
        lanes.computeIfAbsent(
            lane, any -> new Failure(at(offset, cause), named(cause).isPresent()));
    failure.triedSince = now + failure.rest.failed(now);
    return failure.why;
  }

  /**
   * Records a failed poll whose exception names no lane.
   *
   * @return what was seen and what to do
   */
  String failed(Throwable seen, long now) {
    if (general == null || now - generalAt >= OVER_NANOS) {
      generalSince = now;
    }
    general = seen;
    error = seen instanceof Error ? seen : null;
    generalAt = now;
    return ofPoll(seen);
  }

  /** Whether a lane waits for its next attempt. */
  boolean rests(int lane, long now) {
    if (!suspects.isEmpty()) {
      long place = (now - searchedSince) / turn;
      if (place < suspects.size()) {
        return lane != suspects.get((int) place);
      }
      suspects = List.of();
    }
    Failure failure = lanes.isEmpty() ? null : lanes.get(lane);
    return failure != null && !failure.rest.isOver(now);
  }

  /** Clears a lane's failure after its position has advanced. */
  void advanced(int lane) {
    lanes.remove(lane);
    general = null;
  }

  /** Forgets the failures of lanes that were revoked or get another position. */
  void drop(Set<Integer> gone) {
    lanes.keySet().removeAll(gone);
  }

  /** Why polls fail for all lanes. A single exception does not count. */
  Optional<String> ofAll(long now) {
    return general != null
            && generalAt - generalSince >= FIRST_REST_NANOS
            && now - generalAt < Math.min(OVER_NANOS, 2 * (generalAt - generalSince))
        ? Optional.of(ofPoll(general))
        : Optional.empty();
  }

  /**
   * Why single lanes fail.
   *
   * @param isRead whether the client fetches a lane at present
   */
  Map<Integer, String> ofLanes(long now, IntPredicate isRead) {
    Map<Integer, String> reasons = new HashMap<>();
    lanes.forEach(
        (lane, failure) -> {
          if (!isRead.test(lane)) {
            failure.triedSince = now;
          }
          if (now - failure.triedSince < OVER_NANOS) {
            reasons.put(lane, failure.why);
          }
        });
    lanes.keySet().retainAll(reasons.keySet());
    return reasons;
  }

  private static String ofPoll(Throwable seen) {
    return "polls of the client fail: " + explained(seen, "See the client's log");
  }

  private static String at(long offset, Throwable seen) {
    return "reading from offset %d fails: %s"
        .formatted(
            offset,
            explained(
                seen,
                "If the batch is damaged, move the partition's leader to an intact replica, or stop"
                    + " the group and reset its offset past the batch, which loses its messages"));
  }

  /** Whether the library of a compression codec cannot be loaded. */
  static boolean isOfCodec(Throwable seen) {
    return Causes.include(seen, Error.class) && CODEC.matcher(Causes.root(seen).toString()).find();
  }

  private static String explained(Throwable seen, String otherwise) {
    String root = Causes.root(seen).toString();
    return root.strip().replaceAll("\\s+", " ").replaceFirst("\\.$", "")
        + ". "
        + (isOfCodec(seen)
            ? "This process cannot load the library of the batch's compression codec. Keep its jar"
                + " on the class path, set java.io.tmpdir to a folder that is writable and allows"
                + " execution, and restart"
            : otherwise);
  }
}
