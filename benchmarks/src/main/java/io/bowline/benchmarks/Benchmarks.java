// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks;

import io.bowline.benchmarks.consume.Consuming;
import io.bowline.benchmarks.effects.Effects;
import io.bowline.benchmarks.headline.Headline;
import io.bowline.benchmarks.letters.SummaryScenario;
import io.bowline.benchmarks.measure.Options;
import io.bowline.benchmarks.measure.Options.Side;
import io.bowline.benchmarks.outbox.OutboxScenarios;
import io.bowline.benchmarks.quiet.QuietConsumers;
import io.bowline.benchmarks.send.FarSending;
import io.bowline.benchmarks.send.Sending;
import io.bowline.benchmarks.spring.ShopScenario;
import io.bowline.benchmarks.uneven.Uneven;
import java.io.PrintStream;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;

/** Runs the benchmarks that the command line selects, and prints their tables as Markdown. */
public final class Benchmarks {
  private final Options options;
  private final PrintStream out;

  Benchmarks(Options options, PrintStream out) {
    this.options = options;
    this.out = out;
  }

  /** Runs the selected benchmarks. The script {@code benchmarks/run} calls this method. */
  public static void main(String[] args) throws Exception {
    if (List.of(args).contains("--help")) {
      System.out.println(Options.USAGE);
      return;
    }
    if (args.length > 0 && args[0].equals("headline")) {
      Headline.of(Benchmarks.class).measureAndUpdateResults(List.of(args).subList(1, args.length));
    } else {
      new Benchmarks(Options.parse(args), System.out).run();
    }
    // Exits explicitly, since broker clients may have left non-daemon threads running.
    System.exit(0);
  }

  void run() throws Exception {
    out.printf(
        "%s, %d processors, Java %s; %d rounds of %.1f s after %d warm-ups%n",
        LocalDate.now(ZoneOffset.UTC),
        Runtime.getRuntime().availableProcessors(),
        Runtime.version(),
        options.rounds(),
        options.turnDuration().toMillis() / 1e3,
        options.warmUps());
    for (String broker : options.brokers()) {
      if (options.benchmarkKinds().contains(Side.SEND)) {
        new Sending(options, out).run(broker);
      }
      if (options.benchmarkKinds().contains(Side.CONSUME) && !broker.equals("none")) {
        new Consuming(options, out).run(broker);
      }
      if (options.benchmarkKinds().contains(Side.UNEVEN) && !broker.equals("none")) {
        new Uneven(options, out).run(broker);
      }
      if (options.benchmarkKinds().contains(Side.QUIET)) {
        new FarSending(options, out).run(broker);
        if (broker.equals("kafka")) {
          new QuietConsumers(options, out).run();
        }
      }
      if (options.benchmarkKinds().contains(Side.RETRIES)
          && List.of("kafka", "rabbitmq").contains(broker)) {
        new Uneven(options, out).runRetries(broker);
      }
    }
    if (options.benchmarkKinds().contains(Side.EFFECTS)) {
      Effects.run(options, out);
    }
    if (options.benchmarkKinds().contains(Side.OUTBOX)) {
      OutboxScenarios.run(options, out);
    }
    if (options.benchmarkKinds().contains(Side.SPRING)) {
      ShopScenario.run(options, out);
    }
    if (options.benchmarkKinds().contains(Side.LETTERS)) {
      SummaryScenario.run(options, out);
    }
  }
}
