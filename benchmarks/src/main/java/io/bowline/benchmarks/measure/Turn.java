// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.measure;

/**
 * The result of one turn of a contestant.
 *
 * @param messages the number of messages, all successful
 */
public record Turn(long messages, Meter.Usage usage) {

  /** Messages per second. */
  public double perSecond() {
    return messages * 1e9 / usage.nanos();
  }

  /** Microseconds of processor time per message, of this process. */
  public double cpu() {
    return usage.cpuNanos() / 1e3 / messages;
  }

  /** Bytes allocated per message. */
  public double bytes() {
    return (double) usage.bytes() / messages;
  }

  /** Prints a line during the run, and the costliest threads if the options ask for them. */
  public Turn report(Options options, int round, String name) {
    System.err.printf(
        "  %-9s %-28s %,11.0f msg/s %8.3f us %,8.0f B%n",
        round < 0 ? "warm-up" : "round " + (round + 1), name, perSecond(), cpu(), bytes());
    if (options.threads()) {
      System.err.print(usage.costs().costliest(messages));
    }
    return this;
  }
}
