// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.report;

import io.bowline.audit.AuditReport;
import io.bowline.audit.Finding;
import io.bowline.cli.prove.check.CheckedGuarantee;
import io.bowline.cli.prove.check.GuaranteeChecker;
import io.bowline.cli.prove.check.ProofMessageCounts;
import io.bowline.cli.prove.check.ProofTimeline;
import io.bowline.cli.terminal.CliSecretMasker;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.SkippedCheck;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the results of {@code bowline prove}, and gives the verdict. Secrets are masked in each
 * text as it is added. Confined to one thread.
 */
public final class ProofReport {
  private static final int MAX_LISTED_VIOLATIONS_PER_GUARANTEE = 100;
  private static final int MAX_PRINTED_VIOLATIONS_PER_GUARANTEE = 5;
  private static final int MAX_EVENTS = 1_000;

  enum Verdict {
    CLEAN,
    BROKEN,
    INCONCLUSIVE
  }

  enum GuaranteeState {
    KEPT,
    BROKEN,
    UNCHECKED
  }

  /** The result for one guarantee; {@code first} describes its first violations. */
  record GuaranteeResult(
      CheckedGuarantee promise,
      String text,
      GuaranteeState state,
      long contradictions,
      List<String> first) {}

  record Event(long at, String text) {}

  record AuditFinding(
      String check,
      Finding.Severity severity,
      Finding.Status status,
      String read,
      String meaning,
      String remedy) {}

  private final CliSecretMasker secrets;
  private final Instant start = Instant.now();
  private final boolean usesInbox;
  private final List<SkippedCheck> unreadableSettings = new ArrayList<>();
  private final List<SkippedCheck> uncheckedGuarantees = new ArrayList<>();
  private long gapsWithReceivedMessages;
  final Map<String, @Nullable Object> settings;
  final Map<String, String> versions = new TreeMap<>();
  final Set<String> incompleteReasons = new LinkedHashSet<>();
  final List<String> cleanupFailures = new ArrayList<>();
  final List<Event> events = new ArrayList<>();
  final List<AuditFinding> auditFindings = new ArrayList<>();
  final List<GuaranteeResult> guaranteeResults = new ArrayList<>();
  ProofMessageCounts counts = new ProofMessageCounts(0, 0, 0, 0, 0, 0, 0, 0, 0, 0);
  ProofTimeline timeline = new ProofTimeline();
  boolean serviceRecovered = true;
  String brokerDescription;

  public ProofReport(
      CliSecretMasker secrets,
      Map<String, @Nullable Object> settings,
      String kindOfBroker,
      boolean usesInbox) {
    this.secrets = secrets;
    this.usesInbox = usesInbox;
    this.brokerDescription = kindOfBroker;
    this.settings = new LinkedHashMap<>(settings);
    this.settings.put("stores", "none");
    versions.put(
        "bowline",
        Objects.requireNonNullElse(
            ProofReport.class.getPackage().getImplementationVersion(), "unknown"));
    versions.put("java", System.getProperty("java.version"));
  }

  /** Names the kinds of store that the run uses. */
  public void setStoreKinds(String kinds) {
    settings.put("stores", kinds);
  }

  public Instant startTime() {
    return start;
  }

  public Duration elapsed() {
    return Duration.between(start, Instant.now());
  }

  /** A time since the start, as {@code 1:05} or {@code 2:01:05}. */
  public static String formatElapsed(long millis) {
    Duration time = Duration.ofMillis(millis);
    return String.format(
            Locale.ROOT, "%d:%02d:%02d", time.toHours(), time.toMinutesPart(), time.toSecondsPart())
        .replaceFirst("^0:0?", "");
  }

  /** Records a reason why the proof is incomplete, which rules out the verdict CLEAN. */
  public void markIncomplete(String reason) {
    incompleteReasons.add(secrets.hideIn(reason));
  }

  /** Records a setting that could not be read, and on which no guarantee depends. */
  public void addUnreadableSetting(String setting, String reason) {
    unreadableSettings.add(new SkippedCheck(setting, secrets.hideIn(reason)));
  }

