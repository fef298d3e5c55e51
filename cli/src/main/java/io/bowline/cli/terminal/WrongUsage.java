// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import java.util.function.Supplier;

/** Invalid arguments that the parser cannot detect. Reported with the usage of the command. */
public final class WrongUsage extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public WrongUsage(String message) {
    super(message);
  }

  private WrongUsage(IllegalArgumentException cause) {
    super(cause.getMessage(), cause);
  }

  /** Runs a step in which an {@link IllegalArgumentException} means an invalid argument. */
  public static <T> T wrapIllegalArgument(Supplier<T> step) {
    try {
      return step.get();
    } catch (IllegalArgumentException wrong) {
      throw new WrongUsage(wrong);
    }
  }

  /** Refuses a number outside of a range, both ends included. */
  public static void requireWithin(String option, long value, long min, long max) {
    if (value < min || value > max) {
      throw new WrongUsage(
          "%s must be from %d to %d, but it was %d".formatted(option, min, max, value));
    }
  }
}
