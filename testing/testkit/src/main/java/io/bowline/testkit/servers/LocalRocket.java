// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.HostSystem;
import io.bowline.testkit.engine.servers.ServerClasspath;
import io.bowline.testkit.engine.servers.ServerProcess;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import io.bowline.testkit.faults.FaultProxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * RocketMQ's name server, broker and proxy in a child process on free loopback ports, with its own
 * data folder. {@link #close} removes both. It needs about 400 MB. Clients connect without TLS.
 * Topics and groups must be created. Invisible times can be as short as 1 s, and messages of a
 * failed consumer are redelivered within about 20 s.
 *
 * <p>Not thread-safe: only one test at a time may use its methods.
 */
public final class LocalRocket extends LocalServer implements BrokerServer {
  private static final String MAIN_CLASS = "io.bowline.servers.rocketmq.AllInOne";

  /** Settings for little memory and a quick start. */
  private static final List<String> JVM_OPTIONS =
      List.of(
          "-Xms384m",
          "-Xmx384m",
          "-Xss512k",
          "-XX:MaxDirectMemorySize=256m",
          // RocketMQ makes a key for a test certificate at each start, also without TLS.
          "-Dio.netty.handler.ssl.util.selfSignedKeyStrength=1024",
          "-Dio.grpc.netty.shaded.io.netty.handler.ssl.util.selfSignedKeyStrength=1024");

  private static final String NAMESRV_CONFIG =
      """
      listenPort=%d
      bindAddress=127.0.0.1
      kvConfigPath=%2$s/kvConfig.json
      configStorePath=%2$s/namesrv.properties
      """;

  /**
   * The broker's settings, chosen to use little processor time. Each flush of the timer compares 38
   * MB byte by byte; once a second, the default, that takes most of a core, and without any flush
   * nothing is received. After a kill the timer reads again what it missed. And for the first
   * interval of its transaction metrics, 10 s by default, a thread of the broker loops without a
   * pause.
   *
   * <p>With a CRC of the whole message, a broker that was killed discards what it was just writing.
   */
  private static final String BROKER_CONFIG =
      """
      brokerClusterName=DefaultCluster
      brokerName=broker-a
      brokerId=0
      brokerRole=ASYNC_MASTER
      flushDiskType=SYNC_FLUSH
      enabledAppendPropCRC=true
      forceVerifyPropCRC=true
      namesrvAddr=127.0.0.1:%1$d
      brokerIP1=127.0.0.1
      brokerIP2=127.0.0.1
      bindAddress=127.0.0.1
      listenPort=%2$d
      haListenPort=%3$d
      storePathRootDir=%4$s/store
      storePathCommitLog=%4$s/store/commitlog
      mappedFileSizeCommitLog=67108864
      mappedFileSizeConsumeQueue=600000
      maxHashSlotNum=50000
      maxIndexNum=200000
      diskMaxUsedSpaceRatio=95
      autoCreateTopicEnable=false
      autoCreateSubscriptionGroup=false
      registerNameServerPeriod=10000
      channelExpiredTimeout=20000
      mappedFileSizeTimerLog=1048576
      timerFlushIntervalMs=60000
      transactionMetricFlushInterval=300
      """;

  private static final String CONTROLLER_CONFIG =
      """
      enableControllerInNamesrv=true
      controllerType=DLedger
      controllerDLegerGroup=controllers
      controllerDLegerPeers=n0-127.0.0.1:%d
      controllerDLegerSelfId=n0
      controllerStorePath=%s/controller
      mappedFileSize=1048576
      """;

  /**
   * The further settings of a broker with a controller, which assigns the numbers and roles of
   * brokers.
   */
  private static final String CONTROLLED_BROKER_CONFIG =
      """
      brokerId=-1
      enableControllerMode=true
      controllerAddr=127.0.0.1:%1$d
      storePathEpochFile=%2$s/store/epochFileCheckpoint
      storePathBrokerIdentity=%2$s/store/brokerIdentity
      """;

  /**
   * The template of rmq-proxy.json. With it, a proxy in cluster mode returns routes with the
   * address that the client used.
   */
  private static final String PROXY_CONFIG =
      """
      {
        "rocketMQClusterName": "DefaultCluster",
        "proxyClusterName": "DefaultCluster",
        "proxyName": "proxy-a",
        "namesrvAddr": "127.0.0.1:%d",
        "localServeAddr": "127.0.0.1",
        "useEndpointPortFromRequest": true,
        "channelExpiredTimeout": 20000,
        "grpcServerPort": %d,
        "remotingListenPort": %d,
        "grpcShutdownTimeSeconds": 2,
        "grpcClientConsumerMinLongPollingTimeoutMillis": 500,
        "grpcClientConsumerMaxLongPollingTimeoutMillis": 2000,
        "minInvisibleTimeMillsForRecv": 1000,
        "topicRouteServiceCacheRefreshSeconds": 1,
        "topicConfigCacheRefreshSeconds": 1,
        "subscriptionGroupConfigCacheRefreshSeconds": 1%s
      }
      """;

  private final String version;
  private final LocalRocketSetup setup;
  private final ReservedPorts ports;
  private final ServerWorkspace folder;
  private final ServerProcess server;
  private @Nullable Proxied proxied;

  private LocalRocket(ServerClasspath classpath, ServerWorkspace folder, LocalRocketSetup setup) {
    this.folder = folder;
    this.setup = setup;
    version = classpath.version("rocketmq-broker");
    ports = ReservedPorts.reserve();
    List<String> options = new ArrayList<>(jvmOptions(folder));
    options.add(setup.tlsModeJvmOption());
    options.addAll(setup.certificateJvmOptions());
    if (setup.hasController()) {
      // Opening java.lang to reflection keeps RocketMQ from writing long log entries.
      options.add("--add-opens=java.base/java.lang=ALL-UNNAMED");
    }
    List<String> arguments =
        new ArrayList<>(List.of("namesrv.conf", "broker.conf", "rmq-proxy.json"));
    arguments.add("127.0.0.1:" + ports.broker());
    arguments.addAll(setup.launcherArguments());
    server =
        folder.newProcess(
            "rocketmq",
            classpath.javaCommand(folder, options, MAIN_CLASS, arguments),
            environment(folder));
  }

  /** Returns the JVM options of a RocketMQ process that keeps its files in this folder. */
  static List<String> jvmOptions(ServerWorkspace folder) {
    List<String> options = new ArrayList<>(JVM_OPTIONS);
    options.add("-Duser.home=" + folder.path());
    options.add("-Djava.io.tmpdir=" + folder.path()); // a killed broker leaves files there
    return options;
  }

  static Map<String, String> environment(ServerWorkspace folder) {
    return Map.of("LC_ALL", "C.UTF-8", "ROCKETMQ_HOME", folder.path().toString());
  }

  /** The broker.conf of a replica of this broker. */
  String replicaConfig(Path home) {
    return additionalBrokerConfig(
        home,
        setup.hasController()
            ? CONTROLLED_BROKER_CONFIG.formatted(
                    ports.controller(), HostSystem.formatForConfig(home))
                + setup.formatBrokerSettings()
            : "brokerId=1\nbrokerRole=SLAVE\n");
  }

  /** The broker.conf of one more member of this cluster, with these lines. */
  String additionalBrokerConfig(Path home, String extraConfigLines) {
    int port = FreePorts.takeWithLower(2);
    int replication = FreePorts.take(1).getFirst();
    return BROKER_CONFIG.formatted(
            ports.namesrv(), port, replication, HostSystem.formatForConfig(home))
        + extraConfigLines;
  }

  /**
   * Starts a new broker.
   *
   * @throws IllegalStateException if the server is not built, or does not serve clients in time
   */
  public static LocalRocket startNew() {
    return startNew(LocalRocketSetup.plain());
  }

  /** Starts a new broker with this configuration. Throws as {@link #startNew()}. */
  public static LocalRocket startNew(LocalRocketSetup setup) {
    ServerClasspath classpath = ServerClasspath.of("rocketmq");
    return startOrCloseOnFailure(
        new LocalRocket(classpath, ServerWorkspace.create("rocketmq"), setup), LocalRocket::start);
  }

  /**
   * Returns the broker's address, never with a user: {@code rocketmq://127.0.0.1:<port of the
   * proxy>?namesrv=127.0.0.1:<port>}.
   */
  @Override
  public String address() {
    return address(ports.grpc());
  }

  private String address(int port) {
    return "rocketmq://127.0.0.1:%d?namesrv=127.0.0.1:%d".formatted(port, ports.namesrv());
  }

  /** The broker's address for admin tools: {@code 127.0.0.1:<port>}. */
  public String broker() {
    return "127.0.0.1:" + ports.broker();
  }

  /**
   * The controller's address for admin tools: {@code 127.0.0.1:<port>}. It is used only if the
   * broker was {@linkplain LocalRocketSetup#controller configured} with a controller.
   */
  public String controller() {
    return "127.0.0.1:" + ports.controller();
  }

  /**
   * Access through a fault proxy, which is present only if the {@linkplain LocalRocketSetup#cluster
   * proxy is in cluster mode}. Admin tools are not supported.
   */
  @Override
  public Optional<Proxied> proxied() {
    if (proxied == null && setup.isProxyInClusterMode()) {
      FaultProxy proxy = FaultProxy.to("127.0.0.1", ports.grpc());
      proxied = new Proxied(address(proxy.port()), proxy);
    }
    return Optional.ofNullable(proxied);
  }

  @Override
  public String origin() {
    return "local process, RocketMQ " + version;
  }

  @Override
  public void start() {
    // The files are written at each start, since a running broker overwrites its file with all
    // its settings.
    String home = HostSystem.formatForConfig(folder.path());
    String controller = "";
    String controlled = "";
    if (setup.hasController()) {
      controller = CONTROLLER_CONFIG.formatted(ports.controller(), home);
      controlled = CONTROLLED_BROKER_CONFIG.formatted(ports.controller(), home);
    }
    folder.write("namesrv.conf", NAMESRV_CONFIG.formatted(ports.namesrv(), home) + controller);
    folder.write(
        "broker.conf",
        BROKER_CONFIG.formatted(ports.namesrv(), ports.broker(), ports.replication(), home)
            + controlled
            + setup.formatBrokerSettings());
    folder.write(
        "rmq-proxy.json",
        PROXY_CONFIG.formatted(
            ports.namesrv(), ports.grpc(), ports.remoting(), setup.formatProxySettings()));
    server.start();
    server.awaitReady(() -> server.hasLogged("READY\n"), Patience.limit());
  }

  @Override
  public void close() {
    if (proxied != null) {
      proxied.proxy().close();
    }
    folder.close();
  }

  @Override
  ServerProcess process() {
    return server;
  }

  ServerWorkspace folder() {
    return folder;
  }

  /**
   * The ports of one RocketMQ. One more is reserved, since a broker also listens two ports below
   * its own.
   */
  private record ReservedPorts(
      int namesrv, int broker, int replication, int grpc, int remoting, int controller) {

    static ReservedPorts reserve() {
      List<Integer> others = FreePorts.take(3);
      int broker = FreePorts.takeWithLower(2);
      return new ReservedPorts(
          FreePorts.takeForClients(9876),
          broker,
          others.get(0),
          FreePorts.takeForClients(8081),
          others.get(1),
          others.get(2));
    }
  }
}