  public void addCleanupFailure(String description) {
    cleanupFailures.add(secrets.hideIn(description));
  }

  public void addVersion(String component, String version) {
    versions.put(component, version);
  }

  public void addEvent(String text) {
    if (events.size() <= MAX_EVENTS) {
      events.add(
          new Event(
              elapsed().toMillis(),
              events.size() == MAX_EVENTS ? "Later events are left out" : secrets.hideIn(text)));
    }
  }

  public void setAudit(AuditReport found) {
    brokerDescription = secrets.hideIn(found.broker());
    auditFindings.clear();
    found.topics().stream()
        .flatMap(topic -> topic.findings().stream())
        .forEach(one ->
            auditFindings.add(
                new AuditFinding(
                    one.check().name(),
                    one.check().severity(),
                    one.status(),
                    secrets.hideIn(one.read()),
                    secrets.hideIn(one.meaning()),
                    secrets.hideIn(one.remedy()))));
  }

  /**
   * Stores the checker's results in the report, and passes each violation of a promise to the
   * callback as a sentence.
   */
  public void recordCheckerResults(GuaranteeChecker checker, Consumer<String> onViolation)
      throws IOException {
    Map<CheckedGuarantee, Long> broken = new EnumMap<>(CheckedGuarantee.class);
    Map<CheckedGuarantee, List<String>> named = new EnumMap<>(CheckedGuarantee.class);
    counts =
        checker.findViolationsAndCount(one -> {
          String sentence = "Message " + one.message() + " " + one.seen();
          onViolation.accept(sentence);
          if (broken.merge(one.promise(), 1L, Long::sum) <= MAX_LISTED_VIOLATIONS_PER_GUARANTEE) {
            named.computeIfAbsent(one.promise(), _ -> new ArrayList<>()).add(sentence);
          }
        });
    timeline = checker.timeline();
    gapsWithReceivedMessages = checker.gapsWithReceivedMessages();
    serviceRecovered = checker.recoveryProblems().isEmpty();
    if (!serviceRecovered) {
      markIncomplete(
          "The service had not recovered when the run ended: %s. The logs of its processes say why. End each failure earlier, or raise --duration or --patience"
              .formatted(String.join("; ", checker.recoveryProblems())));
    }
    checker.uncheckedReasons().values().forEach(this::markIncomplete);
    for (CheckedGuarantee promise : CheckedGuarantee.values()) {
      String why = checker.uncheckedReasons().get(promise);
      GuaranteeState unbroken = why == null ? GuaranteeState.KEPT : GuaranteeState.UNCHECKED;
      if (usesInbox || promise != CheckedGuarantee.ONCE) {
        if (why != null) {
          uncheckedGuarantees.add(new SkippedCheck(promise.text(), secrets.hideIn(why)));
        }
        guaranteeResults.add(
            new GuaranteeResult(
                promise,
                promise.text(),
                broken.containsKey(promise) ? GuaranteeState.BROKEN : unbroken,
                broken.getOrDefault(promise, 0L),
                named.getOrDefault(promise, List.of())));
      }
    }
  }

  Verdict verdict() {
    if (guaranteeResults.stream().anyMatch(check -> check.state == GuaranteeState.BROKEN)) {
      return Verdict.BROKEN;
    }
    return incompleteReasons.isEmpty() ? Verdict.CLEAN : Verdict.INCONCLUSIVE;
  }

  public int exitStatus() {
    return switch (verdict()) {
      case CLEAN -> ExitStatus.OK;
      case BROKEN -> ExitStatus.PROBLEMS_FOUND;
      case INCONCLUSIVE -> ExitStatus.INCONCLUSIVE;
    };
  }

