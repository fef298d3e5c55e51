// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.harness;

import io.bowline.benchmarks.measure.Turn;
import java.time.Duration;

/**
 * A contestant of a scenario.
 *
 * @param name its name in the table
 * @param yardstick the name of the contestant to which it is compared; its own if it is a yardstick
 * @param turner runs its turns
 */
public record Entry(String name, String yardstick, Turner turner) {

  /** A yardstick for others. */
  public static Entry yardstick(String name, Turner turner) {
    return new Entry(name, name, turner);
  }

  /** Takes a turn. */
  @FunctionalInterface
  public interface Turner {

    /**
     * Runs a turn of about this length.
     *
     * @throws Exception if anything failed, so that there is no result
     */
    Turn turn(Duration time) throws Exception;
  }
}
