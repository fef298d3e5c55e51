// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.spring.ConsumerCustomizer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Warns if the calls of listeners can hold all connections of a pool. A call holds one if its
 * listener has an inbox, or if its method begins a transaction. Thread-safe.
 */
public final class ConnectionPoolCheck {
  private static final Logger log = LoggerFactory.getLogger("io.bowline.warnings.connection-pool");

  private static final boolean HAS_SPRING_JDBC =
      ClassUtils.isPresent(
          "org.springframework.jdbc.datasource.DataSourceUtils",
          ConnectionPoolCheck.class.getClassLoader());

  private final BeanFactory beans;
  private final List<PoolUser> users = new ArrayList<>();

  /**
   * Stopped listeners without an inbox count once they are started. They may never be, and looking
   * for their pools could create lazy beans.
   */
  private final List<Listener> unstartedListeners = new ArrayList<>();

  private final Set<ConnectionPool> reportedPools = new HashSet<>();

  /** A listener whose calls hold connections of a pool. */
  private static final class PoolUser {
    final ListenerSettings listener;
    final ConnectionPool pool;

    /** The topics of a pattern are known only when their consumers start. */
    final Set<String> startedTopics = new HashSet<>();

    /** 0 while it is not known. */
    int concurrency;

    PoolUser(ListenerSettings listener, ConnectionPool pool, int concurrency) {
      this.listener = listener;
      this.pool = pool;
      this.concurrency = concurrency;
    }

    /** The topics of a listener share only a concurrency that is set, or that its inbox gives. */
    long connections() {
      boolean isShared = listener.hasInbox() || listener.concurrency().isPresent();
      int named = Math.max(1, listener.annotationValues().topics().names().size());
      return (long) concurrency * (isShared ? 1 : Math.max(named, startedTopics.size()));
    }

    String describeSetting() {
      return ListenerProperties.prefixOf(listener.annotationValues().id())
          + ".concurrency="
          + concurrency;
    }
  }

  public ConnectionPoolCheck(BeanFactory beans) {
    this.beans = beans;
  }

  /** Counts new listeners. Those with an inbox must have their shares of the pool. */
  synchronized void registerListeners(List<Listener> listeners) {
    for (Listener listener : listeners) {
      if (listener.settings().isAutoStartup() || listener.settings().hasInbox()) {
        addPoolUsers(listener, () -> findInitialConcurrency(listener.settings()));
      } else {
        unstartedListeners.add(listener);
      }
    }
    warnOfUnreportedPools();
  }

  private void addPoolUsers(Listener listener, IntSupplier concurrency) {
    for (ConnectionPool pool : findPools(listener)) {
      users.add(new PoolUser(listener.settings(), pool, concurrency.getAsInt()));
    }
  }

  private List<ConnectionPool> findPools(Listener listener) {
    if (listener.settings().hasInbox()) {
      return findInboxPool().stream().toList();
    }
    return listener.methods().stream()
        .filter(method -> HAS_SPRING_JDBC && method.isTransactional() && !method.isAsynchronous())
        .flatMap(method -> new ListenerDatabaseFinder(beans).findDatabase(method).stream())
        .distinct()
        .flatMap(database ->
            findInboxPool()
                .filter(pool -> pool.database().equals(database))
                .or(() -> ConnectionPool.find(database, database, beans))
                .stream())
        .toList();
  }

  private @Nullable ListenerInboxFactory findInboxFactory() {
    return beans.getBeanProvider(ListenerInboxFactory.class).getIfAvailable();
  }

  private Optional<ConnectionPool> findInboxPool() {
    return Optional.ofNullable(findInboxFactory()).flatMap(ListenerInboxFactory::connectionPool);
  }

  /** Returns 0 if a customizer may set the concurrency, which shows only in a started consumer. */
  private int findInitialConcurrency(ListenerSettings listener) {
    ListenerInboxFactory inboxes = listener.hasInbox() ? findInboxFactory() : null;
    if (inboxes != null) {
      return inboxes.concurrency(listener).orElse(ConsumerBuilder.DEFAULT_CONCURRENCY);
    }
    return beans.getBeanProvider(ConsumerCustomizer.class).stream().findAny().isPresent()
        ? 0
        : listener.concurrency().orElse(ConsumerBuilder.DEFAULT_CONCURRENCY);
  }

  /** Counts a listener's consumer, and takes its concurrency unless that is known. */
  synchronized void onConsumerStarted(ListenerSettings listener, String topic, int calls) {
    List<Listener> started =
        unstartedListeners.stream().filter(one -> one.settings().equals(listener)).toList();
    unstartedListeners.removeAll(started);
    started.forEach(one -> addPoolUsers(one, () -> calls));
    for (PoolUser user : users) {
      if (user.listener.equals(listener)) {
        user.startedTopics.add(topic);
        user.concurrency = user.concurrency == 0 ? calls : user.concurrency;
      }
    }
    warnOfUnreportedPools();
  }

  /** Repeats the warning for a concurrency that has changed while the application runs. */
  synchronized void onConcurrencyChanged(ListenerSettings listener, int calls) {
    for (PoolUser user : users) {
      if (user.listener.equals(listener) && user.concurrency != calls) {
        user.concurrency = calls;
        warnIfExhaustible(user.pool);
      }
    }
  }

  private void warnOfUnreportedPools() {
    users.stream()
        .map(user -> user.pool)
        .distinct()
        .filter(pool -> !reportedPools.contains(pool))
        .forEach(this::warnIfExhaustible);
  }

  private void warnIfExhaustible(ConnectionPool pool) {
    List<PoolUser> ofPool =
        users.stream().filter(user -> user.pool.equals(pool) && user.concurrency > 0).toList();
    long connections = ofPool.stream().mapToLong(PoolUser::connections).sum();
    if (connections >= pool.size()) {
      reportedPools.add(pool);
      log.warn(
          "Listeners with an inbox or @Transactional can hold {} connections at once, and the pool"
              + " has {}. A backlog then blocks all other use of the database, and deadlocks the"
              + " calls if they need a second connection, as for REQUIRES_NEW. Enlarge the pool,"
              + " or lower these settings until the listeners need about half of it: {}",
          connections,
          pool.size(),
          ofPool.stream().map(PoolUser::describeSetting).distinct().toList());
    }
  }
}
