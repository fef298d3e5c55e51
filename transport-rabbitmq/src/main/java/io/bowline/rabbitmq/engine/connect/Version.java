// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A server's version without a suffix. */
public record Version(int major, int minor, int patch) implements Comparable<Version> {
  private static final Pattern NUMBERS = Pattern.compile("(\\d{1,9})\\.(\\d{1,9})\\.(\\d{1,9})");

  /** Reads a version such as {@code 4.0.5+3}; empty if it does not begin with three numbers. */
  public static Optional<Version> parse(String text) {
    Matcher numbers = NUMBERS.matcher(text);
    return numbers.lookingAt() ? Optional.of(of(numbers)) : Optional.empty();
  }

  private static Version of(Matcher numbers) {
    return new Version(number(numbers, 1), number(numbers, 2), number(numbers, 3));
  }

  private static int number(Matcher numbers, int group) {
    return Integer.parseInt(numbers.group(group));
  }

  @Override
  public int compareTo(Version other) {
    return Arrays.compare(
        new int[] {major, minor, patch}, new int[] {other.major, other.minor, other.patch});
  }

  @Override
  public String toString() {
    return major + "." + minor + "." + patch;
  }
}
