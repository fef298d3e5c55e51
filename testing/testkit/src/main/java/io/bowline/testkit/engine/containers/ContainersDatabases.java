// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.containers;

import io.bowline.testkit.engine.servers.DatabaseProbe;
import io.bowline.testkit.engine.servers.MongoCommands;
import io.bowline.testkit.servers.FreePorts;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.testcontainers.containers.GenericContainer;

/** Runs the published images of the databases, without passwords, only reachable from this host. */
public final class ContainersDatabases {
  private static final int POSTGRES = 5432;
  private static final int MARIADB = 3306;
  private static final int MONGODB = 27017;
  private static final int REDIS = 6379;
  private static final int ZOOKEEPER = 2181;

  private ContainersDatabases() {}

  /**
   * Prepares PostgreSQL, whose port is probed too: during its setup the image runs a server without
   * a port, which also reports that it is ready.
   */
  public static ContainersServer postgres(String image, String host) {
    int port = FreePorts.take(1).get(0);
    GenericContainer<?> container =
        ContainersPorts.container(image)
            .withEnv("POSTGRES_HOST_AUTH_METHOD", "trust")
            .withCommand("postgres", "-c", "max_connections=200");
    ContainersPorts.publish(container, host, Map.of(port, POSTGRES));
    String address = "jdbc:postgresql://%s:%d/postgres?user=postgres".formatted(host, port);
    BooleanSupplier serves = () -> DatabaseProbe.POSTGRES.answered(host, port);
    return new ContainersServer(container, image, address, "listening on IPv4 address").and(serves);
  }

  public static ContainersServer mariaDb(String image, String host) {
    int port = FreePorts.take(1).get(0);
    GenericContainer<?> container =
        ContainersPorts.container(image)
            .withEnv("MARIADB_ALLOW_EMPTY_ROOT_PASSWORD", "1")
            .withEnv("MARIADB_DATABASE", "bowline")
            .withCommand("mariadbd", "--skip-name-resolve", "--max-connections=200");
    ContainersPorts.publish(container, host, Map.of(port, MARIADB));
    String address = "jdbc:mariadb://%s:%d/bowline?user=root&sslMode=disable".formatted(host, port);
    BooleanSupplier serves = () -> DatabaseProbe.MARIADB.answered(host, port);
    return new ContainersServer(container, image, address, "port: " + MARIADB).and(serves);
  }

  public static ContainersServer redis(String image, String host) {
    int port = FreePorts.take(1).get(0);
    GenericContainer<?> container =
        ContainersPorts.container(image)
            .withCommand(
                "redis-server", "--save", "", "--appendonly", "yes", "--appendfsync", "always");
    ContainersPorts.publish(container, host, Map.of(port, REDIS));
    return new ContainersServer(
        container, image, "redis://%s:%d".formatted(host, port), "Ready to accept connections");
  }

  /**
   * Prepares MongoDB for a direct connection. Its node knows itself by a port inside the container,
   * so clients must not follow that name.
   */
  public static ContainersServer mongoDb(String image, String host) {
    int port = FreePorts.take(1).get(0);
    GenericContainer<?> container =
        ContainersPorts.container(image)
            .withCommand("mongod", "--replSet", "bowline", "--bind_ip_all");
    ContainersPorts.publish(container, host, Map.of(port, MONGODB));
    String node = host + ":" + port;
    BooleanSupplier serves =
        () -> {
          MongoCommands.initiate(node, "bowline", List.of("localhost:" + MONGODB));
          return MongoCommands.isPrimary(node);
        };
    String address = "mongodb://" + node + "/bowline?directConnection=true";
    return new ContainersServer(container, image, address, "Waiting for connections").and(serves);
  }

  public static ContainersServer zooKeeper(String image, String host) {
    int port = FreePorts.take(1).get(0);
    GenericContainer<?> container =
        ContainersPorts.container(image)
            .withEnv("ZOO_TICK_TIME", "500")
            .withEnv("ZOO_MAX_CLIENT_CNXNS", "0")
            .withEnv("ZOO_CFG_EXTRA", "minSessionTimeout=1000 maxSessionTimeout=600000")
            .withEnv("JVMFLAGS", "-Dznode.container.checkIntervalMs=1000");
    ContainersPorts.publish(container, host, Map.of(port, ZOOKEEPER));
    String address = "zookeeper://%s:%d".formatted(host, port);
    BooleanSupplier serves = () -> DatabaseProbe.ZOOKEEPER.answered(host, port);
    return new ContainersServer(container, image, address, "binding to port").and(serves);
  }
}
