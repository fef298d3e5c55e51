// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.Bowline;
import io.bowline.audit.Audited;
import io.bowline.engine.LateStart;
import io.bowline.engine.StartAnswers;
import io.bowline.engine.Threads;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.BatchingAdmin;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;

/**
 * The brokers of the application: the one of the properties, or those that it declares as beans.
 */
public final class ApplicationBrokerRegistry implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ApplicationBrokerRegistry.class);

  /** How long the first use of an event waits for its topic: 1 s. */
  private static final Duration MAX_TOPIC_CREATION_WAIT = Duration.ofSeconds(1);

  private final BeanFactory beans;
  private final BrokerConnection connection;
  private final ServiceTopicCreator topics;

  /** The creation of each topic to which an event was sent. */
  private final Map<String, CompletableFuture<?>> creationsByEventTopic = new ConcurrentHashMap<>();

  /** The topics of events whose audit waits for the first connection. */
  private final Set<String> unauditedEventTopics = ConcurrentHashMap.newKeySet();

  private final List<LateStart<?>> topicCreations = new CopyOnWriteArrayList<>();
  private volatile boolean closed;

  public ApplicationBrokerRegistry(
      BeanFactory beans, BrokerConnection connection, ServiceTopicCreator topics) {
    this.beans = beans;
    this.connection = connection;
    this.topics = topics;
  }

  /**
   * Whether {@code bowline.topics} may put a new group at the oldest message. Kafka's groups get no
   * position by it, and RabbitMQ's queues begin empty.
   */
  public boolean mayStartGroupAtOldest(String topic, String group) {
    return !List.of("kafka", "rabbitmq").contains(connection.brokerKind())
        && topics.isGroupConfigured(topic, group);
  }

  /** Whether {@code bowline.topics} creates queues of RabbitMQ for a group. */
  public boolean createsRabbitQueuesFor(String topic, String group) {
    return connection.brokerKind().equals("rabbitmq") && topics.isGroupConfigured(topic, group);
  }

  /** Lets Spring AMQP declare its beans, unless the broker is known to be of another kind. */
  public void runSpringAmqpDeclarations() {
    if (List.of("", "rabbitmq").contains(connection.brokerKind())) {
      beans.getBean(SpringAmqpDeclarer.class).declareOnceBeansExist();
    }
  }

  public ServiceTopicCreator topics() {
    return topics;
  }

  /**
   * Creates and audits the topic of an event at its first use, unless that was known at the start.
   * A slow creation continues in the background, since the caller may be in a transaction.
   */
  public CompletableFuture<?> createEventTopic(String topic) {
    CompletableFuture<?> creation =
        creationsByEventTopic.computeIfAbsent(
            topic, _ -> startTopicCreation(topic).thenRun(() -> auditEventTopic(topic)));
    if (creation.isCompletedExceptionally()) {
      creationsByEventTopic.remove(topic, creation);
    }
    return creation;
  }

  private CompletableFuture<?> startTopicCreation(String topic) {
    if (!topics.addEventTopic(topic) || !connection.hasEverConnected()) {
      return CompletableFuture.completedFuture(topic);
    }
    return CompletableFuture.runAsync(
        () -> {
          try {
            createTopics();
          } catch (RuntimeException refused) {
            // The topic would otherwise fail the start of producers and listeners.
            topics.removeEventTopic(topic);
            if (!closed) {
              log.warn("Topic {} could not be created (bowline.create-topics)", topic, refused);
            }
            throw refused;
          }
          if (closed) {
            close(); // ends the retries that began after the service had closed
          }
        },
        task ->
            Threads.join(Threads.start("bowline-topic-creation", task), MAX_TOPIC_CREATION_WAIT));
  }

  /**
   * Creates the missing topics, in the background if a broker has gone away. Before the first
   * connection, that is left to {@link #connectAndCreateTopics}.
   */
  public void createTopics() {
    if (connection.hasEverConnected()) {
      for (String name : topics.brokersWithUncreatedTopics()) {
        topicCreations.add(
            this.<AutoCloseable>startDaemonNowOrWhenReachable(
                "creation of topics",
                () -> {
                  var _ = connectAndCreateTopics(name);
                  return () -> {};
                }));
      }
    }
  }

  /**
   * Runs the starts of listeners, after the broker of the properties was asked about all their
   * topics together. Their stores share the inspection of each database.
   */
  public void startListeners(Set<String> topicsOnPrimaryBroker, Runnable starts) {
    Runnable sharingAnswers = () -> StartAnswers.shareDuring(starts);
    if (!connection.brokerKind().isEmpty()
        && connection.hasEverConnected()
        && connection.get().admin() instanceof BatchingAdmin batching) {
      batching.startConsumers(topicsOnPrimaryBroker, sharingAnswers);
    } else {
      sharingAnswers.run();
    }
  }

  /**
   * Audits the topics of the declared events, once the listeners have started. One that a listener
   * reads is left to it, since it may be on another broker.
   */
  public void finishAuditOfStart(Set<String> eventTopics, boolean hasListeners) {
    if (hasBroker() && eventTopics.isEmpty() && !hasListeners && !topics.hasConfiguredTopics()) {
      topics.auditor().warnOfNothingToAudit();
    }
    eventTopics.stream().filter(one -> !topics.isListenerTopic(one)).forEach(this::auditEventTopic);
    topics.auditor().awaitAudits();
  }

  private void auditEventTopic(String topic) {
    unauditedEventTopics.add(topic);
    if (connection.hasEverConnected()) {
      auditWaitingEventTopics();
    }
  }

  private void auditWaitingEventTopics() {
    for (String topic : List.copyOf(unauditedEventTopics)) {
      unauditedEventTopics.remove(topic);
      topics.auditor().auditInBackground("", connection, Audited.topic(topic), false);
    }
  }

  @Override
  public void close() {
    closed = true;
    topics.auditor().close();
    topicCreations.forEach(LateStart::close);
  }

  /** The broker of the properties, also while it is away, so that a builder can check settings. */
  Optional<Bowline> configuredBroker() {
    return connection.brokerKind().isEmpty()
        ? Optional.empty()
        : Optional.of(connection.getEvenIfUnreachable());
  }

  /** The time that the parts of this application have for closing. */
  public ShutdownTimeBudget shutdownTime() {
    return connection.shutdownTime;
  }

  public boolean hasBroker() {
    return connection.hasAddress();
  }

  /**
   * Connects to a broker and creates its missing topics, if need be.
   *
   * @param beanName of its bean; empty for the only one
   */
  public Bowline connectAndCreateTopics(String beanName) {
    Bowline broker = beanName.isEmpty() ? connection.get() : beans.getBean(beanName, Bowline.class);
    topics.createPendingTopics(beanName, broker);
    if (beanName.isEmpty()) {
      auditWaitingEventTopics();
    }
    return broker;
  }

  /**
   * Starts a consumer: at once, so that a mistake ends the application, or later if the broker is
   * away. Either way it keeps the JVM alive.
   */
  public <T extends AutoCloseable> LateStart<T> startNowOrWhenReachable(
      String description, Supplier<? extends T> start) {
    return this.<T>tryStartNow(description, start)
        .orElseGet(() -> LateStart.startKeepingJvmAlive(description, start));
  }

  /** Starts a part that does not keep the JVM alive, such as a relay. */
  <T extends AutoCloseable> LateStart<T> startDaemonNowOrWhenReachable(
      String description, Supplier<? extends T> start) {
    return this.<T>tryStartNow(description, start)
        .orElseGet(() -> LateStart.of(description, start));
  }

  private <T extends AutoCloseable> Optional<LateStart<T>> tryStartNow(
      String description, Supplier<? extends T> start) {
    try {
      return connection.hasEverConnected()
          ? Optional.of(LateStart.startNow(description, start))
          : Optional.empty();
    } catch (LateStart.NotYet _) {
      return Optional.empty();
    } catch (TransportException away) {
      if (away.verdict() == Verdict.REFUSED) {
        throw away;
      }
      log.debug("The {} starts later, since its broker is away", description, away);
      return Optional.empty();
    }
  }
}
