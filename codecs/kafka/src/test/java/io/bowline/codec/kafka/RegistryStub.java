// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** The three requests of Apicurio's registry that its serializers make, on loopback. */
final class RegistryStub implements AutoCloseable {
  static final int HEALTHY = 200;

  /** Instead of a status: the connection is closed without an answer. */
  static final int DISCONNECTS = 0;

  /** Ids end in a byte that is not UTF-8. */
  private static final int FIRST_ID = 0xF0;

  private final HttpServer server;
  private final List<String> schemas = new ArrayList<>();
  private final AtomicInteger refused = new AtomicInteger();
  private volatile int status = HEALTHY;
  private volatile String error = "";

  RegistryStub() {
    try {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    server.createContext("/", this::serve);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + Format.REGISTRY_PATH;
  }

  void answers(int status) {
    answers(status, "Not available");
  }

  void answers(int status, String error) {
    this.error = error;
    this.status = status;
  }

  int refused() {
    return refused.get();
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      String path = exchange.getRequestURI().getPath();
      int now = status;
      if (now != HEALTHY) {
        refused.incrementAndGet();
        if (now != DISCONNECTS) {
          answer(exchange, now, error);
        }
      } else if (exchange.getRequestMethod().equals("POST")) {
        register(exchange, body);
      } else if (path.endsWith("/references")) {
        answer(exchange, HEALTHY, "[]");
      } else {
        lookUp(exchange, Long.parseLong(path.replaceFirst(".*Ids/(-?\\d+).*", "$1")));
      }
    }
  }

  private void register(HttpExchange exchange, String request) throws IOException {
    String schema =
        Format.APICURIO_2
            ? request
            : new ObjectMapper().readTree(request).at("/firstVersion/content/content").asText();
    if (!schemas.contains(schema)) {
      schemas.add(schema);
    }
    int id = FIRST_ID + schemas.indexOf(schema);
    String version =
        "{\"%s\":\"orders-value\",\"version\":\"1\",\"globalId\":%d,\"contentId\":%d}"
            .formatted(Format.APICURIO_2 ? "id" : "artifactId", id, id);
    answer(exchange, HEALTHY, Format.APICURIO_2 ? version : "{\"version\":" + version + "}");
  }

  private void lookUp(HttpExchange exchange, long id) throws IOException {
    if (id >= FIRST_ID && id < FIRST_ID + (long) schemas.size()) {
      answer(exchange, HEALTHY, schemas.get((int) id - FIRST_ID));
    } else {
      answer(
          exchange,
          404,
          Format.APICURIO_2
              ? "{\"error_code\":404,\"name\":\"ArtifactNotFoundException\"}"
              : "{\"status\":404,\"name\":\"ContentNotFoundException\"}");
    }
  }

  private static void answer(HttpExchange exchange, int status, String text) throws IOException {
    byte[] body = text.getBytes(UTF_8);
    String type =
        switch (text.charAt(0)) {
          case '{', '[' -> "application/json";
          case '<' -> "text/html";
          default -> "text/plain";
        };
    exchange.getResponseHeaders().set("Content-Type", type);
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
