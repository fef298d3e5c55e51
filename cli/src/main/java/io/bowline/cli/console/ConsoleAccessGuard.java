// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Optional;

/** Decides which requests reach the pages of the console, and under whose name. Thread-safe. */
abstract class ConsoleAccessGuard {
  private static final int SECRET_BYTES = 32;
  private static final SecureRandom RANDOM = new SecureRandom();

  /** The URL at which a user opens the console. */
  abstract String consoleUrl();

  /** The prefix of the path of every page; it does not end with a slash. */
  abstract String rootPath();

  /**
   * Checks a request before anything of it is read.
   *
   * @return the answer, unless the request is for a page below the {@link #rootPath}
   * @throws Refusal if it is not admitted
   */
  abstract Optional<ConsoleResponse> admitOrRespond(HttpExchange exchange);

  /** The name of an admitted request's user, for the log of changes. */
  abstract String userName(HttpExchange exchange);

  /** Generates a random secret that cannot be guessed, in hexadecimal. */
  static String randomSecret() {
    byte[] bytes = new byte[SECRET_BYTES];
    RANDOM.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  /** Compares two secrets in a time that does not depend on where they differ. */
  static boolean constantTimeEquals(String expected, String given) {
    return MessageDigest.isEqual(expected.getBytes(UTF_8), given.getBytes(UTF_8));
  }

  static boolean isGetRequest(HttpExchange exchange) {
    return exchange.getRequestMethod().equals("GET");
  }

  /**
   * Whether the request has the expected origin. Browsers may leave the origin out only in a GET
   * request.
   */
  static boolean hasOrigin(HttpExchange exchange, String expected) {
    String origin = exchange.getRequestHeaders().getFirst("Origin");
    return origin == null ? isGetRequest(exchange) : origin.equals(expected);
  }

  /** Whether the browser reports that a page of another origin has caused the request. */
  static boolean isFromOtherOrigin(HttpExchange exchange) {
    String site = exchange.getRequestHeaders().getFirst("Sec-Fetch-Site");
    return site != null && !site.equals("same-origin") && !site.equals("none");
  }

  static Refusal foreignOriginRefusal() {
    return new Refusal(403, "The request did not come from a page of the console.");
  }
}
