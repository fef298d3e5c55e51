// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.net.URLDecoder;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The parameters of a request, from its query and its form. Immutable. */
final class HttpRequestParameters {
  /** The longest query: 64 KiB. */
  static final int MAX_QUERY_CHARS = 64 << 10;

  /** The largest form: 1 MiB. */
  static final int MAX_FORM_BYTES = 1 << 20;

  private static final int MAX_PARAMETERS = 32;

  private final Map<String, String> values = new HashMap<>();

  /**
   * Reads the parameters from the query and the form of a request.
   *
   * @throws Refusal if they are too large or malformed
   */
  HttpRequestParameters(HttpExchange exchange) throws IOException {
    String query = Objects.requireNonNullElse(exchange.getRequestURI().getRawQuery(), "");
    if (query.length() > MAX_QUERY_CHARS) {
      throw new Refusal(414, "The address is longer than 64 KiB. Use the command line.");
    }
    byte[] form = exchange.getRequestBody().readNBytes(MAX_FORM_BYTES + 1);
    if (form.length > MAX_FORM_BYTES) {
      throw new Refusal(413, "The form is larger than 1 MiB. Use the command line.");
    }
    addUrlEncoded(query);
    addUrlEncoded(new String(form, UTF_8));
  }

  private void addUrlEncoded(String encoded) {
    for (String pair : encoded.split("&", MAX_PARAMETERS)) {
      int equals = pair.indexOf('=');
      if (equals > 0) {
        try {
          values.putIfAbsent(
              pair.substring(0, equals), URLDecoder.decode(pair.substring(equals + 1), UTF_8));
        } catch (IllegalArgumentException _) {
          throw new Refusal(400, "The request is malformed. Start again from the overview.");
        }
      }
    }
  }

  /** Returns a copy of all parameters. */
  Map<String, String> toMap() {
    return new HashMap<>(values);
  }

  /** Returns the value of a parameter, or null if it is missing or empty. */
  @Nullable String optional(String name) {
    String value = values.get(name);
    return value == null || value.isEmpty() ? null : value;
  }

  /** Returns the value of a parameter, and refuses the request if the value is missing or blank. */
  String required(String name) {
    String value = requiredAllowingBlank(name);
    if (value.isBlank()) {
      throw new Refusal(400, "The %s must not be empty.".formatted(name));
    }
    return value;
  }

  /**
   * Returns the value of a parameter, which may be blank. Refuses the request if the parameter is
   * missing.
   */
  String requiredAllowingBlank(String name) {
    String value = values.get(name);
    if (value == null) {
      throw new Refusal(
          400, "The request has no %s. Start again from the overview.".formatted(name));
    }
    return value;
  }

  /** Returns a parameter as a number from 0 to below the bound; 0 if the parameter is missing. */
  int parseIndex(String name, int bound) {
    String value = values.getOrDefault(name, "0");
    if (!value.matches("[0-9]{1,9}") || Integer.parseInt(value) >= bound) {
      throw new Refusal(404, "There is no such %s. Start again from the overview.".formatted(name));
    }
    return Integer.parseInt(value);
  }

  /**
   * Returns the message body that the operator has edited, with CR LF turned into LF. Browsers send
   * each line end as CR LF, and only bodies without CR can be edited.
   */
  byte[] editedBody() {
    return required("body").replace("\r\n", "\n").getBytes(UTF_8);
  }
}
