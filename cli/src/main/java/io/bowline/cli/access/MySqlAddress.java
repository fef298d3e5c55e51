// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A {@code jdbc:mysql:} address, translated for MariaDB's driver, which the program contains. The
 * two drivers differ in their default for TLS. MySQL's encrypts if the server can, and accepts any
 * certificate. MariaDB's refuses the certificate that a MySQL server generates for itself. The
 * strict default stays wherever the password would cross a network, unless the address waives it.
 *
 * @param urlWithoutTls for a server that has no TLS; null if the address requires TLS
 */
record MySqlAddress(String url, @Nullable String urlWithoutTls) {
  /** The options of MySQL's driver that ask for no check of the certificate. */
  private static final Pattern UNVERIFIED_OPTION =
      Pattern.compile(
          "(?i)(?<=[?&])(sslMode=PREFERRED|useSSL=true|requireSSL=(true|false)"
              + "|verifyServerCertificate=false)(&|$)");

  /** Matches an address with a loopback host alone, or one that explicitly wants no check. */
  private static final Pattern NEEDS_NO_CHECK =
      Pattern.compile(
          "(?i)^jdbc:mariadb://(localhost|127([.]\\d+){3}|\\[::1])(:\\d+)?([/?]|$)"
              + "|[?&](sslMode=PREFERRED|verifyServerCertificate=false)(&|$)");

  private static final Pattern TLS_REQUIRED = Pattern.compile("(?i)[?&](use|require)SSL=true");

  private static final Pattern ANY_TLS_OPTION =
      Pattern.compile("(?i)[?&(,]\\s*\\w*(ssl|tls|cert|store)\\w*\\s*(=|&|$)");

  /**
   * Translates an address. If it has any other option for TLS, or the user has given the JVM a
   * trust store, its options stay as they are, and so does the driver's strict default.
   */
  static MySqlAddress translate(String address, boolean hasTrustStore) {
    String url = address.replaceFirst("^jdbc:mysql:", "jdbc:mariadb:");
    // A separator that is left at the end goes. A question mark that ends a password stays.
    String rest =
        UNVERIFIED_OPTION.matcher(url).replaceAll("").replaceFirst("&$|^([^?]*)\\?$", "$1");
    if (hasTrustStore
        || !NEEDS_NO_CHECK.matcher(url).find()
        || ANY_TLS_OPTION.matcher(rest).find()) {
      return new MySqlAddress(url, null);
    }
    String withMode = rest + (rest.contains("?") ? "&" : "?") + "sslMode=";
    return new MySqlAddress(
        withMode + "trust", TLS_REQUIRED.matcher(url).find() ? null : withMode + "disable");
  }
}
