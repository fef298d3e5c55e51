// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Admits only the browser that opened the printed link, on the console's own pages. Thread-safe.
 */
final class TokenLinkGuard extends ConsoleAccessGuard {
  private static final int ROOT_PATH_CHARS = 24;
  private static final String COOKIE_PREFIX = "bowline-console=";

  /**
   * Matches a loopback host with any port, since a forwarded port need not be the console's own.
   */
  private static final Pattern LOOPBACK_HOST =
      Pattern.compile("(127\\.0\\.0\\.1|localhost|\\[::1])(:[0-9]{1,5})?");

  private final String accessToken = randomSecret();
  private final int port;
  private final String operator;

  /**
   * A random prefix of all paths. Browsers send a cookie to all ports of a host, but only below its
   * path, which other servers cannot guess.
   */
  private final String secretRootPath = "/" + randomSecret().substring(0, ROOT_PATH_CHARS);

  TokenLinkGuard(int port, String operator) {
    this.port = port;
    this.operator = operator;
  }

  @Override
  String consoleUrl() {
    return "http://127.0.0.1:" + port + "/?token=" + accessToken;
  }

  @Override
  String rootPath() {
    return secretRootPath;
  }

  @Override
  String userName(HttpExchange exchange) {
    return operator;
  }

  @Override
  Optional<ConsoleResponse> admitOrRespond(HttpExchange exchange) {
    Headers headers = exchange.getRequestHeaders();
    String host = String.join(",", headers.getOrDefault("Host", List.of()));
    // A name of another site that resolves to 127.0.0.1 must not reach the console.
    if (!LOOPBACK_HOST.matcher(host).matches()) {
      throw new Refusal(
          403,
          "The console answers only as 127.0.0.1 or localhost. For a proxy, see --public-url.");
    }
    if (!hasOrigin(exchange, "http://" + host)) {
      throw foreignOriginRefusal();
    }
    String query = exchange.getRequestURI().getRawQuery();
    if (isGetRequest(exchange)
        && query != null
        && constantTimeEquals("token=" + accessToken, query)) {
      exchange
          .getResponseHeaders()
          .set(
              "Set-Cookie",
              COOKIE_PREFIX
                  + accessToken
                  + "; Path="
                  + secretRootPath
                  + "/; HttpOnly; SameSite=Strict");
      return Optional.of(ConsoleResponse.redirect(secretRootPath, new ConsoleLink("/")));
    }
    if (!hasCookie(headers)
        || !exchange.getRequestURI().getRawPath().startsWith(secretRootPath + "/")) {
      throw new Refusal(
          403, "Open the link that bowline console printed. Each start has a new one.");
    }
    // A page on another local port counts as the same site, so it would get the cookie sent.
    if (isFromOtherOrigin(exchange)) {
      throw foreignOriginRefusal();
    }
    return Optional.empty();
  }

  private boolean hasCookie(Headers headers) {
    return headers.getOrDefault("Cookie", List.of()).stream()
        .flatMap(line -> Stream.of(line.split(";", -1)))
        .anyMatch(pair -> constantTimeEquals(COOKIE_PREFIX + accessToken, pair.strip()));
  }
}
