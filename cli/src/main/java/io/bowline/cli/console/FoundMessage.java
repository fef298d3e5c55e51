// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.find.Evidence;
import io.bowline.cli.find.GroupVerdict;
import io.bowline.cli.find.Place;
import io.bowline.cli.find.Place.Fate;
import io.bowline.cli.find.Place.State;
import io.bowline.cli.find.SearchResult;
import io.bowline.cli.find.Sighting;
import io.bowline.cli.text.CredentialHeaders;
import io.bowline.cli.text.TypedSpellings;
import io.bowline.engine.LogSafeText;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A message that a search has found, with the places of its way.
 *
 * @param term what was searched for
 * @param searched what was searched completely
 */
record FoundMessage(
    String topic, String id, List<Sighting> sightings, String term, Set<Evidence> searched) {
  private static final int MAX_DETAIL_CHARS = 200;

  /**
   * @param sawAllTopics false if the console may have missed a dead-letter topic
   */
  static List<FoundMessage> allOf(
      String topic, SearchResult result, String term, boolean sawAllTopics) {
    Set<Evidence> searched = new HashSet<>(result.searched());
    if (!sawAllTopics) {
      searched.remove(Evidence.DEAD_LETTERS);
    }
    return result.byId().entrySet().stream()
        .map(one -> new FoundMessage(topic, one.getKey(), one.getValue(), term, searched))
        .toList();
  }

  /** Whether the term is the id or the key, and not only a piece of the body. */
  boolean isExact() {
    return Stream.concat(Stream.of(id), sightings.stream().flatMap(one -> one.key().stream()))
        .map(TypedSpellings::canonical)
        .anyMatch(TypedSpellings.canonical(term)::equalsIgnoreCase);
  }

  /** Whether only a header has the term, in each place that stores the message. */
  boolean matchesOnlyByHeader() {
    return !isExact()
        && sightings.stream()
            .map(Sighting::content)
            .filter(content -> content.body() != null)
            .allMatch(Sighting.Content::matchesOnlyByHeader);
  }

  Instant firstSeen() {
    return sightings.stream()
        .flatMap(one -> Optional.ofNullable(one.since()).stream())
        .min(Comparator.naturalOrder())
        .orElse(Instant.MIN);
  }

  /**
   * Returns the steps of the message's way. Each replay begins a new round, in which the broker
   * comes before the groups. Times decide only within that order, since they are from different
   * clocks.
   */
  private List<Sighting> way() {
    Set<Sighting> steps = new LinkedHashSet<>();
    for (Sighting one : sightings) {
      if (one.place() instanceof Place.Group position) {
        steps.add(one.in(position.copy()));
      }
    }
    sightings.stream().filter(one -> !isExplainedByAnotherStep(one)).forEach(steps::add);
    return steps.stream()
        .sorted(
            Comparator.comparingInt(this::roundOf)
                .thenComparing(step -> step.place().group() != null)
                .thenComparing(
                    step -> step.place().group() == null ? step.place().state() : State.STORED)
                .thenComparing(step -> timeOf(step).orElse(Instant.MAX)))
        .toList();
  }

  private boolean hasVerdict(Sighting one, GroupVerdict verdict) {
    return GroupVerdict.of(one, sightings, searched).equals(Optional.of(verdict));
  }

  /** Whether another place says more about a copy than its group's position at the broker does. */
  private boolean isExplainedByAnotherStep(Sighting one) {
    return one.place() instanceof Place.Group
        && (hasVerdict(one, GroupVerdict.FAILED)
            || hasVerdict(one, GroupVerdict.APPLIED)
            || sightings.stream()
                .anyMatch(other ->
                    other.place() instanceof Place.Judged judged
                        && judged.group().equals(one.place().group())));
  }

  private static boolean isInStoreOfGroup(Sighting one) {
    return one.place() instanceof Place.RetryStore
        || one.place() instanceof Place.Processed
        || one.place() instanceof Place.Judged;
  }

  /**
   * Returns the number of replays before a step. The stores of a group do not record it, so they
   * are taken to have the first copy after the group's last dead letter.
   */
  private int roundOf(Sighting step) {
    if (!isInStoreOfGroup(step)) {
      return step.place().replays();
    }
    NavigableSet<Integer> rounds = new TreeSet<>();
    int lastFailure = -1;
    for (Sighting other : sightings) {
      if (Objects.equals(other.place().group(), step.place().group()) && !isInStoreOfGroup(other)) {
        rounds.add(other.place().replays());
        if (other.place() instanceof Place.DeadLetter letter) {
          lastFailure = Math.max(lastFailure, letter.replays());
        }
      }
    }
    return Objects.requireNonNullElse(rounds.higher(lastFailure), Math.max(0, lastFailure));
  }

  /** Returns when a step happened. The broker does not record when a group read a message. */
  private static Optional<Instant> timeOf(Sighting step) {
    return step.place() instanceof Place.Group
        ? Optional.empty()
        : Optional.ofNullable(step.since());
  }

  Map<String, Object> toModel(PageFormatter formatter, ZoneId zone) {
    List<Sighting> way = way();
    Map<Sighting.Content, Sighting> firstStepByContent = new LinkedHashMap<>();
    way.stream()
        .filter(step -> step.content().body() != null)
        .forEach(step -> firstStepByContent.putIfAbsent(step.content().withoutHeaders(), step));
    List<Map<String, Object>> bodies = new ArrayList<>();
    firstStepByContent.forEach((content, step) -> {
      Map<String, Object> model =
          formatter.markedBodyModel(Objects.requireNonNull(content.body()), content.excerpt());
      model.put("from", firstStepByContent.size() > 1 ? describe(step).label : "");
      String header = content.matchingHeader();
      model.put(
          "header",
          formatter.formatLine(header == null ? null : CredentialHeaders.shownLine(header)));
      List<String> headers =
          step.content().headers().stream().map(CredentialHeaders::shownLine).toList();
      model.put("headerLines", formatter.formatText(String.join("\n", headers)));
      bodies.add(model);
    });
    return PageView.model(
        "id",
        PageFormatter.formatName(id),
        "topic",
        PageFormatter.formatName(topic),
        "keys",
        formatNames(one -> one.key()),
        "types",
        formatNames(one -> Optional.ofNullable(one.content().type())),
        "bodies",
        bodies,
        "cut",
        way.stream().anyMatch(step -> step.content().isCut()),
        "steps",
        way.stream().map(step -> stepModel(formatter, step, zone)).toList());
  }

  private List<String> formatNames(Function<Sighting, Optional<String>> name) {
    return sightings.stream()
        .flatMap(one -> name.apply(one).stream())
        .distinct()
        .map(PageFormatter::formatName)
        .toList();
  }

  private record Description(String label, String level, String detail) {}

  private Description describe(Sighting step) {
    Place place = step.place();
    if (place instanceof Place.Scheduled in) {
      return new Description("scheduled", "none", "Outbox " + in.outbox());
    }
    if (place instanceof Place.Outbox in) {
      String outbox = "Outbox " + in.outbox();
      return in.parked()
          ? new Description("parked in the outbox", "bad", outbox + ": " + in.reason())
          : new Description("in the outbox", "warn", outbox + ", waiting for a relay");
    }
    if (place instanceof Place.Kept in) {
      return new Description("sent", "none", "Outbox " + in.outbox() + " keeps a copy");
    }
    if (place instanceof Place.Judged judged) {
      return new Description(
          judged.verdict().label(),
          GapVerdicts.levelOf(judged.verdict()),
          place.state() == State.MISSING
              ? "It has no effect in this group. Resend it from its gap, or by bowline reconcile"
                  + " --resend"
              : "The inbox of this group has no record of it");
    }
    if (place instanceof Place.Group position) {
      return describePosition(step, position);
    }
    if (place instanceof Place.RetryStore in) {
      return in.due() == null
          ? new Description("parked in the retry store", "bad", in.reason())
          : new Description("in the retry store", "warn", in.reason());
    }
    if (place instanceof Place.DeadLetter letter) {
      return describeLetter(letter);
    }
    if (place instanceof Place.Processed in) {
      String recorded =
          "Recorded by the " + in.recorder() + (in.reason().isEmpty() ? "" : "; " + in.reason());
      return hasVerdict(step, GroupVerdict.APPLIED)
          ? new Description("applied", "good", recorded)
          : new Description("id recorded", "none", recorded + ", possibly for another message");
    }
    return new Description("at the broker", "none", "In " + place.describe());
  }

  private Description describePosition(Sighting step, Place.Group position) {
    if (!position.acknowledged()) {
      return new Description(
          "waiting", "warn", "Not yet acknowledged; it may be running or just done");
    }
    if (hasVerdict(step, GroupVerdict.POSSIBLY_SKIPPED)) {
      return new Description(
          "possibly skipped",
          "warn",
          position.copy().reusesId()
              ? "Another message has the same id, and the later one counts as a duplicate"
              : "Its id was recorded before it was sent: it is a duplicate, or the clocks differ");
    }
    return hasVerdict(step, GroupVerdict.ACKNOWLEDGED)
        ? new Description("acknowledged", "none", "No failure and no inbox record was found")
        : new Description(
            "outcome unknown",
            "none",
            "The group has read past it; its outcome may be in a place that was not checked");
  }

  private static Description describeLetter(Place.DeadLetter letter) {
    String label =
        switch (letter.fate()) {
          case KEPT -> "dead letter";
          case REPLAYED -> "failed, then replayed";
          case DISCARDED -> "failed, then discarded";
          case REPLAYED_OR_DISCARDED -> "failed, then replayed or discarded";
        };
    return new Description(label, letter.fate() == Fate.KEPT ? "bad" : "none", letter.reason());
  }

  private Map<String, Object> stepModel(PageFormatter formatter, Sighting step, ZoneId zone) {
    Description description = describe(step);
    return PageView.model(
        "label", description.label,
        "level", description.level,
        "detail",
            LogSafeText.truncateAndEscape(
                formatter.formatLine(description.detail), MAX_DETAIL_CHARS),
        "where", formatter.formatLine(step.place().describe()),
        "group", PageFormatter.formatName(step.place().group()),
        "at", timeOf(step).map(at -> PageFormatter.timeModel(at, zone)).orElse(null),
        "due", Optional.ofNullable(step.place().due()).map(PageFormatter::timeModel).orElse(null),
        "repair", repairLink(step));
  }

  /** Returns the link to the page that has the repairs for a step; null if it needs none. */
  private @Nullable Map<String, Object> repairLink(Sighting step) {
    Place place = step.place();
    if (place instanceof Place.Outbox in && in.parked()) {
      return link(
          "Open the key",
          OutboxPages.linkToKey("/outbox/key", in.store().index(), in.outbox(), in.keyToken()));
    }
    if (place instanceof Place.Outbox || place instanceof Place.Scheduled) {
      return link("Open the outbox", new ConsoleLink("/outbox"));
    }
    if (place.state() == State.MISSING) {
      return link("Open the gaps", new ConsoleLink("/gaps"));
    }
    if (place instanceof Place.RetryStore in) {
      ConsoleTopicGroup group = new ConsoleTopicGroup(in.topic(), in.group());
      return link(
          "Open the key",
          step.key()
              .map(key -> RetryKeyPages.linkToKey("/keys/key", in.store().index(), group, key))
              .orElse(new ConsoleLink("/keys")));
    }
    if (place instanceof Place.DeadLetter letter && letter.fate() == Fate.KEPT) {
      ConsoleTopicGroup group = new ConsoleTopicGroup(letter.topic(), letter.group());
      return link(
          "Open the letter",
          new DeadLetterAccess.LetterFilter(group, null, null, id).link("/dead-letters/letter"));
    }
    return null;
  }

  private static Map<String, Object> link(String name, ConsoleLink target) {
    return PageView.model("name", name, "link", target);
  }
}
