// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Brokers that Boot knows by a service connection, as for Testcontainers and Docker Compose. The
 * types of the details are in another package in each version of Boot, so they are known by name.
 */
final class ServiceConnectionFinder {
  private final List<ConnectionDetails> connectionDetails;

  /**
   * A Kafka cluster.
   *
   * @param protocol its {@code security.protocol}, if it names one
   */
  record KafkaDetails(List<String> hosts, Optional<String> protocol, Optional<SslBundle> bundle) {}

  /** A RabbitMQ broker. */
  record RabbitDetails(
      List<String> hosts,
      Optional<String> user,
      Optional<String> password,
      Optional<String> virtualHost,
      Optional<SslBundle> bundle) {

    /** Shows the hosts, and never the password. */
    @Override
    public String toString() {
      return hosts.toString();
    }
  }

  ServiceConnectionFinder(List<ConnectionDetails> connectionDetails) {
    this.connectionDetails = connectionDetails;
  }

  Optional<KafkaDetails> findKafka() {
    return findDetailsOfType("KafkaConnectionDetails").map(ServiceConnectionFinder::toKafka);
  }

  Optional<RabbitDetails> findRabbit() {
    return findDetailsOfType("RabbitConnectionDetails").map(ServiceConnectionFinder::toRabbit);
  }

  /**
   * Finds the connection details of a type. Skips those that Boot builds from properties, since
   * they exist even where there is no broker.
   */
  private Optional<ConnectionDetails> findDetailsOfType(String interfaceSimpleName) {
    return connectionDetails.stream()
        .filter(one -> !one.getClass().getSimpleName().startsWith("Properties"))
        .filter(one ->
            Stream.of(ClassUtils.getAllInterfaces(one))
                .anyMatch(known -> known.getSimpleName().equals(interfaceSimpleName)))
        .findFirst();
  }

  private static KafkaDetails toKafka(Object details) {
    KafkaDetails producer = readKafkaClient(invokeGetter(details, "getProducer").orElse(details));
    KafkaDetails consumer = readKafkaClient(invokeGetter(details, "getConsumer").orElse(details));
    if (!producer.hosts.equals(consumer.hosts) || !producer.protocol.equals(consumer.protocol)) {
      throw new IllegalStateException(
          "The service connection to Kafka has other servers or another protocol for producers than"
              + " for consumers, and Bowline uses one connection. Declare a bean of type Bowline"
              + " for each");
    }
    return producer.bundle.isPresent() ? producer : consumer;
  }

  private static KafkaDetails readKafkaClient(Object details) {
    return new KafkaDetails(
        readList(details, "getBootstrapServers").map(String::valueOf).toList(),
        readText(details, "getSecurityProtocol"),
        readSslBundle(details));
  }

  private static RabbitDetails toRabbit(Object details) {
    return new RabbitDetails(
        readList(details, "getAddresses")
            .map(host ->
                invokeRequiredGetter(host, "host") + ":" + invokeRequiredGetter(host, "port"))
            .toList(),
        readText(details, "getUsername"),
        readText(details, "getPassword"),
        readText(details, "getVirtualHost"),
        readSslBundle(details));
  }

  private static Optional<SslBundle> readSslBundle(Object details) {
    return invokeGetter(details, "getSslBundle").map(SslBundle.class::cast);
  }

  private static Optional<String> readText(Object target, String getterName) {
    return invokeGetter(target, getterName).map(Object::toString).filter(text -> !text.isEmpty());
  }

  private static Stream<?> readList(Object target, String getterName) {
    return ((List<?>) invokeRequiredGetter(target, getterName)).stream();
  }

  private static Object invokeRequiredGetter(Object target, String name) {
    return invokeGetter(target, name)
        .orElseThrow(() ->
            new IllegalStateException(
                "The service connection %s returns nothing from %s. Remove it, and set bowline.address"
                    .formatted(target.getClass().getName(), name)));
  }

  private static Optional<Object> invokeGetter(Object target, String name) {
    Method method = ClassUtils.getMethodIfAvailable(target.getClass(), name, new Class<?>[0]);
    if (method == null) {
      return Optional.empty();
    }
    ReflectionUtils.makeAccessible(method);
    return Optional.ofNullable(ReflectionUtils.invokeMethod(method, target));
  }
}
