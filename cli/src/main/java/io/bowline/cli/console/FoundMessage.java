// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.find.MessageSearchState.Details;
import io.bowline.cli.find.MessageSearchState.MessageLocation;
import io.bowline.cli.find.MessageSearchState.State;
import io.bowline.cli.text.BodyText;
import io.bowline.engine.LogSafeText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A message that a search has found, with the places of its way.
 *
 * @param term what was searched for
 */
record FoundMessage(String topic, String id, List<MessageLocation> places, String term) {
  private static final int MAX_DETAIL_CHARS = 200;
  private static final Set<State> IN_TOPIC =
      Set.of(State.STORED, State.WAITING, State.ACKNOWLEDGED);
  private static final Set<State> IN_GROUP_STORE =
      Set.of(State.RETRYING, State.RETRY_PARKED, State.APPLIED);

  static List<FoundMessage> allOf(ConsoleSearch.TopicResult result, String term) {
    List<FoundMessage> messages = new ArrayList<>();
    result.findings().sortedLocations().stream()
        .collect(
            Collectors.groupingBy(MessageLocation::id, LinkedHashMap::new, Collectors.toList()))
        .forEach((id, places) -> messages.add(new FoundMessage(result.topic(), id, places, term)));
    return messages;
  }

  /** Whether the term is the id or the key, and not only a piece of the body. */
  boolean isExact() {
    return id.equals(term) || places.stream().anyMatch(one -> one.key().equals(Optional.of(term)));
  }

  Instant firstSeen() {
    return places.stream()
        .flatMap(place -> Optional.ofNullable(place.details().since()).stream())
        .min(Comparator.naturalOrder())
        .orElse(Instant.MIN);
  }

  /**
   * Returns the steps of the message's way. Each replay begins a new round, in which the broker
   * comes before the groups. Times decide only within that order, since they are from different
   * clocks.
   */
  private List<MessageLocation> way() {
    List<MessageLocation> steps = new ArrayList<>();
    places.stream()
        .filter(place -> IN_TOPIC.contains(place.state()))
        .map(FoundMessage::withoutGroup)
        .distinct()
        .forEach(steps::add);
    places.stream()
        .filter(place -> place.state() != State.STORED && !hasKnownOutcome(place))
        .forEach(steps::add);
    steps.sort(
        Comparator.comparingInt(this::roundOf)
            .thenComparing(step -> step.group() != null)
            .thenComparing(step -> step.group() == null ? step.state() : State.STORED)
            .thenComparing(FoundMessage::timeOf, Comparator.nullsLast(Comparator.naturalOrder())));
    return steps;
  }

  private static MessageLocation withoutGroup(MessageLocation copy) {
    return new MessageLocation(
        State.STORED, copy.id(), copy.key(), null, null, copy.location(), "", copy.details());
  }

  /** Whether another place says more about a copy than its group's position at the broker does. */
  private boolean hasKnownOutcome(MessageLocation copy) {
    return IN_TOPIC.contains(copy.state())
        && places.stream()
            .filter(other -> !IN_TOPIC.contains(other.state()))
            .filter(other -> Objects.equals(other.group(), copy.group()))
            .filter(
                other -> IN_GROUP_STORE.contains(other.state()) || roundOf(other) == roundOf(copy))
            .anyMatch(
                other -> copy.state() == State.ACKNOWLEDGED || other.state() == State.APPLIED);
  }

  /**
   * Returns the number of replays before a step. The stores of a group do not record it, so they
   * are taken to have the first copy after the group's last dead letter.
   */
  private int roundOf(MessageLocation step) {
    if (!IN_GROUP_STORE.contains(step.state())) {
      return step.details().replays();
    }
    NavigableSet<Integer> rounds = new TreeSet<>();
    int lastFailure = -1;
    for (MessageLocation other : places) {
      if (Objects.equals(other.group(), step.group()) && !IN_GROUP_STORE.contains(other.state())) {
        rounds.add(other.details().replays());
        if (!IN_TOPIC.contains(other.state())) {
          lastFailure = Math.max(lastFailure, other.details().replays());
        }
      }
    }
    return Objects.requireNonNullElse(rounds.higher(lastFailure), Math.max(0, lastFailure));
  }

  /** Returns when a step happened. The broker does not record when a group read a message. */
  private static @Nullable Instant timeOf(MessageLocation step) {
    return step.state() == State.WAITING || step.state() == State.ACKNOWLEDGED
        ? null
        : step.details().since();
  }

