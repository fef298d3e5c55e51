// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Names the usual typing errors in an address, and never quotes it. Pure. */
final class AddressTypoDetector {
  private static final TypoPattern UNRESOLVED_PLACEHOLDER =
      new TypoPattern(
          "^[$<]|\\$\\{|\\{\\{|^%\\w+%(?::|$)", "a variable or placeholder is not replaced");
  private static final TypoPattern FULL_WIDTH_PUNCTUATION =
      new TypoPattern("[：／，；＠？。]", "it has full-width punctuation: use that of ASCII");

  private static final List<TypoPattern> SCHEME_MISTAKES =
      List.of(
          new TypoPattern("\\x00", "it has zero bytes: is its file saved as UTF-16? Use UTF-8"),
          UNRESOLVED_PLACEHOLDER,
          new TypoPattern("^[\"'`“‘]", "it begins with a quote that is not closed at its end"),
          new TypoPattern("^jdbc:", "it is the address of a database"),
          new TypoPattern(
              "^[\\w. -]+=", "it begins with the name of a setting: give only the value"),
          FULL_WIDTH_PUNCTUATION);

  private static final List<TypoPattern> HOST_MISTAKES =
      List.of(
          UNRESOLVED_PLACEHOLDER,
          new TypoPattern("[\"'`“”‘’]", "it has a quote in a host or port"),
          new TypoPattern("#", "it has a # after a host: put a comment on a line of its own"),
          FULL_WIDTH_PUNCTUATION,
          new TypoPattern(
              "[\r\n]", "it has a line break in a host or port: does a variable end with one?"),
          new TypoPattern("[\\s\\h]", "it has a blank in a host or port; commas separate hosts"),
          new TypoPattern(
              ";", "it has a ; where a comma separates hosts, or a ? begins the settings"));

  private record TypoPattern(Pattern pattern, String cause) {
    TypoPattern(String regex, String cause) {
      this(Pattern.compile(regex), cause);
    }
  }

  private static final Pattern SETTING_AFTER_QUESTION_MARK = Pattern.compile("\\?[\\w./-]+=");
  private static final Pattern FREE_TEXT_SETTING_NAME =
      Pattern.compile("url|password|secret|jaas|token");

  private AddressTypoDetector() {}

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

  private static Optional<String> findFirstMistake(List<TypoPattern> mistakes, String text) {
    return mistakes.stream()
        .filter(mistake -> mistake.pattern.matcher(text).find())
        .map(TypoPattern::cause)
        .findFirst();
  }
}
