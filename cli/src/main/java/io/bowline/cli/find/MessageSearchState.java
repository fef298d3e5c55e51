// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.terminal.CommandExceptionHandler;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.BodyText;
import io.bowline.engine.BodySearchText;
import io.bowline.engine.Plural;
import io.bowline.message.Received;
import io.bowline.message.engine.DeadLetterHeaderReader;
import io.bowline.message.engine.DedupeIdResolver;
import io.bowline.transport.Loss;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What a search of one topic looks for, what it has found, and where it has looked. */
public final class MessageSearchState {
  /** Where a message is, in the order in which it travels. */
  public enum State {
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
  public record MessageLocation(
      State state,
      String id,
      Optional<String> key,
      @Nullable String group,
      @Nullable Instant at,
      String location,
      String reason,
      Details details) {
    MessageLocation withKey(@Nullable String messageKey) {
      return new MessageLocation(
          state, id, Optional.ofNullable(messageKey), group, at, location, reason, details);
    }

    /** Returns this location with a later state, which the message entered at an unknown time. */
    MessageLocation withState(State newState) {
      return new MessageLocation(newState, id, key, group, null, location, reason, details);
    }
  }

  /**
   * What is known of a location besides its row in the table of {@code bowline find}.
   *
   * @param since when the message came there, if that is known
   * @param replays how often this copy had been replayed; 0 in a store, which does not record it
   * @param body null unless bodies were asked for, and this place stores one
   * @param store the index of the store; -1 at the broker
   * @param outbox the name of the outbox; empty elsewhere
   * @param keyToken the token of the key in that outbox
   */
  public record Details(
      @Nullable Instant since,
      int replays,
      @Nullable BodyText body,
      int store,
      String outbox,
      String keyToken) {}

  /** How well a message fits the search, the worst first. */
  enum Fit {
    NONE,
    /** The text is in its body. */
    TEXT,
    /** It is a copy of a message that was found in another place. */
    FOUND_ELSEWHERE,
    /** It has the id or the key. */
    EXACT
  }

  /** The reason for a part that was not searched because the operator ended the search. */
  public static final String CANCELLED = "the search was cancelled";

  final SearchRequest request;
  final SearchControl control;
  private final @Nullable BodySearchText searchedText;

  /** Set as soon as the broker is connected. */
  NameSpellings spellings = NameSpellings.EXACT;

  /** The ids of the messages found so far. Their copies match even if a correction changed them. */
  private final Set<String> followedIds = new HashSet<>();

  private final List<MessageLocation> foundLocations = new ArrayList<>();
  private final List<String> checkedParts = new ArrayList<>();
  private final List<SkippedCheck> uncheckedParts = new ArrayList<>();

  /** By message id: the ids under which a group with an {@code idHeader} would record it. */
  private final Map<String, Set<String>> headerIdsByMessageId = new LinkedHashMap<>();

  private final Set<SearchControl.Bound> reachedBounds = EnumSet.noneOf(SearchControl.Bound.class);
  private int failureExitStatus = ExitStatus.OK;

  MessageSearchState(SearchRequest request, SearchControl control) {
    this.request = request;
    this.control = control;
    String text = request.criteria().text();
    this.searchedText = text == null ? null : new BodySearchText(text);
  }

  /** The names under which stores may know the topic. */
  List<String> topicNamesInStores() {
    return spellings.inStores(List.of(request.topic()));
  }

  Fit fit(Received message) {
    SearchRequest.Criteria wanted = request.criteria();
    boolean hasKey = wanted.key() == null || message.key().equals(Optional.of(wanted.key()));
    if (!hasKey && !wanted.anyOf()) {
      return Fit.NONE;
    }
    boolean hasId = wanted.id() == null || message.id().equals(wanted.id());
    if (wanted.anyOf() ? hasKey || hasId : hasId && searchedText == null) {
      return Fit.EXACT;
    }
    if (!hasId && !wanted.anyOf()) {
      return Fit.NONE;
    }
    if (!followedIds.isEmpty() && followedIds.contains(message.id())) {
      return Fit.FOUND_ELSEWHERE;
    }
    return hasText(message) ? Fit.TEXT : Fit.NONE;
  }

  /** Whether the body has the text that is searched for; true if there is none. */
  boolean hasText(Received message) {
    return searchedText == null || searchedText.isIn(message.body());
  }

  /** Lets later places match the copies of a message by its id. */
  void follow(String messageId) {
    followedIds.add(messageId);
  }

