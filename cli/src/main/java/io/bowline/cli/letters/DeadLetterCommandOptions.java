// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import io.bowline.Bowline;
import io.bowline.cli.access.BrokerConnectionOptions;
import io.bowline.cli.access.LetterStoreOptions;
import io.bowline.cli.access.OutboxStoreOptions;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.CommandStopSignal;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.Spans;
import io.bowline.engine.Plural;
import io.bowline.message.Received;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.End;
import io.bowline.transport.Loss;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that name the dead letters of a group, and what all their commands share. */
final class DeadLetterCommandOptions {
  @Mixin private final BrokerConnectionOptions brokerOptions;

  @Parameters(index = "1", paramLabel = "DEAD-LETTERS", description = "The dead-letter topic.")
  private String deadLetterTopic = "";

  @Parameters(index = "2", paramLabel = "GROUP", description = "The group whose handler failed.")
  private String group = "";

  @Option(
      names = "--quiet",
      paramLabel = "SPAN",
      defaultValue = "5s",
      description =
          "If the broker cannot count, stops after this silence, ${DEFAULT-VALUE} by default.")
  private Duration quietPeriod = ReplayBuilder.DEFAULT_QUIET;

  @Option(
      names = "--within",
      paramLabel = "SPAN",
      defaultValue = "5m",
      description = "Stops after this time in any case, ${DEFAULT-VALUE} by default.")
  private Duration timeLimit = Duration.ofMinutes(5);

  @Option(
      names = "--join",
      description =
          "Continues for an unknown GROUP, or messages without the headers of dead letters. It may"
              + " create GROUP.replay.")
  private boolean joinUnknownGroup;

  private final Terminal terminal;
  private final CommandOutput output;

  DeadLetterCommandOptions(Terminal terminal, CommandOutput output) {
    brokerOptions = new BrokerConnectionOptions(terminal);
    this.terminal = terminal;
    this.output = output;
  }

  String deadLetterTopic() {
    return deadLetterTopic;
  }

  String group() {
    return group;
  }

  Duration timeLimit() {
    return timeLimit;
  }

  Optional<DataSource> openDatabase(LetterStoreOptions store) {
    return store.openDatabase(terminal, brokerOptions.timeout());
  }

  List<DataSource> openDatabases(OutboxStoreOptions stores) {
    return stores.createConnectors(terminal, brokerOptions.timeout()).stream()
        .map(one -> one.database("kept sent messages"))
        .toList();
  }

  Bowline connect() {
    return brokerOptions.connect();
  }

  ProgressLine newProgressLine() {
    return new ProgressLine(terminal, output);
  }

  ReplayBuilder newReplayBuilder(Bowline bowline, ProgressLine line) {
    ReplayBuilder letters =
        WrongUsage.wrapIllegalArgument(() -> bowline.replay(deadLetterTopic, group));
    requireReplayGroup(bowline);
    letters
        .quiet(quietPeriod)
        .onProgress(
            now -> line.show(now.step().name().toLowerCase(Locale.ROOT), now.done(), now.total()));
    return joinUnknownGroup ? letters.join() : letters;
  }

  /** Passes the selected dead letters to a reader, without changing them. */
  DeadLetterSummary read(
      UnaryOperator<ReplayBuilder> selection, ProgressLine line, Consumer<Received> reader) {
    return connectAndQuery(selection, line, selected -> selected.read(timeLimit, reader));
  }

  /** Counts the selected dead letters by cause. */
  DeadLetterSummary readSummary(UnaryOperator<ReplayBuilder> selection) {
    return connectAndQuery(selection, newProgressLine(), selected -> selected.summary(timeLimit));
  }

  private DeadLetterSummary connectAndQuery(
      UnaryOperator<ReplayBuilder> selection,
      ProgressLine line,
      Function<ReplayBuilder, DeadLetterSummary> query) {
    // A look that writes letters back would leave those in flight twice, if the process just ended.
    try (CommandStopSignal stop =
            CommandStopSignal.interruptOnCtrlC(Thread.currentThread(), timeLimit);
        line;
        Bowline bowline = connect()) {
      ReplayBuilder letters = newReplayBuilder(bowline, line);
      DeadLetterSummary read =
          query.apply(WrongUsage.wrapIllegalArgument(() -> selection.apply(letters)));
      if (stop.isRequested()) {
        // Clears the interrupt, which would disturb the close.
        var _ = Thread.interrupted();
      }
      return read;
    }
  }

