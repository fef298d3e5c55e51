// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

/** A count with its noun, for people to read. Pure. */
public final class Plural {
  private Plural() {}

  /** For a noun whose plural ends in s: {@code 1 dead letter}, {@code 2 dead letters}. */
  public static String of(long count, String noun) {
    return of(count, noun, noun + "s");
  }

  public static String of(long count, String singular, String plural) {
    return count + " " + (count == 1 ? singular : plural);
  }
}
