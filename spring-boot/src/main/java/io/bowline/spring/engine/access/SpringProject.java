// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** The Spring project that a service was ported from. */
public enum SpringProject {
  /** Spring Kafka. */
  KAFKA("kafka", "io.bowline.kafka.KafkaTransportProvider"),
  /** Spring AMQP. */
  RABBITMQ("rabbitmq", "io.bowline.rabbitmq.RabbitTransportProvider");

  public static final String PORTED_PROPERTY = "bowline.ported";

  private final String brokerKind;
  private final String transportClassName;

  SpringProject(String brokerKind, String transportClassName) {
    this.brokerKind = brokerKind;
    this.transportClassName = transportClassName;
  }

  public static boolean isPortedFromSpringMessaging(Environment environment) {
    return Binder.get(environment).bind(PORTED_PROPERTY, Boolean.class).orElse(false);
  }

  /**
   * The project that {@code bowline.ported-from} names, or else that of the broker, of Boot's
   * properties or of the transport on the class path. Empty if the service is not ported.
   *
   * @param connectedBrokerKind the kind of broker; empty if it is unknown
   * @throws IllegalStateException if none of these decides
   */
  public static Optional<SpringProject> of(Environment environment, String connectedBrokerKind) {
    Optional<SpringProject> named =
        Optional.ofNullable(
            Binder.get(environment).bind("bowline.ported-from", SpringProject.class).orElse(null));
    if (!isPortedFromSpringMessaging(environment)) {
      return Optional.empty();
    }
    return Optional.of(
        named
            .or(() -> findOnlyMatch(one -> one.brokerKind.equals(connectedBrokerKind)))
            .or(() -> findOnlyMatch(one -> !one.properties(environment).unusedNames().isEmpty()))
            .or(() -> findOnlyMatch(one -> ClassUtils.isPresent(one.transportClassName, null)))
            .orElseThrow(() ->
                new IllegalStateException(
                    "bowline.ported is true, and neither the broker nor Boot's properties show"
                        + " what the service came from. Set bowline.ported-from to kafka or"
                        + " rabbitmq")));
  }

  private static Optional<SpringProject> findOnlyMatch(Predicate<SpringProject> test) {
    List<SpringProject> found = Stream.of(values()).filter(test).toList();
    return found.size() == 1 ? Optional.of(found.getFirst()) : Optional.empty();
  }

  public BootPropertyReader properties(Environment environment) {
    return new BootPropertyReader(environment, "spring." + brokerKind);
  }

  public boolean isForBrokerKind(String broker) {
    return brokerKind.equals(broker);
  }
}
