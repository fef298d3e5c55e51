// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.terminal.CommandOutput.fields;

import io.bowline.cli.reconcile.Findings.Listed;
import io.bowline.cli.reconcile.NextSteps.Step;
import io.bowline.cli.reconcile.OpenGapCheck.CheckedGap;
import io.bowline.cli.repair.ReportedGaps;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.TextTable;
import io.bowline.engine.Plural;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Prints the findings of a comparison, and the result of its resend, as text or JSON. */
final class FindingsPrinter {
  /** How many messages of each verdict the text shows. */
  private static final int MESSAGES_SHOWN = 5;

  private final CommandOutput output;
  private final Findings findings;
  private final Optional<Resender.Result> resend;
  private final boolean dryRun;

  FindingsPrinter(
      CommandOutput output, Findings findings, Optional<Resender.Result> resend, boolean dryRun) {
    this.output = output;
    this.findings = findings;
    this.resend = resend;
    this.dryRun = dryRun;
  }

  void print(List<Step> steps) {
    if (output.isJson()) {
      printJson(steps);
    } else {
      printText(steps);
    }
    output.printUnchecked(findings.unchecked);
  }

  private void printText(List<Step> steps) {
    printCounts();
    printFirstMessages();
    for (CheckedGap one : findings.gapsIn(OpenGapCheck.State.UNEXPLAINED)) {
      output.print("Unexplained gap %s: %s".formatted(ReportedGaps.id(one.gap()), one.gap()));
    }
    resend.ifPresent(this::printResend);
    for (Step step : steps) {
      output.print("");
      output.print(step.advice());
      if (!step.command().isEmpty()) {
        output.print("  " + step.command());
      }
    }
    if (steps.stream().anyMatch(step -> step.command().contains(" \"$"))) {
      output.printToStderr("Shell variables stand for the addresses that may contain secrets.");
    }
  }

  private void printCounts() {
    ReconcileRequest request = findings.request;
    if (findings.keptCount() == 0 && findings.count(Verdict.UNKNOWN_TO_SENDER) == 0) {
      output.print(
          "Nothing to check: outbox %s has kept no message of %s from %s%s."
              .formatted(
                  request.outbox(),
                  request.topic(),
                  request.since().map(since -> since + " to ").orElse("before "),
                  Instant.ofEpochMilli(findings.until)));
      return;
    }
    output.print(
        "Outbox %s sent %s to %s from %s to %s. In group %s:"
            .formatted(
                request.outbox(),
                Plural.of(findings.keptCount(), "message"),
                request.topic(),
                Instant.ofEpochMilli(findings.since),
                Instant.ofEpochMilli(findings.until),
                request.group()));
    for (Verdict verdict : Verdict.values()) {
      String line =
          String.format(Locale.ROOT, "  %-17s %9d", verdict.label(), findings.count(verdict));
      if (findings.listed(verdict).isEmpty()) {
        output.print(line);
      } else {
        output.print(CommandOutput.Colour.RED, line);
      }
    }
  }

  private void printFirstMessages() {
    TextTable table = new TextTable("VERDICT", "ID", "KEY", "AT");
    for (Verdict verdict : mostUrgentFirst()) {
      findings.listed(verdict).stream()
          .limit(MESSAGES_SHOWN)
          .forEach(
              one ->
                  table.addRow(
                      verdict.label(), one.id(), keyOf(one), Instant.ofEpochMilli(one.at())));
    }
    if (table.lineCount() > 1) {
      output.print("");
      output.print(table);
    }
    if (mostUrgentFirst().stream().anyMatch(one -> findings.listed(one).size() > MESSAGES_SHOWN)) {
      output.print("These are the first of each verdict; --json lists the others.");
    }
  }

  private void printResend(Resender.Result result) {
    String group = findings.request.group();
    output.print("");
    if (result.planned() == 0) {
      output.print("Nothing is resent.");
    } else if (dryRun) {
      output.print(
          "%s would be resent to group %s."
              .formatted(Plural.of(result.planned(), "message"), group));
    } else {
      output.print(
          "Resent %d of %s to group %s."
              .formatted(result.confirmed(), Plural.of(result.planned(), "message"), group));
    }
  }

  /** The document is printed in parts, so that its list of messages is never in memory as text. */
  private void printJson(List<Step> steps) {
    output.printVerbatim("{");
    summaryToJson(steps)
        .forEach(
            (name, value) ->
                output.printVerbatim("  \"%s\": %s,".formatted(name, output.toJsonLine(value))));
    output.printVerbatim("  \"messages\": [");
    List<Listed> all =
        mostUrgentFirst().stream().flatMap(verdict -> findings.listed(verdict).stream()).toList();
    for (int i = 0; i < all.size(); i++) {
      output.printVerbatim(
          "    " + output.toJsonLine(toJson(all.get(i))) + (i + 1 < all.size() ? "," : ""));
    }
    output.printVerbatim("  ]");
    output.printVerbatim("}");
  }

  private Map<String, @Nullable Object> summaryToJson(List<Step> steps) {
    Map<String, Long> counts = new LinkedHashMap<>();
    for (Verdict verdict : Verdict.values()) {
      counts.put(verdict.jsonName, findings.count(verdict));
    }
    return fields(
        "topic", findings.request.topic(),
        "group", findings.request.group(),
        "outbox", findings.request.outbox(),
        "since", Instant.ofEpochMilli(findings.since).toString(),
        "until", Instant.ofEpochMilli(findings.until).toString(),
        "kept", findings.keptCount(),
        "counts", counts,
        "gaps", findings.gaps.stream().map(FindingsPrinter::toJson).toList(),
        "unchecked", output.uncheckedToJson(findings.unchecked),
        "resend", resend.map(this::toJson).orElse(null),
        "next", steps.stream().map(this::toJson).toList());
  }

  private Map<String, @Nullable Object> toJson(Step step) {
    return fields(
        "advice", step.advice(), "command", step.command().isEmpty() ? null : step.command());
  }

  private Map<String, @Nullable Object> toJson(Resender.Result result) {
    return fields(
        "dryRun",
        dryRun,
        "planned",
        result.planned(),
        "confirmed",
        result.confirmed(),
        "waitingForBacklog",
        findings.waitingForBacklog,
        "olderThanInbox",
        findings.olderThanInbox);
  }

  private static Map<String, @Nullable Object> toJson(CheckedGap one) {
    return fields(
        "id", ReportedGaps.id(one.gap()), "state", one.state().name().toLowerCase(Locale.ROOT));
  }

  private static Map<String, @Nullable Object> toJson(Listed one) {
    return fields(
        "verdict", one.verdict().jsonName,
        "id", one.id(),
        "key", keyOf(one).orElse(null),
        "at", Instant.ofEpochMilli(one.at()).toString());
  }

  private static Optional<String> keyOf(Listed one) {
    return Optional.of(one.key()).filter(key -> !key.isEmpty());
  }

  private static List<Verdict> mostUrgentFirst() {
    List<Verdict> verdicts = new ArrayList<>(List.of(Verdict.values()));
    Collections.reverse(verdicts);
    return verdicts;
  }
}
