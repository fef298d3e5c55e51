// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.util.Map;

/** An HTTP response of the console. */
record ConsoleResponse(int status, Map<String, String> headers, byte[] body) {
  private static final Map<String, String> SECURITY_HEADERS =
      Map.of(
          "Content-Security-Policy",
          "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self';"
              + " connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
          "X-Content-Type-Options",
          "nosniff",
          "Cross-Origin-Opener-Policy",
          "same-origin",
          "Cross-Origin-Resource-Policy",
          "same-origin",
          // With no-referrer, browsers would send forms with the origin "null".
          "Referrer-Policy",
          "same-origin",
          "Cache-Control",
          "no-store");

  static ConsoleResponse of(int status, String type, String text) {
    return new ConsoleResponse(
        status, Map.of("Content-Type", type + "; charset=utf-8"), text.getBytes(UTF_8));
  }

  static ConsoleResponse redirect(String root, ConsoleLink to) {
    return new ConsoleResponse(303, Map.of("Location", root + to.target()), new byte[0]);
  }

  void send(HttpExchange exchange) throws IOException {
    SECURITY_HEADERS.forEach(exchange.getResponseHeaders()::set);
    headers.forEach(exchange.getResponseHeaders()::set);
    boolean empty = body.length == 0 || exchange.getRequestMethod().equals("HEAD");
    exchange.sendResponseHeaders(status, empty ? -1 : body.length);
    if (!empty) {
      exchange.getResponseBody().write(body);
    }
  }
}
