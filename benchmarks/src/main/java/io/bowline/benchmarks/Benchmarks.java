// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks;

import io.bowline.benchmarks.consume.ConsumerBenchmarkRunner;
import io.bowline.benchmarks.effects.KafkaInboxScenario;
import io.bowline.benchmarks.headline.BenchmarkResultsUpdater;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.measure.BenchmarkOptions.BenchmarkKind;
import io.bowline.benchmarks.outbox.DurableFileScenario;
import io.bowline.benchmarks.outbox.OutboxBenchmarkRunner;
import io.bowline.benchmarks.pauses.PausesScenario;
import io.bowline.benchmarks.quiet.IdleConsumerScenario;
import io.bowline.benchmarks.quiet.ServiceStartScenario;
import io.bowline.benchmarks.reconcile.ReconcileScenario;
import io.bowline.benchmarks.send.HighLatencyBurstScenario;
import io.bowline.benchmarks.send.ProducerBenchmarkRunner;
import io.bowline.benchmarks.spring.ShopScenario;
import java.io.PrintStream;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;

/** Runs the benchmarks that the command line selects, and prints their tables as Markdown. */
public final class Benchmarks {
  private static final Set<BenchmarkKind> KINDS_WITHOUT_ROUNDS =
      Set.of(BenchmarkKind.PAUSES, BenchmarkKind.FILE, BenchmarkKind.RECONCILE);

  private final BenchmarkOptions options;
  private final PrintStream out;

  Benchmarks(BenchmarkOptions options, PrintStream out) {
    this.options = options;
    this.out = out;
  }

  /** Runs the selected benchmarks. The script {@code benchmarks/run} calls this method. */
  public static void main(String[] args) throws Exception {
    if (List.of(args).contains("--help")) {
      System.out.println(BenchmarkOptions.USAGE);
      return;
    }
    if (args.length > 0 && args[0].equals("headline")) {
      BenchmarkResultsUpdater.of(Benchmarks.class)
          .measureAndUpdateResults(List.of(args).subList(1, args.length));
    } else {
      new Benchmarks(BenchmarkOptions.parse(args), System.out).run();
    }
    // Exits explicitly, since broker clients may have left non-daemon threads running.
    System.exit(0);
  }

  void run() throws Exception {
    if (options.benchmarkKinds().contains(BenchmarkKind.PAUSES)) {
      new PausesScenario(options, out).run();
    }
    if (!KINDS_WITHOUT_ROUNDS.containsAll(options.benchmarkKinds())) {
      printRunSettings();
    }
    for (String broker : options.brokers()) {
      if (options.benchmarkKinds().contains(BenchmarkKind.SEND)) {
        new ProducerBenchmarkRunner(options, out).run(broker);
      }
      if (options.benchmarkKinds().contains(BenchmarkKind.CONSUME) && !broker.equals("none")) {
        new ConsumerBenchmarkRunner(options, out).run(broker);
      }
      if (options.benchmarkKinds().contains(BenchmarkKind.QUIET)) {
        new HighLatencyBurstScenario(options, out).run(broker);
        if (broker.equals("kafka")) {
          new IdleConsumerScenario(options, out).run();
        }
        if (!broker.equals("none")) {
          ServiceStartScenario.run(options, out, broker);
        }
      }
    }
    if (options.benchmarkKinds().contains(BenchmarkKind.EFFECTS)) {
      KafkaInboxScenario.run(options, out);
    }
    if (options.benchmarkKinds().contains(BenchmarkKind.OUTBOX)) {
      OutboxBenchmarkRunner.run(options, out);
    }
    if (options.benchmarkKinds().contains(BenchmarkKind.FILE)) {
      DurableFileScenario.run(out);
    }
    if (options.benchmarkKinds().contains(BenchmarkKind.RECONCILE)) {
      ReconcileScenario.run(out);
    }
    if (options.benchmarkKinds().contains(BenchmarkKind.SPRING)) {
      ShopScenario.run(options, out);
    }
  }

  private void printRunSettings() {
    out.printf(
        "%s, %d processors, Java %s; %d rounds of %.1f s after %d warm-ups%n",
        LocalDate.now(ZoneOffset.UTC),
        Runtime.getRuntime().availableProcessors(),
        Runtime.version(),
        options.rounds(),
        options.measurementDuration().toMillis() / 1e3,
        options.warmUps());
  }
}
