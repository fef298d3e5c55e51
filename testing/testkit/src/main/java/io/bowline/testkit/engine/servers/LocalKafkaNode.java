// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import io.bowline.testkit.Patience;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** One Kafka node, both controller and broker, as a child process. Not thread-safe. */
public final class LocalKafkaNode {
  private static final String MAIN_CLASS = "io.bowline.servers.kafka.SingleNode";

  /** The JVM options of the node, which keep its memory small. */
  private static final List<String> JVM_OPTIONS =
      List.of(
          "-Xms128m",
          "-Xmx128m",
          "-Xss512k",
          "-XX:MaxDirectMemorySize=128m",
          "-XX:ReservedCodeCacheSize=64m",
          "-Djava.awt.headless=true",
          "-Dlog4j2.configurationFile=bowline-kafka-log4j2.properties");

  /**
   * The settings of every node, with a short session timeout. A killed broker can only register
   * again when its old session has expired: 1 s instead of 9 s, which would dominate the time of a
   * restart.
   */
  private static final String COMMON_BROKER_SETTINGS =
      """
      process.roles=broker,controller
      controller.listener.names=CONTROLLER
      inter.broker.listener.name=PLAINTEXT
      group.initial.rebalance.delay.ms=0
      group.min.session.timeout.ms=1000
      group.consumer.min.session.timeout.ms=1000
      group.consumer.min.heartbeat.interval.ms=200
      num.network.threads=2
      num.io.threads=2
      background.threads=2
      num.recovery.threads.per.data.dir=1
      log.cleaner.dedupe.buffer.size=4194304
      log.cleaner.io.buffer.size=131072
      log.segment.bytes=67108864
      auto.create.topics.enable=false
      num.partitions=1
      broker.session.timeout.ms=1000
      broker.heartbeat.interval.ms=200
      """;

  private final ServerWorkspace folder;
  private final Map<String, String> nodeSpecificSettings = new LinkedHashMap<>();
  private final ServerProcess process;

  /**
   * A network listener of a Kafka node, with the port that it binds and the port that it advertises
   * to clients.
   */
  public record ListenerConfig(String name, String protocol, int port, int advertisedPort) {
    public static ListenerConfig plaintext(String name, int port) {
      return new ListenerConfig(name, "PLAINTEXT", port, port);
    }

    private String addressAt(int port) {
      return name + "://127.0.0.1:" + port;
    }
  }

  /**
   * Prepares a node with its own folder.
   *
   * @param voters the controllers of all nodes: {@code 1@127.0.0.1:20001,…}
   * @param listeners including {@code PLAINTEXT}, for brokers, and {@code CONTROLLER}
   * @param extraSettings further settings, which take precedence
   */
  public LocalKafkaNode(
      int nodeId,
      String voters,
      List<ListenerConfig> listeners,
      Map<String, String> extraSettings) {
    folder = ServerWorkspace.create("kafka-" + nodeId);
    nodeSpecificSettings.put("node.id", Integer.toString(nodeId));
    nodeSpecificSettings.put("controller.quorum.voters", voters);
    nodeSpecificSettings.put("log.dirs", HostSystem.formatForConfig(folder.path().resolve("data")));
    nodeSpecificSettings.put("listeners", formatListeners(listeners, false));
    nodeSpecificSettings.put("advertised.listeners", formatListeners(listeners, true));
    nodeSpecificSettings.put(
        "listener.security.protocol.map",
        listeners.stream()
            .map(each -> each.name + ":" + each.protocol)
            .collect(Collectors.joining(",")));
    nodeSpecificSettings.putAll(extraSettings);
    String file =
        folder.write("server.properties", COMMON_BROKER_SETTINGS + formatSettings()).toString();
    List<String> arguments = List.of(file, plaintextAddress(listeners));
    var _ = ServerClasspath.of("kafka"); // a missing server fails before any start
    // The jars are looked up at each start, so that a restart can upgrade the node.
    process =
        folder.newProcess(
            "kafka",
            () ->
                ServerClasspath.of("kafka")
                    .javaCommand(folder, JVM_OPTIONS, MAIN_CLASS, arguments)
                    .get(),
            Map.of("LC_ALL", "C.UTF-8"));
  }

  private static String formatListeners(
      List<ListenerConfig> listeners, boolean useAdvertisedPorts) {
    return listeners.stream()
        .filter(each -> !useAdvertisedPorts || !each.name.equals("CONTROLLER"))
        .map(each -> each.addressAt(useAdvertisedPorts ? each.advertisedPort : each.port))
        .collect(Collectors.joining(","));
  }

  private static String plaintextAddress(List<ListenerConfig> listeners) {
    return listeners.stream()
        .filter(each -> each.name.equals("PLAINTEXT"))
        .map(each -> "127.0.0.1:" + each.port)
        .findFirst()
        .orElseThrow();
  }

  private String formatSettings() {
    return nodeSpecificSettings.entrySet().stream()
        .map(each -> each.getKey() + "=" + each.getValue() + "\n")
        .collect(Collectors.joining());
  }

  /** The replication settings of Kafka's internal topics for this number of nodes. */
  public static Map<String, String> internalTopicSettings(int nodeCount) {
    Map<String, String> settings = new LinkedHashMap<>();
    String most = Integer.toString(nodeCount);
    String enough = Integer.toString(Math.max(1, nodeCount - 1));
    settings.put("offsets.topic.replication.factor", most);
    settings.put("offsets.topic.num.partitions", most);
    settings.put("transaction.state.log.replication.factor", most);
    settings.put("transaction.state.log.min.isr", enough);
    settings.put("transaction.state.log.num.partitions", most);
    settings.put("share.coordinator.state.topic.replication.factor", most);
    settings.put("share.coordinator.state.topic.min.isr", enough);
    settings.put("share.coordinator.state.topic.num.partitions", most);
    return settings;
  }

  /** Starts without waiting; {@link #awaitReady} waits until it is ready. */
  public void start() {
    process.start();
  }

  public void awaitReady() {
    process.awaitReady(() -> process.hasLogged("READY\n"), Patience.limit());
  }

  public ServerProcess process() {
    return process;
  }

  public ServerWorkspace folder() {
    return folder;
  }

  public void close() {
    folder.close();
  }
}
