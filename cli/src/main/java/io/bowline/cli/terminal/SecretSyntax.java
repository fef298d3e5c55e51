// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.TypedText;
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
final class SecretSyntax {
  private static final String PASSWORD = "(?:pas+w[a-z]*\\d?|pass|passphrase|pwd|secret)";

  /** The end of a name whose value is a secret. */
  private static final String NAME =
      "(?:" + PASSWORD + "|token|\\Bkey|\\.key|credentials?|user\\.info)";

  /** A value ends at its closing quote, before the next setting, or with the text. */
  private static final Pattern SETTING =
      Pattern.compile(
          "(?is)"
              + NAME
              + "\\s*[=:]\\s*(?:\"(.*?)(?<!\\\\)\"(?=[\\s;&]|$)|(.+?)(?=[&;][\\w.-]+=|$))");

  private static final Pattern JAAS = Pattern.compile("(?is)jaas\\.config\\s*[=:]\\s*(.+)");

  /** Matches the password options of other programs: none of ours takes a password. */
  private static final Pattern OPTION = Pattern.compile("(?i)-p|-a|--?[\\w.-]*" + PASSWORD);

  private static final Pattern ATTACHED = Pattern.compile("(?s)-p(.+)");
  private static final Pattern BARE_NAME = Pattern.compile("(?i)[\\w.-]*" + NAME + "=?");

  /**
   * Matches the scheme that precedes the user in an address, also with a missing slash or colon.
   */
  private static final Pattern SCHEME = Pattern.compile("^(?:[\\w:+=.-]*?(?::/+|//)|jdbc:\\w+:)");

  /** The beginning of an address whose scheme was forgotten. */
  private static final Pattern LOGIN = Pattern.compile("[\\w.%+@=-]*:");

  private static final String HOSTS = "(?:[\\w.,-]|\\[[\\w:.%]*+\\]|:\\d++(?![\\w.-]))++";

  /** An address up to its first setting, after which an {@code @} ends no password. */
  private static final Pattern BEFORE_SETTINGS =
      Pattern.compile("(?:[^/?@]*@)?" + HOSTS + "(?:/[^?;@]*)?(?=[?;&][\\w.-]+=)");

  private static final Pattern WITHOUT_LOGIN = Pattern.compile("(?s)" + HOSTS + "(?:[/?;&#].*)?");
  private static final Pattern QUERY = Pattern.compile("(?s)[?;&]([\\w.-]+=.+)");

  /** Where a parser may cut a secret, to quote only a part of it. */
  private static final Pattern DELIMITERS = Pattern.compile("[:/?#@&;,=|()\\[\\]\"'\\\\\\s]+");

  private final List<String> found = new ArrayList<>();

  private SecretSyntax() {}

  /** The secrets in the arguments of a command, and their parts. */
  static List<String> inArguments(List<String> arguments) {
    SecretSyntax syntax = new SecretSyntax();
    for (int i = 0; i < arguments.size(); i++) {
      String argument = arguments.get(i);
      Matcher attached = ATTACHED.matcher(argument);
      if (announcesSecret(arguments, i - 1)) {
        syntax.withParts(argument);
      } else if (attached.matches() && !OPTION.matcher(argument).matches()) {
        syntax.withParts(attached.group(1));
      }
      // The option --token of the outbox names no secret.
      syntax.text(argument.replaceFirst("^--token=", ""));
    }
    return syntax.found;
  }

  private static boolean announcesSecret(List<String> arguments, int at) {
    if (at < 0) {
      return false;
    }
    boolean isProperty = at > 0 && arguments.get(at - 1).equals("--property");
    return (isProperty ? BARE_NAME : OPTION).matcher(arguments.get(at)).matches();
  }

  /** The secrets in an address or in {@code name=value}, and their parts. */
  static List<String> inText(String text) {
    SecretSyntax syntax = new SecretSyntax();
    syntax.text(text);
    return syntax.found;
  }

  private void text(String typed) {
    settings(typed);
    String text = TypedText.address(typed);
    settings(text);
    address(text);
    // Percent-encoding may hide the syntax itself: of a JAAS setting, or of a whole address.
    String decoded = decoded(text);
    settings(decoded);
    if (!text.contains("@")) {
      address(decoded);
    }
  }

  private void settings(String text) {
    for (Matcher setting = SETTING.matcher(text); setting.find(); ) {
      withParts(setting.group(1) == null ? setting.group(2) : setting.group(1));
    }
    JAAS.matcher(text).results().forEach(jaas -> found.add(jaas.group(1)));
  }

  private void address(String text) {
    Matcher scheme = SCHEME.matcher(text);
    boolean hasScheme = scheme.find();
    if (!hasScheme && !LOGIN.matcher(text).lookingAt()) {
      return;
    }
    String rest = hasScheme ? text.substring(scheme.end()) : text;
    Matcher place = BEFORE_SETTINGS.matcher(rest);
    int end = place.lookingAt() ? place.end() : rest.length();
    int at = rest.lastIndexOf('@', end);
    int colon = rest.indexOf(':');
    if (at >= 0 && colon >= 0 && colon < at) {
      withParts(rest.substring(colon + 1, at));
      found.add(rest.substring(colon + 1, rest.lastIndexOf('@')));
    } else if (at >= 0 && text.toLowerCase(Locale.ROOT).startsWith("redis")) {
      withParts(rest.substring(0, at)); // Redis takes a password without a colon
    } else if (at < 0 && colon >= 0 && text.contains("//") && !isWithoutLogin(rest)) {
      withParts(rest.substring(colon + 1)); // no port, so the @ may be missing
    }
    Matcher query = QUERY.matcher(rest);
    if (hasScheme && query.find(at + 1)) {
      found.add(query.group(1)); // the name of a secret may be mistyped
      for (String setting : query.group(1).split("&", -1)) {
        if (setting.contains("@")) {
          address(setting.substring(setting.indexOf('=') + 1));
        }
      }
    }
  }

  private static boolean isWithoutLogin(String afterScheme) {
    return WITHOUT_LOGIN.matcher(afterScheme).matches();
  }

  private void withParts(String secret) {
    found.addAll(List.of(secret, decoded(secret), decoded(secret.replace('+', ' '))));
    found.addAll(List.of(DELIMITERS.split(secret, -1)));
  }

  private static String decoded(String text) {
    try {
      return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
    } catch (IllegalArgumentException notEncoded) {
      return text;
    }
  }
}
