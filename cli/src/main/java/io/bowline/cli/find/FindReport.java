// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.CredentialsOption;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.cli.terminal.TextTable;
import io.bowline.cli.text.BodyExcerpt;
import io.bowline.cli.text.BodyText;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Prints the result of {@code bowline find}, as a table or as JSON. */
final class FindReport {
  private final CommandOutput output;
  private final CredentialsOption credentials;
  private final String topic;
  private final ZoneId zone;
  private final SearchResult found;
  private final Map<String, List<Sighting>> sightingsById;
  private final List<SkippedCheck> unchecked;
  private final List<String> notes;

  FindReport(
      CommandOutput output,
      CredentialsOption credentials,
      SearchRequest request,
      SearchResult found,
      List<SkippedCheck> unchecked,
      List<String> notes) {
    this.output = output;
    this.credentials = credentials;
    this.topic = request.topic();
    TimeRange time = request.criteria().time();
    this.zone = time.isBounded() ? time.zone() : ZoneOffset.UTC;
    this.found = found;
    this.sightingsById = found.byId();
    this.unchecked = unchecked;
    this.notes = notes;
  }

  void print() {
    output.printResult(toJson(), this::printText);
    output.printUnchecked(unchecked);
  }

  private void printText() {
    if (found.sightings().isEmpty()) {
      output.print(unchecked.isEmpty() ? "Not found" : "Not found in what was checked");
    } else {
      printTable();
      printContents();
    }
    output.print(
        "Checked: " + (found.checked().isEmpty() ? "nothing" : String.join("; ", found.checked())));
    notes.forEach(output::print);
  }

  private void printTable() {
    boolean hasTypes = found.sightings().stream().anyMatch(one -> one.content().type() != null);
    TextTable table =
        hasTypes
            ? new TextTable("ID", "KEY", "GROUP", "STATE", "AT", "WHERE", "TYPE", "REASON")
            : new TextTable("ID", "KEY", "GROUP", "STATE", "AT", "WHERE", "REASON");
    for (Sighting one : found.sightings()) {
      List<Object> cells =
          new ArrayList<>(
              List.of(
                  one.id(),
                  one.key(),
                  Objects.requireNonNullElse(one.place().group(), "-"),
                  one.place().state(),
                  timeOf(one).map(this::formatTime).orElse("-"),
                  one.place().describe()));
      if (hasTypes) {
        cells.add(Objects.requireNonNullElse(one.content().type(), "-"));
      }
      cells.add(
          Stream.of(output.hideSecrets(one.place().reason()), describeDoubt(one))
              .filter(part -> part != null && !part.isEmpty())
              .collect(Collectors.joining("; ")));
      table.addRow(cells.toArray());
    }
    output.print(table);
  }

  private Optional<GroupVerdict> verdictOf(Sighting one) {
    return GroupVerdict.of(one, sightingsById.getOrDefault(one.id(), List.of()), found.searched());
  }

  private String describeDoubt(Sighting one) {
    return switch (verdictOf(one).orElse(GroupVerdict.WAITING)) {
      case POSSIBLY_SKIPPED -> "possibly skipped: its id may be recorded for another message";
      case UNKNOWN -> "outcome unknown";
      case WAITING, FAILED, APPLIED, ACKNOWLEDGED -> "";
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

  /** Prints each body once, and several for an id only if they differ. */
  private void printContents() {
    Set<List<Object>> printed = new HashSet<>();
    for (Sighting one : found.sightings()) {
      Sighting.Content content = one.content();
      BodyText body = content.body();
      BodyExcerpt excerpt = content.excerpt();
      if (body != null && printed.add(List.of(one.id(), content.withoutHeaders()))) {
        output.print("");
        output.print(
            "%s, %s (%s)"
                .formatted(
                    one.id(),
                    one.place().describe(),
                    excerpt == null ? body.description() : excerpt.description()));
        if (content.matchingHeader() != null) {
          output.print("  header " + credentials.shownLine(content.matchingHeader()));
        }
        (excerpt == null ? body.shown() : excerpt.text())
            .lines()
            .forEach(line -> output.print("  " + line.replace("\t", "  ")));
      }
    }
    if (!printed.isEmpty()) {
      output.print("");
    }
  }

  private Map<String, @Nullable Object> toJson() {
    return CommandOutput.fields(
        "topic",
        topic,
        "complete",
        unchecked.isEmpty() && found.unreadAfterRange().isEmpty(),
        "places",
        found.sightings().stream().map(this::toJson).toList(),
        "checked",
        found.checked(),
        "unchecked",
        output.uncheckedToJson(unchecked),
        "notes",
        notes);
  }

  private Map<String, @Nullable Object> toJson(Sighting one) {
    Sighting.Content content = one.content();
    // Scripts read "at" as the time of the state, which the broker does not record.
    String time = timeOf(one).map(Instant::toString).orElse(null);
    Map<String, @Nullable Object> fields =
        CommandOutput.fields(
            "id",
            one.id(),
            "key",
            one.key().orElse(null),
            "state",
            one.place().state().name(),
            "group",
            one.place().group(),
            "at",
            one.inTopic() == null ? time : null,
            "storedAt",
            one.inTopic() == null ? null : time,
            "where",
            one.place().describe(),
            "reason",
            output.hideSecrets(one.place().reason()),
            "verdict",
            verdictOf(one).map(GroupVerdict::name).orElse(null),
            "type",
            content.type());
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
