// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.terminal.CommandOutput.fields;

import io.bowline.cli.reconcile.NextSteps.Step;
import io.bowline.cli.repair.ReportedGaps;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.TextTable;
import io.bowline.engine.Plural;
import io.bowline.gap.Gap;
import io.bowline.repair.engine.CheckedGap;
import io.bowline.repair.engine.JudgedMessage;
import io.bowline.repair.engine.MessageVerdict;
import io.bowline.repair.engine.Resender;
import io.bowline.repair.engine.SeenSource;
import io.bowline.repair.engine.SeenSource.Comparison;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
    findings.sources.forEach(one -> output.print(one.describe()));
    printFirstMessages();
    Set<Gap> byNumbers = Set.copyOf(findings.gapsByNumbers());
    for (Gap gap : findings.gapsIn(CheckedGap.State.UNEXPLAINED)) {
      String kind = byNumbers.contains(gap) ? "Open" : "Unexplained";
      output.print("%s gap %s: %s".formatted(kind, ReportedGaps.id(gap), gap));
    }
    if (!findings.closedGaps.isEmpty()) {
      output.print(
          "Closed %s, of which nothing is lacking any more."
              .formatted(Plural.of(findings.closedGaps.size(), "gap")));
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
    if (findings.outboxes.isEmpty()) {
      output.print(
          "Group %s of %s has %s. It is compared by numbers, without a verdict for each id."
              .formatted(
                  findings.group, findings.topic, Plural.of(findings.gaps.size(), "open gap")));
      return;
    }
    if (findings.keptCount() == 0 && findings.count(MessageVerdict.UNKNOWN_TO_SENDER) == 0) {
      output.print(
          "Nothing to check in group %s: outbox %s has kept no message of %s from %s%s."
              .formatted(
                  findings.group,
                  outboxes(),
                  findings.topic,
                  request.since().map(since -> since + " to ").orElse("before "),
                  Instant.ofEpochMilli(findings.until)));
      return;
    }
    output.print(
        "Outbox %s sent %s to %s from %s to %s. In group %s:"
            .formatted(
                outboxes(),
                Plural.of(findings.keptCount(), "message"),
                findings.topic,
                Instant.ofEpochMilli(findings.since),
                Instant.ofEpochMilli(findings.until),
                findings.group));
    for (MessageVerdict verdict : MessageVerdict.values()) {
      if (findings.count(verdict) == 0
          && verdict != MessageVerdict.APPLIED
          && verdict != MessageVerdict.MISSING) {
        continue;
      }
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
    for (MessageVerdict verdict : mostUrgentFirst()) {
      findings.listed(verdict).stream()
          .limit(MESSAGES_SHOWN)
          .forEach(one ->
              table.addRow(verdict.label(), one.id(), keyOf(one), Instant.ofEpochMilli(one.at())));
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
    String group = findings.group;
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
    if (result.planned() > 0) {
      output.print(result.describeOrder() + ".");
    }
  }

  private String outboxes() {
    return String.join(", ", findings.outboxes);
  }

  private static String jsonNameOf(MessageVerdict verdict) {
    return switch (verdict) {
      case ON_ITS_WAY -> "onItsWay";
      case SET_ASIDE -> "setAside";
      case OLDER_THAN_GROUP -> "tooOld";
      case NOT_CHECKED -> "notChecked";
      case REUSED_ID -> "reusedId";
      case UNKNOWN_TO_SENDER -> "unknownToSender";
      default -> verdict.label();
    };
  }

  /** The document is printed in parts, so that its list of messages is never in memory as text. */
  private void printJson(List<Step> steps) {
    output.printVerbatim("{");
    summaryToJson(steps)
        .forEach((name, value) ->
            output.printVerbatim("  \"%s\": %s,".formatted(name, output.toJsonLine(value))));
    output.printVerbatim("  \"messages\": [");
    List<JudgedMessage> all =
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
    for (MessageVerdict verdict : MessageVerdict.values()) {
      counts.put(jsonNameOf(verdict), findings.count(verdict));
    }
    boolean hasSpan = !findings.outboxes.isEmpty();
    return fields(
        "topic",
        findings.topic,
        "group",
        findings.group,
        "outbox",
        hasSpan ? outboxes() : null,
        "since",
        hasSpan ? Instant.ofEpochMilli(findings.since).toString() : null,
        "until",
        hasSpan ? Instant.ofEpochMilli(findings.until).toString() : null,
        "sources",
        sourcesToJson(findings.sources),
        "kept",
        findings.keptCount(),
        "counts",
        counts,
        "gaps",
        findings.gaps.stream().map(this::toJson).toList(),
        "unchecked",
        output.uncheckedToJson(findings.unchecked),
        "resend",
        resend.map(this::toJson).orElse(null),
        "next",
        steps.stream().map(this::toJson).toList());
  }

  static List<Map<String, @Nullable Object>> sourcesToJson(List<SeenSource> sources) {
    return sources.stream()
        .map(one ->
            fields(
                "source", one.name().isEmpty() ? null : one.name(),
                "kind", one.comparison() == Comparison.NONE_OF_UNKNOWN_KIND ? "unknown" : "relay",
                "compared",
                    switch (one.comparison()) {
                      case IDS -> "ids";
                      case NUMBERS -> "numbers";
                      case NONE_OF_RELAY, NONE_OF_UNKNOWN_KIND -> "no";
                    }))
        .toList();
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
        findings.toResend.behindBacklog(),
        "olderThanInbox",
        findings.count(MessageVerdict.OLDER_THAN_GROUP),
        "keysWithNewerMessages",
        result.keysWithNewerMessages());
  }

  private Map<String, @Nullable Object> toJson(CheckedGap one) {
    return fields(
        "id",
        ReportedGaps.id(one.gap()),
        "state",
        one.state().name().toLowerCase(Locale.ROOT),
        "closed",
        findings.closedGaps.contains(one.gap()));
  }

  private static Map<String, @Nullable Object> toJson(JudgedMessage one) {
    return fields(
        "verdict", jsonNameOf(one.verdict()),
        "id", one.id(),
        "key", keyOf(one).orElse(null),
        "at", Instant.ofEpochMilli(one.at()).toString());
  }

  private static Optional<String> keyOf(JudgedMessage one) {
    return Optional.of(one.key()).filter(key -> !key.isEmpty());
  }

  private static List<MessageVerdict> mostUrgentFirst() {
    List<MessageVerdict> verdicts = new ArrayList<>(List.of(MessageVerdict.values()));
    Collections.reverse(verdicts);
    return verdicts;
  }
}
