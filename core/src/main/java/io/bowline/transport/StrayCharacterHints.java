// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.CauseChain;
import io.bowline.engine.LogSafeText;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Explains a refused connection by a character that a tool has put into a secret or a name. Those
 * are used as they are, since the broker may have the same character. Quotes no secret.
 */
final class StrayCharacterHints {
  /** A quoted option with a line break before its closing quote, as in a login module's. */
  private static final Pattern QUOTED_LINE_BREAK = Pattern.compile("=\"[^\"\r\n]*[\r\n]+\"");

  private StrayCharacterHints() {}

  /** The failure with a hint added to its message, or the same one if none applies. */
  static TransportException addTo(TransportException failure, TransportConfig config) {
    if (failure.verdict() != Verdict.REFUSED) {
      return failure;
    }
    return describeUnderscore(failure)
        .or(() -> describeLineBreaks(config))
        .map(hint -> String.valueOf(failure.getMessage()).replaceFirst("\\.?$", ". ") + hint)
        .map(message -> new TransportException(Verdict.REFUSED, message, failure))
        .orElse(failure);
  }

  private static Optional<String> describeUnderscore(Throwable failure) {
    boolean isNameIllegal =
        CauseChain.of(failure).stream()
            .filter(CertificateException.class::isInstance)
            .anyMatch(cause ->
                String.valueOf(cause.getMessage()).matches("Illegal given domain name.*_.*"));
    return isNameIllegal
        ? Optional.of(
            "The host's name has an underscore, and Java accepts no certificate for such a name:"
                + " give the host a name or an alias without one")
        : Optional.empty();
  }

  private static Optional<String> describeLineBreaks(TransportConfig config) {
    BrokerAddress address = config.address();
    Optional<Credentials> supplied =
        address.suppliedCredentials().flatMap(CredentialsFetcher::lastCredentials);
    List<String> parts = new ArrayList<>();
    addIfEndsLine(parts, "the user", supplied.map(Credentials::user).or(address::user));
    addIfEndsLine(parts, "the password", supplied.map(Credentials::password).or(address::password));
    addIfEndsLine(parts, "the token", supplied.flatMap(Credentials::token));
    addIfEndsLine(parts, "the path of the address", Optional.of(address.path()));
    new TreeMap<>(config.properties())
        .forEach((name, value) -> {
          if (QUOTED_LINE_BREAK.matcher(value).find()) {
            parts.add("a quoted value in " + LogSafeText.formatName(name));
          }
        });
    return parts.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "There is a line break at the end of %s, and it counts as a part of the value. If echo or an editor added it, remove it"
                .formatted(String.join(" and of ", parts)));
  }

  static boolean endsWithLineBreak(String text) {
    return text.endsWith("\n") || text.endsWith("\r");
  }

  private static void addIfEndsLine(List<String> parts, String part, Optional<String> value) {
    if (value.filter(StrayCharacterHints::endsWithLineBreak).isPresent()) {
      parts.add(part);
    }
  }
}