  /**
   * @param complete whether every place was searched
   */
  Map<String, Object> toModel(PageFormatter formatter, boolean complete) {
    List<MessageLocation> way = way();
    Map<BodyText, MessageLocation> firstStepByBody = new LinkedHashMap<>();
    for (MessageLocation step : way) {
      Optional.ofNullable(step.details().body())
          .ifPresent(body -> firstStepByBody.putIfAbsent(body, step));
    }
    List<Map<String, Object>> bodies = new ArrayList<>();
    firstStepByBody.forEach(
        (body, step) -> {
          Map<String, Object> model = formatter.markedBodyModel(body, term);
          model.put("from", firstStepByBody.size() > 1 ? describe(step, complete).label : "");
          bodies.add(model);
        });
    return PageView.model(
        "id", PageFormatter.formatName(id),
        "topic", PageFormatter.formatName(topic),
        "keys",
            places.stream()
                .flatMap(place -> place.key().stream())
                .distinct()
                .map(PageFormatter::formatName)
                .toList(),
        "bodies", bodies,
        "steps", way.stream().map(step -> stepModel(formatter, step, complete)).toList());
  }

  private record Description(String label, String level, String detail) {}

  private static Description describe(MessageLocation step, boolean complete) {
    String reason = step.reason();
    String outbox = "Outbox " + step.details().outbox();
    return switch (step.state()) {
      case SCHEDULED -> new Description("scheduled", "none", outbox);
      case OUTBOX -> new Description("in the outbox", "warn", outbox + ", waiting for a relay");
      case OUTBOX_PARKED -> new Description("parked in the outbox", "bad", outbox + ": " + reason);
      case STORED -> new Description("at the broker", "none", "In " + step.location());
      case WAITING ->
          new Description(
              "waiting", "warn", "Not yet acknowledged; it may be running or just done");
      case ACKNOWLEDGED ->
          new Description(
              "acknowledged",
              "none",
              complete
                  ? "No failure and no inbox record was found"
                  : "Its outcome may be in a place that was not checked");
      case RETRYING -> new Description("in the retry store", "warn", reason);
      case RETRY_PARKED -> new Description("parked in the retry store", "bad", reason);
      case DEAD_LETTER -> new Description("dead letter", "bad", reason);
      case REPLAYED -> new Description("failed, then replayed", "none", reason);
      case DISCARDED -> new Description("failed, then discarded", "none", reason);
      case REPLAYED_OR_DISCARDED ->
          new Description("failed, then replayed or discarded", "none", reason);
      case APPLIED ->
          new Description(
              "applied",
              "good",
              "Recorded by the "
                  + step.location().replaceFirst(" in .*", "")
                  + (reason.isEmpty() ? "" : "; " + reason));
    };
  }

  private Map<String, Object> stepModel(
      PageFormatter formatter, MessageLocation step, boolean complete) {
    Description description = describe(step, complete);
    boolean hasDueTime = step.state() == State.SCHEDULED || step.state() == State.RETRYING;
    return PageView.model(
        "label", description.label,
        "level", description.level,
        "detail",
            LogSafeText.truncateAndEscape(
                formatter.formatLine(description.detail), MAX_DETAIL_CHARS),
        "where", formatter.formatLine(step.location()),
        "group", PageFormatter.formatName(step.group()),
        "at", Optional.ofNullable(timeOf(step)).map(PageFormatter::timeModel).orElse(null),
        "due",
            Optional.ofNullable(step.at())
                .filter(at -> hasDueTime)
                .map(PageFormatter::timeModel)
                .orElse(null),
        "repair", repairLink(step));
  }

  /** Returns the link to the page that has the repairs for a step; null if it needs none. */
  private @Nullable Map<String, Object> repairLink(MessageLocation step) {
    Details details = step.details();
    String group = Objects.requireNonNullElse(step.group(), "");
    return switch (step.state()) {
      case SCHEDULED, OUTBOX -> link("Open the outbox", new ConsoleLink("/outbox"));
      case OUTBOX_PARKED ->
          link(
              "Open the key",
              OutboxPages.linkToKey(
                  "/outbox/key", details.store(), details.outbox(), details.keyToken()));
      case RETRYING, RETRY_PARKED ->
          link(
              "Open the key",
              step.key()
                  .map(
                      key ->
                          RetryKeyPages.linkToKey(
                              "/keys/key",
                              details.store(),
                              new ConsoleTopicGroup(topic, group),
                              key))
                  .orElse(new ConsoleLink("/keys")));
      case DEAD_LETTER ->
          link(
              "Open the letter",
              new DeadLetterAccess.LetterFilter(
                      new ConsoleTopicGroup(step.location(), group), null, null, id)
                  .link("/dead-letters/letter"));
      default -> null;
    };
  }

  private static Map<String, Object> link(String name, ConsoleLink target) {
    return PageView.model("name", name, "link", target);
  }
}
