// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.containers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.bowline.testkit.servers.Containers;
import io.bowline.testkit.servers.JavaCommand;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DockerImagePullerTest {
  /** An engine that has one image, from a company's own server, and refuses to run it. */
  private static final Map<String, String> ANSWERS_BY_PATH =
      Map.of(
          "/_ping", "OK",
          "/info", "{'OSType':'linux','MemTotal':1,'Labels':[]}",
          "/version", "{'Version':'28.0.0','ApiVersion':'1.48'}",
          "/images/json", "[]",
          "/images/company.invalid/redis:8/json", "{'Created':'2026-01-01T00:00:00Z'}");

  static final class StartsRedis {
    private StartsRedis() {}

    public static void main(String[] arguments) {
      System.out.println(Containers.redis());
      System.out.println(Containers.postgres());
      Runtime.getRuntime().halt(0);
    }
  }

  @Test
  @Tag("long")
  void theSettingsOfTestcontainersApplyAndAFailureShowsItsCause(@TempDir Path home)
      throws IOException {
    HttpServer engine =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    engine.createContext("/", DockerImagePullerTest::answer);
    engine.start();
    try {
      Files.write(
          home.resolve(".testcontainers.properties"),
          List.of(
              "tc.host=tcp://127.0.0.1:" + engine.getAddress().getPort(),
              "hub.image.name.prefix=company.invalid/",
              "checks.disable=true"));
      ProcessBuilder test =
          new ProcessBuilder(
              JavaCommand.of(StartsRedis.class).options(List.of("-Duser.home=" + home)).toList());
      test.environment().keySet().removeIf(name -> name.matches("(DOCKER|TESTCONTAINERS)_.*"));
      test.environment().put("TESTCONTAINERS_RYUK_DISABLED", "true");

      String output =
          new String(test.redirectErrorStream(true).start().getInputStream().readAllBytes(), UTF_8);

      assertTrue(
          output.matches(
              "(?s).*no container of redis:8.*refused /containers/create.*Optional.empty.*"),
          output);
      assertTrue(
          output.matches("(?s).*no container of postgres.*refused /images/create.*"), output);
    } finally {
      engine.stop(0);
    }
  }

  private static void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      String path = exchange.getRequestURI().getPath().replaceFirst("^/v[\\d.]+", "");
      String body = ANSWERS_BY_PATH.getOrDefault(path, "refused " + path).replace('\'', '"');
      exchange.sendResponseHeaders(ANSWERS_BY_PATH.containsKey(path) ? 200 : 404, body.length());
      exchange.getResponseBody().write(body.getBytes(UTF_8));
    }
  }

  @Test
  void workThatNeverEndsIsNotWaitedFor() {
    CompletableFuture<String> answer = new CompletableFuture<>();
    IllegalStateException failure =
        assertThrows(
            IllegalStateException.class,
            () -> DockerImagePuller.runWithin(Duration.ZERO, "asking", answer::join));
    answer.complete("late");

    assertEquals("asking took more than 0 s", failure.getMessage());
  }
}
