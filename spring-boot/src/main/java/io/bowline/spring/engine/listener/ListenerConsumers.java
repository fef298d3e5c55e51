// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.HandlerInterceptor;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.engine.LateStart;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.retrystore.RetryStore;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ConsumerCustomizer;
import io.bowline.spring.engine.lifecycle.Brokers;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.env.Environment;

/** Starts the consumers of listeners. */
public record ListenerConsumers(
    Brokers brokers,
    ObjectProvider<ListenerInboxes> inboxes,
    ObjectProvider<RetryStore> retryStores,
    ObjectProvider<ListenerStores> stores,
    ObjectProvider<ConsumerCustomizer> customizers,
    ObjectProvider<HandlerInterceptor> interceptors,
    Environment environment) {

  /** Checks new listeners, before any of them starts. */
  public void admit(List<Listener> listeners) {
    listeners.forEach(one -> ListenerStores.require(stores, one.settings()));
    List<Listener> withInbox = listeners.stream().filter(one -> one.settings().inbox()).toList();
    if (!withInbox.isEmpty()) {
      inboxes(withInbox.get(0)).admit(withInbox);
    }
    listeners.stream()
        .filter(one -> one.settings().retryStore().isUsed())
        .forEach(this::requireStorable);
    listeners.stream()
        .filter(one -> !one.settings().tags().passesAll())
        .flatMap(one -> one.methods().stream())
        .forEach(ListenerConsumers::requireNoGuard);
    listeners.stream()
        .map(Listener::settings)
        .filter(ListenerSettings::hasStart)
        .map(ListenerSettings::declared)
        .filter(one -> brokers.startsAtOldest(one.topic(), one.group()))
        .forEach(IgnoredProperties::warnOfStart);
  }

  private static void requireNoGuard(ListenerMethod filtered) {
    if (filtered.hasDependency(JdbcVersionGuard.class)) {
      throw filtered.refused(
          "it has tags, but its bean has a version guard, which also awaits the versions with other"
              + " tags. Check Received.tag() in the guard's handler instead, or move the guard to"
              + " another bean");
    }
  }

  private void requireStorable(Listener listener) {
    ListenerSettings settings = listener.settings();
    ListenerRetryStore use = settings.retryStore();
    // A customizer may change the back-off; the builder then checks the result.
    if (customizers.stream().allMatch(Observing.class::isInstance)) {
      use.requireEffective(settings.longestBackoff(), settings.parksKeys());
    }
    for (ListenerMethod method : listener.methods()) {
      if (method.hasDependency(JdbcVersionGuard.class)) {
        throw method.refused(
            "%s gives it a retry store, but its bean has a version guard, which awaits messages that the store would queue behind the waiting one. Use inbox = true instead, move the guard to another bean, or %s"
                .formatted(use.property(), use.exemption()));
      }
    }
    if (retryStores.getIfAvailable() == null) {
      throw new IllegalStateException(
          "%s gives %s a retry store, which needs spring-jdbc and one DataSource, or a bean of type RetryStore, such as an InMemoryRetryStore in tests"
              .formatted(use.property(), listener));
    }
  }

  /** Starts one: at once, or later if the broker is away. */
  public LateStart<RunningListener> start(Listener listener) {
    if (!brokers.areKnown()) {
      throw new IllegalStateException(
          listener + " has @BowlineListener, and there is no broker: set bowline.address");
    }
    ListenerInboxes opener = listener.settings().inbox() ? inboxes(listener) : null;
    return brokers.start("consumer of " + listener, () -> open(listener, opener));
  }

  private ListenerInboxes inboxes(Listener listener) {
    ListenerInboxes opener = inboxes.getIfAvailable();
    if (opener == null) {
      throw new IllegalStateException(
          listener
              + " has an inbox, which needs spring-jdbc, one DataSource and one"
              + " PlatformTransactionManager");
    }
    return opener;
  }

  private RunningListener open(Listener listener, @Nullable ListenerInboxes opener) {
    ListenerSettings.Declared declared = listener.settings().declared();
    ConsumerBuilder builder =
        brokers.get(declared.broker()).consumer(declared.topic(), declared.group());
    Boolean virtual = environment.getProperty("spring.threads.virtual.enabled", Boolean.class);
    if (virtual != null) {
      builder.virtualThreads(virtual && Runtime.version().feature() >= 21); // as Boot does
    }
    listener.settings().applyTo(builder);
    stores.ifAvailable(all -> all.applyTo(builder, listener.settings()));
    if (listener.settings().retryStore().isUsed()) {
      listener.settings().retryStore().applyTo(builder, retryStores.getObject());
    }
    if (opener != null) {
      builder.concurrency(opener.pool().concurrency(listener.settings()));
    }
    BowlineListener annotation = listener.methods().get(0).listener();
    interceptors.orderedStream().forEach(builder::intercept);
    customizers.orderedStream().forEach(one -> one.customize(builder, annotation));
    if (opener == null) {
      return new RunningListener(start(builder, listener, annotation), null);
    }
    JdbcInbox inbox = opener.open(listener);
    try {
      ReliableConsumer consumer =
          listener.takesBatches()
              ? startBatches(builder, annotation, inbox.batchHandler(listener::handle))
              : builder.start(
                  inbox.handler(
                      (message, connection) -> listener.handle(List.of(message), connection)));
      return new RunningListener(consumer, inbox);
    } catch (RuntimeException | Error failure) {
      inbox.close();
      throw failure;
    }
  }

  private static ReliableConsumer start(
      ConsumerBuilder builder, Listener listener, BowlineListener annotation) {
    if (listener.takesBatches()) {
      return startBatches(builder, annotation, messages -> listener.handle(messages, null));
    }
    return listener.isAsynchronous()
        ? builder.startAsync(message -> listener.begin(List.of(message), null))
        : builder.start(message -> listener.handle(List.of(message), null));
  }

  private static ReliableConsumer startBatches(
      ConsumerBuilder builder, BowlineListener annotation, BatchHandler handler) {
    return annotation.acrossKeys()
        ? builder.startBatchesAcrossKeys(annotation.batch(), handler)
        : builder.startBatches(annotation.batch(), handler);
  }

  /** A customizer that changes no setting. */
  public interface Observing extends ConsumerCustomizer {}
}
