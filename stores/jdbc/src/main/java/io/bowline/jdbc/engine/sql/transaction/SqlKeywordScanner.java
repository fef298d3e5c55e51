// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Recognises statements that end their transaction, by their first words: a guard against mistakes,
 * not a parser. Pure.
 */
public final class SqlKeywordScanner {
  private static final Set<String> TRANSACTION_BOUNDARY_KEYWORDS =
      Set.of("commit", "abort", "end", "begin", "start");

  private static final int MAX_LEADING_WORDS_READ = 4;

  /** How many characters of a statement are read to find its first words. */
  private static final int MAX_SCANNED_CHARS = 100;

  private SqlKeywordScanner() {}

  /** Whether a statement ends the transaction or begins another. */
  static boolean endsTransaction(Dialect dialect, String sql) {
    List<String> words = firstWords(sql);
    String first = wordAt(words, 0);
    String second = wordAt(words, 1);
    return switch (first) {
      case "rollback" -> !words.contains("to");
      case "set" -> words.contains("autocommit");
      case "prepare" -> second.equals("transaction");
      default ->
          TRANSACTION_BOUNDARY_KEYWORDS.contains(first)
              || dialect.transactionControl().commitsImplicitly(first, second);
    };
  }

  /** The first word of a statement, in lower case; empty if it has none. */
  public static String firstWord(String sql) {
    return wordAt(firstWords(sql), 0);
  }

  private static String wordAt(List<String> words, int index) {
    return index < words.size() ? words.get(index) : "";
  }

  /**
   * Returns the first words of a statement. Reads only as much as necessary, since each statement
   * of a handler is checked.
   */
  private static List<String> firstWords(String sql) {
    List<String> words = new ArrayList<>(MAX_LEADING_WORDS_READ);
    int at = indexOfFirstWord(sql);
    int end = Math.min(sql.length(), at + MAX_SCANNED_CHARS);
    while (at < end && words.size() < MAX_LEADING_WORDS_READ) {
      int from = at;
      while (at < end && isWordCharacter(sql.charAt(at))) {
        at++;
      }
      if (at > from) {
        words.add(sql.substring(from, at).toLowerCase(Locale.ROOT));
      } else {
        at++;
      }
    }
    return words;
  }

  private static boolean isWordCharacter(char character) {
    return (character >= 'a' && character <= 'z')
        || (character >= 'A' && character <= 'Z')
        || character == '_';
  }

  /** The index of the first word, after blanks and comments. */
  private static int indexOfFirstWord(String sql) {
    int at = 0;
    while (at < sql.length()) {
      if (sql.startsWith("--", at)) {
        at = indexAfter(sql, "\n", at);
      } else if (sql.startsWith("/*", at)) {
        at = indexAfter(sql, "*/", at);
      } else if (Character.isLetter(sql.charAt(at))) {
        return at;
      } else {
        at++;
      }
    }
    return at;
  }

  private static int indexAfter(String sql, String terminator, int from) {
    int found = sql.indexOf(terminator, from + 2);
    return found < 0 ? sql.length() : found + terminator.length();
  }
}