  /** Returns the part of a body that is kept; null if no bodies are wanted. */
  @Nullable BodyText shorten(byte[] body) {
    return request.bodyBytes().isEmpty() ? null : BodyText.of(body, request.bodyBytes().getAsInt());
  }

  /** Describes a message at the broker. */
  Details detailsOf(Received message, Optional<Instant> since) {
    return new Details(
        since.orElse(null),
        DeadLetterHeaderReader.replayCount(message),
        shorten(message.body()),
        -1,
        "",
        "");
  }

  boolean contains(MessageLocation place) {
    return foundLocations.contains(place);
  }

  void add(MessageLocation place) {
    if (place.state == State.APPLIED) {
      addProcessedRecord(place);
    } else {
      foundLocations.add(place);
      follow(place.id);
    }
  }

  /** Adds the record of an inbox or dedupe store, for each message that has its id. */
  private void addProcessedRecord(MessageLocation record) {
    if (record.id.equals(request.criteria().id()) || messageIds().contains(record.id)) {
      foundLocations.add(record);
    }
    headerIdsByMessageId.forEach(
        (message, ids) -> {
          if (ids.contains(record.id) && !isFoundApplied(message, record)) {
            String reason = "recorded as " + record.id;
            foundLocations.add(
                new MessageLocation(
                    record.state,
                    message,
                    record.key,
                    record.group,
                    record.at,
                    record.location,
                    reason,
                    record.details));
          }
        });
  }

  private boolean isFoundApplied(String messageId, MessageLocation record) {
    return foundLocations.stream()
        .anyMatch(
            place ->
                place.state == State.APPLIED
                    && place.id.equals(messageId)
                    && Objects.equals(place.group, record.group)
                    && place.location.equals(record.location));
  }

  /**
   * Returns the other ids under which a group may have recorded a message: its former id, or the
   * value of an {@code idHeader}. No store names the header that its group uses, so each header is
   * a candidate.
   */
  static Set<String> otherRecordedIds(Received message) {
    Stream<String> byHeaders =
        message.headers().keySet().stream()
            .filter(header -> !header.startsWith("bowline"))
            .map(header -> new DedupeIdResolver(header).dedupeIdOf(message));
    return Stream.concat(message.formerId().stream(), byHeaders)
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
  public boolean hasMessageWithUnreadHeaders() {
    return !headerIdsByMessageId.keySet().containsAll(messageIds());
  }

  /**
   * Runs one part of the search. If it fails, that is noted, so that the other parts still answer.
   *
   * @param search returns whether there was such a thing to search
   * @return whether it found the thing and searched it completely
   */
  boolean trySearchPart(String partName, BooleanSupplier search) {
    if (control.isCancelled()) {
      recordUnchecked(partName, CANCELLED);
      return false;
    }
    try {
      boolean exists = search.getAsBoolean();
      if (exists && !checkedParts.contains(partName)) {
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
        "only the %s %s shown: %s"
            .formatted(
                firstOrNewest,
                Plural.of(request.maxMatches(), "message is", "messages are"),
                recordBound(SearchControl.Bound.MATCHES)));
  }

  /** The ids under which stores may have recorded the messages. */
  Set<String> idsToLookUpInStores() {
    Set<String> ids = new LinkedHashSet<>(messageIds());
    Optional.ofNullable(request.criteria().id()).ifPresent(ids::add);
    headerIdsByMessageId.values().forEach(ids::addAll);
    return ids;
  }

  /** Returns the message id that is searched for, or else the ids that were found so far. */
  private Set<String> messageIds() {
    Set<String> ids = new LinkedHashSet<>();
    foundLocations.forEach(place -> ids.add(place.id));
    String searchedId = request.criteria().requiredId();
    return searchedId == null ? ids : Set.of(searchedId);
  }

  /**
   * Returns where each message was found, grouped by message. Messages that are in the topic come
   * first, in the topic's order.
   */
  public List<MessageLocation> sortedLocations() {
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

  public List<String> checkedParts() {
    return checkedParts;
  }

  public List<SkippedCheck> uncheckedParts() {
    return uncheckedParts;
  }

  /** Whether this bound has left something out. */
  public boolean reached(SearchControl.Bound bound) {
    return reachedBounds.contains(bound);
  }

  /** Notes that a bound has left something out, and returns how the operator can go beyond it. */
  String recordBound(SearchControl.Bound bound) {
    reachedBounds.add(bound);
    return control.remedy(bound);
  }

  int exitStatus() {
    return Math.max(
        failureExitStatus, ExitStatus.of(uncheckedParts.isEmpty() && !foundLocations.isEmpty()));
  }
}
