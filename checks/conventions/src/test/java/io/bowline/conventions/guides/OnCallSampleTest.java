// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.BasicAuthenticator;
import com.sun.net.httpserver.HttpContext;
import com.sun.net.httpserver.HttpServer;
import io.bowline.Bowline;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The sample of {@code on-call.md} that serves health. */
final class OnCallSampleTest {
  private final HttpClient http = HttpClient.newHttpClient();
  private final byte[] operatorPassword = "on-call".getBytes(UTF_8);
  private final Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID());
  private HttpServer server;
  private ReliableConsumer consumer;

  @BeforeEach
  void startService() throws IOException {
    bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
    consumer = bowline.consumer("orders", "billing").start(_ -> {});
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/health",
        exchange -> {
          try (exchange) {
            boolean isStuck = bowline.health().status() == Health.Status.STUCK;
            exchange.sendResponseHeaders(isStuck ? 503 : 200, -1);
          }
        });
    HttpContext reasons =
        server.createContext(
            "/reasons",
            exchange -> {
              try (exchange) {
                Health health = bowline.health();
                exchange.sendResponseHeaders(200, 0);
                String text = health.status() + " " + health.reason() + "\n";
                exchange.getResponseBody().write(text.getBytes(UTF_8));
              }
            });
    BasicAuthenticator operator =
        new BasicAuthenticator("operator") {
          @Override
          public boolean checkCredentials(String user, String password) {
            return user.equals("operator")
                && MessageDigest.isEqual(operatorPassword, password.getBytes(UTF_8));
          }
        };
    reasons.setAuthenticator(operator);
    server.start();
  }

  @AfterEach
  void stopService() {
    server.stop(0);
    bowline.close();
  }

  @Test
  void onlyTheOperatorReadsWhyTheServiceIsDegraded() {
    consumer.pause("by an operator");
    Patience.until(
        "health has the reason",
        () ->
            send("/reasons", "operator:on-call").body().matches("(?s)DEGRADED.*by an operator.*"));
    assertEquals(200, send("/health", ":").statusCode());
    assertEquals("", send("/health", ":").body());
    assertEquals(401, send("/reasons", ":").statusCode());
    assertEquals(401, send("/reasons", "operator:guess").statusCode());
  }

  private HttpResponse<String> send(String path, String login) {
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create("http://localhost:" + server.getAddress().getPort() + path))
            .header(
                "Authorization",
                "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)))
            .build();
    return http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
  }
}
