// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.measure;

/**
 * A named contestant.
 *
 * @param name its name in the table
 * @param yardstick the name of the contestant to which it is compared; its own if it is a yardstick
 * @param subject opens or runs it
 */
public record Entry<T>(String name, String yardstick, T subject) {
  /** A yardstick for others. */
  public static <T> Entry<T> yardstick(String name, T subject) {
    return new Entry<>(name, name, subject);
  }
}
