// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Removes what editors, shells and {@code .env} files leave around a setting. Pure. */
public final class SettingTextCleaner {
  private static final String OPENING_QUOTES = "\"'`“‘";
  private static final String CLOSING_QUOTES = "\"'`”’";
  private static final Pattern SCHEME = Pattern.compile("(?i)jdbc:\\w+:|[\\w+.-]+://");

  /** A login, a host without a port, and then an {@code @} in a setting that has no use for one. */
  private static final Pattern SPLIT_PASSWORD =
      Pattern.compile(
          "(?is)[^/]*//[^/?:]*:[^/?]*@[^/?:@]*(?:/[^?]*)?\\?(?:[^@]*&)?"
              + "(?![^=&]*(?:\\.|management|name|user|url|ssl|auth|password|secret|token))[^=&]*=[^&]*@");

  private SettingTextCleaner() {}

  /** A value without surrounding blanks, byte order marks and one pair of quotes. */
  public static String cleanValue(String input) {
    String text = stripInvisible(input);
    int quote = text.length() < 2 ? -1 : OPENING_QUOTES.indexOf(text.charAt(0));
    return quote >= 0 && text.charAt(text.length() - 1) == CLOSING_QUOTES.charAt(quote)
        ? stripInvisible(text.substring(1, text.length() - 1))
        : text;
  }

  /**
   * The {@link #cleanValue} of each setting, except of passwords, in which every character counts.
   */
  public static Map<String, String> cleanValues(Map<String, String> settings) {
    Map<String, String> values = new HashMap<>(settings);
    values.replaceAll((name, typed) -> name.endsWith("password") ? typed : cleanValue(typed));
    return values;
  }

  /**
   * The {@link #cleanValue} of an address of a broker or a store, with its scheme in lower case.
   */
  public static String cleanAddress(String input) {
    String text = cleanValue(input);
    Matcher scheme = SCHEME.matcher(text);
    return scheme.lookingAt()
        ? scheme.group().toLowerCase(Locale.ROOT) + text.substring(scheme.end())
        : text;
  }

  private static String stripInvisible(String text) {
    int start = 0;
    int end = text.length();
    while (start < end && isInvisible(text.charAt(start))) {
      start++;
    }
    while (start < end && isInvisible(text.charAt(end - 1))) {
      end--;
    }
    return text.substring(start, end);
  }

  /**
   * Whether a character is blank or invisible, including the no-break and zero-width spaces of text
   * that was copied from a web page.
   */
  private static boolean isInvisible(char character) {
    return Character.isWhitespace(character)
        || Character.isSpaceChar(character)
        || Character.getType(character) == Character.FORMAT;
  }

  /**
   * Whether a password seems to have both {@code @} and {@code ?} without percent-encoding, so that
   * a part of it would be taken for the host, and be looked up and printed.
   */
  public static boolean hasPasswordInPlaceOfHost(String address) {
    return SPLIT_PASSWORD.matcher(address).lookingAt();
  }
}
