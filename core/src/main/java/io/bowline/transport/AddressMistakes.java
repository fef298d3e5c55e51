// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Names the usual typing errors in an address, and never quotes it. Pure. */
final class AddressMistakes {
  private static final Mistake UNRESOLVED_PLACEHOLDER =
      new Mistake(
          "^[$<]|\\$\\{|\\{\\{|^%\\w+%(?::|$)", "a variable or placeholder is not replaced");
  private static final Mistake FULL_WIDTH_PUNCTUATION =
      new Mistake("[：／，；＠？。]", "it has full-width punctuation: use that of ASCII");

  private static final List<Mistake> SCHEME_MISTAKES =
      List.of(
          new Mistake("\\x00", "it has zero bytes: is its file saved as UTF-16? Use UTF-8"),
          UNRESOLVED_PLACEHOLDER,
          new Mistake("^[\"'`“‘]", "it begins with a quote that is not closed at its end"),
          new Mistake("^jdbc:", "it is the address of a database"),
          new Mistake("^[\\w. -]+=", "it begins with the name of a setting: give only the value"),
          FULL_WIDTH_PUNCTUATION);

  private static final List<Mistake> HOST_MISTAKES =
      List.of(
          UNRESOLVED_PLACEHOLDER,
          new Mistake("[\"'`“”‘’]", "it has a quote in a host or port"),
          new Mistake("#", "it has a # after a host: put a comment on a line of its own"),
          FULL_WIDTH_PUNCTUATION,
          new Mistake("[\\s\\h]", "it has a blank in a host or port; commas separate hosts"),
          new Mistake(";", "it has a ; where a comma separates hosts, or a ? begins the settings"));

  private record Mistake(Pattern pattern, String cause) {
    Mistake(String regex, String cause) {
      this(Pattern.compile(regex), cause);
    }
  }

  private static final Pattern SETTING_AFTER_QUESTION_MARK = Pattern.compile("\\?[\\w./-]+=");
  private static final Pattern FREE_TEXT_SETTING_NAME =
      Pattern.compile("url|password|secret|jaas|token");

  private AddressMistakes() {}

  /** Whether a second {@code ?} seems to have made another setting a part of this one's value. */
  static boolean valueContainsAnotherSetting(String name, String value) {
    return SETTING_AFTER_QUESTION_MARK.matcher(value).find()
        && !FREE_TEXT_SETTING_NAME.matcher(name).find();
  }

  /** Explains, as a clause for an error message, why an address does not begin with a scheme. */
  static String describeMissingScheme(String text) {
    return findFirstMistake(SCHEME_MISTAKES, text).orElse("it has no scheme that ends with ://");
  }

  /**
   * Why a host and port are invalid, as a clause; empty if they show none of the usual mistakes.
   */
  static Optional<String> findHostMistake(String hostAndPort) {
    return findFirstMistake(HOST_MISTAKES, hostAndPort);
  }

  private static Optional<String> findFirstMistake(List<Mistake> mistakes, String text) {
    return mistakes.stream()
        .filter(mistake -> mistake.pattern.matcher(text).find())
        .map(Mistake::cause)
        .findFirst();
  }
}
