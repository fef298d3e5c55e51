// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.Bowline;
import io.bowline.audit.Audited;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.HandlerInterceptor;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.framework.CallLimits;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.consumer.engine.framework.ServiceDescription;
import io.bowline.consumer.engine.framework.SharedConcurrency;
import io.bowline.engine.LateStart;
import io.bowline.engine.ParallelTasks;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.retrystore.RetryStore;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ConsumerCustomizer;
import io.bowline.spring.engine.lifecycle.ApplicationBrokerRegistry;
import io.bowline.spring.engine.lifecycle.RequiredTablesCheck;
import io.bowline.transport.BrokerAdmin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.env.Environment;

/** Starts the consumers of listeners. */
public record ListenerConsumerStarter(
    ApplicationBrokerRegistry brokers,
    ObjectProvider<ListenerInboxFactory> inboxFactories,
    ObjectProvider<RetryStore> retryStores,
    ObjectProvider<ListenerStoreProvider> gapAndAttemptStores,
    ObjectProvider<RequiredTablesCheck> tables,
    ObjectProvider<ConsumerCustomizer> customizers,
    ObjectProvider<HandlerInterceptor> interceptors,
    Environment environment,
    ListenerTopicOverlapCheck topicOverlapCheck,
    ConnectionPoolCheck poolCheck,
    ListenerStartContext startContext) {
  private static final Logger log = LoggerFactory.getLogger(ListenerConsumerStarter.class);

  /** The most topics of one pattern. */
  private static final int MAX_TOPICS_PER_PATTERN = 100;

  /** Checks new listeners, before any of them starts. */
  public void validateAndRegister(List<Listener> listeners) {
    listeners.forEach(one -> requireGapAndAttemptStores(one.settings()));
    listeners.forEach(this::registerTopicsRejectingOverlap);
    listeners.forEach(one -> startContext.declaredListeners.add(one.settings().annotationValues()));
    if (listeners.stream().map(Listener::settings).anyMatch(ListenerConsumerStarter::usesStore)) {
      startContext.usesStores = true;
    }
    if (!listeners.isEmpty()) {
      new ListenerTopicRegistrar(
              brokers.topics(),
              customizers.stream().findAny().isPresent(),
              interceptors.stream().findAny().isPresent())
          .registerAndValidate(listeners);
    }
    listeners.stream()
        .filter(one -> one.settings().sharesTransactions())
        .forEach(this::requireCanShareTransactions);
    List<Listener> withInbox = listeners.stream().filter(one -> one.settings().hasInbox()).toList();
    if (!withInbox.isEmpty()) {
      requireInboxFactory(withInbox.getFirst()).validateAndRegister(withInbox);
      withInbox.stream()
          .flatMap(one -> one.methods().stream())
          .forEach(InboxMethodCheck::requireSafeInTransaction);
    }
    poolCheck.registerListeners(listeners);
    listeners.stream()
        .filter(one -> one.settings().retryStore().isUsed())
        .forEach(this::requireUsableRetryStore);
    if (listeners.stream()
        .map(Listener::settings)
        .anyMatch(one -> one.retryStore().isUsed() || one.storesGaps())) {
      startContext.testStores.reserveStores();
    }
    listeners.stream()
        .filter(one -> !one.settings().tags().passesAll() || one.filter().isPresent())
        .flatMap(one -> one.methods().stream())
        .forEach(ListenerConsumerStarter::requireNoVersionGuard);
    listeners.stream()
        .map(Listener::settings)
        .filter(ListenerSettings::hasStartPosition)
        .map(ListenerSettings::annotationValues)
        .filter(one ->
            one.topics().names().stream()
                .anyMatch(topic -> brokers.mayStartGroupAtOldest(topic, one.group())))
        .forEach(IgnoredPropertyWarnings::warnOfIgnoredStartPosition);
  }

  private static boolean usesStore(ListenerSettings listener) {
    return listener.hasInbox()
        || listener.storesGaps()
        || listener.storesAttempts()
        || listener.retryStore().isUsed();
  }

  private void registerTopicsRejectingOverlap(Listener listener) {
    ListenerSettings.AnnotationValues declared = listener.settings().annotationValues();
    for (String topic : declared.topics().names()) {
      topicOverlapCheck.registerRejectingOverlap(listener, topic);
      if (declared.topics().queueOf(topic).isPresent()
          && brokers.createsRabbitQueuesFor(topic, declared.group())) {
        throw listener
            .methods()
            .getFirst()
            .declarationError(
                "it names its queue, and bowline.topics gives group %s of %s further queues without a consumer: remove the group there, and delete those queues once they are empty"
                    .formatted(declared.group(), topic));
      }
    }
  }

  private void requireGapAndAttemptStores(ListenerSettings listener) {
    if (listener.storesGaps() || listener.storesAttempts()) {
      String what =
          "The gap-store or attempt-store of listener " + listener.annotationValues().id();
      ListenerStoreProvider available = gapAndAttemptStores.getIfAvailable();
      if (available == null) {
        throw new IllegalStateException(
            what
                + " needs spring-jdbc and one DataSource. Set another store in a"
                + " ConsumerCustomizer");
      }
      available.requireAvailable(what, listener.storesGaps(), listener.storesAttempts());
    }
  }

  private void requireCanShareTransactions(Listener listener) {
    if (listener.takesBatches()) {
      throw listener.transactionSharingError(
          "it takes a List, whose size batch sets. Take one message");
    }
    if (!listener.settings().hasInbox()) {
      throw listener.transactionSharingError(
          "it has no inbox, whose transaction that is. Set inbox = true");
    }
    if (!requireInboxFactory(listener).canShareTransactions()) {
      throw listener.transactionSharingError(
          "its inbox is in MongoDB, or has the application's own bean of type ManagedTransactions."
              + " Use a DataSource with Spring's transaction manager");
    }
  }

  private static void requireNoVersionGuard(ListenerMethod filteredMethod) {
    if (filteredMethod.beanDependsOn(JdbcVersionGuard.class)) {
      throw filteredMethod.declarationError(
          "it has tags or a filter, but its bean has a version guard, which also awaits the"
              + " versions that are left out. Check Received.tag() or the value in the guard's"
              + " handler instead, or move the guard to another bean");
    }
  }

  private void requireUsableRetryStore(Listener listener) {
    ListenerSettings settings = listener.settings();
    ListenerRetryStoreSettings use = settings.retryStore();
    // A customizer may change the back-off; the builder then checks the result.
    if (customizers.stream().findAny().isEmpty()) {
      use.requireKeysCanEnterStore(settings.longestBackoff(), settings.parksKeys());
    }
    for (ListenerMethod method : listener.methods()) {
      if (method.beanDependsOn(JdbcVersionGuard.class)) {
        throw method.declarationError(
            "%s gives it a retry store, but its bean has a version guard, which awaits messages that the store would queue behind the waiting one. Use inbox = true instead, move the guard to another bean, or %s"
                .formatted(use.enablingProperty(), use.describeHowToDisable()));
      }
    }
    if (retryStores.getIfAvailable() == null) {
      throw new IllegalStateException(
          "%s gives %s a retry store, which needs spring-jdbc and one DataSource, or a bean of type RetryStore, such as an InMemoryRetryStore in tests. MongoDB has no retry store"
              .formatted(use.enablingProperty(), listener));
    }
  }

  /** Starts a listener: at once, or later if the broker is unreachable. */
  public LateStart<RunningListener> start(Listener listener, ListenerLimits limits) {
    if (!brokers.hasBroker()) {
      throw new IllegalStateException(
          listener + " has @BowlineListener, and there is no broker: set bowline.address");
    }
    ListenerInboxFactory opener =
        listener.settings().hasInbox() ? requireInboxFactory(listener) : null;
    List<String> needed = requiredTablesOf(listener.settings(), opener);
    tables.ifAvailable(required -> required.add(needed));
    return brokers.startNowOrWhenReachable(
        "consumer of " + listener,
        () -> {
          tables.ifAvailable(required -> required.throwIfStillMissing(needed));
          try {
            return startListener(listener, opener, limits);
          } catch (UnreadableTable unreadable) {
            // Only the consumer knows whether it gets the gap store of its inbox.
            if (unreadable.isMissing()
                && unreadable.table().equals(RequiredTablesCheck.GAP_TABLE)) {
              needed.add(RequiredTablesCheck.GAP_TABLE);
              tables.ifAvailable(
                  required -> required.addAndThrowIfMissing(RequiredTablesCheck.GAP_TABLE));
            }
            throw unreadable;
          }
        });
  }

  /**
   * The tables that a listener needs for its inbox, gap store and attempt store. The retry store
   * checks its tables itself.
   */
  private List<String> requiredTablesOf(
      ListenerSettings listener, @Nullable ListenerInboxFactory inboxFactory) {
    List<String> needed = new ArrayList<>();
    if (inboxFactory != null) {
      needed.addAll(inboxFactory.requiredTables());
    }
    if (listener.storesGaps() && gapAndAttemptStores.getObject().usesServiceDatabase()) {
      needed.add(RequiredTablesCheck.GAP_TABLE);
    }
    if (listener.storesAttempts() && gapAndAttemptStores.getObject().usesServiceDatabase()) {
      needed.add("bowline_attempt");
    }
    return needed;
  }

  /** Throws if one of these listeners cannot have a rate limit. */
  public void requireRateCanBeLimited(List<ListenerLifecycle> listeners) {
    for (ListenerLifecycle run : listeners) {
      if (run.listener.settings().sharesTransactions()
          && requireInboxFactory(run.listener).sharesTransactions(run.listener)) {
        throw CallLimits.rateOfSharedTransactionsError("Listener " + run.id());
      }
    }
  }

  /**
   * Changes the concurrency of the listeners of one id, or of none if one cannot follow. A serial
   * listener beside concurrent ones is left out, since its method may not be thread-safe.
   */
  public void setConcurrency(List<ListenerLifecycle> ofId, int calls) {
    CallLimits.requireValidConcurrency(calls);
    List<ListenerLifecycle> concurrent =
        ofId.stream()
            .filter(run -> !run.listener.settings().concurrency().equals(Optional.of(1)))
            .toList();
    List<ListenerLifecycle> listeners = concurrent.isEmpty() ? ofId : concurrent;
    for (ListenerLifecycle run : listeners) {
      if (calls > 1 && run.listener.settings().keepsOrderOfPortedQueue()) {
        throw new IllegalStateException(
            "Listener %s cannot run %d calls: it was ported with one thread, and so keeps the order of its whole queue. Configure a higher concurrency, and restart the service"
                .formatted(run.id(), calls));
      }
    }
    for (ListenerLifecycle run : ofId) {
      if (!listeners.contains(run)) {
        log.info(
            "{} keeps its configured concurrency of 1, while the other listeners with id {} get {}."
                + " To change it too, give it an id of its own",
            run.listener,
            run.id(),
            calls);
        continue;
      }
      run.limits.setConcurrency(calls);
      poolCheck.onConcurrencyChanged(run.listener.settings(), calls);
    }
  }

  /** Stops these listeners at the end of the application, within the time that they have. */
  public void stop(List<ListenerLifecycle> listeners) {
    listeners.stream()
        .map(run -> closeTimeoutOf(run.listener))
        .max(Comparator.naturalOrder())
        .ifPresent(longest ->
            brokers
                .shutdownTime()
                .stopListeners(
                    longest,
                    () -> ParallelTasks.closeConcurrently(listeners, ListenerLifecycle::stop)));
  }

  private Duration closeTimeoutOf(Listener listener) {
    return listener.settings().closeTimeout(brokers.shutdownTime().listenerDrainTimeout());
  }

  private ListenerInboxFactory requireInboxFactory(Listener listener) {
    ListenerInboxFactory opener = inboxFactories.getIfAvailable();
    if (opener == null) {
      throw new IllegalStateException(
          listener
              + " has an inbox, which needs spring-jdbc, one DataSource and one"
              + " PlatformTransactionManager; or bowline-store-mongodb and a"
              + " @Bean method whose return type is MongoTransactionManager");
    }
    return opener;
  }

  private void useQueue(
      Bowline broker, ListenerSettings.AnnotationValues listener, String topic, String queue) {
    broker.admin().useQueue(topic, listener.group(), queue);
    if (listener.brokerBeanName().isEmpty()) {
      brokers.topics().auditor().enforceOnNamedQueue(broker, topic);
    }
  }

  /** Audits a topic after its consumer has started, since that may create or map the group. */
  private void auditTopic(Bowline broker, String topic, ListenerSettings listener) {
    ListenerSettings.AnnotationValues declared = listener.annotationValues();
    Audited use = Audited.topic(topic).groups(declared.group());
    brokers
        .topics()
        .auditor()
        .auditInBackground(
            declared.brokerBeanName(),
            () -> broker,
            listener
                .deadLetters()
                .filter(dead -> !dead.isBlank())
                .map(use::deadLetters)
                .orElse(use),
            declared.topics().queueOf(topic).isPresent());
  }

  private RunningListener startListener(
      Listener listener, @Nullable ListenerInboxFactory inboxFactory, ListenerLimits limits) {
    ListenerSettings settings = listener.settings();
    ListenerSettings.AnnotationValues declared = settings.annotationValues();
    Bowline broker = brokers.connectAndCreateTopics(declared.brokerBeanName());
    if (!declared.topics().queues().isEmpty()) {
      brokers.runSpringAmqpDeclarations();
    }
    Optional<Integer> concurrency =
        inboxFactory == null ? settings.concurrency() : inboxFactory.concurrency(settings);
    ListenerInboxFactory.Inbox inbox = inboxFactory == null ? null : inboxFactory.open(listener);
    boolean inboxLimitsCalls = inbox != null && inbox.limitsConcurrency();
    Optional<SharedConcurrency> shared =
        concurrency
            .filter(_ -> declared.topics().mayHaveSeveralTopics() && !inboxLimitsCalls)
            .map(calls -> new SharedConcurrency(calls, System::nanoTime));
    limits.onListenerStarting(calls -> {
      shared.ifPresent(all -> all.setLimit(calls));
      if (inbox != null) {
        inbox.setConcurrency(calls);
      }
    });

    RunningListener.TopicConsumerFactory topics =
        new RunningListener.TopicConsumerFactory() {
          @Override
          public List<String> listTopics() {
            return declared.topics().isPattern()
                ? listMatchingTopics(broker, listener)
                : declared.topics().names();
          }

          @Override
          public ReliableConsumer startConsumer(String topic, boolean isNew) {
            topicOverlapCheck.registerRejectingOverlap(listener, topic);
            declared
                .topics()
                .queueOf(topic)
                .ifPresent(queue -> useQueue(broker, declared, topic, queue));
            ConsumerBuilder builder = broker.consumer(topic, declared.group());
            settings.applyTo(builder, isNew);
            if (startContext.hasTester) {
              ConsumerInternals.of(builder).countEveryFailure();
            }
            concurrency.ifPresent(builder::concurrency);
            shared.ifPresent(ConsumerInternals.of(builder)::shareConcurrency);
            if (declared.topics().isPattern()) {
              BrokerAdmin admin = broker.admin();
              ConsumerInternals.of(builder)
                  .leaveOutCopies(message -> declared.topics().isLetterOfOwnTopic(message, admin));
            }
            applyStoresAndCustomizers(builder, listener);
            limits.applyTo(builder);
            ReliableConsumer consumer =
                startContext
                    .captureThreadContextOnce()
                    .call(
                        "bowline-start-" + declared.id(),
                        () ->
                            inbox == null
                                ? startWithoutInbox(builder, listener)
                                : inbox.startConsumer(builder));
            limits.addConsumer(consumer);
            poolCheck.onConsumerStarted(settings, consumer.topic(), consumer.concurrency());
            auditTopic(broker, topic, settings);
            return consumer;
          }
        };
    return RunningListener.start(listener, topics, inbox, closeTimeoutOf(listener));
  }

  private static List<String> listMatchingTopics(Bowline broker, Listener listener) {
    String pattern = listener.settings().annotationValues().topics().pattern();
    List<String> found =
        ListenerTopics.listMatching(
            broker.admin(), pattern, listener.settings().deadLetters().orElse(""));
    if (found.size() > MAX_TOPICS_PER_PATTERN) {
      throw listener
          .methods()
          .getFirst()
          .declarationError(
              "its topicPattern %s matches %d topics, and each needs a consumer: narrow it to %d"
                  .formatted(pattern, found.size(), MAX_TOPICS_PER_PATTERN));
    }
    return found;
  }

  private void applyStoresAndCustomizers(ConsumerBuilder builder, Listener listener) {
    // Actuator's thread dump shows no virtual threads, so they stay the application's choice.
    builder.virtualThreads(
        environment.getProperty("spring.threads.virtual.enabled", Boolean.class, false));
    listener.filter().ifPresent(builder::filter);
    gapAndAttemptStores.ifAvailable(all ->
        all.applyTo(
            builder, listener.settings().storesGaps(), listener.settings().storesAttempts()));
    if (listener.settings().refusesGapStore()) {
      builder.withoutGapStore();
    } else if (listener.settings().storesGaps()
        && gapAndAttemptStores.getObject().usesServiceDatabase()) {
      startContext.testStores.replaceGapStoreIfReserved(builder);
    }
    if (listener.settings().retryStore().isUsed()) {
      listener.settings().retryStore().applyTo(builder, retryStores.getObject());
    }
    BowlineListener annotation = listener.resolvedAnnotation();
    interceptors.orderedStream().forEach(builder::intercept);
    customizers.orderedStream().forEach(one -> one.customize(builder, annotation));
    ConsumerInternals.of(builder)
        .describeService(
            new ServiceDescription(
                startContext::hasGroup,
                findRetryStore(),
                startContext.usesStores,
                listener.methods().stream()
                    .anyMatch(one -> one.beanDependsOn(JdbcVersionGuard.class)),
                startContext.testStores.replacements()));
  }

  private @Nullable RetryStore findRetryStore() {
    try {
      return retryStores.getIfUnique();
    } catch (BeansException unavailable) { // as with a routing data source
      log.debug("The service has no retry store to check for unread messages", unavailable);
      return null;
    }
  }

  private static ReliableConsumer startWithoutInbox(ConsumerBuilder builder, Listener listener) {
    if (listener.takesBatches()) {
      return listener.startBatchConsumer(builder, messages -> listener.handle(messages, null));
    }
    return listener.isAsynchronous()
        ? builder.startAsync(message -> listener.handleAsync(List.of(message), null))
        : builder.start(message -> listener.handle(List.of(message), null));
  }
}
