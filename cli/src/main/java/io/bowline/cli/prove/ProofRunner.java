// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import io.bowline.cli.prove.check.GuaranteeChecker;
import io.bowline.cli.prove.report.ProofReport;
import io.bowline.cli.prove.service.ProofWorkload;
import io.bowline.cli.terminal.CommandStopSignal;
import io.bowline.cli.text.Spans;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Runs the steps of {@code bowline prove}: creates topics and stores, sends, drains the backlog,
 * reads what the servers hold, and cleans up. Confined to one thread.
 */
final class ProofRunner {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);

  private final ProveOptions options;
  private final ChildProcessSupervisor processes;
  private final GuaranteeChecker checker;
  private final ProofReport report;
  private final ProofProgressPrinter progress;
  private final CommandStopSignal stopSignal;

  ProofRunner(
      ProveOptions options,
      ChildProcessSupervisor processes,
      GuaranteeChecker checker,
      ProofReport report,
      ProofProgressPrinter progress,
      CommandStopSignal stopSignal) {
    this.options = options;
    this.processes = processes;
    this.checker = checker;
    this.report = report;
    this.progress = progress;
    this.stopSignal = stopSignal;
  }

  void executeOn(ProofEnvironment environment) throws IOException {
    try {
      if (environment.tryCreateResources(progress::printLine)) {
        sendAndDrain();
        progress.printLine("Reading what the servers hold");
        environment.collectEvidence(checker, progressTimeout());
      }
    } finally {
      environment.removeResources();
    }
  }

  private void sendAndDrain() throws IOException {
    try {
      progress.printLine("Starting the members and the senders");
      startAndAwaitReady(false, options.memberCount);
      startAndAwaitReady(true, ProofWorkload.SENDER_COUNT);
      progress.announceSending(options.duration);
      superviseUntil(stopSignal::isRequested, () -> options.duration);
      processes.endSending();
      progress.recordEvent(
          stopSignal.isRequested()
              ? "Sending was stopped; finishing the backlog"
              : "Sending has ended; finishing the backlog");
      if (awaitEmptyBacklog()) {
        // Stops the senders first, since their last sends are confirmed only when they shut
        // down.
        processes.stopAndAwaitExit(ChildProcessRole::isSender, progress::recordEvent);
        awaitEmptyBacklog();
      }
    } catch (IOException failure) {
      report.markIncomplete("The run ended early: " + failure.getMessage());
    } finally {
      progress.printLine(
          "Stopping the processes, which may take "
              + Spans.shown(ChildProcessRole.SHUTDOWN_TIMEOUT));
      processes.stopAndAwaitExit(_ -> true, progress::recordEvent);
    }
    checker.readNewEntries();
  }

  private void startAndAwaitReady(boolean areSenders, int count) throws IOException {
    processes.start(areSenders, count);
    if (!superviseUntil(
        () -> stopSignal.isRequested() || processes.areReady(), () -> START_TIMEOUT)) {
      throw new IOException(
          "its processes did not start within " + Spans.shown(START_TIMEOUT) + "; see their logs");
    }
    if (stopSignal.isRequested()) {
      throw new IOException("it was interrupted during its start");
    }
  }

  /**
   * Waits as long as the backlog keeps changing, but after Ctrl-C for only one more timeout.
   * Returns whether the backlog is empty.
   */
  private boolean awaitEmptyBacklog() throws IOException {
    checker.readNewEntries();
    while (checker.backlog() > 0) {
      long before = checker.backlog();
      if (!superviseUntil(
          () -> stopSignal.isRequested() ? checker.backlog() == 0 : checker.backlog() != before,
          this::progressTimeout)) {
        progress.recordEvent(
            "Stopped waiting for the backlog after " + Spans.shown(progressTimeout()));
        return false;
      }
    }
    return true;
  }

  private Duration progressTimeout() {
    return options.progressTimeout(stopSignal.isRequested());
  }

  private boolean superviseUntil(BooleanSupplier condition, Supplier<Duration> limit)
      throws IOException {
    long since = System.nanoTime();
    return ConditionPoller.awaitCondition(
        () -> {
          processes.restartEndedProcesses(progress::recordEvent);
          checker.readNewEntries();
          checker.timeline().extendTo(report.elapsed().toMillis());
          progress.showStatus(checker);
          return condition.getAsBoolean();
        },
        () -> System.nanoTime() - since >= limit.get().toNanos());
  }
}
