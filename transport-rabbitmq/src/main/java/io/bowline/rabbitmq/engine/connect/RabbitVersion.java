// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A server's version without a suffix. */
public record RabbitVersion(int major, int minor, int patch) implements Comparable<RabbitVersion> {
  private static final Pattern VERSION_PATTERN =
      Pattern.compile("(\\d{1,9})\\.(\\d{1,9})\\.(\\d{1,9})");

  /** Reads a version such as {@code 4.0.5+3}; empty if it does not begin with three numbers. */
  public static Optional<RabbitVersion> parse(String text) {
    Matcher numbers = VERSION_PATTERN.matcher(text);
    return numbers.lookingAt() ? Optional.of(fromMatch(numbers)) : Optional.empty();
  }

  private static RabbitVersion fromMatch(Matcher numbers) {
    return new RabbitVersion(
        parseRegexGroup(numbers, 1), parseRegexGroup(numbers, 2), parseRegexGroup(numbers, 3));
  }

  private static int parseRegexGroup(Matcher numbers, int group) {
    return Integer.parseInt(numbers.group(group));
  }

  @Override
  public int compareTo(RabbitVersion other) {
    return Arrays.compare(
        new int[] {major, minor, patch}, new int[] {other.major, other.minor, other.patch});
  }

  @Override
  public String toString() {
    return major + "." + minor + "." + patch;
  }
}
