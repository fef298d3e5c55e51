// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Option;

/** Reads the escapes of {@link Output#harmless} in arguments, if the user asks for that. */
public final class Escapes {
  /** The hint that is appended to the error for an unknown key. */
  public static final String HINT =
      ". For a key that is listed with escapes like \\x0a, add --escaped";

  private static final Pattern ESCAPE = Pattern.compile("\\\\x(\\p{XDigit}{2})");

  @Option(
      names = "--escaped",
      description =
          "Reads \\xNN in keys and ids as that character, as list prints it; \\x5c is a backslash.")
  private boolean wanted;

  public boolean isWanted() {
    return wanted;
  }

  /** The text that an argument stands for. */
  public String read(String typed) {
    return wanted ? ESCAPE.matcher(typed).replaceAll(one -> character(one.group(1))) : typed;
  }

  private static String character(String hex) {
    return Matcher.quoteReplacement(Character.toString(Integer.parseInt(hex, 16)));
  }
}