  /** Returns remarks on gaps and risky settings, which the verdict alone would hide. */
  List<String> remarks() {
    List<String> remarks = new ArrayList<>();
    if (counts.gaps() == 0
        && guaranteeResults.stream()
            .anyMatch(check ->
                check.promise == CheckedGuarantee.NOT_LOST
                    && check.state == GuaranteeState.BROKEN)) {
      remarks.add(
          "The members reported no gap for the lost messages. That takes a later message in the"
              + " same lane, and up to 35 s before the run ends");
    }
    if (gapsWithReceivedMessages > 0) {
      remarks.add(
          "%s of the reported gaps may include handled messages, since the broker lost messages that a member had received"
              .formatted(gapsWithReceivedMessages));
    }
    criticalFindings(Finding.Status.FAIL)
        .forEach(one ->
            remarks.add(
                "Another failure could lose messages: the audit's critical check %s found %s"
                    .formatted(one.check, one.read)));
    return remarks;
  }

  private Stream<AuditFinding> criticalFindings(Finding.Status status) {
    return auditFindings.stream()
        .filter(one -> one.severity == Finding.Severity.CRITICAL && one.status == status);
  }

  /**
   * Returns the broker settings that could not be checked. The reasons for unchecked guarantees are
   * in {@link #incompleteReasons}.
   */
  List<SkippedCheck> uncheckedSettings() {
    Map<String, List<String>> byCause = new LinkedHashMap<>();
    criticalFindings(Finding.Status.UNVERIFIABLE)
        .forEach(one -> byCause.computeIfAbsent(one.read, _ -> new ArrayList<>()).add(one.check));
    List<SkippedCheck> all = new ArrayList<>(unreadableSettings);
    byCause.forEach(
        (why, names) -> all.add(new SkippedCheck("the audit's " + String.join(", ", names), why)));
    return all;
  }

  String summary() {
    return String.format(
        Locale.ROOT,
        "confirmed %,d, unknown %,d, took effect %,d, dead letters %,d, still waiting %,d, not"
            + " found %,d, outages %,d",
        counts.confirmed(),
        counts.unknown(),
        counts.effects(),
        counts.deadLetters(),
        counts.waiting(),
        counts.missing(),
        timeline.outages().size());
  }

  /** The report as JSON. */
  public Map<String, @Nullable Object> toJson() {
    return CommandOutput.fields(
        "verdict",
        verdict().name(),
        "broker",
        brokerDescription,
        "start",
        start.toString(),
        "checks",
        guaranteeResults,
        "incomplete",
        incompleteReasons,
        "unchecked",
        Stream.concat(uncheckedGuarantees.stream(), uncheckedSettings().stream()).toList(),
        "leftBehind",
        cleanupFailures,
        "counts",
        counts,
        "outages",
        timeline.outages(),
        "events",
        events,
        "settings",
        settings,
        "versions",
        versions,
        "audit",
        auditFindings,
        "samples",
        timeline.samples());
  }

  /** The report as one HTML page that loads nothing. */
  public String toHtml() {
    return ProofReportPage.render(this);
  }

  public void print(CommandOutput output) {
    for (GuaranteeResult check : guaranteeResults) {
      output.print("  %-9s  %s".formatted(check.state, check.text));
      check.first.stream()
          .limit(MAX_PRINTED_VIOLATIONS_PER_GUARANTEE)
          .forEach(line -> output.print("             " + line));
      if (check.contradictions > MAX_PRINTED_VIOLATIONS_PER_GUARANTEE) {
        output.print(
            "             and %s more in contradictions.txt"
                .formatted(check.contradictions - MAX_PRINTED_VIOLATIONS_PER_GUARANTEE));
      }
    }
    remarks().forEach(output::print);
    incompleteReasons.forEach(output::print);
    output.printUnchecked(uncheckedSettings());
    cleanupFailures.forEach(output::print);
    CommandOutput.Colour colour =
        switch (verdict()) {
          case CLEAN -> CommandOutput.Colour.GREEN;
          case BROKEN -> CommandOutput.Colour.RED;
          case INCONCLUSIVE -> CommandOutput.Colour.YELLOW;
        };
    output.print(colour, verdict() + ": " + summary());
  }
}
