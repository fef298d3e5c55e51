// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.bowline.engine.Threads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.function.IntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The web server of the console. Thread-safe. */
public final class Console implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Console.class);
  static final String LOOPBACK = "127.0.0.1";

  private static final int THREAD_COUNT = 16;

  /**
   * Limits on the seconds of a request or response, and on connections. The JDK's server has none
   * by default, and reads these system properties once.
   */
  private static final Map<String, String> SERVER_LIMIT_PROPERTIES =
      Map.of(
          "sun.net.httpserver.maxReqTime", "30",
          "sun.net.httpserver.maxRspTime", "120",
          "jdk.httpserver.maxConnections", "256");

  private final HttpServer server;
  private final ExecutorService threads =
      Threads.newPool("bowline-console", THREAD_COUNT, Duration.ofMinutes(1));
  private final ConsoleAccessGuard guard;
  private final ConsoleRouter site;

  private Console(
      HttpServer server, ConsoleSettings settings, IntFunction<ConsoleAccessGuard> guardOfPort) {
    this.server = server;
    this.guard = guardOfPort.apply(server.getAddress().getPort());
    this.site = new ConsoleRouter(settings, guard.rootPath());
  }

  /**
   * Starts to serve on 127.0.0.1. It does not wait for the broker or the stores.
   *
   * @throws IllegalArgumentException if the port cannot be used
   */
  public static Console start(ConsoleSettings settings) {
    return start(
        settings, LOOPBACK, port -> new TokenLinkGuard(port, settings.operator().orElse("")));
  }

  static Console start(
      ConsoleSettings settings, String host, IntFunction<ConsoleAccessGuard> guardOfPort) {
    SERVER_LIMIT_PROPERTIES.forEach(System.getProperties()::putIfAbsent);
    HttpServer server;
    try {
      server = HttpServer.create(new InetSocketAddress(host, settings.port()), 0);
    } catch (IOException taken) {
      throw new IllegalArgumentException(
          "Port %d cannot be used on %s: %s. Give another --port or --listen"
              .formatted(settings.port(), host, taken.getMessage()),
          taken);
    }
    Console console = new Console(server, settings, guardOfPort);
    server.createContext("/", console::handleRequest);
    server.setExecutor(console.threads);
    server.start();
    return console;
  }

  /**
   * The URL at which a user opens the console. It may contain a token, which admits every browser
   * that has it.
   */
  public String link() {
    return guard.consoleUrl();
  }

  private void handleRequest(HttpExchange exchange) throws IOException {
    try (exchange) {
      buildResponse(exchange).send(exchange);
    }
  }

  private ConsoleResponse buildResponse(HttpExchange exchange) throws IOException {
    try {
      Optional<ConsoleResponse> direct = guard.admitOrRespond(exchange);
      if (direct.isPresent()) {
        return direct.get();
      }
      String page = exchange.getRequestURI().getRawPath().substring(guard.rootPath().length());
      return site.handleRequest(
          exchange.getRequestMethod(),
          page,
          new HttpRequestParameters(exchange),
          guard.userName(exchange));
    } catch (Refusal refusal) {
      return ConsoleResponse.of(refusal.httpStatus(), "text/plain", refusal.getMessage() + "\n");
    } catch (RuntimeException unexpected) {
      log.warn("A page of the console failed: {}", unexpected.toString(), unexpected);
      return ConsoleResponse.of(500, "text/plain", "The page failed. The terminal shows why.\n");
    }
  }

  /** Stops serving, lets running changes stop cleanly, and disconnects. */
  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
    site.close();
  }
}
