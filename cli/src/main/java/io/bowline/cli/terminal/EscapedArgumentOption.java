// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import io.bowline.cli.text.BidiControls;
import picocli.CommandLine.Option;

/**
 * Reads the escapes of {@link CommandOutput#escapeControls} in arguments, if the user asks for
 * that.
 */
public final class EscapedArgumentOption {
  /** The hint that is appended to the error for an unknown key. */
  public static final String ESCAPED_OPTION_HINT =
      ". For a key that is listed with escapes like \\x0a, add --escaped";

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
    return enabled ? BidiControls.unescape(typed) : typed;
  }
}
