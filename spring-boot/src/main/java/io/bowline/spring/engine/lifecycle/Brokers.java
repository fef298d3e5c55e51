// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.Bowline;
import io.bowline.engine.LateStart;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;

/**
 * The brokers of the application: the one of the properties, or those that it declares as beans.
 */
public final class Brokers implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Brokers.class);

  private final BeanFactory beans;
  private final BrokerConnection connection;
  private final ServiceTopics topics;

  /** The topics of the events that were sent. */
  private final Map<String, Boolean> eventTopics = new ConcurrentHashMap<>();

  private final List<LateStart<?>> topicCreations = new CopyOnWriteArrayList<>();

  public Brokers(BeanFactory beans, BrokerConnection connection, ServiceTopics topics) {
    this.beans = beans;
    this.connection = connection;
    this.topics = topics;
  }

  /**
   * Whether {@code bowline.topics} may put a new group at the oldest message. Kafka's groups get no
   * position by it, and RabbitMQ's queues begin empty.
   */
  public boolean startsAtOldest(String topic, String group) {
    return !List.of("kafka", "rabbitmq").contains(connection.system())
        && topics.isListed(topic, group);
  }

  /** Whether {@code bowline.topics} creates queues of RabbitMQ for a group. */
  public boolean createsQueues(String topic, String group) {
    return connection.system().equals("rabbitmq") && topics.isListed(topic, group);
  }

  /** Lets Spring AMQP declare its beans, unless the broker is known to be of another kind. */
  public void declareQueues() {
    if (List.of("", "rabbitmq").contains(connection.system())) {
      beans.getBean(AmqpDeclarations.class).declare();
    }
  }

  public ServiceTopics topics() {
    return topics;
  }

  /** Creates the topic of an event at its first use, unless that was known at the start. */
  public void createEventTopic(String topic) {
    eventTopics.computeIfAbsent(
        topic,
        any -> {
          if (topics.addEventTopic(topic)) {
            try {
              createTopics();
            } catch (RuntimeException refused) {
              topics.removeEventTopic(
                  topic); // or it would fail the start of producers and listeners
              throw refused;
            }
          }
          return true;
        });
  }

  /**
   * Creates the missing topics, in the background if a broker has gone away. Before the first
   * connection, that is left to {@link #get}.
   */
  public void createTopics() {
    if (connection.isReached()) {
      for (String name : topics.pendingBrokers()) {
        topicCreations.add(
            this.<AutoCloseable>startDaemon(
                "creation of topics",
                () -> {
                  var unused = get(name);
                  return () -> {};
                }));
      }
    }
  }

  @Override
  public void close() {
    topicCreations.forEach(LateStart::close);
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
   * Connects to a broker and creates its missing topics, if need be.
   *
   * @param name of its bean; empty for the only one
   */
  public Bowline get(String name) {
    Bowline broker = name.isEmpty() ? connection.get() : beans.getBean(name, Bowline.class);
    topics.createPending(name, broker);
    return broker;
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
