// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.engine.servers.SharedServerProvider;

/**
 * Real brokers and databases, one of each kind, shared by all tests of this JVM and ended with it.
 *
 * <p>The first available one of these is used, and reported in a line on standard output: the
 * address in the system property {@code bowline.kafka.address} or the environment variable {@code
 * BOWLINE_KAFKA_ADDRESS} (likewise for {@code rabbitmq}, {@code rocketmq}, {@code postgres}, {@code
 * mariadb}, {@code mongodb}, {@code redis} and {@code zookeeper}); a container, if Testcontainers
 * finds a Docker engine, unless {@code bowline.containers} or {@code BOWLINE_CONTAINERS} is {@code
 * false}; a child process. Do not close a shared server. A test that needs its own starts a {@link
 * LocalKafka}, {@link LocalRabbit}, {@link LocalRocket}, {@link LocalPostgres}, {@link
 * LocalMariaDb}, {@link LocalMongo}, {@link LocalRedis} or {@link LocalZooKeeper}.
 *
 * <p>The system property {@code bowline.kafka.image} names another image, and likewise for the
 * other servers. If a container fails to start, a child process is used.
 *
 * <p>Thread-safe.
 */
public final class Servers {

  private static final SharedServerProvider KAFKA =
      new SharedServerProvider("kafka", Containers::kafka, LocalKafka::startNew);
  private static final SharedServerProvider RABBITMQ =
      new SharedServerProvider("rabbitmq", Containers::rabbitmq, LocalRabbit::startNewest);
  private static final SharedServerProvider ROCKETMQ =
      new SharedServerProvider("rocketmq", Containers::rocketmq, LocalRocket::startNew);
  private static final SharedServerProvider POSTGRES =
      new SharedServerProvider(
          "postgres", "jdbc:postgresql://", Containers::postgres, LocalPostgres::startNew);
  private static final SharedServerProvider MARIADB =
      new SharedServerProvider(
          "mariadb", "jdbc:mariadb://", Containers::mariaDb, LocalMariaDb::startNew);
  private static final SharedServerProvider REDIS =
      new SharedServerProvider("redis", Containers::redis, LocalRedis::startNew);
  private static final SharedServerProvider ZOOKEEPER =
      new SharedServerProvider("zookeeper", Containers::zooKeeper, LocalZooKeeper::startNew);
  private static final SharedServerProvider MONGODB =
      new SharedServerProvider("mongodb", Containers::mongoDb, LocalMongo::startNew);

  private Servers() {}

  /**
   * The shared Kafka.
   *
   * @throws IllegalStateException that says what to do, if none can be started
   */
  public static BrokerServer kafka() {
    return KAFKA.getOrStart();
  }

  /**
   * The shared RabbitMQ.
   *
   * @throws IllegalStateException that says what to do, if none can be started
   */
  public static BrokerServer rabbitmq() {
    return RABBITMQ.getOrStart();
  }

  /**
   * The shared RocketMQ.
   *
   * @throws IllegalStateException that says what to do, if none can be started
   */
  public static BrokerServer rocketmq() {
    return ROCKETMQ.getOrStart();
  }

  /**
   * The shared PostgreSQL; its address is a JDBC URL with user and password. Use distinct names, or
   * a schema of your own.
   *
   * @throws IllegalStateException that says what to do, if none can be started
   */
  public static BrokerServer postgres() {
    return POSTGRES.getOrStart();
  }

  /**
   * The shared MariaDB; its address is a JDBC URL with user and password. Use distinct names, or a
   * database of your own.
   *
   * @throws IllegalStateException that says what to do, if none can be started
   */
  public static BrokerServer mariaDb() {
    return MARIADB.getOrStart();
  }

  /**
   * The shared MongoDB, a replica set of one node. Use a database of your own. It needs {@code
   * mongodb-driver-sync} on the class path.
   *
   * @throws IllegalStateException that says what to do, if none can be started
   */
  public static BrokerServer mongoDb() {
    return MONGODB.getOrStart();
  }

  /**
   * The shared Redis.
   *
   * @throws IllegalStateException that says what to do, if none can be started
   */
  public static BrokerServer redis() {
    return REDIS.getOrStart();
  }

  /**
   * The shared ZooKeeper; its address is {@code zookeeper://} and a connect string.
   *
   * @throws IllegalStateException that says what to do, if none can be started
   */
  public static BrokerServer zooKeeper() {
    return ZOOKEEPER.getOrStart();
  }
}
