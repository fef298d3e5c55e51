// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.ConsumerBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Divides half of the connection pool among the listeners with an inbox, each call of which holds a
 * connection. The other half is left to requests and the relay. Thread-safe.
 */
public final class InboxConnectionAllocator {
  /** Assumed for a pool whose size Boot cannot read: HikariCP's default, 10 connections. */
  private static final int ASSUMED_CONNECTION_POOL_SIZE = 10;

  private final Optional<ConnectionPool> pool;
  private final List<ListenerSettings> inboxListeners = new ArrayList<>();

  public InboxConnectionAllocator(Optional<ConnectionPool> pool) {
    this.pool = pool;
  }

  Optional<ConnectionPool> pool() {
    return pool;
  }

  synchronized void registerInboxListeners(List<ListenerSettings> listeners) {
    inboxListeners.addAll(listeners);
  }

  /**
   * The concurrency that is set for a listener, or else its share of the pool. The listener must
   * have been added.
   */
  synchronized int concurrency(ListenerSettings listener) {
    return listener.concurrency().orElseGet(this::connectionsPerListener);
  }

  private int connectionsPerListener() {
    int poolSize = pool.map(ConnectionPool::size).orElse(ASSUMED_CONNECTION_POOL_SIZE);
    long set = inboxListeners.stream().mapToLong(one -> one.concurrency().orElse(0)).sum();
    long others = inboxListeners.stream().filter(one -> one.concurrency().isEmpty()).count();
    long share = (poolSize / 2 - set) / others;
    return Math.clamp(share, 1, ConsumerBuilder.DEFAULT_CONCURRENCY);
  }
}
