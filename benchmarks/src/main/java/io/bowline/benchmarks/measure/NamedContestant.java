// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.measure;

/**
 * One of the implementations that a benchmark compares, with its name.
 *
 * @param name its name in the table
 * @param baselineName the name of the contestant to which it is compared; its own if it is a
 *     baseline
 * @param implementation opens or runs it
 */
public record NamedContestant<T>(String name, String baselineName, T implementation) {
  /** Creates a contestant with which the others are compared. */
  public static <T> NamedContestant<T> baseline(String name, T subject) {
    return new NamedContestant<>(name, name, subject);
  }
}
