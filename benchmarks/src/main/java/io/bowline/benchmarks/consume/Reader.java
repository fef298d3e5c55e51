// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import java.io.IOException;

/** A consumer under test, which starts when it is opened. */
interface Reader extends AutoCloseable {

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
    Reader open(Task task) throws Exception;
  }
}
