// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import io.bowline.cli.prove.check.Checker;
import io.bowline.cli.prove.report.Report;
import io.bowline.cli.prove.service.Workload;
import io.bowline.cli.terminal.Stop;
import io.bowline.cli.text.Spans;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The steps of a proof: create, send, drain, collect the evidence, remove. Confined to one thread.
 */
final class Run {
  private static final Duration LONGEST_START = Duration.ofMinutes(5);

  private final ProveOptions options;
  private final Processes processes;
  private final Checker checker;
  private final Report report;
  private final Progress progress;
  private final Stop stop;

  Run(
      ProveOptions options,
      Processes processes,
      Checker checker,
      Report report,
      Progress progress,
      Stop stop) {
    this.options = options;
    this.processes = processes;
    this.checker = checker;
    this.report = report;
    this.progress = progress;
    this.stop = stop;
  }

  void on(Site site) throws IOException {
    try {
      if (site.create(progress::say)) {
        work();
        progress.say("Reading what the servers hold");
        site.collect(checker, patience());
      }
    } finally {
      site.remove();
    }
  }

  private void work() throws IOException {
    try {
      progress.say("Starting the members and the senders");
      start(false, options.members);
      start(true, Workload.SENDERS);
      progress.sending(options.duration);
      await(stop::isAsked, () -> options.duration);
      processes.endSending();
      progress.event(
          stop.isAsked()
              ? "Sending was stopped; finishing the backlog"
              : "Sending has ended; finishing the backlog");
      if (drain()) {
        // The senders' last sends are confirmed only now.
        processes.stop(Role::sends, progress::event);
        drain();
      }
    } catch (IOException failure) {
      report.incomplete("The run ended early: " + failure.getMessage());
    } finally {
      progress.say("Stopping the processes, which may take " + Spans.shown(Role.CLOSING));
      processes.stop(role -> true, progress::event);
    }
    checker.follow();
  }

  private void start(boolean senders, int count) throws IOException {
    processes.start(senders, count);
    if (!await(() -> stop.isAsked() || processes.areReady(), () -> LONGEST_START)) {
      throw new IOException(
          "its processes did not start within " + Spans.shown(LONGEST_START) + "; see their logs");
    }
    if (stop.isAsked()) {
      throw new IOException("it was interrupted during its start");
    }
  }

  /**
   * Waits as long as the backlog keeps changing, but after Ctrl-C for only one more timeout.
   * Returns whether the backlog is empty.
   */
  private boolean drain() throws IOException {
    checker.follow();
    while (checker.backlog() > 0) {
      long before = checker.backlog();
      if (!await(
          () -> stop.isAsked() ? checker.backlog() == 0 : checker.backlog() != before,
          this::patience)) {
        progress.event("Stopped waiting for the backlog after " + Spans.shown(patience()));
        return false;
      }
    }
    return true;
  }

  private Duration patience() {
    return options.patience(stop.isAsked());
  }

  private boolean await(BooleanSupplier condition, Supplier<Duration> limit) throws IOException {
    long since = System.nanoTime();
    return Polling.until(
        () -> {
          processes.supervise(progress::event);
          checker.follow();
          checker.timeline().reach(report.elapsed().toMillis());
          progress.show(checker);
          return condition.getAsBoolean();
        },
        () -> System.nanoTime() - since >= limit.get().toNanos());
  }
}
