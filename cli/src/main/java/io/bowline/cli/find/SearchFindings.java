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
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Collects what the parts of a search find, and where they look. Confined to one thread. */
final class SearchFindings {
  /** The most groups whose failures are looked up for each message that is shown. */
  static final int MAX_FAILURES_PER_MESSAGE = 20;

  final SearchRequest request;
  final SearchControl control;
  final NameSpellings spellings;

  private final List<Sighting> sightings = new ArrayList<>();

  /** The ids of the messages found so far. */
  private final Set<String> followedIds = new HashSet<>();

  private final Set<String> checkedParts = new LinkedHashSet<>();
  private final List<SkippedCheck> uncheckedParts = new ArrayList<>();
  private final Set<Evidence> searched = EnumSet.allOf(Evidence.class);

  /** By message id: the ids under which a group with an {@code idHeader} would record it. */
  private final Map<String, Set<String>> headerIdsByMessageId = new LinkedHashMap<>();

  private final Set<SearchControl.Bound> reachedBounds = EnumSet.noneOf(SearchControl.Bound.class);
  private @Nullable SkippedCheck unreadAfterRange;
  private int failureExitStatus = ExitStatus.OK;

  SearchFindings(SearchRequest request, SearchControl control, NameSpellings spellings) {
    this.request = request;
    this.control = control;
    this.spellings = spellings;
  }

  /** The names under which stores may know the topic. */
  List<String> topicNamesInStores() {
    return spellings.inStores(List.of(request.topic()));
  }

  MessageMatcher.Fit fit(Received message) {
    return request.matcher().fit(message, followedIds);
  }

  /** Lets later places match the copies of a message by its id. */
  void follow(String messageId) {
    followedIds.add(messageId);
  }

  void add(Sighting sighting) {
    sightings.add(sighting);
    follow(sighting.id());
  }

  /** What was found so far, in the order of finding. */
  Stream<Sighting> sightings() {
    return sightings.stream();
  }

  /** The messages of the topic that a group has acknowledged, and so may have moved elsewhere. */
  Set<String> acknowledgedIds() {
    return sightings()
        .filter(one -> one.place() instanceof Place.Group position && position.acknowledged())
        .map(Sighting::id)
        .collect(Collectors.toSet());
  }

  /** Adds the record of an inbox or dedupe store, for each message that has its id. */
  void addProcessed(Place.Processed place, String recordedId, @Nullable Instant at) {
    if (recordedId.equals(request.criteria().id()) || messageIds().contains(recordedId)) {
      sightings.add(new Sighting(place, recordedId, keyOf(recordedId), at, Sighting.Content.NONE));
    }
    Place underOtherId =
        new Place.Processed(place.store(), place.inInbox(), place.group(), recordedId);
    headerIdsByMessageId.forEach((id, recordedIds) -> {
      if (recordedIds.contains(recordedId) && !isFoundProcessed(id, place)) {
        sightings.add(new Sighting(underOtherId, id, keyOf(id), at, Sighting.Content.NONE));
      }
    });
  }

  /** Inboxes do not record the keys. */
  private Optional<String> keyOf(String id) {
    return sightings()
        .filter(one -> one.id().equals(id))
        .flatMap(one -> one.key().stream())
        .findAny();
  }

  private boolean isFoundProcessed(String id, Place.Processed place) {
    return sightings()
        .anyMatch(one ->
            one.id().equals(id)
                && one.place() instanceof Place.Processed found
                && found.store().equals(place.store())
                && found.inInbox() == place.inInbox()
                && found.group().equals(place.group()));
  }

  /**
   * Returns the other ids under which a group may have recorded a message: its former id, or the
   * value of an {@code idHeader}. No store names the header that its group uses, so each header is
   * a candidate. Of large headers only the shortest are, to bound the memory of a match.
   */
  static Set<String> otherRecordedIds(Received message) {
    List<String> shortestFirst =
        message.headers().keySet().stream()
            .filter(header -> !header.startsWith("bowline"))
            .map(header -> new DedupeIdResolver(header).dedupeIdOf(message))
            .sorted(Comparator.comparingInt(String::length))
            .toList();
    Set<String> ids = new HashSet<>();
    long size = 0;
    for (String id : shortestFirst) {
      size += MessageMatcher.HEADER_OVERHEAD_BYTES + id.length();
      if (size <= MessageMatcher.MAX_RETAINED_BYTES) {
        ids.add(id);
      }
    }
    message.formerId().ifPresent(ids::add);
    ids.remove(message.id());
    return ids;
  }

