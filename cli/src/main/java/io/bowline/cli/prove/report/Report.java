// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.report;

import io.bowline.audit.AuditReport;
import io.bowline.audit.Finding;
import io.bowline.cli.prove.check.Checker;
import io.bowline.cli.prove.check.Counts;
import io.bowline.cli.prove.check.Promise;
import io.bowline.cli.prove.check.Timeline;
import io.bowline.cli.terminal.Exit;
import io.bowline.cli.terminal.Output;
import io.bowline.cli.terminal.Secrets;
import io.bowline.cli.terminal.Unchecked;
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
public final class Report {
  private static final int MAX_LISTED_CONTRADICTIONS_PER_PROMISE = 100;
  private static final int MAX_PRINTED_CONTRADICTIONS_PER_PROMISE = 5;
  private static final int MAX_EVENTS = 1_000;

  enum Verdict {
    CLEAN,
    BROKEN,
    INCONCLUSIVE
  }

  enum State {
    KEPT,
    BROKEN,
    UNCHECKED
  }

  /** The result for one guarantee; {@code first} describes its first violations. */
  record Check(
      Promise promise, String text, State state, long contradictions, List<String> first) {}

  record Event(long at, String text) {}

  record Audited(
      String check,
      Finding.Severity severity,
      Finding.Status status,
      String read,
      String meaning,
      String remedy) {}

  private final Secrets secrets;
  private final Instant start = Instant.now();
  private final boolean usesInbox;
  private final List<Unchecked> unreadableSettings = new ArrayList<>();
  private final List<Unchecked> uncheckedPromises = new ArrayList<>();
  private long gapsWithReceivedMessages;
  final Map<String, @Nullable Object> settings;
  final Map<String, String> versions = new TreeMap<>();
  final Set<String> incompleteReasons = new LinkedHashSet<>();
  final List<String> cleanupFailures = new ArrayList<>();
  final List<Event> events = new ArrayList<>();
  final List<Audited> auditFindings = new ArrayList<>();
  final List<Check> promiseResults = new ArrayList<>();
  Counts counts = new Counts(0, 0, 0, 0, 0, 0, 0, 0, 0, 0);
  Timeline timeline = new Timeline();
  boolean serviceRecovered = true;
  String brokerDescription;

  public Report(
      Secrets secrets,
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
            Report.class.getPackage().getImplementationVersion(), "unknown"));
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
    unreadableSettings.add(new Unchecked(setting, secrets.hideIn(reason)));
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
        .forEach(
            one ->
                auditFindings.add(
                    new Audited(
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
  public void recordCheckerResults(Checker checker, Consumer<String> onContradiction)
      throws IOException {
    Map<Promise, Long> broken = new EnumMap<>(Promise.class);
    Map<Promise, List<String>> named = new EnumMap<>(Promise.class);
    counts =
        checker.findContradictionsAndCount(
            one -> {
              String sentence = "Message " + one.message() + " " + one.seen();
              onContradiction.accept(sentence);
              if (broken.merge(one.promise(), 1L, Long::sum)
                  <= MAX_LISTED_CONTRADICTIONS_PER_PROMISE) {
                named.computeIfAbsent(one.promise(), unused -> new ArrayList<>()).add(sentence);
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
    for (Promise promise : Promise.values()) {
      String why = checker.uncheckedReasons().get(promise);
      State unbroken = why == null ? State.KEPT : State.UNCHECKED;
      if (usesInbox || promise != Promise.ONCE) {
        if (why != null) {
          uncheckedPromises.add(new Unchecked(promise.text(), secrets.hideIn(why)));
        }
        promiseResults.add(
            new Check(
                promise,
                promise.text(),
                broken.containsKey(promise) ? State.BROKEN : unbroken,
                broken.getOrDefault(promise, 0L),
                named.getOrDefault(promise, List.of())));
      }
    }
  }

  Verdict verdict() {
    if (promiseResults.stream().anyMatch(check -> check.state == State.BROKEN)) {
      return Verdict.BROKEN;
    }
    return incompleteReasons.isEmpty() ? Verdict.CLEAN : Verdict.INCONCLUSIVE;
  }

  public int exitStatus() {
    return switch (verdict()) {
      case CLEAN -> Exit.FINE;
      case BROKEN -> Exit.FINDINGS;
      case INCONCLUSIVE -> Exit.INCONCLUSIVE;
    };
  }

  /** Returns remarks on gaps and risky settings, which the verdict alone would hide. */
  List<String> remarks() {
    List<String> remarks = new ArrayList<>();
    if (counts.gaps() == 0
        && promiseResults.stream()
            .anyMatch(check -> check.promise == Promise.NOT_LOST && check.state == State.BROKEN)) {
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
        .forEach(
            one ->
                remarks.add(
                    "Another failure could lose messages: the audit's critical check %s found %s"
                        .formatted(one.check, one.read)));
    return remarks;
  }

  private Stream<Audited> criticalFindings(Finding.Status status) {
    return auditFindings.stream()
        .filter(one -> one.severity == Finding.Severity.CRITICAL && one.status == status);
  }

  /**
   * Returns the broker settings that could not be checked. The reasons for unchecked guarantees are
   * in {@link #incompleteReasons}.
   */
  List<Unchecked> uncheckedSettings() {
    Map<String, List<String>> byCause = new LinkedHashMap<>();
    criticalFindings(Finding.Status.UNVERIFIABLE)
        .forEach(
            one -> byCause.computeIfAbsent(one.read, unused -> new ArrayList<>()).add(one.check));
    List<Unchecked> all = new ArrayList<>(unreadableSettings);
    byCause.forEach(
        (why, names) -> all.add(new Unchecked("the audit's " + String.join(", ", names), why)));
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
    return Output.fields(
        "verdict",
        verdict().name(),
        "broker",
        brokerDescription,
        "start",
        start.toString(),
        "checks",
        promiseResults,
        "incomplete",
        incompleteReasons,
        "unchecked",
        Stream.concat(uncheckedPromises.stream(), uncheckedSettings().stream()).toList(),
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
    return ReportPage.render(this);
  }

  public void print(Output output) {
    for (Check check : promiseResults) {
      output.print("  %-9s  %s".formatted(check.state, check.text));
      check.first.stream()
          .limit(MAX_PRINTED_CONTRADICTIONS_PER_PROMISE)
          .forEach(line -> output.print("             " + line));
      if (check.contradictions > MAX_PRINTED_CONTRADICTIONS_PER_PROMISE) {
        output.print(
            "             and %s more in contradictions.txt"
                .formatted(check.contradictions - MAX_PRINTED_CONTRADICTIONS_PER_PROMISE));
      }
    }
    remarks().forEach(output::print);
    incompleteReasons.forEach(output::print);
    output.printUnchecked(uncheckedSettings());
    cleanupFailures.forEach(output::print);
    Output.Colour colour =
        switch (verdict()) {
          case CLEAN -> Output.Colour.GREEN;
          case BROKEN -> Output.Colour.RED;
          case INCONCLUSIVE -> Output.Colour.YELLOW;
        };
    output.print(colour, verdict() + ": " + summary());
  }
}
