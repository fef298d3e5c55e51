// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import io.bowline.cli.access.StoreLogin;
import io.bowline.cli.access.StoreOptions;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.console.Store;
import io.bowline.cli.prove.check.Checker;
import io.bowline.cli.prove.ledger.LedgerWriter;
import io.bowline.cli.prove.report.Report;
import io.bowline.cli.prove.service.RunCollections;
import io.bowline.cli.prove.service.RunStores;
import io.bowline.cli.prove.service.RunTables;
import io.bowline.cli.prove.service.Workload;
import io.bowline.cli.terminal.Exit;
import io.bowline.cli.terminal.ProgressLine;
import io.bowline.cli.terminal.Stop;
import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code bowline prove} sends test messages to check Bowline's guarantees on the user's own broker
 * and database.
 */
@Command(
    name = "prove",
    description = {
      "Sends and consumes on topics of its own while you restart servers or cut links, then checks"
          + " that nothing was lost, and writes a report.",
      "With one --store database it also uses an outbox, an inbox and a gap store, and on SQL"
          + " a retry store."
    },
    footer = {
      "",
      "Ctrl-C ends the sending, and still writes the report. Its topics and tables are removed.",
      "Exit status: 0 clean, 1 a promise was broken, 4 inconclusive.",
      "",
      "  bowline prove kafka://localhost:9092 --duration 10m --store jdbc:postgresql://db/test"
    })
public final class ProveCommand extends Subcommand.OnBroker {
  /**
   * How long the shutdown waits after Ctrl-C. It is very long, since each remaining step has a
   * limit of its own.
   */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofDays(1);

  private final Terminal terminal;
  private final Class<?> childMain;
  private final IntConsumer haltWithStatus;

  @Mixin private final ProveOptions options = new ProveOptions();
  @Mixin private final StoreOptions stores = new StoreOptions();
  @Spec private @Nullable CommandSpec spec;

  @Option(names = Role.ROLE_OPTION_NAME, hidden = true)
  private @Nullable String childProcessRole;

  /**
   * Creates the command. Its child processes run {@code childMain}, which reads the arguments of
   * this command from standard input.
   *
   * @param haltWithStatus ends this process at once, with an exit status
   */
  public ProveCommand(Terminal terminal, Class<?> childMain, IntConsumer haltWithStatus) {
    super(terminal);
    this.haltWithStatus = haltWithStatus;
    this.terminal = terminal;
    this.childMain = childMain;
  }

  @Override
  public Integer call() throws IOException {
    if (childProcessRole != null) {
      Role own = Role.parse(childProcessRole);
      Workload workload = options.toWorkload(own.runId());
      try (LedgerWriter ledger =
          new LedgerWriter(
              RunFolder.of(options, workload).ledgerFile(), own.name(), haltWithStatus)) {
        own.runSenderOrMember(workload, access, storesOfRun(own.runId()), ledger, terminal.in());
      }
      return Exit.FINE;
    }
    options.validate();
    requireRegularFiles();
    Workload workload = options.toWorkload(UUID.randomUUID().toString().substring(0, 8));
    Optional<RunStores> database = storesOfRun(workload.runId());
    RunFolder folder = RunFolder.of(options, workload);
    try (Stop stop = Stop.listenForCtrlC(SHUTDOWN_TIMEOUT)) {
      int status = runProof(workload, database, folder, stop);
      if (stop.isRequested()) {
        terminal.out().flush();
        terminal.err().flush();
        haltWithStatus.accept(status); // otherwise the exit status would be that of the signal
      }
      return status;
    }
  }

  private int runProof(Workload workload, Optional<RunStores> database, RunFolder folder, Stop stop)
      throws IOException {
    List<String> arguments =
        Objects.requireNonNull(spec).root().commandLine().getParseResult().originalArgs();
    Report report =
        new Report(
            terminal.secrets(),
            options.toReportFields(),
            access.brokerKind(),
            database.isPresent());
    database.ifPresent(own -> report.setStoreKinds(own.describeStoreKinds()));
    Checker checker = new Checker(folder.ledgerFile(), report.startTime(), database.isPresent());
    try (Site site = new Site(access, workload, database, report)) {
      folder.create();
      Processes processes = new Processes(childMain, arguments, workload.runId(), folder, checker);
      try (ProgressLine line = new ProgressLine(terminal, output)) {
        new Run(
                options,
                processes,
                checker,
                report,
                new Progress(output, line, folder, report),
                stop)
            .executeOn(site);
      }
    }
    folder.judgeAndSaveContradictions(checker, report);
    boolean written = folder.tryWriteReport(report, output);
    output.printResult(
        report.toJson(),
        () -> {
          report.print(output);
          if (written) {
            output.print("Report: " + folder.htmlReportFile());
          }
        });
    return report.exitStatus();
  }

  private Optional<RunStores> storesOfRun(String runId) {
    List<StoreLogin> logins =
        WrongUsage.wrapIllegalArgument(() -> stores.logins(terminal, access.timeout()));
    if (logins.size() > 1
        || logins.stream()
            .anyMatch(
                one -> one.kind() == Store.Kind.REDIS || one.address().contains("jdbc:h2:"))) {
      throw new WrongUsage(
          "A proof takes one --store, which its processes share: PostgreSQL, MariaDB, MySQL or"
              + " MongoDB");
    }
    return logins.stream()
        .findFirst()
        .map(
            login ->
                login.kind() == Store.Kind.MONGODB
                    ? new RunCollections(login.mongoClient(), runId)
                    : new RunTables(login.database(), runId));
  }

  private void requireRegularFiles() {
    for (OptionSpec option : Objects.requireNonNull(spec).options()) {
      if (option.paramLabel().equals("FILE")
          && option.stringValues().stream()
              .map(Path::of)
              .anyMatch(file -> Files.exists(file) && !Files.isRegularFile(file))) {
        throw new WrongUsage(
            option.longestName()
                + " must name a regular file, since each process of a proof reads it");
      }
    }
  }
}
