// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.ConsumerBuilder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadata;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.util.ClassUtils;

/**
 * Divides half of the connection pool among the listeners with an inbox, each call of which holds a
 * connection. The other half is left to requests and the relay. Thread-safe.
 */
public final class InboxConnectionAllocator {
  private static final Logger log = LoggerFactory.getLogger(InboxConnectionAllocator.class);

  /** Assumed for a pool whose size Boot cannot read: HikariCP's default, 10 connections. */
  private static final int ASSUMED_CONNECTION_POOL_SIZE = 10;

  /** Spring Boot 4 has this class in a module that a service need not have. */
  private static final String METADATA_PROVIDER_CLASS =
      "org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider";

  private final OptionalInt connectionPoolSize;
  private final List<ListenerSettings> inboxListeners = new ArrayList<>();
  private final Map<String, Integer> changedConcurrencyById = new HashMap<>();

  public InboxConnectionAllocator(DataSource database, BeanFactory beans) {
    boolean readable =
        ClassUtils.isPresent(
            METADATA_PROVIDER_CLASS, InboxConnectionAllocator.class.getClassLoader());
    this.connectionPoolSize =
        readable ? PoolSizeReader.findPoolSize(database, beans) : OptionalInt.empty();
  }

  /**
   * Reads the size of the pool. This class is loaded only if Boot has its classes for pool
   * metadata.
   */
  private static final class PoolSizeReader {
    static OptionalInt findPoolSize(DataSource database, BeanFactory beans) {
      return beans.getBeanProvider(DataSourcePoolMetadataProvider.class).stream()
          .map(provider -> provider.getDataSourcePoolMetadata(database))
          .filter(Objects::nonNull)
          .map(DataSourcePoolMetadata::getMax)
          .filter(most -> most != null && most > 0)
          .mapToInt(Integer::intValue)
          .findFirst();
    }
  }

  /** Adds listeners; logs a warning if all together can take every connection. */
  synchronized void registerInboxListeners(List<ListenerSettings> listeners) {
    inboxListeners.addAll(listeners);
    warnIfPoolCanBeExhausted();
  }

  /** Repeats that warning for a changed concurrency. The shares of other listeners stay. */
  synchronized void onConcurrencyChanged(ListenerSettings listener, int calls) {
    Integer before = changedConcurrencyById.put(listener.annotationValues().id(), calls);
    if (before == null || before != calls) {
      warnIfPoolCanBeExhausted();
    }
  }

  private int currentConcurrency(ListenerSettings listener) {
    return changedConcurrencyById.getOrDefault(
        listener.annotationValues().id(), concurrency(listener));
  }

  private void warnIfPoolCanBeExhausted() {
    long taken = inboxListeners.stream().mapToLong(this::currentConcurrency).sum();
    if (connectionPoolSize.isPresent() && taken >= connectionPoolSize.getAsInt()) {
      log.warn(
          "Listeners with an inbox can hold {} connections at once, and the pool has {}, so a"
              + " backlog blocks all other use of the database. Enlarge the pool, or lower their"
              + " concurrency: {}",
          taken,
          connectionPoolSize.getAsInt(),
          inboxListeners.stream()
              .map(one -> one.annotationValues().id() + "=" + currentConcurrency(one))
              .toList());
    }
  }

  /**
   * The concurrency that is set for a listener, or else its share of the pool. The listener must
   * have been added.
   */
  synchronized int concurrency(ListenerSettings listener) {
    return listener.concurrency().orElseGet(this::connectionsPerListener);
  }

  private int connectionsPerListener() {
    long set = inboxListeners.stream().mapToLong(one -> one.concurrency().orElse(0)).sum();
    long others = inboxListeners.stream().filter(one -> one.concurrency().isEmpty()).count();
    long share = (connectionPoolSize.orElse(ASSUMED_CONNECTION_POOL_SIZE) / 2 - set) / others;
    return (int) Math.max(1, Math.min(ConsumerBuilder.DEFAULT_CONCURRENCY, share));
  }
}
