// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.FreePorts;
import io.bowline.testkit.servers.JavaCommand;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.springframework.context.annotation.Bean;
import org.springframework.security.crypto.bcrypt.BCryptPasswordEncoder;
import org.springframework.security.crypto.password.PasswordEncoder;

/** One instance of the service in a JVM of its own, as Kubernetes runs it. */
final class Replica implements AutoCloseable {
  static final int NO_ANSWER = 0;
  static final String OPERATOR_PASSWORD = "on-call";

  private static final String USER_PASSWORD = "customer";

  /** The arguments that turn on the endpoint which changes one instance. */
  static final List<String> LISTENERS_ENDPOINT =
      List.of(
          "--management.endpoints.web.exposure.include=health,prometheus,bowline,bowlinelisteners,threaddump",
          "--management.endpoint.bowlinelisteners.access=unrestricted");

  private static final Path TEST_CLASSES = Path.of("target", "test-classes").toAbsolutePath();

  private final List<Integer> ports = FreePorts.take(2);
  private final Path log;
  private final Process process;
  private int linesTaken;

  /** A build of a service that has the reference service's routes and logins. */
  record Program(String classPath, String mainClass) {
    static final Program REFERENCE =
        new Program(System.getProperty("java.class.path"), BeanShop.class.getName());
  }

  /** Runs the class that the first argument names, and ends if the JVM of its test does. */
  static final class Main {
    private Main() {}

    public static void main(String[] arguments) throws ReflectiveOperationException {
      var _ =
          ProcessHandle.current()
              .parent()
              .orElseThrow()
              .onExit()
              .thenRun(() -> Runtime.getRuntime().halt(1));
      Object others = Arrays.copyOfRange(arguments, 1, arguments.length);
      Class.forName(arguments[0]).getMethod("main", String[].class).invoke(null, others);
    }
  }

  /** With Spring's default cost of a hash, the logins would take most of the processor time. */
  static final class CheapHashes {
    private CheapHashes() {}

    @Bean
    static PasswordEncoder passwordEncoder() {
      return new BCryptPasswordEncoder(4);
    }
  }

  Replica(Path log, String database, String broker, String... moreArguments) throws IOException {
    this(Program.REFERENCE, log, database, broker, moreArguments);
  }

  Replica(Program program, Path log, String database, String broker, String... moreArguments)
      throws IOException {
    this.log = log;
    List<String> arguments =
        new ArrayList<>(
            List.of(
                program.mainClass(),
                "--server.address=127.0.0.1",
                "--server.port=" + port(),
                "--management.server.address=127.0.0.1",
                "--management.server.port=" + managementPort(),
                "--spring.main.sources=" + CheapHashes.class.getName(),
                "--spring.security.user.password="
                    + CheapHashes.passwordEncoder().encode(USER_PASSWORD),
                "--spring.datasource.hikari.connection-timeout=10000")); // for a busy machine
    Collections.addAll(arguments, moreArguments);
    String classPath = program.classPath() + File.pathSeparator + TEST_CLASSES;
    JavaCommand command =
        JavaCommand.of(classPath, Main.class.getName(), arguments).maxHeap("256m");
    ProcessBuilder builder =
        new ProcessBuilder(command.toList(log.resolveSibling(log.getFileName() + ".arguments")));
    builder.environment().putAll(Manual.databaseVariables(database));
    builder.environment().put("BROKER_ADDRESS", broker);
    builder.environment().put("OPERATOR_PASSWORD", OPERATOR_PASSWORD);
    process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
  }

  private int port() {
    return ports.getFirst();
  }

  int managementPort() {
    return ports.get(1);
  }

  Path log() {
    return log;
  }

  /** Calls the shop as its user, and returns the status of the answer. */
  int request(String method, String path) {
    return status(new Request(port(), path).method(method).login("user", USER_PASSWORD));
  }

  private static int status(Request request) {
    try {
      return request.send().statusCode();
    } catch (UncheckedIOException _) {
      return NO_ANSWER;
    }
  }

  /** Pauses or resumes its listener. It must have been started with {@link #LISTENERS_ENDPOINT}. */
  void setPaused(boolean paused) {
    Request change =
        new Request(managementPort(), "/actuator/bowlinelisteners/billing")
            .post("{\"paused\":" + paused + "}")
            .login("operator", OPERATOR_PASSWORD);
    assertEquals(200, status(change));
  }

  boolean runs() {
    return process.isAlive();
  }

  boolean passes(String probe) {
    return status(new Request(managementPort(), "/actuator/health/" + probe)) == 200;
  }

  boolean reachesDatabase() {
    return status(
            new Request(managementPort(), "/actuator/health/db")
                .login("operator", OPERATOR_PASSWORD))
        == 200;
  }

  void awaitReady() {
    while (!passes("readiness")) { // on a busy machine, the whole start takes longer than one wait
      int logged = lines().size();
      Patience.until(
          "its start proceeds",
          () -> !runs() || lines().size() > logged || passes("readiness"),
          this::lines);
      assertTrue(runs(), () -> String.join("\n", lines()));
    }
  }

  /** Waits until it is ready, and its consumer and its relay are healthy. */
  void awaitHealthy() {
    awaitReady();
    Patience.until(
        "it is healthy", () -> !health().matches("(?s).*(DEGRADED|DOWN).*"), this::health);
  }

  private String health() {
    return new Request(managementPort(), "/actuator/health/bowline")
        .login("operator", OPERATOR_PASSWORD)
        .send()
        .body();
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
