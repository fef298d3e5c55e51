// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Option;

/**
 * Reads the escapes of {@link CommandOutput#escapeControls} in arguments, if the user asks for
 * that.
 */
public final class EscapedArgumentOption {
  /** The hint that is appended to the error for an unknown key. */
  public static final String ESCAPED_OPTION_HINT =
      ". For a key that is listed with escapes like \\x0a, add --escaped";

  private static final Pattern ESCAPE = Pattern.compile("\\\\x(\\p{XDigit}{2})");

  @Option(
      names = "--escaped",
      description =
          "Reads \\xNN in keys and ids as that character, as list prints it; \\x5c is a backslash.")
  private boolean enabled;

  public boolean isEnabled() {
    return enabled;
  }

  /** Decodes the hexadecimal escapes in an argument, if {@code --escaped} was given. */
  public String unescape(String typed) {
    return enabled
        ? ESCAPE.matcher(typed).replaceAll(one -> hexToReplacement(one.group(1)))
        : typed;
  }

  private static String hexToReplacement(String hex) {
    return Matcher.quoteReplacement(Character.toString(Integer.parseInt(hex, 16)));
  }
}
