// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.engine.servers.DatabaseReadinessProbe;
import io.bowline.testkit.engine.servers.HostSystem;
import io.bowline.testkit.engine.servers.ServerClasspath;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import java.util.List;

/**
 * A single ZooKeeper server as a child process on a free loopback port, with its own data folder.
 * {@link BrokerServer#close} removes both. It needs about 80 MB. Sessions can be as short as 1 s;
 * they end on multiples of 500 ms. Empty container nodes are deleted within two seconds.
 */
public final class LocalZooKeeper {
  private static final List<String> JVM_OPTIONS =
      List.of("-Xmx96m", "-Dznode.container.checkIntervalMs=1000");

  private static final String MAIN_CLASS = "org.apache.zookeeper.server.ZooKeeperServerMain";

  private static final String CONFIG_FILE_TEMPLATE =
      """
      clientPort=%d
      clientPortAddress=127.0.0.1
      dataDir=%s
      tickTime=500
      minSessionTimeout=1000
      maxSessionTimeout=600000
      maxClientCnxns=0
      admin.enableServer=false
      """;

  private LocalZooKeeper() {}

  /**
   * Starts a new server, at {@code zookeeper://127.0.0.1:<port>}.
   *
   * @throws IllegalStateException if the server is not built, or does not serve clients in time
   */
  public static BrokerServer startNew() {
    return startDatabase();
  }

  static LocalDatabase startDatabase() {
    ServerClasspath classpath = ServerClasspath.of("zookeeper");
    ServerWorkspace folder = ServerWorkspace.create("zookeeper");
    return LocalDatabase.startIn(folder, port -> prepareFolder(folder, port, classpath));
  }

  private static LocalDatabase.LaunchSpec prepareFolder(
      ServerWorkspace folder, int port, ServerClasspath classpath) {
    String data = HostSystem.formatForConfig(folder.path().resolve("data"));
    String settings =
        folder.write("zoo.cfg", CONFIG_FILE_TEMPLATE.formatted(port, data)).toString();
    return new LocalDatabase.LaunchSpec(
        "ZooKeeper " + classpath.version("zookeeper"),
        "zookeeper://127.0.0.1:%d",
        classpath.javaCommand(folder, JVM_OPTIONS, MAIN_CLASS, List.of(settings)).get(),
        DatabaseReadinessProbe.ZOOKEEPER);
  }
}