  /**
   * Checks that the replay group, which reads the dead letters, exists.
   *
   * @throws TransportException REFUSED if it does not, so that the result would mean nothing
   */
  private void requireReplayGroup(Bowline bowline) {
    String reader = ReplayBuilder.reader(group);
    try {
      var _ = bowline.admin().backlog(deadLetterTopic, reader);
    } catch (TransportException refused) {
      if (!joinUnknownGroup && refused.verdict() == Verdict.REFUSED) {
        throw new TransportException(
            Verdict.REFUSED,
            "Dead letters are read as group %s, which was not found: %s. Check the name %s. Create the group with bowline ensure --group, or use --join"
                .formatted(reader, refused.getMessage(), group),
            refused);
      }
    }
  }

  /** Prints a warning and returns false if dead letters were lost or replayed out of order. */
  boolean checkNoLossOrReordering(ReplayReport report) {
    boolean intact = checkNoLossOrWarn(report.losses());
    if (report.outOfOrder() > 0) {
      output.printToStderr(
          "%s came after newer ones of their keys: check the state of these keys"
              .formatted(Plural.of(report.outOfOrder(), "dead letter")));
    }
    return intact && report.outOfOrder() == 0;
  }

  /** Prints each loss of dead letters, and returns true if there is none. */
  boolean checkNoLossOrWarn(List<Loss> losses) {
    for (Loss loss : losses) {
      output.printToStderr(
          "LOST: %s in lane %d, by %s: %s"
              .formatted(
                  loss.messages() == 0
                      ? "an unknown number of dead letters"
                      : "up to " + Plural.of(loss.messages(), "dead letter"),
                  loss.lane(),
                  loss.cause(),
                  loss.detail()));
    }
    return losses.isEmpty();
  }

  /** The losses as JSON. */
  static List<Map<String, @Nullable Object>> lossesToJson(List<Loss> losses) {
    return losses.stream()
        .map(loss ->
            CommandOutput.fields(
                "lane", loss.lane(),
                "cause", loss.cause().name(),
                "messages", loss.messages() == 0 ? null : Long.valueOf(loss.messages()),
                "detail", loss.detail()))
        .toList();
  }

  /** Prints a warning and returns false if the read was incomplete or dead letters were lost. */
  boolean checkCompleteWithoutLoss(DeadLetterSummary read) {
    boolean intact = checkNoLossOrWarn(read.losses());
    return checkDoneOrWarn(read.end(), read.complete(), read.trouble()) && intact;
  }

  /**
   * Returns whether the command reached its limit of dead letters or has certainly read the last
   * one. If not, the reason is printed.
   */
  boolean checkDoneOrWarn(End end, boolean complete, @Nullable String trouble) {
    if (end == End.TIMEOUT) {
      output.printToStderr(
          "INCOMPLETE: the time ended; allow more with --within, now " + Spans.shown(timeLimit));
    } else if (end != End.LIMIT && !complete) {
      output.printToStderr("INCOMPLETE" + (trouble == null ? "" : ": " + trouble));
    } else if (trouble != null) {
      output.printToStderr("NOTE: " + trouble);
    }
    return complete || end == End.LIMIT;
  }

  /**
   * Builds the JSON field {@code unchecked}, which says why a result may not cover all dead
   * letters.
   */
  List<Map<String, @Nullable Object>> uncheckedToJson(
      End end, boolean complete, @Nullable String trouble) {
    String why = trouble != null ? trouble : "reading ended by " + end;
    return output.uncheckedToJson(
        complete && trouble == null
            ? List.of()
            : List.of(
                new SkippedCheck("the dead letters of " + group + " in " + deadLetterTopic, why)));
  }

  /** Formats the number of dead letters, as the last line of a list or summary. */
  String describeCount(long letters, boolean complete) {
    return "%s%s of %s in %s"
        .formatted(
            complete ? "" : "at least ", Plural.of(letters, "dead letter"), group, deadLetterTopic);
  }

  /** Counts the dead letters of a replay report by their outcome, such as REPLAYED. */
  static Map<String, Long> countsByFate(ReplayReport report) {
    Map<String, Long> counts = new TreeMap<>();
    report.counts().forEach((fate, count) -> counts.put(fate.name(), count));
    return counts;
  }

  /** The value of a header, if it is present. */
  static @Nullable String header(Received letter, String name) {
    return letter.headers().get(name);
  }
}
