// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.OutboxRow;
import io.bowline.sequence.SequenceKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The messages of a lane that a relay knows: which may be sent, which are confirmed and to be
 * deleted, and which are to be parked. One run of a key is in flight at a time, which is a single
 * message unless its destination admits more. After a failure, all unconfirmed messages of the run
 * wait again. Destinations take turns. Times are nanoseconds of one steady clock. Not thread-safe.
 */
final class LaneQueue {
  /** The most keys of a lane in flight, apart from overdue ones: 256. */
  static final int MAX_IN_FLIGHT = 256;

  /** The most messages of a run: 500. */
  static final int LONGEST_RUN = 500;

  /** Fewer rows of a key than 3 go one at a time, since runs may need another connection. */
  private static final int FEWEST_FOR_RUNS = 3;

  /** A run ends once its bodies have 256 KiB. */
  private static final long RUN_BYTES = 256 << 10;

  /** The most keys of a stalled destination whose first message is kept, to probe it. */
  private static final int PROBES = 4;

  private final Function<OutboxRow, Destination> destinations;
  private final Map<Long, Place> known = new HashMap<>();
  private final Map<Object, Line> lines = new HashMap<>();

  /** The keys that may send, by their destinations, the next one first. */
  private final Map<Destination, Deque<Line>> ready = new LinkedHashMap<>();

  private final Set<Line> held = new LinkedHashSet<>();
  private final Set<Long> confirmed = new LinkedHashSet<>();
  private final Set<Long> finishing = new HashSet<>();

  /** The message ids of confirmed and finishing rows. */
  private final Map<Long, String> undeleted = new HashMap<>();

  private final RecentlyDeleted recentlyDeleted = new RecentlyDeleted();
  private final List<Refused> refused = new ArrayList<>();

  /** Evicted rows whose numbers the producer has seen. */
  private final Set<Identity> evictedAgain = new HashSet<>();

  /** The keys in flight. */
  private int inFlight;

  /** Keys in flight that the producer holds for long. Its window limits their number. */
  private int overdue;

  private long bytes;

  /**
   * What does not move.
   *
   * @param groups by destination, and by {@link Rows#line}
   * @param rows how many of their rows are in memory
   */
  record Stalls(Map<Object, Stall> groups, int rows, long bytes) {}

  /** The rows that an eviction left in memory. */
  record Kept(int rows, long bytes) {}

  /** Keys with many rows in memory, and the number of all other rows there. */
  record Busy(Set<SequenceKey> keys, int otherRows) {}

  /** A message that the broker refused. */
  record Refused(OutboxRow row, String reason) {}

  private record Place(OutboxRow row, Line line) {}

  private record Identity(long id, String messageId) {}

  /** The messages of one key. */
  private static final class Line {
    final Object name;
    final TreeMap<Long, OutboxRow> waiting = new TreeMap<>();

    /** The unconfirmed rows of the run in flight. Failed ones stay until all have their results. */
    final TreeMap<Long, OutboxRow> run = new TreeMap<>();

    int unanswered;

    /** It is 1 after a failure, and doubles with each run that is confirmed. */
    int longestRun = LONGEST_RUN;

    boolean stopped;
    long notBefore;
    Destination destination;

    /** Whether its first message was sent, and since when it waits. */
    boolean tried;

    long since;
    boolean overdue;
    boolean stalled;
    int failures;
    @Nullable String cause;

    Line(Object name, Destination destination) {
      this.name = name;
      this.destination = destination;
    }

    OutboxRow first() {
      return (run.isEmpty() ? waiting : run).firstEntry().getValue();
    }

    int rows() {
      return waiting.size() + run.size();
    }

    long bytes() {
      long all = 0;
      for (OutboxRow row : run.values()) {
        all += Rows.size(row);
      }
      for (OutboxRow row : waiting.values()) {
        all += Rows.size(row);
      }
      return all;
    }
  }

