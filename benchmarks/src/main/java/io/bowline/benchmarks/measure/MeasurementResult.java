// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.measure;

/**
 * The result of one timed measurement of one of the compared implementations.
 *
 * @param messages the number of messages, all successful
 */
public record MeasurementResult(long messages, ResourceUsageMeter.Usage usage) {

  /** Messages per second. */
  public double messagesPerSecond() {
    return messages * 1e9 / usage.elapsedNanos();
  }

  /** Microseconds of processor time per message, of this process. */
  public double cpuMicrosPerMessage() {
    return usage.cpuNanos() / 1e3 / messages;
  }

  /** Bytes allocated per message. */
  public double allocatedBytesPerMessage() {
    return (double) usage.allocatedBytes() / messages;
  }

  /** Prints a line during the run, and the costliest threads if the options ask for them. */
  public MeasurementResult printProgress(BenchmarkOptions options, int round, String name) {
    System.err.printf(
        "  %-9s %-28s %,11.0f msg/s %8.3f us %,8.0f B, compiler %3.0f %%%n",
        round < 0 ? "warm-up" : "round " + (round + 1),
        name,
        messagesPerSecond(),
        cpuMicrosPerMessage(),
        allocatedBytesPerMessage(),
        100.0 * usage.compilerNanos() / usage.elapsedNanos());
    if (options.printsThreadCosts()) {
      System.err.print(usage.costs().describeCostliestThreads(messages));
    }
    return this;
  }
}
