// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.Bowline;
import io.bowline.engine.LateStart;
import io.bowline.spring.BowlineProperties.Topic;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;

/**
 * The brokers of the application: the one of the properties, or those that it declares as beans.
 */
public final class Brokers {
  private static final Logger log = LoggerFactory.getLogger(Brokers.class);

  private final BeanFactory beans;
  private final BrokerConnection connection;
  private final List<Topic> topics;

  public Brokers(BeanFactory beans, BrokerConnection connection, List<Topic> topics) {
    this.beans = beans;
    this.connection = connection;
    this.topics = topics;
  }

  /**
   * Whether {@code bowline.topics} may put a new group at the oldest message. Kafka's groups get no
   * position by it, and RabbitMQ's queues begin empty.
   */
  public boolean startsAtOldest(String topic, String group) {
    return !List.of("kafka", "rabbitmq").contains(connection.system()) && isListed(topic, group);
  }

  /** Whether {@code bowline.topics} creates queues of RabbitMQ for a group. */
  public boolean createsQueues(String topic, String group) {
    return connection.system().equals("rabbitmq") && isListed(topic, group);
  }

  /** Lets Spring AMQP declare its beans, unless the broker is known to be of another kind. */
  public void declareQueues() {
    if (List.of("", "rabbitmq").contains(connection.system())) {
      beans.getBean(AmqpDeclarations.class).declare();
    }
  }

  private boolean isListed(String topic, String group) {
    return topics.stream()
        .anyMatch(one -> one.name().equals(topic) && one.groups().contains(group));
  }

  /** The broker of the properties, also while it is away, so that a builder can check settings. */
  Optional<Bowline> withoutWaiting() {
    return connection.system().isEmpty() ? Optional.empty() : Optional.of(connection.evenIfAway());
  }

  /** The time that the parts of this application have for closing. */
  public ShutdownTime shutdown() {
    return connection.shutdown;
  }

  /** Whether there is any. */
  public boolean areKnown() {
    return connection.isKnown();
  }

  /**
   * A broker, connected to if need be.
   *
   * @param name of its bean; empty for the only one
   */
  public Bowline get(String name) {
    return name.isEmpty() ? connection.get() : beans.getBean(name, Bowline.class);
  }

  /**
   * Starts a consumer: at once, so that a mistake ends the application, or later if the broker is
   * away. Either way it keeps the JVM alive.
   */
  public <T extends AutoCloseable> LateStart<T> start(String what, Supplier<? extends T> start) {
    return this.<T>now(what, start).orElseGet(() -> LateStart.keepingAlive(what, start));
  }

  /** Starts a part that does not keep the JVM alive, such as a relay. */
  <T extends AutoCloseable> LateStart<T> startDaemon(String what, Supplier<? extends T> start) {
    return this.<T>now(what, start).orElseGet(() -> LateStart.of(what, start));
  }

  private <T extends AutoCloseable> Optional<LateStart<T>> now(
      String what, Supplier<? extends T> start) {
    try {
      return connection.isReached() ? Optional.of(LateStart.now(what, start)) : Optional.empty();
    } catch (LateStart.NotYet waiting) {
      return Optional.empty();
    } catch (TransportException away) {
      if (away.verdict() == Verdict.REFUSED) {
        throw away;
      }
      log.debug("The {} starts later, since its broker is away", what, away);
      return Optional.empty();
    }
  }
}
