// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import io.bowline.Bowline;
import io.bowline.message.Received;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.transport.Loss;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Reads the dead letters of a group. */
final class Letters {
  @Mixin private final Access access;

  @Parameters(index = "1", paramLabel = "DEAD-LETTERS", description = "The dead-letter topic.")
  private String topic = "";

  @Parameters(index = "2", paramLabel = "GROUP", description = "The group whose handler failed.")
  private String group = "";

  @Option(
      names = "--quiet",
      paramLabel = "SPAN",
      defaultValue = "5s",
      description = "Stops when nothing has arrived for this time, ${DEFAULT-VALUE}.")
  private Duration quiet = ReplayBuilder.DEFAULT_QUIET;

  @Option(
      names = "--within",
      paramLabel = "SPAN",
      defaultValue = "5m",
      description = "Stops after this time in any case, ${DEFAULT-VALUE} by default.")
  private Duration within = Duration.ofMinutes(5);

  @Option(names = "--join", description = "Creates the group GROUP.replay if it does not exist.")
  private boolean join;

  private final Output output;

  Letters(Terminal terminal, Output output) {
    access = new Access(terminal);
    this.output = output;
  }

  /** The dead letters that were found. */
  record Found(List<Received> letters, ReplayReport report) {}

  String topic() {
    return topic;
  }

  String group() {
    return group;
  }

  Duration within() {
    return within;
  }

  Bowline connect() {
    return access.connect();
  }

  /** It also reads a topic without a backlog: only a member learns that letters were deleted. */
  ReplayBuilder replay(Bowline bowline) {
    demandReader(bowline);
    return bowline.replay(topic, group).quiet(quiet);
  }

  /** Returns at most this many matching dead letters, without changing them. */
  Found find(int most, Predicate<Received> which) {
    try (Bowline bowline = connect()) {
      List<Received> found = new CopyOnWriteArrayList<>();
      ReplayReport report =
          replay(bowline)
              .maxReplays(Integer.MAX_VALUE)
              .where(letter -> which.test(letter) && (found.size() >= most || found.add(letter)))
              .limit(most)
              .dryRun()
              .run(within);
      return new Found(List.copyOf(found), report);
    }
  }

  /**
   * Checks that the group that reads exists.
   *
   * @throws TransportException REFUSED if it does not, so that the result would mean nothing
   */
  private void demandReader(Bowline bowline) {
    String reader = ReplayBuilder.reader(group);
    try {
      var unused = bowline.admin().backlog(topic, reader);
    } catch (TransportException refused) {
      if (!join && refused.verdict() == Verdict.REFUSED) {
        throw new TransportException(
            Verdict.REFUSED,
            "Dead letters are read as group %s, which was not found: %s. Create it with bowline ensure --group, or use --join"
                .formatted(reader, refused.getMessage()),
            refused);
      }
    }
  }

  /** Whether no dead letter is known to be lost or out of order; otherwise that is printed. */
  boolean isIntact(ReplayReport report) {
    for (Loss loss : report.losses()) {
      output.remark(
          "LOST: %s dead letters in lane %d, by %s: %s"
              .formatted(
                  loss.messages() == 0 ? "an unknown number of" : "up to " + loss.messages(),
                  loss.lane(),
                  loss.cause(),
                  loss.detail()));
    }
    if (report.outOfOrder() > 0) {
      output.remark(
          "%d dead letters came after newer ones of their keys: check the state of these keys"
              .formatted(report.outOfOrder()));
    }
    return report.losses().isEmpty() && report.outOfOrder() == 0;
  }

  /** The losses as JSON. */
  static List<Map<String, @Nullable Object>> losses(ReplayReport report) {
    return report.losses().stream()
        .map(
            loss ->
                Output.fields(
                    "lane", loss.lane(),
                    "cause", loss.cause().name(),
                    "messages", loss.messages() == 0 ? null : Long.valueOf(loss.messages()),
                    "detail", loss.detail()))
        .toList();
  }

  /** Whether everything was replayed; otherwise the reason is printed. */
  boolean isDone(ReplayReport report) {
    switch (report.end()) {
      case TROUBLE -> output.remark("Stopped early: " + report.trouble());
      case TIMEOUT ->
          output.remark("The time ended; allow more with --within, now " + Spans.shown(within));
      default -> {
        return true;
      }
    }
    return false;
  }

  /** The numbers by result. */
  static Map<String, Long> counts(ReplayReport report) {
    Map<String, Long> counts = new TreeMap<>();
    report.counts().forEach((fate, count) -> counts.put(fate.name(), count));
    return counts;
  }

  /** The value of a header, if it is present. */
  static @Nullable String header(Received letter, String name) {
    return letter.headers().get(name);
  }
}
