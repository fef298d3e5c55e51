// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import java.io.IOException;

/** A consumer under test, which starts when it is opened. */
interface ConsumerUnderTest extends AutoCloseable {

  /**
   * Acknowledges all handled messages, and closes.
   *
   * @throws IllegalStateException if messages are left in memory
   */
  @Override
  void close() throws IOException;

  /** Starts a consumer for one measurement. */
  @FunctionalInterface
  interface Opener {
    ConsumerUnderTest open(ConsumeBenchmarkTask task) throws Exception;
  }
}
