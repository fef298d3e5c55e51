// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.terminal.CommandExceptionHandler;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.engine.Plural;
import io.bowline.message.Received;
import io.bowline.message.engine.DedupeIdResolver;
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
final class MessageSearchState {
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
   * One location at which a message was found, and its state there.
   *
   * @param group null before it has reached a group
   * @param at when it is due, if it is scheduled or retrying; otherwise when it came there
   */
  record MessageLocation(
      State state,
      String id,
      Optional<String> key,
      @Nullable String group,
      @Nullable Instant at,
      String location,
      String reason) {
    MessageLocation withKey(@Nullable String messageKey) {
      return new MessageLocation(
          state, id, Optional.ofNullable(messageKey), group, at, location, reason);
    }

    /** Returns this location with a later state, which the message entered at an unknown time. */
    MessageLocation withState(State newState) {
      return new MessageLocation(newState, id, key, group, null, location, reason);
    }
  }

  final String searchedTopic;
  final @Nullable String searchedId;
  final @Nullable String searchedKey;

  /** The most matching messages that are kept from one topic or table. */
  final int maxMatchesPerLocation;

  private final List<MessageLocation> foundLocations = new ArrayList<>();
  private final List<String> checkedParts = new ArrayList<>();
  private final List<SkippedCheck> uncheckedParts = new ArrayList<>();

  /** By message id: the ids under which a group with an {@code idHeader} would record it. */
  private final Map<String, Set<String>> headerIdsByMessageId = new LinkedHashMap<>();

  private int failureExitStatus = ExitStatus.OK;

  MessageSearchState(
      String searchedTopic,
      @Nullable String searchedId,
      @Nullable String searchedKey,
      int maxMatchesPerLocation) {
    this.searchedTopic = searchedTopic;
    this.searchedId = searchedId;
    this.searchedKey = searchedKey;
    this.maxMatchesPerLocation = maxMatchesPerLocation;
  }

  boolean matches(Received message) {
    return (searchedKey == null || message.key().filter(searchedKey::equals).isPresent())
        && (searchedId == null || message.id().equals(searchedId));
  }

  void add(MessageLocation place) {
    if (place.state == State.APPLIED) {
      addProcessedRecord(place);
    } else {
      foundLocations.add(place);
    }
  }

  /** Adds the record of an inbox or dedupe store, for each message that has its id. */
  private void addProcessedRecord(MessageLocation record) {
    if (messageIds().contains(record.id)) {
      foundLocations.add(record);
    }
    headerIdsByMessageId.forEach(
        (message, ids) -> {
          if (ids.contains(record.id)) {
            String reason = "recorded as " + record.id;
            foundLocations.add(
                new MessageLocation(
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
  static Set<String> candidateIdsFromHeaders(Received message) {
    return message.headers().keySet().stream()
        .filter(header -> !header.startsWith("bowline"))
        .map(header -> new DedupeIdResolver(header).dedupeIdOf(message))
        .filter(recorded -> !recorded.equals(message.id()))
        .collect(Collectors.toSet());
  }

  void addHeaderIds(String messageId, Set<String> ids) {
    headerIdsByMessageId.computeIfAbsent(messageId, first -> new HashSet<>()).addAll(ids);
  }

  /**
   * Whether the headers of any wanted message were not read, so that the id under which a store
   * recorded it may be unknown.
   */
  boolean hasMessageWithUnreadHeaders() {
    return !headerIdsByMessageId.keySet().containsAll(messageIds());
  }

  /**
   * Runs one part of the search. If it fails, that is noted, so that the other parts still answer.
   *
   * @param search returns whether there was such a thing to search
   * @return whether it found the thing and searched it completely
   */
  boolean trySearchPart(String partName, BooleanSupplier search) {
    try {
      boolean exists = search.getAsBoolean();
      if (exists) {
        checkedParts.add(partName);
      }
      return exists;
    } catch (WrongUsage wrong) {
      throw wrong;
    } catch (RuntimeException failed) {
      recordFailure(partName, failed);
      return false;
    }
  }

  void recordFailure(String partName, RuntimeException failed) {
    CommandExceptionHandler.logStackTrace(failed);
    recordUnchecked(
        partName, failed.getMessage() == null ? failed.toString() : failed.getMessage());
    failureExitStatus = Math.max(failureExitStatus, ExitStatus.of(failed));
  }

  /** Notes what could not be searched. */
  void recordUnchecked(String partName, String reason) {
    uncheckedParts.add(new SkippedCheck(partName, reason));
  }

  /** Notes messages that the broker removed before a group read them: any may be the wanted one. */
  void recordLoss(String topicName, String group, Loss loss) {
    recordUnchecked(
        "messages of group %s that were lost in lane %d of %s"
            .formatted(group, loss.lane(), topicName),
        loss.detail());
  }

  /** Notes that there were more messages than the limit. */
  void recordLimitExceeded(String partName, String firstOrNewest) {
    recordUnchecked(
        partName,
        "only the %s %s shown: raise --limit"
            .formatted(
                firstOrNewest, Plural.of(maxMatchesPerLocation, "message is", "messages are")));
  }

  /** The ids under which stores may have recorded the messages. */
  Set<String> idsToLookUpInStores() {
    Set<String> ids = new LinkedHashSet<>(messageIds());
    headerIdsByMessageId.values().forEach(ids::addAll);
    return ids;
  }

  /**
   * Returns the message id that is searched for, or in a search by key the ids that were found so
   * far.
   */
  private Set<String> messageIds() {
    Set<String> ids = new LinkedHashSet<>();
    foundLocations.forEach(place -> ids.add(place.id));
    return searchedId == null ? ids : Set.of(searchedId);
  }

  /**
   * Returns where each message was found, grouped by message. Messages that are in the topic come
   * first, in the topic's order.
   */
  List<MessageLocation> sortedLocations() {
    Set<State> inTopic = Set.of(State.STORED, State.WAITING, State.ACKNOWLEDGED);
    Map<String, Integer> ranks = new LinkedHashMap<>();
    foundLocations.stream()
        .sorted(Comparator.comparing(place -> !inTopic.contains(place.state)))
        .forEach(place -> ranks.putIfAbsent(place.id, ranks.size()));
    Map<String, String> keys = new HashMap<>(); // Inboxes do not record the keys.
    foundLocations.forEach(place -> place.key.ifPresent(known -> keys.put(place.id, known)));
    return foundLocations.stream()
        .map(place -> place.state == State.APPLIED ? place.withKey(keys.get(place.id)) : place)
        .sorted(
            Comparator.comparing((MessageLocation place) -> ranks.getOrDefault(place.id, 0))
                .thenComparing(
                    MessageLocation::group, Comparator.nullsFirst(Comparator.naturalOrder()))
                .thenComparing(MessageLocation::state))
        .toList();
  }

  List<String> checkedParts() {
    return checkedParts;
  }

  List<SkippedCheck> uncheckedParts() {
    return uncheckedParts;
  }

  int exitStatus() {
    return Math.max(
        failureExitStatus, ExitStatus.of(uncheckedParts.isEmpty() && !foundLocations.isEmpty()));
  }
}
