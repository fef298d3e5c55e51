// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.SettingTextCleaner;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds secrets in arguments, addresses and settings. Errors quote mostly what is mistyped, so
 * nothing needs to be well-formed, and in doubt a text counts as a secret.
 */
final class SecretDetector {
  private static final String PASSWORD_WORD = "(?:pas+w[a-z]*\\d?|pass|passphrase|pwd|secret)";

  /** The end of a name whose value is a secret. */
  private static final String SECRET_NAME_SUFFIX =
      "(?:" + PASSWORD_WORD + "|token|\\Bkey|\\.key|credentials?|user\\.info)";

  /**
   * Matches a setting whose value is a secret. The value ends at its closing quote, before the next
   * setting, or with the text.
   */
  private static final Pattern SECRET_SETTING =
      Pattern.compile(
          "(?is)"
              + SECRET_NAME_SUFFIX
              + "\\s*[=:]\\s*(?:\"(.*?)(?<!\\\\)\"(?=[\\s;&]|$)|(.+?)(?=[&;][\\w.-]+=|$))");

  private static final Pattern JAAS_CONFIG = Pattern.compile("(?is)jaas\\.config\\s*[=:]\\s*(.+)");

  /** Matches the password options of other programs: none of ours takes a password. */
  private static final Pattern PASSWORD_OPTION =
      Pattern.compile("(?i)-p|-a|--?[\\w.-]*" + PASSWORD_WORD);

  private static final Pattern ATTACHED_PASSWORD_OPTION = Pattern.compile("(?s)-p(.+)");
  private static final Pattern SECRET_NAME_WITHOUT_VALUE =
      Pattern.compile("(?i)[\\w.-]*" + SECRET_NAME_SUFFIX + "=?");

  /**
   * Matches the scheme that precedes the user in an address, also with a missing slash or colon.
   */
  private static final Pattern SCHEME = Pattern.compile("^(?:[\\w:+=.-]*?(?::/+|//)|jdbc:\\w+:)");

  /** The beginning of an address whose scheme was forgotten. */
  private static final Pattern LOGIN_WITHOUT_SCHEME = Pattern.compile("[\\w.%+@=-]*:");

  private static final String HOSTS = "(?:[\\w.,-]|\\[[\\w:.%]*+\\]|:\\d++(?![\\w.-]))++";

  /**
   * Matches an address up to its first setting. A later {@code @} does not mark the end of a
   * password.
   */
  private static final Pattern ADDRESS_BEFORE_SETTINGS =
      Pattern.compile("(?:[^/?@]*@)?" + HOSTS + "(?:/[^?;@]*)?(?=[?;&][\\w.-]+=)");

  private static final Pattern ADDRESS_WITHOUT_LOGIN =
      Pattern.compile("(?s)" + HOSTS + "(?:[/?;&#].*)?");
  private static final Pattern QUERY = Pattern.compile("(?s)[?;&]([\\w.-]+=.+)");

  /**
   * Matches the characters at which a parser may split a secret, so that its error quotes only a
   * part of it.
   */
  private static final Pattern DELIMITERS = Pattern.compile("[:/?#@&;,=|()\\[\\]\"'\\\\\\s]+");

  private final List<String> foundSecrets = new ArrayList<>();

  private SecretDetector() {}

  /** The secrets in the arguments of a command, and their parts. */
  static List<String> findInArguments(List<String> arguments) {
    SecretDetector syntax = new SecretDetector();
    for (int i = 0; i < arguments.size(); i++) {
      String argument = arguments.get(i);
      Matcher attached = ATTACHED_PASSWORD_OPTION.matcher(argument);
      if (isFollowedBySecret(arguments, i - 1)) {
        syntax.addSecretAndParts(argument);
      } else if (attached.matches() && !PASSWORD_OPTION.matcher(argument).matches()) {
        syntax.addSecretAndParts(attached.group(1));
      }
      // The option --token of the outbox names no secret.
      syntax.scanText(argument.replaceFirst("^--token=", ""));
    }
    return syntax.foundSecrets;
  }

  private static boolean isFollowedBySecret(List<String> arguments, int index) {
    if (index < 0) {
      return false;
    }
    boolean isProperty = index > 0 && arguments.get(index - 1).equals("--property");
    return (isProperty ? SECRET_NAME_WITHOUT_VALUE : PASSWORD_OPTION)
        .matcher(arguments.get(index))
        .matches();
  }

  /** The secrets in an address or in {@code name=value}, and their parts. */
  static List<String> findInText(String text) {
    SecretDetector syntax = new SecretDetector();
    syntax.scanText(text);
    return syntax.foundSecrets;
  }

  private void scanText(String typed) {
    scanSettings(typed);
    String text = SettingTextCleaner.cleanAddress(typed);
    scanSettings(text);
    scanAddress(text);
    // Percent-encoding may hide the syntax itself: of a JAAS setting, or of a whole address.
    String decoded = percentDecode(text);
    scanSettings(decoded);
    if (!text.contains("@")) {
      scanAddress(decoded);
    }
  }

  private void scanSettings(String text) {
    for (Matcher setting = SECRET_SETTING.matcher(text); setting.find(); ) {
      addSecretAndParts(setting.group(1) == null ? setting.group(2) : setting.group(1));
    }
    JAAS_CONFIG.matcher(text).results().forEach(jaas -> foundSecrets.add(jaas.group(1)));
  }

  private void scanAddress(String text) {
    Matcher scheme = SCHEME.matcher(text);
    boolean hasScheme = scheme.find();
    if (!hasScheme && !LOGIN_WITHOUT_SCHEME.matcher(text).lookingAt()) {
      return;
    }
    String rest = hasScheme ? text.substring(scheme.end()) : text;
    Matcher place = ADDRESS_BEFORE_SETTINGS.matcher(rest);
    int end = place.lookingAt() ? place.end() : rest.length();
    int at = rest.lastIndexOf('@', end);
    int colon = rest.indexOf(':');
    if (at >= 0 && colon >= 0 && colon < at) {
      addSecretAndParts(rest.substring(colon + 1, at));
      foundSecrets.add(rest.substring(colon + 1, rest.lastIndexOf('@')));
    } else if (at >= 0 && text.toLowerCase(Locale.ROOT).startsWith("redis")) {
      addSecretAndParts(rest.substring(0, at)); // Redis takes a password without a colon
    } else if (at < 0 && colon >= 0 && text.contains("//") && !isWithoutLogin(rest)) {
      // What follows the colon is no port, so it may be a password whose @ was forgotten.
      addSecretAndParts(rest.substring(colon + 1));
    }
    Matcher query = QUERY.matcher(rest);
    if (hasScheme && query.find(at + 1)) {
      // The whole query counts as a secret, since the name of a secret setting may be mistyped.
      foundSecrets.add(query.group(1));
      for (String setting : query.group(1).split("&", -1)) {
        if (setting.contains("@")) {
          scanAddress(setting.substring(setting.indexOf('=') + 1));
        }
      }
    }
  }

  private static boolean isWithoutLogin(String afterScheme) {
    return ADDRESS_WITHOUT_LOGIN.matcher(afterScheme).matches();
  }

  private void addSecretAndParts(String secret) {
    foundSecrets.addAll(
        List.of(secret, percentDecode(secret), percentDecode(secret.replace('+', ' '))));
    foundSecrets.addAll(List.of(DELIMITERS.split(secret, -1)));
  }

  private static String percentDecode(String text) {
    try {
      return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
    } catch (IllegalArgumentException _) {
      return text;
    }
  }
}
