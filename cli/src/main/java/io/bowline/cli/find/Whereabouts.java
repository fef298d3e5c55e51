// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.terminal.Exit;
import io.bowline.cli.terminal.Failures;
import io.bowline.cli.terminal.Unchecked;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.Plural;
import io.bowline.message.Received;
import io.bowline.message.engine.MessageIdentity;
import io.bowline.transport.Loss;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What {@code bowline find} looks for, what it has found, and where it has looked. */
final class Whereabouts {
  /** Where a message is, in the order in which it travels. */
  enum State {
    SCHEDULED,
    OUTBOX,
    OUTBOX_PARKED,
    /** The message is in the topic, and no group of that topic is known. */
    STORED,
    WAITING,
    ACKNOWLEDGED,
    RETRYING,
    RETRY_PARKED,
    DEAD_LETTER,
    REPLAYED,
    DISCARDED,
    REPLAYED_OR_DISCARDED,
    APPLIED
  }

  /**
   * A message in one place.
   *
   * @param group null before it has reached a group
   * @param at when it is due, if it is scheduled or retrying; otherwise when it came there
   */
  record Place(
      State state,
      String id,
      Optional<String> key,
      @Nullable String group,
      @Nullable Instant at,
      String location,
      String reason) {
    Place withKey(@Nullable String known) {
      return new Place(state, id, Optional.ofNullable(known), group, at, location, reason);
    }

    /** The message in a later state, which it entered at an unknown time. */
    Place withState(State later) {
      return new Place(later, id, key, group, null, location, reason);
    }
  }

  final String topic;
  final @Nullable String id;
  final @Nullable String key;

  /** The most messages that are kept of one topic or table. */
  final int limit;

  private final List<Place> places = new ArrayList<>();
  private final List<String> checkedParts = new ArrayList<>();
  private final List<Unchecked> uncheckedParts = new ArrayList<>();

  /** By message id: the ids under which a group with an {@code idHeader} would record it. */
  private final Map<String, Set<String>> headerIds = new LinkedHashMap<>();

  private int failureStatus = Exit.FINE;

  Whereabouts(String topic, @Nullable String id, @Nullable String key, int limit) {
    this.topic = topic;
    this.id = id;
    this.key = key;
    this.limit = limit;
  }

  boolean matches(Received message) {
    return (key == null || message.key().filter(key::equals).isPresent())
        && (id == null || message.id().equals(id));
  }

  void add(Place place) {
    if (place.state == State.APPLIED) {
      addApplied(place);
    } else {
      places.add(place);
    }
  }

  /** Adds the record of an inbox or dedupe store, for each message that has its id. */
  private void addApplied(Place record) {
    if (messageIds().contains(record.id)) {
      places.add(record);
    }
    headerIds.forEach(
        (message, ids) -> {
          if (ids.contains(record.id)) {
            String reason = "recorded as " + record.id;
            places.add(
                new Place(
                    record.state,
                    message,
                    record.key,
                    record.group,
                    record.at,
                    record.location,
                    reason));
          }
        });
  }

  /**
   * Returns the ids under which a group with an {@code idHeader} may have recorded a message. No
   * store names the header that its group uses, so each header is a candidate.
   */
  static Set<String> headerIds(Received message) {
    return message.headers().keySet().stream()
        .filter(header -> !header.startsWith("bowline"))
        .map(header -> new MessageIdentity(header).of(message))
        .filter(recorded -> !recorded.equals(message.id()))
        .collect(Collectors.toSet());
  }

  void addHeaderIds(String message, Set<String> ids) {
    headerIds.computeIfAbsent(message, first -> new HashSet<>()).addAll(ids);
  }

  /** Whether a message is searched for whose headers were not read. */
  boolean lacksHeaders() {
    return !headerIds.keySet().containsAll(messageIds());
  }

  /**
   * Runs one part of the search. If it fails, that is noted, so that the other parts still answer.
   *
   * @param part returns whether there was such a thing to search
   * @return whether it found the thing and searched it completely
   */
  boolean trySearchPart(String what, BooleanSupplier part) {
    try {
      boolean exists = part.getAsBoolean();
      if (exists) {
        checkedParts.add(what);
      }
      return exists;
    } catch (WrongUsage wrong) {
      throw wrong;
    } catch (RuntimeException failed) {
      recordFailure(what, failed);
      return false;
    }
  }

  void recordFailure(String what, RuntimeException failed) {
    Failures.logStackTrace(failed);
    recordUnchecked(what, failed.getMessage() == null ? failed.toString() : failed.getMessage());
    failureStatus = Math.max(failureStatus, Exit.of(failed));
  }

  /** Notes what could not be searched. */
  void recordUnchecked(String what, String why) {
    uncheckedParts.add(new Unchecked(what, why));
  }

  /** Notes messages that the broker removed before a group read them: any may be the wanted one. */
  void recordLoss(String where, String group, Loss loss) {
    recordUnchecked(
        "messages of group %s that were lost in lane %d of %s".formatted(group, loss.lane(), where),
        loss.detail());
  }

  /** Notes that there were more messages than the limit. */
  void recordLimitExceeded(String where, String kept) {
    recordUnchecked(
        where,
        "only the %s %s shown: raise --limit"
            .formatted(kept, Plural.of(limit, "message is", "messages are")));
  }

  /** The ids under which stores may have recorded the messages. */
  Set<String> candidateStoreIds() {
    Set<String> ids = new LinkedHashSet<>(messageIds());
    headerIds.values().forEach(ids::addAll);
    return ids;
  }

  /** The id that is searched for, or else those that were found so far. */
  private Set<String> messageIds() {
    Set<String> ids = new LinkedHashSet<>();
    places.forEach(place -> ids.add(place.id));
    return id == null ? ids : Set.of(id);
  }

  /** The places by message: first those that are in the topic, in its order. */
  List<Place> places() {
    Set<State> inTopic = Set.of(State.STORED, State.WAITING, State.ACKNOWLEDGED);
    Map<String, Integer> ranks = new LinkedHashMap<>();
    places.stream()
        .sorted(Comparator.comparing(place -> !inTopic.contains(place.state)))
        .forEach(place -> ranks.putIfAbsent(place.id, ranks.size()));
    Map<String, String> keys = new HashMap<>(); // inboxes do not record them
    places.forEach(place -> place.key.ifPresent(known -> keys.put(place.id, known)));
    return places.stream()
        .map(place -> place.state == State.APPLIED ? place.withKey(keys.get(place.id)) : place)
        .sorted(
            Comparator.comparing((Place place) -> ranks.getOrDefault(place.id, 0))
                .thenComparing(Place::group, Comparator.nullsFirst(Comparator.naturalOrder()))
                .thenComparing(Place::state))
        .toList();
  }

  List<String> checkedParts() {
    return checkedParts;
  }

  List<Unchecked> uncheckedParts() {
    return uncheckedParts;
  }

  int exitStatus() {
    return Math.max(failureStatus, Exit.of(uncheckedParts.isEmpty() && !places.isEmpty()));
  }
}
