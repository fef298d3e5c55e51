// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.CredentialsOption;
import io.bowline.cli.terminal.TextTable;
import io.bowline.cli.text.BodyExcerpt;
import io.bowline.cli.text.BodyText;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Prints the result of {@code bowline find}, as a table or as JSON. */
final class FindReport {
  private final CommandOutput output;
  private final CredentialsOption credentials;
  private final ZoneId zone;
  private final SearchResult found;
  private final List<String> notes;

  FindReport(
      CommandOutput output,
      CredentialsOption credentials,
      TimeRange time,
      SearchResult found,
      List<String> notes) {
    this.output = output;
    this.credentials = credentials;
    this.zone = time.isBounded() ? time.zone() : ZoneOffset.UTC;
    this.found = found;
    this.notes = notes;
  }

  void print() {
    output.printResult(toJson(), this::printText);
    output.printUnchecked(found.unchecked());
  }

  private void printText() {
    if (found.messages().isEmpty()) {
      output.print(found.unchecked().isEmpty() ? "Not found" : "Not found in what was checked");
    } else {
      printTable();
      found.messages().forEach(message -> message.bodies().forEach(one -> printBody(message, one)));
      if (found.messages().stream().anyMatch(message -> !message.bodies().isEmpty())) {
        output.print("");
      }
    }
    output.print(
        "Checked: " + (found.checked().isEmpty() ? "nothing" : String.join("; ", found.checked())));
    notes.forEach(output::print);
  }

  private void printTable() {
    boolean hasTypes =
        found.messages().stream()
            .flatMap(message -> message.sightings.stream())
            .anyMatch(one -> one.content().type() != null);
    TextTable table =
        hasTypes
            ? new TextTable("ID", "KEY", "GROUP", "STATE", "AT", "WHERE", "TYPE", "REASON")
            : new TextTable("ID", "KEY", "GROUP", "STATE", "AT", "WHERE", "REASON");
    for (FoundMessage message : found.messages()) {
      for (Sighting one : message.sightings) {
        List<Object> cells =
            new ArrayList<>(
                List.of(
                    one.id(),
                    one.key(),
                    Objects.requireNonNullElse(one.place().group(), "-"),
                    one.place().state(),
                    timeOf(one).map(this::formatTime).orElse("-"),
                    one.place().where()));
        if (hasTypes) {
          cells.add(Objects.requireNonNullElse(one.content().type(), "-"));
        }
        cells.add(
            Stream.of(
                    output.hideSecrets(one.place().reason()),
                    describeDoubt(message.verdictOf(one)),
                    message.correctionAt(one))
                .filter(part -> part != null && !part.isEmpty())
                .collect(Collectors.joining("; ")));
        table.addRow(cells.toArray());
      }
    }
    output.print(table);
  }

  private static String describeDoubt(@Nullable GroupVerdict verdict) {
    return switch (verdict) {
      case POSSIBLY_SKIPPED -> "possibly skipped: its id may be recorded for another message";
      case UNKNOWN -> "outcome unknown";
      case null, default -> "";
    };
  }

  /**
   * Returns when a message is due, or else when it was stored in its place. The broker does not
   * record when a group read a message, or removed a letter.
   */
  private static Optional<Instant> timeOf(Sighting one) {
    return switch (one.place().state()) {
      case SCHEDULED, RETRYING -> Optional.ofNullable(one.place().due());
      case REPLAYED, DISCARDED, REPLAYED_OR_DISCARDED -> Optional.empty();
      default -> Optional.ofNullable(one.since());
    };
  }

  private String formatTime(Instant at) {
    return DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(
        at.truncatedTo(ChronoUnit.SECONDS).atZone(zone));
  }

  private void printBody(FoundMessage message, Sighting one) {
    BodyText body = Objects.requireNonNull(one.content().body());
    BodyExcerpt excerpt = one.content().excerpt();
    String correction = message.correctionAt(one);
    output.print("");
    output.print(
        "%s, %s (%s)%s"
            .formatted(
                one.id(),
                one.place().where(),
                excerpt == null ? body.description() : excerpt.description(),
                correction.isEmpty() ? "" : ", " + correction));
    if (one.content().matchingHeader() != null) {
      output.print("  header " + credentials.shownLine(one.content().matchingHeader()));
    }
    (excerpt == null ? body.shown() : excerpt.text())
        .lines()
        .forEach(line -> output.print("  " + line.replace("\t", "  ")));
  }

  private Map<String, @Nullable Object> toJson() {
    return CommandOutput.fields(
        "topic", found.topic(),
        "complete", found.isComplete(),
        "places",
            found.messages().stream()
                .flatMap(message -> message.sightings.stream().map(one -> toJson(message, one)))
                .toList(),
        "checked", found.checked(),
        "unchecked", output.uncheckedToJson(found.unchecked()),
        "notes", notes);
  }

  private Map<String, @Nullable Object> toJson(FoundMessage message, Sighting one) {
    Sighting.Content content = one.content();
    // Scripts read "at" as the time of the state, which the broker does not record.
    String time = timeOf(one).map(Instant::toString).orElse(null);
    Map<String, @Nullable Object> fields =
        CommandOutput.fields(
            "id", one.id(),
            "key", one.key().orElse(null),
            "state", one.place().state().name(),
            "group", one.place().group(),
            "at", one.inTopic() == null ? time : null,
            "storedAt", one.inTopic() == null ? null : time,
            "where", one.place().where(),
            "reason", output.hideSecrets(one.place().reason()),
            "verdict", Objects.toString(message.verdictOf(one), null),
            "type", content.type(),
            "correction", message.correctionAt(one));
    if (content.body() != null) {
      fields.putAll(content.body().toJson());
      String header = content.matchingHeader();
      fields.put("header", header == null ? null : credentials.shownLine(header));
    }
    if (content.excerpt() != null) {
      fields.put("excerpt", content.excerpt().text());
    }
    return fields;
  }
}
