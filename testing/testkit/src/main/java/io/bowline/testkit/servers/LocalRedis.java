// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.DatabaseReadinessProbe;
import io.bowline.testkit.engine.servers.MissingServerPolicy;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;

/**
 * Redis as a child process on a free loopback port, with its own data folder. {@link
 * BrokerServer#close} removes both. It evicts nothing, and writes each command to its file before
 * it answers.
 */
public final class LocalRedis {
  private static final Path SERVER_EXECUTABLE = Path.of("/usr/bin/redis-server");

  private LocalRedis() {}

  /**
   * Starts a new server, at {@code redis://127.0.0.1:<port>}.
   *
   * @param settings further options of the server, such as {@code "--maxmemory-policy",
   *     "allkeys-lru"}
   * @throws IllegalStateException if Redis is not installed, or does not serve clients in time
   */
  public static BrokerServer startNew(String... settings) {
    return startDatabase(settings);
  }

  static LocalDatabase startDatabase(String... settings) {
    return startProcess(
        "Redis",
        "redis://127.0.0.1:%d",
        (folder, port) -> serverCommand(folder.path(), port, settings));
  }

  /**
   * Starts a single sentinel that can replace a Redis by its replica, at {@code
   * redis-sentinel://127.0.0.1:<port>#<masterName>}.
   *
   * @param masterName the name of the Redis, for clients of the sentinel
   * @param masterPort the port of the Redis, which is replaced when it has not answered for a
   *     second
   * @throws IllegalStateException if Redis is not installed, or does not serve clients in time
   */
  public static BrokerServer startSentinel(String masterName, int masterPort) {
    return startSentinel(masterName, masterPort, 1, Duration.ofSeconds(1));
  }

  static BrokerServer startSentinel(
      String masterName, int masterPort, int quorum, Duration downAfter) {
    String address = "redis-sentinel://127.0.0.1:%d#" + masterName;
    return startProcess(
        "Redis Sentinel",
        address,
        (folder, own) ->
            prepareSentinelCommand(folder, own, masterName, masterPort, quorum, downAfter));
  }

  private static LocalDatabase startProcess(
      String productName,
      String addressFormat,
      BiFunction<ServerWorkspace, Integer, List<String>> command) {
    if (!Files.isExecutable(SERVER_EXECUTABLE)) {
      throw MissingServerPolicy.failOrSkipException("Redis", "scripts/databases");
    }
    ServerWorkspace folder = ServerWorkspace.create("redis");
    return LocalDatabase.startIn(
        folder,
        port ->
            new LocalDatabase.LaunchSpec(
                productName + " " + readVersion(folder),
                addressFormat,
                command.apply(folder, port),
                DatabaseReadinessProbe.REDIS));
  }

  /**
   * Runs the server with {@code --version}, and takes the number from a line such as {@code Redis
   * server v=7.0.15 sha=…}.
   */
  private static String readVersion(ServerWorkspace folder) {
    String said =
        folder.runAndGetOutput(
            "version", List.of(SERVER_EXECUTABLE.toString(), "--version"), Patience.limit());
    return said.replaceFirst("(?s).*v=([\\d.]+).*", "$1");
  }

  private static List<String> serverCommand(Path folder, int port, String... settings) {
    List<String> words = new ArrayList<>();
    words.addAll(List.of(SERVER_EXECUTABLE.toString(), "--port", "" + port, "--bind", "127.0.0.1"));
    words.addAll(List.of("--dir", folder.toString(), "--save", "", "--daemonize", "no"));
    words.addAll(List.of("--appendonly", "yes", "--appendfsync", "always"));
    words.addAll(List.of(settings));
    return words;
  }

  /**
   * Writes a sentinel's settings file, and returns the command that starts the sentinel. Each needs
   * its own file, since it writes its state there.
   */
  private static List<String> prepareSentinelCommand(
      ServerWorkspace folder,
      int port,
      String masterName,
      int masterPort,
      int quorum,
      Duration downAfter) {
    String settings =
        """
        port %2$d
        bind 127.0.0.1
        dir %4$s
        sentinel monitor %1$s 127.0.0.1 %3$d %5$d
        sentinel down-after-milliseconds %1$s %6$d
        sentinel failover-timeout %1$s 10000
        """;
    Path file =
        folder.write(
            "sentinel.conf",
            settings.formatted(
                masterName, port, masterPort, folder.path(), quorum, downAfter.toMillis()));
    return List.of(SERVER_EXECUTABLE.toString(), file.toString(), "--sentinel");
  }
}
