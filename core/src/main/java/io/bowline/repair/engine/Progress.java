// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

/** Receives the progress of a long run, on its thread. If it throws, the run ends. */
public interface Progress {
  Progress NONE = (_, _, _) -> {};

  /**
   * Reports a step.
   *
   * @param total 0 if it is not known
   */
  void show(String step, long done, long total);
}
