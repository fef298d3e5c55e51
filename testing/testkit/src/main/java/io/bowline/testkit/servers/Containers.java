// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.engine.containers.BrokerContainerFactory;
import io.bowline.testkit.engine.containers.DatabaseContainerFactory;
import io.bowline.testkit.engine.containers.DockerContainerServer;
import io.bowline.testkit.engine.containers.DockerImagePuller;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Starts real brokers and databases in containers, by Testcontainers. Each method starts a new one,
 * which the caller closes. The result is empty if Testcontainers is not on the class path. It is
 * also empty, with the reason on standard output, if Testcontainers finds no Docker engine within
 * 60 s, if the image is missing and cannot be pulled within {@value
 * DockerImagePuller#PULL_TIMEOUT_SECONDS} s, or if the server does not start.
 *
 * <p>Images are configured by the system properties {@code bowline.kafka.image} and likewise for
 * {@code rabbitmq}, {@code rocketmq}, {@code postgres}, {@code mariadb}, {@code mongodb}, {@code
 * redis} and {@code zookeeper}. A restart keeps the ports. A pause stops the whole container;
 * {@link BrokerServer#kill} resumes it first, since a paused container cannot be killed.
 * Thread-safe.
 */
public final class Containers {
  private static final int MAX_CAUSES = 10;

  private Containers() {}

  /** A Kafka node, both controller and broker, that does not create topics automatically. */
  public static Optional<BrokerServer> kafka() {
    return tryStartContainer(
        "kafka", "apache/kafka:4.4.0", (image, host) -> BrokerContainerFactory.kafka(image, host));
  }

  /** A RabbitMQ node with the management plugin; the address contains the management API too. */
  public static Optional<BrokerServer> rabbitmq() {
    return tryStartContainer(
        "rabbitmq",
        "rabbitmq:4-management",
        (image, host) -> BrokerContainerFactory.rabbitmq(image, host));
  }

  /** RocketMQ's name server, broker and proxy in one container. */
  public static Optional<BrokerServer> rocketmq() {
    return tryStartContainer(
        "rocketmq",
        "apache/rocketmq:5.5.0",
        (image, host) -> BrokerContainerFactory.rocketmq(image, host));
  }

  /** PostgreSQL with user {@code postgres} and no password. */
  public static Optional<BrokerServer> postgres() {
    return tryStartContainer(
        "postgres", "postgres:18", (image, host) -> DatabaseContainerFactory.postgres(image, host));
  }

  /** MariaDB with an empty database {@code bowline}, user {@code root} and no password. */
  public static Optional<BrokerServer> mariaDb() {
    return tryStartContainer(
        "mariadb", "mariadb:11.8", (image, host) -> DatabaseContainerFactory.mariaDb(image, host));
  }

  /** Redis without eviction, which writes each command to its file before it answers. */
  public static Optional<BrokerServer> redis() {
    return tryStartContainer(
        "redis", "redis:8", (image, host) -> DatabaseContainerFactory.redis(image, host));
  }

  /** MongoDB as a replica set of one node. */
  public static Optional<BrokerServer> mongoDb() {
    // MongoDB 8 does not start on some Linux kernels from 6.19 on (SERVER-121912).
    return tryStartContainer(
        "mongodb", "mongo:7.0", (image, host) -> DatabaseContainerFactory.mongoDb(image, host));
  }

  /** A single ZooKeeper server, with sessions from 1 s. */
  public static Optional<BrokerServer> zooKeeper() {
    return tryStartContainer(
        "zookeeper",
        "zookeeper:3.9",
        (image, host) -> DatabaseContainerFactory.zooKeeper(image, host));
  }

  /**
   * Starts a container, if that is possible. Callers pass its factory as a lambda, which keeps
   * Testcontainers' classes from being loaded before they are needed.
   */
  private static Optional<BrokerServer> tryStartContainer(
      String name,
      String defaultImage,
      BiFunction<String, String, DockerContainerServer> containerFactory) {
    String image = System.getProperty("bowline." + name + ".image", defaultImage);
    if (!hasTestcontainers()) {
      return Optional.empty();
    }
    try {
      String host = DockerImagePuller.ensureImageAndGetHost(image);
      DockerContainerServer server = containerFactory.apply(image, host);
      server.createAndStart();
      return Optional.of(server);
    } catch (RuntimeException e) {
      System.out.printf("[bowline] no container of %s: %s%n", image, describeWithCauses(e));
      return Optional.empty();
    }
  }

  private static boolean hasTestcontainers() {
    try {
      ClassLoader loader = Containers.class.getClassLoader();
      Class.forName("org.testcontainers.DockerClientFactory", false, loader);
      return true;
    } catch (ClassNotFoundException _) {
      return false;
    }
  }

  private static String describeWithCauses(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .map(cause -> Objects.requireNonNullElse(cause.getMessage(), cause.toString()))
        .collect(Collectors.joining(System.lineSeparator() + "  caused by: "));
  }
}
