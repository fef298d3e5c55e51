// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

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
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The messages of a lane that a relay knows: which may be sent, which are confirmed and to be
 * deleted, and which are to be parked. One message of a key is in flight at a time, and after a
 * failure later ones wait. Pure: times are nanoseconds of one steady clock.
 */
final class LaneQueue {
  /** The most messages of a lane in flight: 256. */
  static final int MAX_IN_FLIGHT = 256;

  private final Map<Long, Place> known = new HashMap<>();
  private final Map<Object, Line> lines = new HashMap<>();
  private final Deque<Line> ready = new ArrayDeque<>();
  private final Set<Line> held = new LinkedHashSet<>();
  private final Set<Long> confirmed = new LinkedHashSet<>();
  private final Set<Long> finishing = new HashSet<>();

  /** The message ids of confirmed and finishing rows. */
  private final Map<Long, String> undeleted = new HashMap<>();

  private final RecentlyDeleted recentlyDeleted = new RecentlyDeleted();
  private final List<Refused> refused = new ArrayList<>();
  private int inFlight;
  private long bytes;

  /** A message that the broker refused. */
  record Refused(OutboxRow row, String reason) {}

  private record Place(OutboxRow row, Line line) {}

  private record Deleted(long id, String messageId) {}

  /** The messages of one key. */
  private static final class Line {
    final Object name;
    final TreeMap<Long, OutboxRow> waiting = new TreeMap<>();
    @Nullable OutboxRow current;
    boolean stopped;
    long notBefore;

    Line(Object name) {
      this.name = name;
    }
  }

  /**
   * Adds rows that were read; known ones are ignored. After a restore of the store, a new row may
   * have the id of a known one: it and the later rows of its key are left for a later read.
   */
  void read(List<OutboxRow> rows) {
    Set<Object> deferred = new HashSet<>();
    for (OutboxRow row : rows) {
      String messageId = messageAt(row.id());
      if (messageId != null && !messageId.equals(row.messageId())) {
        deferred.add(row.line());
      }
      if (messageId != null || isGone(row) || deferred.contains(row.line())) {
        continue;
      }
      Line line = lines.computeIfAbsent(row.line(), Line::new);
      if (line.stopped) {
        continue; // it is parked in a moment
      }
      known.put(row.id(), new Place(row, line));
      bytes += row.size();
      line.waiting.put(row.id(), row);
      if (line.current == null && line.waiting.size() == 1) {
        ready.add(line);
      }
    }
  }

  /** The id of the message that is known under the id of a row. */
  private @Nullable String messageAt(long id) {
    Place place = known.get(id);
    return place == null ? undeleted.get(id) : place.row.messageId();
  }

  private boolean isGone(OutboxRow row) {
    return recentlyDeleted.contains(new Deleted(row.id(), row.messageId()))
        || recentlyDeleted.contains(row.line());
  }

  /** The next message to send, which then counts as in flight. */
  Optional<OutboxRow> next(long now) {
    held.removeIf(line -> dueAgain(line, now));
    Line line = inFlight < MAX_IN_FLIGHT ? ready.poll() : null;
    if (line == null) {
      return Optional.empty();
    }
    OutboxRow row = line.waiting.pollFirstEntry().getValue();
    line.current = row;
    inFlight++;
    return Optional.of(row);
  }

  private boolean dueAgain(Line line, long now) {
    boolean due = now - line.notBefore >= 0;
    if (due) {
      ready.add(line);
    }
    return due;
  }

  /** The message was confirmed. */
  void confirmed(long id) {
    Place place = ended(id);
    if (place != null) {
      forget(place);
      confirmed.add(id);
      undeleted.put(id, place.row.messageId());
      sendNext(place.line);
    }
  }

  /** The message failed and may be retried at this time; nothing of its key is sent before. */
  void failed(long id, long notBefore) {
    Place place = ended(id);
    if (place != null) {
      place.line.waiting.put(id, place.row);
      place.line.notBefore = notBefore;
      held.add(place.line);
    }
  }

  /** The number of the message was used before: it is retried now, and marked as sent again. */
  void numberUsed(long id, long now) {
    known.computeIfPresent(
        id,
        (same, place) ->
            new Place(
                new OutboxRow(id, place.row.number(), place.row.message(), true), place.line));
    failed(id, now);
  }

  /** Failed messages may be retried now. */
  void retryNow() {
    ready.addAll(held);
    held.clear();
  }

  /** The broker refused the message: nothing of its key is sent any more. */
  void refused(long id, String reason) {
    Place place = ended(id);
    if (place != null) {
      place.line.stopped = true;
      refused.add(new Refused(place.row, reason));
    }
  }

  /** Removes a message from those in flight. */
  private @Nullable Place ended(long id) {
    Place place = known.get(id);
    OutboxRow current = place == null ? null : place.line.current;
    if (place == null || current == null || current.id() != id) {
      return null;
    }
    place.line.current = null;
    inFlight--;
    return place;
  }

  private void forget(Place place) {
    known.remove(place.row.id());
    bytes -= place.row.size();
  }

  private void sendNext(Line line) {
    if (line.waiting.isEmpty()) {
      lines.remove(line.name);
    } else {
      ready.add(line);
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
      recentlyDeleted.add(new Deleted(id, Objects.requireNonNull(undeleted.remove(id))), reading);
    }
  }

  boolean isFinishing() {
    return !finishing.isEmpty();
  }

  /** All queries up to this one were processed. */
  void looked(long reading) {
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
    recentlyDeleted.add(one.row.line(), reading);
    Place place = known.get(one.row.id());
    if (place != null) {
      drop(place.line);
      forget(place);
    }
  }

  private void drop(Line line) {
    for (OutboxRow row : line.waiting.values()) {
      known.remove(row.id());
      bytes -= row.size();
    }
    lines.remove(line.name);
    ready.remove(line);
    held.remove(line);
  }

  /**
   * Another relay has taken over the lane: waiting messages are forgotten. Those in flight or
   * confirmed are kept, so that they are not sent a second time if the lane comes back.
   */
  void lost() {
    for (Line line : List.copyOf(lines.values())) {
      drop(line);
      OutboxRow current = line.current;
      line.waiting.clear();
      if (current != null) {
        lines.put(line.name, line);
      }
    }
    refused.forEach(one -> known.remove(one.row.id()));
    refused.clear();
    bytes = known.values().stream().mapToLong(place -> place.row.size()).sum();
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