  void addHeaderIds(String messageId, Set<String> ids) {
    headerIdsByMessageId.computeIfAbsent(messageId, first -> new HashSet<>()).addAll(ids);
  }

  /** {@linkplain #attempt Attempts} a whole part, and notes it as checked if that succeeds. */
  void searchPart(String partName, Set<Evidence> evidence, Runnable search) {
    attempt(
            partName,
            evidence,
            () -> {
              search.run();
              return partName;
            })
        .ifPresent(this::recordChecked);
  }

  /**
   * Runs a step of a part of the search. If the step fails or the search is cancelled, the part is
   * noted as not checked, and the other parts still answer.
   *
   * @param evidence what is incomplete without this part
   * @return what the step has found; empty only if the part was noted as not checked
   */
  <T> Optional<T> attempt(String partName, Set<Evidence> evidence, Supplier<T> step) {
    if (control.isCancelled()) {
      recordUnchecked(partName, SearchControl.CANCELLED);
    } else {
      try {
        return Optional.of(step.get());
      } catch (WrongUsage wrong) {
        throw wrong;
      } catch (RuntimeException failed) {
        recordFailure(partName, failed);
      }
    }
    searched.removeAll(evidence);
    return Optional.empty();
  }

  void recordChecked(String partName) {
    checkedParts.add(partName);
  }

  void recordFailure(String partName, RuntimeException failed) {
    CommandExceptionHandler.logStackTrace(failed);
    recordUnchecked(
        partName, failed.getMessage() == null ? failed.toString() : failed.getMessage());
    failureExitStatus = Math.max(failureExitStatus, ExitStatus.of(failed));
  }

  /** Notes what could not be searched. */
  void recordUnchecked(String partName, String reason) {
    SkippedCheck part = new SkippedCheck(partName, reason);
    if (!uncheckedParts.contains(part)) {
      uncheckedParts.add(part);
    }
  }

  void recordUnreadAfterRange() {
    unreadAfterRange =
        new SkippedCheck(
            "messages of topic %s that were stored after the range of time"
                .formatted(request.topic()),
            "their producers set the times, so a late one may belong to the range. To read them, "
                + recordBound(SearchControl.Bound.REST));
  }

  /** Notes that no verdict may rest on finding nothing there. */
  void recordIncomplete(Evidence evidence) {
    searched.remove(evidence);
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

  /** Notes that a bound has left something out, and returns how the operator can go beyond it. */
  String recordBound(SearchControl.Bound bound) {
    reachedBounds.add(bound);
    return control.remedy(bound);
  }

  /** The ids under which stores may have recorded the messages. */
  Set<String> idsToLookUpInStores() {
    Set<String> ids = new LinkedHashSet<>(messageIds());
    Optional.ofNullable(request.criteria().id()).ifPresent(ids::add);
    headerIdsByMessageId.values().forEach(ids::addAll);
    return ids;
  }

  /** Returns the message id that is searched for, or else the ids that were found so far. */
  Set<String> messageIds() {
    String searchedId = request.criteria().requiredId();
    return searchedId == null
        ? sightings().map(Sighting::id).collect(Collectors.toCollection(LinkedHashSet::new))
        : Set.of(searchedId);
  }

  SearchResult toResult() {
    Map<String, Integer> ranks = new HashMap<>();
    sightings()
        .sorted(Comparator.comparing(one -> one.inTopic() == null))
        .forEach(one -> ranks.putIfAbsent(one.id(), ranks.size()));
    Comparator<Sighting> order =
        Comparator.comparing((Sighting one) -> ranks.getOrDefault(one.id(), 0))
            .thenComparing(one -> Objects.requireNonNullElse(one.place().group(), ""))
            .thenComparing(one -> one.place().state());
    return new SearchResult(
        sightings().sorted(order).toList(),
        List.copyOf(checkedParts),
        List.copyOf(uncheckedParts),
        Optional.ofNullable(unreadAfterRange),
        Set.copyOf(searched),
        Set.copyOf(reachedBounds),
        !headerIdsByMessageId.keySet().containsAll(messageIds()),
        Math.max(
            failureExitStatus, ExitStatus.of(uncheckedParts.isEmpty() && !sightings.isEmpty())));
  }
}
