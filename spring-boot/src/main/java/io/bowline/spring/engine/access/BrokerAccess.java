// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import io.bowline.engine.TypedText;
import io.bowline.spring.BowlineProperties;
import io.bowline.spring.engine.lifecycle.BrokerConnection;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Transports;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.context.ApplicationContext;

/**
 * Which broker the application uses, and how it logs in.
 *
 * @param address may hold a password
 * @param properties of the broker's client; may hold secrets
 * @param release frees what was set up for the connection, after it was closed
 */
public record BrokerAccess(String address, Map<String, String> properties, Runnable release) {

  BrokerAccess(String address, Map<String, String> properties) {
    this(address, properties, () -> {});
  }

  /**
   * Finds the broker in a service connection, as Boot's own clients do, then in {@code
   * bowline.address}, then in Boot's properties. Empty if none of them names a broker.
   *
   * @throws IllegalStateException if the settings are ambiguous, cannot be carried over, or would
   *     lose TLS
   */
  public static Optional<BrokerAccess> of(BowlineProperties settings, ApplicationContext context) {
    ServiceConnections services =
        new ServiceConnections(
            context.getBeanProvider(ConnectionDetails.class).orderedStream().toList());
    Map<String, String> properties =
        QueueProperties.restored(settings.properties(), context.getEnvironment());
    String address = settings.address();
    BrokerAccess own =
        address == null || address.isBlank()
            ? null
            : new BrokerAccess(TypedText.address(address), properties);
    Optional<ServiceConnections.Kafka> kafka = services.kafka();
    Optional<ServiceConnections.Rabbit> rabbit = services.rabbit();
    if (kafka.isPresent() && (rabbit.isEmpty() || is(own, "kafka"))) {
      return Optional.of(new KafkaAccess(context).of(kafka.get(), own, properties));
    }
    if (rabbit.isPresent() && (kafka.isEmpty() || is(own, "rabbitmq"))) {
      return Optional.of(new RabbitAccess(context).of(rabbit.get(), own, properties));
    }
    if (kafka.isPresent()) {
      throw both("There are service connections to both Kafka and RabbitMQ");
    }
    return own == null
        ? ofBoot(settings, properties, context)
        : Optional.of(own.completed(context));
  }

  /** The kind of broker, such as {@code kafka}. */
  public String system() {
    return Transports.system(parsed());
  }

  private BrokerAccess completed(ApplicationContext context) {
    return switch (system()) {
      case "kafka" -> new KafkaAccess(context).beside(this);
      case "rabbitmq" -> new RabbitAccess(context).beside(this);
      case "memory" -> TestBrokers.unshared(this);
      default -> this;
    };
  }

  private static Optional<BrokerAccess> ofBoot(
      BowlineProperties settings, Map<String, String> properties, ApplicationContext context) {
    KafkaAccess kafka = new KafkaAccess(context);
    RabbitAccess rabbit = new RabbitAccess(context);
    if (kafka.hasHosts() && rabbit.hasHosts()) {
      throw both("Both spring.kafka.* and spring.rabbitmq.* name a broker");
    }
    if (kafka.hasHosts()) {
      return Optional.of(kafka.alone(properties));
    }
    if (rabbit.hasHosts()) {
      return Optional.of(rabbit.alone(properties));
    }
    if (settings.address() != null) {
      throw new IllegalStateException("bowline.address is empty. " + BrokerConnection.ADVICE);
    }
    // A ported service may rely on Boot's default, which is localhost.
    return SpringProject.of(context.getEnvironment(), "")
        .map(
            project ->
                project == SpringProject.KAFKA
                    ? kafka.alone(properties)
                    : rabbit.alone(properties));
  }

  private static boolean is(@Nullable BrokerAccess own, String system) {
    return own != null && own.system().equals(system);
  }

  private static IllegalStateException both(String what) {
    return new IllegalStateException(
        what
            + ", and Bowline uses one. Set bowline.address to kafka://host:port, or to"
            + " rabbitmq://host:port/vhost (amqps:// with TLS); login and TLS still come from"
            + " Boot's settings");
  }

  BrokerAddress parsed() {
    return BrokerAddress.parse(address);
  }

  /** Whether the address or the properties ask for TLS. */
  boolean hasTls() {
    return switch (parsed().scheme()) {
      case "amqps" -> true;
      case "kafka" -> KafkaAccess.hasTls(this);
      default -> Boolean.parseBoolean(TypedText.value(allProperties().getOrDefault("ssl", "")));
    };
  }

  /** The properties, with those of the address's query. */
  public Map<String, String> allProperties() {
    Map<String, String> all = new HashMap<>(parsed().query());
    all.putAll(properties);
    return all;
  }

  /** The properties that name queues of RabbitMQ. */
  public Map<String, String> queues() {
    Map<String, String> all = allProperties();
    all.keySet().removeIf(name -> !name.startsWith(QueueProperties.PREFIX));
    return all;
  }

  /** Shows the address without its secrets. */
  @Override
  public String toString() {
    return parsed().toString();
  }
}
