// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

/** Writes the words of a suggested command for a POSIX shell. Pure. */
public final class ShellWords {
  private ShellWords() {}

  /** Quotes a word, if it needs that. */
  public static String quote(String word) {
    return word.matches("[\\w.:/+,=-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
