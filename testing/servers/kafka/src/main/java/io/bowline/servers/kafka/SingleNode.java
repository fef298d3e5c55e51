// SPDX-License-Identifier: Apache-2.0
package io.bowline.servers.kafka;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.LockSupport;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.metadata.storage.Formatter;

/**
 * Formats the data folder if necessary, runs a Kafka node, and prints {@code READY} once the
 * cluster lists this node and each partition has a leader.
 */
public final class SingleNode {

  private static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(5);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private SingleNode() {}

  /**
   * Runs the node. The arguments are the path of a server.properties with one data folder, and a
   * plaintext address of this node.
   */
  public static void main(String[] args) throws Exception {
    Properties properties = new Properties();
    try (Reader reader = Files.newBufferedReader(Path.of(args[0]))) {
      properties.load(reader);
    }
    formatStorageIfNew(properties);
    KafkaRaftServer node = new KafkaRaftServer(KafkaConfig.fromProps(properties), Time.SYSTEM);
    try {
      node.startup();
      awaitServing(args[1], Integer.parseInt(properties.getProperty("node.id")));
    } catch (Exception | Error e) {
      // Threads of a half-started node would keep the process alive.
      e.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
    System.out.println("READY");
    node.awaitShutdown();
  }

  private static void formatStorageIfNew(Properties properties) throws Exception {
    String folder = properties.getProperty("log.dirs");
    if (Files.exists(Path.of(folder, "meta.properties"))) {
      return;
    }
    new Formatter()
        .setClusterId(clusterId(properties))
        .setNodeId(Integer.parseInt(properties.getProperty("node.id")))
        .addDirectory(folder)
        .setMetadataLogDirectory(folder)
        .setControllerListenerName(properties.getProperty("controller.listener.names"))
        .setPrintStream(System.out)
        .run();
  }

  /** An id that the nodes of a cluster share, and that differs between clusters. */
  private static String clusterId(Properties properties) {
    return new Uuid(1, properties.getProperty("controller.quorum.voters").hashCode()).toString();
  }

  private static void awaitServing(String address, int nodeId)
      throws IOException, InterruptedException {
    long end = System.nanoTime() + STARTUP_TIMEOUT.toNanos();
    Map<String, Object> client = Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, address);
    try (Admin admin = Admin.create(client)) {
      while (!isServing(admin, nodeId)) {
        if (System.nanoTime() - end > 0) {
          throw new IOException("Some partition has no leader " + STARTUP_TIMEOUT + " after start");
        }
        LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      }
    }
  }

  private static boolean isServing(Admin admin, int nodeId) throws InterruptedException {
    try {
      Collection<Node> nodes = admin.describeCluster().nodes().get();
      if (nodes.stream().noneMatch(node -> node.id() == nodeId)) {
        return false;
      }
      Set<String> topics =
          admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
      Collection<TopicDescription> descriptions =
          admin.describeTopics(List.copyOf(topics)).allTopicNames().get().values();
      return descriptions.stream()
          .flatMap(topic -> topic.partitions().stream())
          .allMatch(partition -> partition.leader() != null && !partition.leader().isEmpty());
    } catch (ExecutionException notYet) {
      System.out.println("Not serving yet: " + notYet.getCause());
      return false;
    }
  }
}
