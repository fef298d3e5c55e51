// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/**
 * Admits only the browser that opened the printed link, on the console's own pages. Thread-safe.
 */
final class Guard {
  private static final int TOKEN_BYTES = 32;
  private static final int ROOT_CHARS = 24;
  private static final String COOKIE = "bowline-console=";
  private static final SecureRandom RANDOM = new SecureRandom();

  private final String token = secret();
  private final int port;

  /**
   * Begins the path of every page. Browsers send a cookie to all ports of a host, but only below
   * its path, which other servers cannot guess.
   */
  private final String root = "/" + secret().substring(0, ROOT_CHARS);

  Guard(int port) {
    this.port = port;
  }

  String root() {
    return root;
  }

  /**
   * The path of an admitted request below the {@link #root}.
   *
   * @throws Refusal if it is elsewhere
   */
  String page(HttpExchange exchange) {
    String path = exchange.getRequestURI().getRawPath();
    if (!path.startsWith(root + "/")) {
      throw unknown();
    }
    return path.substring(root.length());
  }

  private static Refusal unknown() {
    return new Refusal(
        403, "Open the link that bowline console printed. Each start has a new one.");
  }

  /** A value that cannot be guessed. */
  static String secret() {
    byte[] bytes = new byte[TOKEN_BYTES];
    RANDOM.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  String link() {
    return "http://127.0.0.1:" + port + "/?token=" + token;
  }

  /**
   * Checks a request before anything of it is read.
   *
   * @return true if it is the printed link; its response then sets the cookie
   * @throws Refusal if it is not admitted
   */
  boolean admitLink(HttpExchange exchange) {
    Headers headers = exchange.getRequestHeaders();
    String host = String.join(",", headers.getOrDefault("Host", List.of()));
    // A name of another site that resolves to 127.0.0.1 must not reach the console.
    if (!host.equals("127.0.0.1:" + port) && !host.equals("localhost:" + port)) {
      throw new Refusal(
          403, "The console answers only as 127.0.0.1 or localhost, on its own port.");
    }
    boolean reads = exchange.getRequestMethod().equals("GET");
    String origin = headers.getFirst("Origin");
    if (origin == null ? !reads : !origin.equals("http://" + host)) {
      throw foreign();
    }
    String query = exchange.getRequestURI().getRawQuery();
    if (reads && query != null && matches("token=" + token, query)) {
      exchange
          .getResponseHeaders()
          .set("Set-Cookie", COOKIE + token + "; Path=" + root + "/; HttpOnly; SameSite=Strict");
      return true;
    }
    if (headers.getOrDefault("Cookie", List.of()).stream()
        .flatMap(line -> Stream.of(line.split(";", -1)))
        .noneMatch(pair -> matches(COOKIE + token, pair.strip()))) {
      throw unknown();
    }
    // A page on another local port counts as the same site, so it would get the cookie sent.
    String site = headers.getFirst("Sec-Fetch-Site");
    if (site != null && !site.equals("same-origin") && !site.equals("none")) {
      throw foreign();
    }
    return false;
  }

  private static Refusal foreign() {
    return new Refusal(403, "The request did not come from a page of the console.");
  }

  /** Takes the same time wherever they differ. */
  private static boolean matches(String expected, String given) {
    return MessageDigest.isEqual(expected.getBytes(UTF_8), given.getBytes(UTF_8));
  }
}
