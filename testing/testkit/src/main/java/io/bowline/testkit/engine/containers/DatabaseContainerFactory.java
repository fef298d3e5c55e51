// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.containers;

import io.bowline.testkit.engine.servers.DatabaseReadinessProbe;
import io.bowline.testkit.engine.servers.MongoAdminCommands;
import io.bowline.testkit.servers.FreePorts;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.testcontainers.containers.GenericContainer;

/** Runs the published images of the databases, without passwords, only reachable from this host. */
public final class DatabaseContainerFactory {
  private static final int POSTGRES_PORT = 5432;
  private static final int MARIADB_PORT = 3306;
  private static final int MONGODB_PORT = 27017;
  private static final int REDIS_PORT = 6379;
  private static final int ZOOKEEPER_PORT = 2181;

  private DatabaseContainerFactory() {}

  /**
   * Prepares PostgreSQL, whose port is probed too: during its setup the image runs a server without
   * a port, which also reports that it is ready.
   */
  public static DockerContainerServer postgres(String image, String host) {
    int port = FreePorts.take(1).getFirst();
    GenericContainer<?> container =
        FixedPortContainers.newContainer(image)
            .withEnv("POSTGRES_HOST_AUTH_METHOD", "trust")
            .withCommand("postgres", "-c", "max_connections=200");
    FixedPortContainers.publishPorts(container, host, Map.of(port, POSTGRES_PORT));
    String address = "jdbc:postgresql://%s:%d/postgres?user=postgres".formatted(host, port);
    BooleanSupplier serves = () -> DatabaseReadinessProbe.POSTGRES.isReady(host, port);
    return new DockerContainerServer(container, image, address, "listening on IPv4 address")
        .withReadinessCheck(serves);
  }

  public static DockerContainerServer mariaDb(String image, String host) {
    int port = FreePorts.take(1).getFirst();
    GenericContainer<?> container =
        FixedPortContainers.newContainer(image)
            .withEnv("MARIADB_ALLOW_EMPTY_ROOT_PASSWORD", "1")
            .withEnv("MARIADB_DATABASE", "bowline")
            .withCommand("mariadbd", "--skip-name-resolve", "--max-connections=200");
    FixedPortContainers.publishPorts(container, host, Map.of(port, MARIADB_PORT));
    String address = "jdbc:mariadb://%s:%d/bowline?user=root&sslMode=disable".formatted(host, port);
    BooleanSupplier serves = () -> DatabaseReadinessProbe.MARIADB.isReady(host, port);
    return new DockerContainerServer(container, image, address, "port: " + MARIADB_PORT)
        .withReadinessCheck(serves);
  }

  public static DockerContainerServer redis(String image, String host) {
    int port = FreePorts.take(1).getFirst();
    GenericContainer<?> container =
        FixedPortContainers.newContainer(image)
            .withCommand(
                "redis-server", "--save", "", "--appendonly", "yes", "--appendfsync", "always");
    FixedPortContainers.publishPorts(container, host, Map.of(port, REDIS_PORT));
    return new DockerContainerServer(
        container, image, "redis://%s:%d".formatted(host, port), "Ready to accept connections");
  }

  /**
   * Prepares MongoDB for a direct connection. Its node knows itself by a port inside the container,
   * so clients must not follow that name.
   */
  public static DockerContainerServer mongoDb(String image, String host) {
    int port = FreePorts.take(1).getFirst();
    GenericContainer<?> container =
        FixedPortContainers.newContainer(image)
            .withCommand("mongod", "--replSet", "bowline", "--bind_ip_all");
    FixedPortContainers.publishPorts(container, host, Map.of(port, MONGODB_PORT));
    String node = host + ":" + port;
    BooleanSupplier serves =
        () -> {
          MongoAdminCommands.initiateReplicaSet(
              node, "bowline", List.of("localhost:" + MONGODB_PORT));
          return MongoAdminCommands.isPrimary(node);
        };
    String address = "mongodb://" + node + "/bowline?directConnection=true";
    return new DockerContainerServer(container, image, address, "Waiting for connections")
        .withReadinessCheck(serves);
  }

  public static DockerContainerServer zooKeeper(String image, String host) {
    int port = FreePorts.take(1).getFirst();
    GenericContainer<?> container =
        FixedPortContainers.newContainer(image)
            .withEnv("ZOO_TICK_TIME", "500")
            .withEnv("ZOO_MAX_CLIENT_CNXNS", "0")
            .withEnv("ZOO_CFG_EXTRA", "minSessionTimeout=1000 maxSessionTimeout=600000")
            .withEnv("JVMFLAGS", "-Dznode.container.checkIntervalMs=1000");
    FixedPortContainers.publishPorts(container, host, Map.of(port, ZOOKEEPER_PORT));
    String address = "zookeeper://%s:%d".formatted(host, port);
    BooleanSupplier serves = () -> DatabaseReadinessProbe.ZOOKEEPER.isReady(host, port);
    return new DockerContainerServer(container, image, address, "binding to port")
        .withReadinessCheck(serves);
  }
}