  LaneQueue(Function<OutboxRow, Destination> destinations) {
    this.destinations = destinations;
  }

  /**
   * Adds rows that were read; known ones are ignored. After a restore of the store, a new row may
   * have the id of a known one: it and the later rows of its key are left for a later read.
   */
  void read(List<OutboxRow> rows) {
    Set<Object> deferred = new HashSet<>();
    for (OutboxRow read : rows) {
      OutboxRow row = wasEvictedAfterAnAttempt(read) ? Rows.sentBefore(read) : read;
      String messageId = messageAt(row.id());
      if (messageId != null && !messageId.equals(Rows.messageId(row))) {
        deferred.add(Rows.line(row));
      }
      if (messageId != null || isGone(row) || deferred.contains(Rows.line(row))) {
        continue;
      }
      Line line =
          lines.computeIfAbsent(Rows.line(row), name -> new Line(name, destinations.apply(row)));
      if (line.stopped) {
        continue; // it is parked in a moment
      }
      known.put(row.id(), new Place(row, line));
      bytes += Rows.size(row);
      line.waiting.put(row.id(), row);
      if (line.run.isEmpty() && line.waiting.size() == 1) {
        ready(line);
      }
    }
  }

  private boolean wasEvictedAfterAnAttempt(OutboxRow row) {
    return !evictedAgain.isEmpty()
        && evictedAgain.remove(new Identity(row.id(), Rows.messageId(row)));
  }

  private void ready(Line line) {
    ready.computeIfAbsent(line.destination, first -> new ArrayDeque<>(2)).add(line);
  }

  /** Whether a row is unconfirmed and in memory. */
  boolean knows(long id) {
    return known.containsKey(id);
  }

  /** The ids of the messages of all rows that it knows and that are not deleted yet, by row. */
  Map<Long, String> messageIds() {
    Map<Long, String> all = new HashMap<>(undeleted);
    known.forEach((id, place) -> all.put(id, Rows.messageId(place.row)));
    return all;
  }

  /** Whether the store has assigned the id of a known row again, as after a restore. */
  boolean knowsAnotherUnderIdOf(OutboxRow row) {
    String messageId = messageAt(row.id());
    return messageId != null && !messageId.equals(Rows.messageId(row));
  }

  /** The destinations whose topics have to be looked up. */
  List<Destination> unknownDestinations() {
    List<Destination> unknown = List.of();
    for (Destination destination : ready.keySet()) {
      if (!destination.isLookedUp()) {
        unknown = unknown.isEmpty() ? new ArrayList<>() : unknown;
        unknown.add(destination);
      }
    }
    return unknown;
  }

  /** A topic was looked up: its keys get their destinations. */
  void lookedUp() {
    for (Destination unknown : unknownDestinations()) {
      for (Line line : Objects.requireNonNull(ready.remove(unknown))) {
        line.destination = destinations.apply(line.first());
        ready(line);
      }
    }
  }

  /** The id of the message that is known under the id of a row. */
  private @Nullable String messageAt(long id) {
    Place place = known.get(id);
    return place == null ? undeleted.get(id) : Rows.messageId(place.row);
  }

  private boolean isGone(OutboxRow row) {
    return recentlyDeleted.contains(new Identity(row.id(), Rows.messageId(row)))
        || recentlyDeleted.contains(Rows.line(row));
  }

  /** The next run to send, or none. It then counts as in flight, here and at its destination. */
  List<OutboxRow> next(long now) {
    held.removeIf(line -> dueAgain(line, now));
    Line line = inFlight - overdue < MAX_IN_FLIGHT ? admitted(now) : null;
    if (line == null) {
      return List.of();
    }
    OutboxRow last;
    long size = 0;
    do {
      last = line.waiting.pollFirstEntry().getValue();
      line.run.put(last.id(), last);
      size += Rows.size(last);
    } while (size < RUN_BYTES && extendsRun(line, last));
    line.unanswered = line.run.size();
    line.notBefore = now;
    line.since = line.tried ? line.since : now;
    line.tried = true;
    inFlight++;
    return List.copyOf(line.run.values());
  }

