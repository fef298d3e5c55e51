// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import io.bowline.cli.text.CredentialHeaders;
import java.util.LinkedHashMap;
import java.util.Map;
import picocli.CommandLine.Option;

/** Hides the headers that carry credentials, unless the user asks for them. */
public final class CredentialsOption {
  @Option(
      names = "--show-credentials",
      description = "Also prints the values of headers such as Authorization, instead of ***.")
  private boolean enabled;

  Map<String, String> shownHeaders(Map<String, String> headers) {
    Map<String, String> shown = new LinkedHashMap<>(headers);
    if (!enabled) {
      shown.replaceAll((name, value) -> CredentialHeaders.shownValue(Map.entry(name, value)));
    }
    return shown;
  }

  /** A line {@code name: value} as it is printed. */
  public String shownLine(String header) {
    return enabled ? header : CredentialHeaders.shownLine(header);
  }
}
