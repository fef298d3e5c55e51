// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.ServerFileSystemRoot;
import io.bowline.testkit.engine.servers.ServerProcess;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The ports, files, environment and processes of one local RabbitMQ node. */
final class LocalRabbitNode {
  private static final String RABBITMQCTL = "/usr/lib/rabbitmq/bin/rabbitmqctl";

  private static final String ERLANG_LOOPBACK_OPTION =
      "-kernel inet_dist_use_interface {127,0,0,1}";

  /**
   * The base of rabbitmq.conf. It limits the log of quorum queues, which is also kept in memory.
   * With the default limit the node would exceed its memory and raise its alarm, which blocks
   * publishers.
   */
  private static final String CONFIG_FILE_TEMPLATE =
      """
      listeners.tcp.1 = 127.0.0.1:%d
      management.tcp.ip = 127.0.0.1
      management.tcp.port = %d
      vm_memory_high_watermark.absolute = 400MB
      raft.wal_max_size_bytes = 64000000
      disk_free_limit.absolute = 50MB
      log.console = true
      log.console.level = info
      log.file = false
      """;

  private static final String TLS_SETTINGS =
      """
      listeners.ssl.1 = 127.0.0.1:%1$d
      listeners.ssl.2 = 127.0.0.2:%1$d
      ssl_options.cacertfile = %2$s
      ssl_options.certfile = %3$s
      ssl_options.keyfile = %4$s
      """;

  private final ServerFileSystemRoot root;
  private final ServerWorkspace folder;
  private final int amqpPort;
  private final int managementPort;
  private final int erlangDistributionPort;
  private final ErlangIdentity erlangIdentity;
  private final int tlsPort;
  private final ServerProcess server;
  private final ServerProcess erlangPortMapper;

  /**
   * The name of a RabbitMQ node and the port of its Erlang port mapper (epmd). The nodes of a
   * cluster have different names and share one epmd.
   */
  record ErlangIdentity(String name, int epmdPort) {
    /** The Erlang name of the node. */
    String erlangNodeName() {
      return name + "@localhost";
    }
  }

  /** Prepares a node that is not part of a cluster. */
  LocalRabbitNode(ServerFileSystemRoot root, ServerWorkspace folder, LocalRabbitSetup setup) {
    this(root, folder, setup, new ErlangIdentity("bowline", FreePorts.take(1).getFirst()));
  }

  LocalRabbitNode(
      ServerFileSystemRoot root,
      ServerWorkspace folder,
      LocalRabbitSetup setup,
      ErlangIdentity erlangIdentity) {
    this.root = root;
    this.folder = folder;
    this.erlangIdentity = erlangIdentity;
    List<Integer> ports = FreePorts.take(3);
    amqpPort = FreePorts.takeForClients(5672);
    managementPort = ports.get(0);
    erlangDistributionPort = ports.get(1);
    tlsPort = ports.get(2);
    writeConfigFiles(setup);
    // The server is registered first, so that it is killed before its port mapper (epmd). A
    // node that has lost its epmd would start another.
    server =
        folder.newProcess(
            "rabbitmq",
            root.withChrootIfNeeded(List.of("/usr/lib/rabbitmq/bin/rabbitmq-server")),
            nodeEnvironment());
    erlangPortMapper =
        folder.newProcess(
            "epmd",
            root.withChrootIfNeeded(
                List.of("epmd", "-port", "" + erlangIdentity.epmdPort, "-address", "127.0.0.1")),
            shellEnvironment());
  }

  int amqpPort() {
    return amqpPort;
  }

  int tlsPort() {
    return tlsPort;
  }

  URI managementUri() {
    return URI.create("http://127.0.0.1:" + managementPort);
  }

  ServerProcess server() {
    return server;
  }

  /** Starts an epmd, because otherwise the node would start one that outlives it. */
  void startEpmd() {
    erlangPortMapper.start();
    erlangPortMapper.awaitReady(this::isEpmdListening, Patience.limit());
  }

