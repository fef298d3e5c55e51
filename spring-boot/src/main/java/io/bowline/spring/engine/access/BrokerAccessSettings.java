// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import io.bowline.engine.SettingTextCleaner;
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
 * @param cleanUpAfterClose frees what was set up for the connection, after it was closed
 */
public record BrokerAccessSettings(
    String address, Map<String, String> properties, Runnable cleanUpAfterClose) {

  BrokerAccessSettings(String address, Map<String, String> properties) {
    this(address, properties, () -> {});
  }

  /**
   * Finds the broker in a service connection, as Boot's own clients do, then in {@code
   * bowline.address}, then in Boot's properties. Empty if none of them names a broker.
   *
   * @throws IllegalStateException if the settings are ambiguous, cannot be carried over, or would
   *     lose TLS
   */
  public static Optional<BrokerAccessSettings> of(
      BowlineProperties settings, ApplicationContext context) {
    return find(settings, context).map(TestContextBrokerIsolation::registerAndWarnIfShared);
  }

  private static Optional<BrokerAccessSettings> find(
      BowlineProperties settings, ApplicationContext context) {
    ServiceConnectionFinder services =
        new ServiceConnectionFinder(
            context.getBeanProvider(ConnectionDetails.class).orderedStream().toList());
    Map<String, String> properties =
        QueuePropertyNameRestorer.restoreSlashesInNames(
            settings.properties(), context.getEnvironment());
    String address = settings.address();
    BrokerAccessSettings own =
        address == null || address.isBlank()
            ? null
            : new BrokerAccessSettings(SettingTextCleaner.cleanAddress(address), properties);
    Optional<ServiceConnectionFinder.KafkaDetails> kafka = services.findKafka();
    Optional<ServiceConnectionFinder.RabbitDetails> rabbit = services.findRabbit();
    if (kafka.isPresent() && (rabbit.isEmpty() || isForBrokerKind(own, "kafka"))) {
      return Optional.of(
          new KafkaAccessResolver(context).fromServiceConnection(kafka.get(), own, properties));
    }
    if (rabbit.isPresent() && (kafka.isEmpty() || isForBrokerKind(own, "rabbitmq"))) {
      return Optional.of(
          new RabbitAccessResolver(context).fromServiceConnection(rabbit.get(), own, properties));
    }
    if (kafka.isPresent()) {
      throw twoBrokersError("There are service connections to both Kafka and RabbitMQ");
    }
    return own == null
        ? fromBootProperties(settings, properties, context)
        : Optional.of(own.completeForBrokerKind(context));
  }

  /** The kind of broker, such as {@code kafka}. */
  public String brokerKind() {
    return Transports.system(parseAddress());
  }

  private BrokerAccessSettings completeForBrokerKind(ApplicationContext context) {
    return switch (brokerKind()) {
      case "kafka" -> new KafkaAccessResolver(context).fromBowlineAddress(this);
      case "rabbitmq" -> new RabbitAccessResolver(context).fromBowlineAddress(this);
      case "memory" -> TestContextBrokerIsolation.reserveOrCreateBroker(this);
      default -> this;
    };
  }

  private static Optional<BrokerAccessSettings> fromBootProperties(
      BowlineProperties settings, Map<String, String> properties, ApplicationContext context) {
    KafkaAccessResolver kafka = new KafkaAccessResolver(context);
    RabbitAccessResolver rabbit = new RabbitAccessResolver(context);
    if (kafka.hasBootstrapServers() && rabbit.hasConfiguredHosts()) {
      throw twoBrokersError("Both spring.kafka.* and spring.rabbitmq.* name a broker");
    }
    if (kafka.hasBootstrapServers()) {
      return Optional.of(kafka.fromBootProperties(properties));
    }
    if (rabbit.hasConfiguredHosts()) {
      return Optional.of(rabbit.fromBootProperties(properties));
    }
    if (settings.address() != null) {
      throw new IllegalStateException(
          "bowline.address is empty. " + BrokerConnection.SET_ADDRESS_ADVICE);
    }
    // A ported service may rely on Boot's default, which is localhost.
    return SpringProject.of(context.getEnvironment(), "")
        .map(project ->
            project == SpringProject.KAFKA
                ? kafka.fromBootProperties(properties)
                : rabbit.fromBootProperties(properties));
  }

  private static boolean isForBrokerKind(@Nullable BrokerAccessSettings access, String brokerKind) {
    return access != null && access.brokerKind().equals(brokerKind);
  }

  private static IllegalStateException twoBrokersError(String conflict) {
    return new IllegalStateException(
        conflict
            + ", and Bowline uses one. Set bowline.address to kafka://host:port, or to"
            + " rabbitmq://host:port/vhost (amqps:// with TLS); login and TLS still come from"
            + " Boot's settings");
  }

  BrokerAddress parseAddress() {
    return BrokerAddress.parse(address);
  }

  /** Whether the address or the properties ask for TLS. */
  boolean hasTls() {
    return switch (parseAddress().scheme()) {
      case "amqps" -> true;
      case "kafka" -> KafkaAccessResolver.hasTls(this);
      default ->
          SettingTextCleaner.cleanValue(allProperties().getOrDefault("ssl", ""))
              .matches("(?i)true|proxy");
    };
  }

  /** The properties, with those of the address's query. */
  public Map<String, String> allProperties() {
    Map<String, String> all = new HashMap<>(parseAddress().query());
    all.putAll(properties);
    return all;
  }

  /** The properties that name queues of RabbitMQ. */
  public Map<String, String> queueProperties() {
    Map<String, String> all = allProperties();
    all.keySet().removeIf(name -> !name.startsWith(QueuePropertyNameRestorer.QUEUE_SETTING_PREFIX));
    return all;
  }

  /** Shows the address without its secrets. */
  @Override
  public String toString() {
    return parseAddress().toString();
  }
}
