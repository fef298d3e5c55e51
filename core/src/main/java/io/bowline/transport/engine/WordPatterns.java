// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

/** Patterns in which {@code *} stands for one word, and {@code #} for any number of words. */
public final class WordPatterns {
  private WordPatterns() {}

  /**
   * Whether words match a pattern. Only the last {@code #} is retried with more words, so the time
   * is at most quadratic.
   */
  public static boolean matches(String[] pattern, String[] words) {
    int at = 0;
    int afterAny = -1;
    int anyUpTo = 0;
    for (int word = 0; word < words.length; ) {
      if (at < pattern.length && pattern[at].equals("#")) {
        afterAny = ++at;
        anyUpTo = word;
      } else if (at < pattern.length
          && (pattern[at].equals("*") || pattern[at].equals(words[word]))) {
        at++;
        word++;
      } else if (afterAny >= 0) {
        at = afterAny;
        word = ++anyUpTo;
      } else {
        return false;
      }
    }
    while (at < pattern.length && pattern[at].equals("#")) {
      at++;
    }
    return at == pattern.length;
  }
}
