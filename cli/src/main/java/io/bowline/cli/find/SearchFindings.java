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
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Collects what the parts of a search find, and where they look. Confined to one thread. */
final class SearchFindings {
  /** The most groups whose failures are looked up for each message that is shown. */
  static final int MAX_FAILURES_PER_MESSAGE = 20;

  final SearchRequest request;
  final String topic;
  final TimeLimitedTopicReader reader;
  final SearchControl control;
  final NameSpellings spellings;

  private final Map<String, List<Sighting>> sightingsById = new LinkedHashMap<>();

  /** The messages in the topic, in its order. */
  private final Set<String> idsInTopic = new LinkedHashSet<>();

  private final Set<String> checkedParts = new LinkedHashSet<>();
  private final Set<SkippedCheck> uncheckedParts = new LinkedHashSet<>();
  private final List<SkippedCheck> optionalParts = new ArrayList<>();
  private final Set<Evidence> searched = EnumSet.allOf(Evidence.class);

  /** By message id: the ids under which a group with an {@code idHeader} would record it. */
  private final Map<String, Set<String>> headerIdsByMessageId = new LinkedHashMap<>();

  private final Set<SearchControl.Bound> reachedBounds = EnumSet.noneOf(SearchControl.Bound.class);
  private int failureExitStatus = ExitStatus.OK;

  SearchFindings(
      SearchRequest request, String topic, TimeLimitedTopicReader reader, NameSpellings spellings) {
    this.request = request;
    this.topic = topic;
    this.reader = reader;
    this.control = reader.control;
    this.spellings = spellings;
  }

  /** The names under which stores may know the topic. */
  List<String> topicNamesInStores() {
    return spellings.inStores(List.of(topic));
  }

  MessageMatcher.Fit fit(Received message) {
    return request.matcher().fit(message, sightingsById.keySet());
  }

  /** The range of time selects messages, and hides no copy of one that was found elsewhere. */
  boolean isInRange(Received message, @Nullable Instant at) {
    return sightingsById.containsKey(message.id()) || request.criteria().time().mayContain(at);
  }

  /** Adds a sighting, and lets later places match the copies of its message by their id. */
  void add(Sighting sighting) {
    sightingsById.computeIfAbsent(sighting.id(), _ -> new ArrayList<>()).add(sighting);
    if (sighting.inTopic() != null) {
      idsInTopic.add(sighting.id());
    }
  }

  /** Adds what a second look has seen, unless the first one had it. */
  void addIfNew(Sighting sighting) {
    if (sightingsOf(sighting.id()).noneMatch(one -> identityOf(one).equals(identityOf(sighting)))) {
      add(sighting);
    }
  }

  private static List<?> identityOf(Sighting one) {
    Place place = one.place();
    return Arrays.asList(
        place.getClass(), place.where(), place.group(), place.replays(), one.since());
  }

  /** Replaces each dead letter, or removes it by returning null. */
  void reviseLetters(BiFunction<Sighting, Place.DeadLetter, @Nullable Sighting> revision) {
    sightingsById.replaceAll((_, sameId) ->
        sameId.stream()
            .flatMap(one ->
                Stream.ofNullable(
                    one.place() instanceof Place.DeadLetter letter
                        ? revision.apply(one, letter)
                        : one))
            .collect(Collectors.toCollection(ArrayList::new)));
  }

  /** What was found so far. */
  Stream<Sighting> sightings() {
    return sightingsById.values().stream().flatMap(List::stream);
  }

  Stream<Sighting> sightingsOf(String id) {
    return sightingsById.getOrDefault(id, List.of()).stream();
  }

  /** The ids of the messages that have such a sighting. */
  Set<String> idsWith(Predicate<Sighting> condition) {
    return sightings()
        .filter(condition)
        .map(Sighting::id)
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /** The messages that have left their outboxes for the topic. */
  Set<String> sentIds() {
    return idsWith(one -> !one.isUnsent() && !(one.place() instanceof Place.AmongDeadLetters));
  }

  /** Whether a correction may have given a message a copy that lacks the searched text. */
  boolean mayMissOtherBodies() {
    return request.criteria().text() != null
        && sightings()
            .map(one -> one.content().version())
            .anyMatch(one -> one != null && one != Sighting.Version.AS_SENT);
  }

  /** Adds the record of an inbox or dedupe store, for each message that has its id. */
  void addProcessed(
      Place.StoreName store,
      String recorder,
      String group,
      String recordedId,
      @Nullable Instant at) {
    if (recordedId.equals(request.criteria().id()) || messageIds().contains(recordedId)) {
      addRecord(new Place.Processed(store, recorder, group, ""), recordedId, at);
    }
    headerIdsByMessageId.forEach((id, recordedIds) -> {
      if (recordedIds.contains(recordedId)) {
        addRecord(new Place.Processed(store, recorder, group, "recorded as " + recordedId), id, at);
      }
    });
  }

  /** Adds what a group has recorded of a message, with the key that only other places know. */
  void addRecord(Place place, String id, @Nullable Instant at) {
    Optional<String> key = sightingsOf(id).flatMap(one -> one.key().stream()).findAny();
    addIfNew(new Sighting(place, id, key, at, Sighting.Content.NONE));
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
    headerIdsByMessageId.computeIfAbsent(messageId, _ -> new HashSet<>()).addAll(ids);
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
    uncheckedParts.add(new SkippedCheck(partName, reason));
  }

  /** Notes a part that counts as not checked if nothing is found, and is only a note otherwise. */
  void recordOptionalPart(String partName, String reason) {
    optionalParts.add(new SkippedCheck(partName, reason));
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
    return searchedId == null ? sightingsById.keySet() : Set.of(searchedId);
  }

  SearchResult toResult() {
    List<FoundMessage> messages =
        Stream.concat(idsInTopic.stream(), sightingsById.keySet().stream())
            .distinct()
            .map(id -> new FoundMessage(topic, id, sightingsOf(id), Set.copyOf(searched)))
            .toList();
    if (messages.isEmpty()) {
      uncheckedParts.addAll(optionalParts);
    }
    return new SearchResult(
        topic,
        messages,
        List.copyOf(checkedParts),
        List.copyOf(uncheckedParts),
        messages.isEmpty()
            ? List.of()
            : optionalParts.stream().map(part -> "Not read: " + part).toList(),
        Set.copyOf(reachedBounds),
        !headerIdsByMessageId.keySet().containsAll(messageIds()),
        Math.max(
            failureExitStatus, ExitStatus.of(uncheckedParts.isEmpty() && !messages.isEmpty())));
  }
}
