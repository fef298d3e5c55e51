// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.find.FoundMessage;
import io.bowline.cli.find.Place;
import io.bowline.cli.find.Place.State;
import io.bowline.cli.find.Sighting;
import io.bowline.cli.text.CredentialHeaders;
import io.bowline.engine.LogSafeText;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The values with which the search's page shows a message. */
record FoundMessageView(FoundMessage message, PageFormatter formatter, ZoneId zone) {
  private static final int MAX_DETAIL_CHARS = 200;

  Map<String, Object> toModel() {
    return PageView.model(
        "id", PageFormatter.formatName(message.id),
        "topic", PageFormatter.formatName(message.topic),
        "keys", formatNames(Sighting::key),
        "types", formatNames(one -> Optional.ofNullable(one.content().type())),
        "bodies", message.bodies().stream().map(this::bodyModel).toList(),
        "cut", message.sightings.stream().anyMatch(step -> step.content().isCut()),
        "steps", message.way().stream().map(this::stepModel).toList());
  }

  private List<String> formatNames(Function<Sighting, Optional<String>> name) {
    return message.sightings.stream()
        .flatMap(one -> name.apply(one).stream())
        .distinct()
        .map(PageFormatter::formatName)
        .toList();
  }

  private Map<String, Object> bodyModel(Sighting step) {
    Sighting.Content content = step.content();
    Map<String, Object> model =
        formatter.markedBodyModel(Objects.requireNonNull(content.body()), content.excerpt());
    model.put("from", message.bodies().size() > 1 ? message.explain(step).label() : "");
    model.put("correction", formatter.formatLine(message.correctionAt(step)));
    String header = content.matchingHeader();
    model.put(
        "header",
        formatter.formatLine(header == null ? null : CredentialHeaders.shownLine(header)));
    List<String> headers = content.headers().stream().map(CredentialHeaders::shownLine).toList();
    model.put("headerLines", formatter.formatText(String.join("\n", headers)));
    return model;
  }

  private Map<String, Object> stepModel(Sighting step) {
    FoundMessage.Meaning meaning = message.explain(step);
    return PageView.model(
        "label", meaning.label(),
        "level", meaning.level(),
        "detail",
            LogSafeText.truncateAndEscape(formatter.formatLine(meaning.detail()), MAX_DETAIL_CHARS),
        "correction", formatter.formatLine(message.correctionAt(step)),
        "where", formatter.formatLine(step.place().where()),
        "group", PageFormatter.formatName(step.place().group()),
        "at", FoundMessage.timeOf(step).map(at -> PageFormatter.timeModel(at, zone)).orElse(null),
        "due", Optional.ofNullable(step.place().due()).map(PageFormatter::timeModel).orElse(null),
        "repair", repairLink(step));
  }

  /** Returns the link to the page that has the repairs for a step; null if it needs none. */
  private @Nullable Map<String, Object> repairLink(Sighting step) {
    return switch (step.place()) {
      case Place.Outbox in when in.state() == State.OUTBOX_PARKED ->
          link(
              "Open the key",
              OutboxPages.linkToKey("/outbox/key", in.store().index(), in.outbox(), in.keyToken()));
      case Place.Outbox in when in.state() != State.KEPT ->
          link("Open the outbox", new ConsoleLink("/outbox"));
      case Place.Judged in when in.state() == State.MISSING ->
          link("Open the gaps", new ConsoleLink("/gaps"));
      case Place.RetryStore in -> {
        ConsoleTopicGroup group = new ConsoleTopicGroup(in.topic(), in.group());
        yield link(
            "Open the key",
            step.key()
                .map(key -> RetryKeyPages.linkToKey("/keys/key", in.store().index(), group, key))
                .orElse(new ConsoleLink("/keys")));
      }
      case Place.DeadLetter in when in.state() == State.DEAD_LETTER && !in.topic().isEmpty() -> {
        ConsoleTopicGroup group = new ConsoleTopicGroup(in.topic(), in.group());
        yield link(
            "Open the letter",
            new DeadLetterAccess.LetterFilter(group, null, null, message.id)
                .link("/dead-letters/letter"));
      }
      default -> null;
    };
  }

  private static Map<String, Object> link(String name, ConsoleLink target) {
    return PageView.model("name", name, "link", target);
  }
}