  /** A row with an old number goes alone, since the producer orders its retries by number. */
  private static boolean extendsRun(Line line, OutboxRow last) {
    return !line.waiting.isEmpty()
        && line.rows() >= FEWEST_FOR_RUNS
        && line.run.size() < line.longestRun
        && !last.again()
        && !line.waiting.firstEntry().getValue().again()
        && line.destination.admitAfter(Rows.sizeWithHeaders(last));
  }

  private @Nullable Line admitted(long now) {
    Destination next = admitting(now);
    if (next == null) {
      return null;
    }
    Deque<Line> keys = Objects.requireNonNull(ready.remove(next));
    Line line = keys.remove();
    if (!keys.isEmpty()) {
      ready.put(next, keys);
    }
    return line;
  }

  private @Nullable Destination admitting(long now) {
    for (Map.Entry<Destination, Deque<Line>> next : ready.entrySet()) {
      Destination destination = next.getKey();
      if (destination.isLookedUp() && destination.admit(next.getValue().element().name, now)) {
        return destination;
      }
    }
    return null;
  }

  /** The destination of a message in flight. */
  Destination destination(long id) {
    return Objects.requireNonNull(known.get(id)).line.destination;
  }

  private boolean dueAgain(Line line, long now) {
    boolean due = now - line.notBefore >= 0;
    if (due) {
      ready(line);
    }
    return due;
  }

  /** The message was confirmed. */
  void confirmed(long id) {
    Place place = answered(id);
    if (place != null) {
      place.line.run.remove(id);
      forget(place);
      confirmed.add(id);
      undeleted.put(id, Rows.messageId(place.row));
      endRunIfAnswered(place.line);
    }
  }

  /**
   * The message failed: it is retried after the back-off of its key.
   *
   * @param numberTaken whether the producer has seen its number, and would refuse it as used
   */
  void failed(long id, String cause, boolean numberTaken, long now) {
    Place place = known.get(id);
    if (place != null) {
      Line line = place.line;
      line.cause = cause;
      line.failures = Math.min(line.failures, Integer.MAX_VALUE - 1) + 1;
      if (numberTaken) {
        known.put(id, new Place(Rows.sentBefore(place.row), line));
      }
      failed(id, now + line.destination.backOff(line.failures));
    }
  }

  /** The message failed and may be retried at this time; nothing of its key is sent before. */
  void failed(long id, long notBefore) {
    Place place = answered(id);
    if (place != null) {
      Line line = place.line;
      line.run.put(id, place.row);
      line.notBefore = notBefore - line.notBefore > 0 ? notBefore : line.notBefore;
      endRunIfAnswered(line);
    }
  }

  /** The number of the message was used before: it is retried now, and marked as sent again. */
  void numberUsed(long id, long now) {
    known.computeIfPresent(id, (same, place) -> new Place(Rows.sentBefore(place.row), place.line));
    failed(id, now);
  }

  /** Failed messages may be retried now. */
  void retryNow() {
    held.forEach(this::ready);
    held.clear();
  }

  /** The broker refused a message that was sent alone: nothing of its key is sent any more. */
  void refused(long id, String reason) {
    Place place = answered(id);
    if (place != null) {
      place.line.run.clear();
      place.line.stopped = true;
      refused.add(new Refused(place.row, reason));
    }
  }

  /**
   * Counts the result of a message; with the last one of its run, the key is no longer in flight.
   */
  private @Nullable Place answered(long id) {
    Place place = known.get(id);
    if (place == null || !place.line.run.containsKey(id)) {
      return null;
    }
    if (--place.line.unanswered == 0) {
      overdue -= place.line.overdue ? 1 : 0;
      place.line.overdue = false;
      inFlight--;
    }
    return place;
  }

