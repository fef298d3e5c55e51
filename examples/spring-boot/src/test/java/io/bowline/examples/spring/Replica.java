// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.FreePorts;
import io.bowline.testkit.servers.JavaCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** One instance of the service in a JVM of its own, as Kubernetes runs it. */
final class Replica implements AutoCloseable {
  static final int NO_ANSWER = 0;

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final int port = FreePorts.take(1).get(0);
  private final Path log;
  private final Process process;
  private int linesTaken;

  /** The service, which ends if the JVM of its test does. */
  static final class Main {
    private Main() {}

    public static void main(String[] arguments) {
      var unused =
          ProcessHandle.current()
              .parent()
              .orElseThrow()
              .onExit()
              .thenRun(() -> Runtime.getRuntime().halt(1));
      BeanShop.main(arguments);
    }
  }

  Replica(Path log, String database, String broker, String... moreArguments) throws IOException {
    this.log = log;
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--spring.profiles.active=production",
                "--server.address=127.0.0.1",
                "--server.port=" + port,
                "--spring.datasource.hikari.connection-timeout=10000", // for a busy machine
                "--management.endpoint.health.show-details=always"));
    Collections.addAll(arguments, moreArguments);
    JavaCommand command =
        JavaCommand.of(Main.class, arguments.toArray(String[]::new)).maxHeap("256m");
    ProcessBuilder builder =
        new ProcessBuilder(command.toList(log.resolveSibling(log.getFileName() + ".arguments")));
    builder.environment().put("DATABASE_ADDRESS", database);
    builder.environment().put("BROKER_ADDRESS", broker);
    process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
  }

  int port() {
    return port;
  }

  /** Returns the status of the answer. */
  int request(String method, String path) {
    try {
      return send(method, path).statusCode();
    } catch (IOException away) {
      return NO_ANSWER;
    }
  }

  private HttpResponse<String> send(String method, String path) throws IOException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .timeout(Patience.limit())
            .build();
    try {
      return HTTP.send(request, HttpResponse.BodyHandlers.ofString());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(interrupted);
    }
  }

  boolean runs() {
    return process.isAlive();
  }

  boolean passes(String probe) {
    return request("GET", "/actuator/health/" + probe) == 200;
  }

  /** Waits until it is ready, and its consumer and its relay are healthy. */
  void awaitHealthy() {
    while (!passes("readiness")) { // on a busy machine, the whole start takes longer than one wait
      int logged = lines().size();
      Patience.until(
          "its start proceeds",
          () -> !runs() || lines().size() > logged || passes("readiness"),
          this::lines);
      assertTrue(runs(), () -> String.join("\n", lines()));
    }
    Patience.until(
        "it is healthy", () -> !health().matches("(?s).*(DEGRADED|DOWN).*"), this::health);
  }

  private String health() {
    try {
      return send("GET", "/actuator/health/bowline").body();
    } catch (IOException away) {
      throw new UncheckedIOException(away);
    }
  }

  /** Sends SIGTERM, and waits for the end. */
  void terminate() {
    process.destroy();
    Patience.until("it has ended", () -> !process.isAlive(), this::lines);
  }

  /** The lines of its log since the last call. */
  List<String> takeLog() {
    List<String> all = lines();
    List<String> fresh = all.subList(linesTaken, all.size());
    linesTaken = all.size();
    return fresh;
  }

  /** Waits until a line since the last {@link #takeLog} has this text. */
  void awaitLogged(String text) {
    Patience.until(
        "it logs: " + text,
        () -> lines().stream().skip(linesTaken).anyMatch(line -> line.contains(text)));
  }

  private List<String> lines() {
    try {
      return new String(Files.readAllBytes(log), UTF_8).lines().toList();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
