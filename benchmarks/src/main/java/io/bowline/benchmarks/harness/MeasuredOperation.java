// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.harness;

/**
 * The operation that a benchmark repeats on its worker threads, once for each item. Thread-safe.
 */
public interface MeasuredOperation extends AutoCloseable {

  /** Processes an item, for example applies the effect of a message; each number is used once. */
  void processItem(long number) throws Exception;

  /** How many messages one call of {@code processItem} counts for. */
  default int messagesPerItem() {
    return 1;
  }

  @Override
  default void close() {}

  /** Opens an operation for one measurement. */
  @FunctionalInterface
  interface Opener {

    MeasuredOperation open() throws Exception;
  }
}