  private void endRunIfAnswered(Line line) {
    if (line.run.isEmpty()) {
      line.longestRun = Math.min(LONGEST_RUN, 2 * line.longestRun);
      sendNext(line);
    } else if (line.unanswered == 0) {
      line.longestRun = 1;
      line.waiting.putAll(line.run);
      line.run.clear();
      held.add(line);
    }
  }

  private void forget(Place place) {
    known.remove(place.row.id());
    bytes -= Rows.size(place.row);
  }

  private void sendNext(Line line) {
    if (line.waiting.isEmpty()) {
      lines.remove(line.name);
    } else {
      line.tried = false;
      line.stalled = false;
      line.failures = 0;
      line.cause = null;
      ready(line);
    }
  }

  /** Finds what does not move. Overdue messages then leave their places in flight to others. */
  Stalls stalls(long now) {
    Map<Destination, Boolean> paused = new HashMap<>();
    Map<Object, Stall> groups = new HashMap<>();
    int rows = 0;
    long size = 0;
    for (Line line : lines.values()) {
      if (line.stopped) {
        continue;
      }
      Destination destination = line.destination;
      boolean whole = paused.computeIfAbsent(destination, one -> one.isStalled(now));
      if (whole) {
        groups.computeIfAbsent(destination, first -> destination.stall());
      }
      note(line, whole, now);
      if (line.stalled) {
        groups.put(
            line.name,
            new Stall(destination, Rows.messageId(line.first()), line.since, line.cause));
      }
      if (whole || line.stalled) {
        rows += line.rows();
        size += line.bytes();
      }
    }
    return new Stalls(groups, rows, size);
  }

  /** A message that has not reached the producer waits for room, which is no fault of its key. */
  private void note(Line line, boolean paused, long now) {
    if (!line.tried || now - line.since <= Destination.STALLED_AFTER) {
      return;
    }
    boolean unanswered = !line.run.isEmpty() && (paused || !line.destination.handOvers().isBusy());
    if (unanswered && !line.overdue) {
      line.overdue = true;
      overdue++;
    }
    line.stalled |= !paused && (unanswered || line.cause != null);
  }

  /** The keys with so many rows in memory that they need no more for now. */
  Busy busy() {
    Set<SequenceKey> keys = new LinkedHashSet<>();
    int others = size();
    for (Line line : lines.values()) {
      if (line.name instanceof SequenceKey key
          && line.rows() > 1
          && ReadPacing.areMany(line.rows(), line.bytes())) {
        keys.add(key);
        others -= line.rows();
      }
    }
    return new Busy(keys, others);
  }

  /** Whether the producer holds a message for long. */
  boolean hasOverdue() {
    return overdue > 0;
  }

  /**
   * Forgets the waiting rows of these destinations and keys, except the first one of a key and a
   * few to probe a destination.
   *
   * @param evicted receives the group and the id of each
   */
  Kept evict(Set<Object> groups, ObjLongConsumer<Object> evicted) {
    Map<Destination, Kept> probes = new HashMap<>();
    int rows = 0;
    long size = 0;
    for (Line line : List.copyOf(lines.values())) {
      boolean whole = groups.contains(line.destination);
      if (line.stopped || !(whole || groups.contains(line.name))) {
        continue;
      }
      boolean keepsFirst = line.run.isEmpty() && (!whole || isProbe(line, probes));
      while (line.waiting.size() > (keepsFirst ? 1 : 0)) {
        OutboxRow row = line.waiting.pollLastEntry().getValue();
        evict(row);
        evicted.accept(whole ? line.destination : line.name, row.id());
      }
      if (line.rows() == 0) {
        lines.remove(line.name);
      }
      rows += line.rows();
      size += line.bytes();
    }
    held.removeIf(line -> line.waiting.isEmpty());
    ready.values().forEach(keys -> keys.removeIf(line -> line.waiting.isEmpty()));
    ready.values().removeIf(Deque::isEmpty);
    return new Kept(rows, size);
  }

