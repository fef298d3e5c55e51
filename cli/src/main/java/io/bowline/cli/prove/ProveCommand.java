// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import io.bowline.cli.access.MultiStoreOptions;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.command.Subcommand;
import io.bowline.cli.prove.check.GuaranteeChecker;
import io.bowline.cli.prove.ledger.ProofLedgerWriter;
import io.bowline.cli.prove.report.ProofReport;
import io.bowline.cli.prove.service.MongoProofStores;
import io.bowline.cli.prove.service.ProofStores;
import io.bowline.cli.prove.service.ProofWorkload;
import io.bowline.cli.prove.service.SqlProofStores;
import io.bowline.cli.repair.Store;
import io.bowline.cli.terminal.CommandStopSignal;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.ProgressLine;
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
public final class ProveCommand extends Subcommand.BrokerCommand {
  /**
   * How long the shutdown waits after Ctrl-C. It is very long, since each remaining step has a
   * limit of its own.
   */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofDays(1);

  private final Terminal terminal;
  private final Class<?> childMain;
  private final IntConsumer haltWithStatus;

  @Mixin private final ProveOptions options = new ProveOptions();
  @Mixin private final MultiStoreOptions stores = new MultiStoreOptions();
  @Spec private @Nullable CommandSpec spec;

  @Option(names = ChildProcessRole.ROLE_OPTION_NAME, hidden = true)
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
      ChildProcessRole own = ChildProcessRole.parse(childProcessRole);
      ProofWorkload workload = options.toWorkload(own.runId());
      try (ProofLedgerWriter ledger =
          new ProofLedgerWriter(
              ProofOutputFolder.of(options, workload).ledgerFile(), own.name(), haltWithStatus)) {
        own.runSenderOrMember(
            workload, brokerOptions, storesOfRun(own.runId()), ledger, terminal.in());
      }
      return ExitStatus.OK;
    }
    options.validate();
    requireRegularFiles();
    ProofWorkload workload = options.toWorkload(UUID.randomUUID().toString().substring(0, 8));
    Optional<ProofStores> database = storesOfRun(workload.runId());
    ProofOutputFolder folder = ProofOutputFolder.of(options, workload);
    try (CommandStopSignal stop = CommandStopSignal.listenForCtrlC(SHUTDOWN_TIMEOUT)) {
      int status = runProof(workload, database, folder, stop);
      if (stop.isRequested()) {
        terminal.out().flush();
        terminal.err().flush();
        haltWithStatus.accept(status); // otherwise the exit status would be that of the signal
      }
      return status;
    }
  }

  private int runProof(
      ProofWorkload workload,
      Optional<ProofStores> database,
      ProofOutputFolder folder,
      CommandStopSignal stop)
      throws IOException {
    List<String> arguments =
        Objects.requireNonNull(spec).root().commandLine().getParseResult().originalArgs();
    ProofReport report =
        new ProofReport(
            terminal.secrets(),
            options.toReportFields(),
            brokerOptions.brokerKind(),
            database.isPresent());
    database.ifPresent(own -> report.setStoreKinds(own.describeStoreKinds()));
    GuaranteeChecker checker =
        new GuaranteeChecker(folder.ledgerFile(), report.startTime(), database.isPresent());
    try (ProofEnvironment site = new ProofEnvironment(brokerOptions, workload, database, report)) {
      folder.create();
      ChildProcessSupervisor processes =
          new ChildProcessSupervisor(childMain, arguments, workload.runId(), folder, checker);
      try (ProgressLine line = new ProgressLine(terminal, output)) {
        new ProofRunner(
                options,
                processes,
                checker,
                report,
                new ProofProgressPrinter(output, line, folder, report),
                stop)
            .executeOn(site);
      }
    }
    folder.findAndSaveViolations(checker, report);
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

  private Optional<ProofStores> storesOfRun(String runId) {
    List<StoreConnector> logins =
        WrongUsage.wrapIllegalArgument(
            () -> stores.createConnectors(terminal, brokerOptions.timeout()));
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
        .map(login ->
            login.kind() == Store.Kind.MONGODB
                ? new MongoProofStores(login.mongoClient(), runId)
                : new SqlProofStores(login.database(), runId));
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
