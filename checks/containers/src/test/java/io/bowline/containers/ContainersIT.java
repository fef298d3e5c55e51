// SPDX-License-Identifier: Apache-2.0
package io.bowline.containers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.servers.RabbitHealthProbe;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Containers;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.testcontainers.DockerClientFactory;

/** Runs where Testcontainers finds a Docker engine. An image that does not run there fails. */
@ParameterizedClass(name = "{0}")
@EnumSource
@Tag("long")
class ContainersIT {
  enum Broker {
    KAFKA,
    RABBITMQ,
    ROCKETMQ,
    POSTGRES,
    MARIADB,
    MONGODB,
    REDIS,
    ZOOKEEPER;

    Optional<BrokerServer> start() {
      return switch (this) {
        case KAFKA -> Containers.kafka();
        case RABBITMQ -> Containers.rabbitmq();
        case ROCKETMQ -> Containers.rocketmq();
        case POSTGRES -> Containers.postgres();
        case MARIADB -> Containers.mariaDb();
        case MONGODB -> Containers.mongoDb();
        case REDIS -> Containers.redis();
        case ZOOKEEPER -> Containers.zooKeeper();
      };
    }
  }

  private final Broker broker;
  private Optional<BrokerServer> started = Optional.empty();

  ContainersIT(Broker broker) {
    this.broker = broker;
  }

  @BeforeEach
  void startContainer() {
    require(DockerClientFactory.instance().isDockerAvailable(), "no Docker engine answers here");
    started = broker.start();
    assertTrue(started.isPresent(), "the engine cannot run the image of " + broker);
  }

  /** A missing engine skips these tests, unless {@code -Dbowline.containers.required=true}. */
  private static void require(boolean there, String otherwise) {
    if (Boolean.getBoolean("bowline.containers.required")) {
      assertTrue(there, otherwise);
    }
    assumeTrue(there, otherwise);
  }

  @AfterEach
  void closeContainer() {
    started.ifPresent(BrokerServer::close);
  }

  @Test
  void aContainerIsReachedWhereItsAddressSays() {
    BrokerServer server = started.orElseThrow();

    assertTrue(server.origin().startsWith("container of "), server.origin());
    assertTrue(connects(server));
  }

  @Test
  void aBrokerDeliversAMessage() {
    assumeTrue(
        Set.of(Broker.KAFKA, Broker.RABBITMQ, Broker.ROCKETMQ).contains(broker), "no broker");
    Set<String> received = ConcurrentHashMap.newKeySet();
    try (Bowline bowline = Patience.connect(started.orElseThrow().address())) {
      TopicSpec topic = TopicSpec.of("orders").groups("billing");
      bowline.admin().ensure(topic);
      bowline.consumer(topic, "billing").start(message -> received.add(message.text()));

      bowline.producer("shop").open().send(Message.to("orders").key("anna").text("17")).join();

      Patience.until("the message has arrived", () -> received.contains("17"));
    }
  }

  @Test
  void aKilledContainerComesBackOnTheSamePort() {
    BrokerServer server = started.orElseThrow();
    String address = server.address();

    server.kill();
    assertFalse(connects(server));
    server.start();

    assertEquals(address, server.address());
    assertTrue(connects(server));
  }

  @Test
  void aPausedContainerCanBeResumedAndKilled() {
    BrokerServer server = started.orElseThrow();

    server.pause();
    server.resume();
    server.pause();
    server.kill();

    assertFalse(connects(server));
  }

  @Test
  void aClosedContainerIsGone() {
    BrokerServer server = started.orElseThrow();
    server.pause();

    server.close();

    Patience.until("it refuses connections", () -> !connects(server));
  }

  @Test
  void aKilledRabbitServesItsManagementApiAgain() {
    assumeTrue(broker == Broker.RABBITMQ, "a fact about RabbitMQ");
    BrokerServer server = started.orElseThrow();
    String query = URI.create(server.address()).getQuery();
    URI management = URI.create(query.substring("management=".length()));
    RabbitHealthProbe health = new RabbitHealthProbe(management, 5672);
    assertTrue(health.isServing());

    server.pause();
    assertFalse(health.isServing());
    server.kill();
    server.start();

    assertTrue(health.isServing());
  }

  private static boolean connects(BrokerServer server) {
    URI address = URI.create(server.address().replaceFirst("^jdbc:", ""));
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(address.getHost(), address.getPort()));
      return true;
    } catch (IOException refused) {
      return false;
    }
  }
}