  private static boolean isProbe(Line line, Map<Destination, Kept> probes) {
    Kept before = probes.getOrDefault(line.destination, new Kept(0, 0));
    boolean kept = before.rows < PROBES && !ReadPacing.areMany(before.rows, before.bytes);
    if (kept) {
      probes.put(
          line.destination, new Kept(before.rows + 1, before.bytes + Rows.size(line.first())));
    }
    return kept;
  }

  private void evict(OutboxRow row) {
    known.remove(row.id());
    bytes -= Rows.size(row);
    if (row.again()) {
      evictedAgain.add(new Identity(row.id(), Rows.messageId(row)));
    }
  }

  /** Confirmed messages that are not deleted. */
  List<Long> confirmed() {
    return List.copyOf(confirmed);
  }

  /** The ids of confirmed messages, by the ids of their rows. */
  Map<Long, String> messageIds(List<Long> ids) {
    Map<Long, String> messages = new LinkedHashMap<>();
    ids.forEach(id -> messages.put(id, Objects.requireNonNull(undeleted.get(id))));
    return messages;
  }

  boolean hasConfirmed() {
    return !confirmed.isEmpty();
  }

  /** These messages are being deleted. */
  void finishing(Collection<Long> ids) {
    confirmed.removeAll(new HashSet<>(ids));
    finishing.addAll(ids);
  }

  /** These messages could not be deleted. */
  void notFinished(Collection<Long> ids) {
    finishing.removeAll(new HashSet<>(ids));
    confirmed.addAll(ids);
  }

  /**
   * These messages were deleted.
   *
   * @param reading the latest query that may still return them
   */
  void finished(Collection<Long> ids, long reading) {
    Set<Long> gone = new HashSet<>(ids);
    confirmed.removeAll(gone);
    finishing.removeAll(gone);
    for (long id : gone) {
      recentlyDeleted.add(new Identity(id, Objects.requireNonNull(undeleted.remove(id))), reading);
    }
  }

  boolean isFinishing() {
    return !finishing.isEmpty();
  }

  /** All queries up to this one were processed. */
  void queriesProcessed(long reading) {
    recentlyDeleted.forget(reading);
  }

  /** Messages to be parked. */
  List<Refused> refused() {
    return List.copyOf(refused);
  }

  /**
   * The message and its key are parked, and forgotten here.
   *
   * @param reading the latest query that may still return them
   */
  void parked(Refused one, long reading) {
    refused.remove(one);
    recentlyDeleted.add(Rows.line(one.row), reading);
    Place place = known.get(one.row.id());
    if (place != null) {
      drop(place.line);
      forget(place);
    }
  }

  private void drop(Line line) {
    for (OutboxRow row : line.waiting.values()) {
      known.remove(row.id());
      bytes -= Rows.size(row);
    }
    lines.remove(line.name);
    ready.computeIfPresent(
        line.destination, (same, keys) -> keys.remove(line) && keys.isEmpty() ? null : keys);
    held.remove(line);
  }

  /**
   * Another relay has taken over the lane: waiting messages are forgotten. Those in flight or
   * confirmed are kept, so that they are not sent a second time if the lane comes back.
   */
  void lost() {
    for (Line line : List.copyOf(lines.values())) {
      drop(line);

      line.waiting.clear();
      if (!line.run.isEmpty()) {
        lines.put(line.name, line);
      }
    }
    refused.forEach(one -> known.remove(one.row.id()));
    refused.clear();
    evictedAgain.clear();
    bytes = known.values().stream().mapToLong(place -> Rows.size(place.row)).sum();
  }

  /** The number of unconfirmed messages. */
  int size() {
    return known.size();
  }

  /**
   * The number of confirmed messages that are not deleted, and so are still returned by queries.
   */
  int unfinished() {
    return confirmed.size() + finishing.size();
  }

  /** The bytes of the bodies of unconfirmed messages. */
  long bytes() {
    return bytes;
  }

  int inFlight() {
    return inFlight;
  }
}
