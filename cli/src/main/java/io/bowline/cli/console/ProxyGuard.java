// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Admits the users that a proxy has authenticated. The proxy is known by a secret. Thread-safe. */
final class ProxyGuard extends ConsoleAccessGuard {
  static final String SECRET_HEADER = "Bowline-Proxy-Secret";

  private static final String HEALTH_PATH = "/health";
  private static final int MAX_USER_NAME_CHARS = 255;

  private final String origin;
  private final String rootPath;
  private final String secret;
  private final String userHeader;

  ProxyGuard(URI url, String secret, String userHeader) {
    this.origin = formatOrigin(url);
    this.rootPath = url.getRawPath().replaceFirst("/$", "");
    this.secret = secret;
    this.userHeader = userHeader;
  }

  /** Formats the origin of a URL as a browser writes it: in lower case, without a default port. */
  private static String formatOrigin(URI url) {
    int usual = url.getScheme().equalsIgnoreCase("https") ? 443 : 80;
    String port = url.getPort() < 0 || url.getPort() == usual ? "" : ":" + url.getPort();
    return (url.getScheme() + "://" + url.getHost() + port).toLowerCase(Locale.ROOT);
  }

  @Override
  String consoleUrl() {
    return origin + rootPath + "/";
  }

  @Override
  String rootPath() {
    return rootPath;
  }

  @Override
  Optional<ConsoleResponse> admitOrRespond(HttpExchange exchange) {
    String path = exchange.getRequestURI().getRawPath();
    if (path.equals(HEALTH_PATH) || path.equals(rootPath + HEALTH_PATH)) {
      return Optional.of(ConsoleResponse.of(200, "text/plain", "ok\n"));
    }
    if (!constantTimeEquals(secret, singleHeaderValue(exchange, SECRET_HEADER))) {
      throw new Refusal(
          403, "The header " + SECRET_HEADER + " is missing or wrong. Use the proxy's address.");
    }
    String user = userName(exchange);
    if (user.isBlank()
        || user.length() > MAX_USER_NAME_CHARS
        || user.chars().anyMatch(Character::isISOControl)) {
      throw new Refusal(
          403,
          "The proxy must authenticate the user, and send one name of up to %d characters in the header %s."
              .formatted(MAX_USER_NAME_CHARS, userHeader));
    }
    if (!hasOrigin(exchange, origin)) {
      throw new Refusal(
          403,
          "The header Origin shows that the request did not come from a page of "
              + consoleUrl()
              + ", the --public-url.");
    }
    // Other sites may open a page of the console, since a login page redirects to it and
    // colleagues share links to it.
    boolean opensPage =
        isGetRequest(exchange) && singleHeaderValue(exchange, "Sec-Fetch-Dest").equals("document");
    if (isFromOtherOrigin(exchange) && !opensPage) {
      throw foreignOriginRefusal();
    }
    if (path.equals(rootPath)) {
      return Optional.of(ConsoleResponse.redirect(rootPath, new ConsoleLink("/")));
    }
    if (!path.startsWith(rootPath + "/")) {
      throw new Refusal(
          404, "The pages are below " + rootPath + "/. The proxy must pass the path on unchanged.");
    }
    return Optional.empty();
  }

  /**
   * Decodes the user's name as UTF-8, because the JDK's server reads each byte of a header as one
   * character.
   */
  @Override
  String userName(HttpExchange exchange) {
    return new String(singleHeaderValue(exchange, userHeader).getBytes(ISO_8859_1), UTF_8);
  }

  /**
   * Returns the only value of a header. It is empty if there are several, since one of them may be
   * the browser's own.
   */
  private static String singleHeaderValue(HttpExchange exchange, String header) {
    List<String> values = exchange.getRequestHeaders().getOrDefault(header, List.of());
    return values.size() == 1 ? values.getFirst() : "";
  }
}