  private boolean isEpmdListening() {
    try (Socket socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), erlangIdentity.epmdPort));
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /** Runs rabbitmqctl for this node; its output is in the folder's {@code control.log}. */
  void runRabbitmqctl(String... arguments) {
    List<String> words =
        new ArrayList<>(List.of(RABBITMQCTL, "-n", erlangIdentity.erlangNodeName()));
    words.addAll(List.of(arguments));
    ServerProcess control =
        folder.newProcess("control", root.withChrootIfNeeded(words), nodeEnvironment());
    control.start();
    control.awaitSuccessAndGetOutput(Patience.limit());
  }

  private void writeConfigFiles(LocalRabbitSetup setup) {
    folder.write("env.conf", "");
    folder.write("enabled_plugins", setup.formatPlugins());
    setup.copyTlsFiles(folder);
    String tls =
        setup.hasTls()
            ? TLS_SETTINGS.formatted(
                tlsPort,
                pathSeenByServer("ca.pem"),
                pathSeenByServer("server.pem"),
                pathSeenByServer("server.key"))
            : "";
    folder.write(
        "rabbitmq.conf",
        CONFIG_FILE_TEMPLATE.formatted(amqpPort, managementPort) + tls + setup.formatSettings());
    Path cookie = folder.write(".erlang.cookie", "BOWLINE");
    try {
      // Erlang refuses a cookie that others may read.
      Files.setPosixFilePermissions(cookie, PosixFilePermissions.fromString("r--------"));
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot protect " + cookie, e);
    }
  }

  private Map<String, String> nodeEnvironment() {
    Map<String, String> all = new HashMap<>(shellEnvironment());
    // This variable makes the start script use exec instead of fork, so that the started
    // process is the server itself.
    all.put("RUNNING_UNDER_SYSTEMD", "true");
    all.put("RABBITMQ_NODENAME", erlangIdentity.erlangNodeName());
    all.put("RABBITMQ_BASE", pathSeenByServer("."));
    all.put("RABBITMQ_CONF_ENV_FILE", pathSeenByServer("env.conf"));
    all.put("RABBITMQ_CONFIG_FILE", pathSeenByServer("rabbitmq.conf"));
    all.put("RABBITMQ_ADVANCED_CONFIG_FILE", pathSeenByServer("advanced.config"));
    all.put("RABBITMQ_ENABLED_PLUGINS_FILE", pathSeenByServer("enabled_plugins"));
    all.put("RABBITMQ_MNESIA_BASE", pathSeenByServer("mnesia"));
    all.put("RABBITMQ_LOG_BASE", pathSeenByServer("log"));
    all.put("RABBITMQ_SCHEMA_DIR", pathSeenByServer("schema"));
    all.put("RABBITMQ_GENERATED_CONFIG_DIR", pathSeenByServer("generated"));
    all.put("RABBITMQ_PID_FILE", pathSeenByServer("pid"));
    all.put("RABBITMQ_NODE_IP_ADDRESS", "127.0.0.1");
    all.put("RABBITMQ_NODE_PORT", "" + amqpPort);
    // The default distribution port is the AMQP port + 20000, which may be in use.
    all.put("RABBITMQ_DIST_PORT", "" + erlangDistributionPort);
    all.put("ERL_EPMD_PORT", "" + erlangIdentity.epmdPort);
    all.put("ERL_EPMD_ADDRESS", "127.0.0.1");
    // While it runs, rabbitmqctl is an Erlang node with a port of its own.
    all.put("RABBITMQ_CTL_ERL_ARGS", ERLANG_LOOPBACK_OPTION);
    // Idle schedulers sleep at once: spinning takes processor time from the tests.
    all.put(
        "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS",
        ERLANG_LOOPBACK_OPTION + " +S 2:2 +A 16 +sbwt none +sbwtdcpu none +sbwtdio none");
    return all;
  }

  private Map<String, String> shellEnvironment() {
    return Map.of(
        "PATH", "/usr/bin:/bin:/usr/sbin:/sbin", "LANG", "C.UTF-8", "HOME", pathSeenByServer("."));
  }

  private String pathSeenByServer(String file) {
    return root.toPathInsideChroot(folder.path().resolve(file).normalize()).toString();
  }
}
