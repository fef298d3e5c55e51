// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.ServerClasspath;
import io.bowline.testkit.engine.servers.ServerProcess;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * A replica of the broker of a {@link LocalRocket}, or another broker of its cluster, in a child
 * process with its own data folder. {@link #close} removes both. The name server learns of it
 * within about 10 s, and of its end at once. Not thread-safe.
 */
public final class LocalRocketReplica implements AutoCloseable {
  private static final String MAIN_CLASS = "io.bowline.servers.rocketmq.BrokerOnly";

  private final ServerWorkspace folder;
  private final ServerProcess server;

  private LocalRocketReplica(ServerWorkspace folder, String config) {
    this.folder = folder;
    folder.write("broker.conf", config);
    List<String> arguments = List.of("-c", "broker.conf");
    server =
        folder.newProcess(
            "rocketmq-replica",
            ServerClasspath.of("rocketmq")
                .javaCommand(folder, LocalRocket.jvmOptions(folder), MAIN_CLASS, arguments),
            LocalRocket.environment(folder));
  }

  /**
   * Starts a replica.
   *
   * @throws IllegalStateException if it does not start in time
   */
  public static LocalRocketReplica of(LocalRocket master) {
    return startWithConfig(master::replicaConfig);
  }

  /**
   * Starts the master of another broker, which creates groups automatically, as brokers do by
   * default. Throws as {@link #of}.
   */
  public static LocalRocketReplica another(LocalRocket cluster, String brokerName) {
    return another(cluster, brokerName, Map.of("autoCreateSubscriptionGroup", "true"));
  }

  /**
   * Starts a broker with further settings for its broker.conf. It is a master unless they give it
   * another role. Throws as {@link #of}.
   */
  public static LocalRocketReplica another(
      LocalRocket cluster, String brokerName, Map<String, String> settings) {
    String lines = "brokerName=" + brokerName + "\n" + formatSettings(settings);
    return startWithConfig(home -> cluster.additionalBrokerConfig(home, lines));
  }

  private static String formatSettings(Map<String, String> settings) {
    StringBuilder lines = new StringBuilder();
    settings.forEach((name, value) -> lines.append(name).append('=').append(value).append('\n'));
    return lines.toString();
  }

  /** Starts a replica of {@link #another}. Throws as {@link #of}. */
  public static LocalRocketReplica ofAnother(LocalRocket cluster, String brokerName) {
    return another(cluster, brokerName, Map.of("brokerId", "1", "brokerRole", "SLAVE"));
  }

  private static LocalRocketReplica startWithConfig(Function<Path, String> configForFolder) {
    ServerWorkspace folder = ServerWorkspace.create("rocketmq-replica");
    return LocalServer.startOrCloseOnFailure(
        new LocalRocketReplica(folder, configForFolder.apply(folder.path())),
        LocalRocketReplica::start);
  }

  /** Restarts this broker after {@link #kill}, with the same data. */
  public void start() {
    server.start();
    server.awaitReady(() -> server.hasLogged("boot success"), Patience.limit());
  }

  /**
   * Restarts this broker after {@link #kill}, with the same data. These settings are appended to
   * its broker.conf first, where they override earlier lines.
   */
  public void startWith(Map<String, String> settings) {
    Path file = folder.path().resolve("broker.conf");
    try {
      Files.writeString(file, formatSettings(settings), StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot append to " + file, e);
    }
    start();
  }

  /** Kills this broker (SIGKILL). */
  public void kill() {
    server.kill();
  }

  /** Pauses this broker (SIGSTOP). */
  public void pause() {
    server.pause();
  }

  /** Resumes this broker (SIGCONT). */
  public void resume() {
    server.resume();
  }

  @Override
  public void close() {
    folder.close();
  }
}
