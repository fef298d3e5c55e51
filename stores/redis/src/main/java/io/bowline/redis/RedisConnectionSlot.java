// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.lettuce.core.api.StatefulConnection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The connection that new calls use. It is opened on first use, and can be replaced. Thread-safe.
 */
final class RedisConnectionSlot<C extends StatefulConnection<String, byte[]>> {
  private final Supplier<SharedRedisConnection<C>> connector;

  /** The connection, or the attempt to open one, for which all callers wait together. */
  private @Nullable CompletableFuture<SharedRedisConnection<C>> connectionFuture;

  private boolean closed;

  RedisConnectionSlot(Supplier<SharedRedisConnection<C>> connector) {
    this.connector = connector;
  }

  /**
   * Returns the shared connection for one call, and connects if necessary. The caller releases it
   * by closing the result.
   */
  SharedRedisConnection<C> acquire() {
    SharedRedisConnection<C> open = connectOrAwait();
    while (!open.tryAcquire()) { // the connection was replaced meanwhile
      open = connectOrAwait();
    }
    return open;
  }

  /** One caller connects, while others wait for its connection or its failure. */
  private SharedRedisConnection<C> connectOrAwait() {
    CompletableFuture<SharedRedisConnection<C>> shared;
    boolean first;
    synchronized (this) {
      if (closed) {
        throw new IllegalStateException("this access is closed");
      }
      shared = connectionFuture;
      first = shared == null;
      if (shared == null) {
        shared = new CompletableFuture<>();
        connectionFuture = shared;
      }
    }
    if (first) {
      connect(shared);
    }
    try {
      return SharedRedisConnection.awaitAnswer(shared);
    } catch (TimeoutException none) {
      throw new IllegalStateException(
          "no connection within " + RedisAccess.ANSWER_WITHIN.toSeconds() + " s", none);
    }
  }

  private void connect(CompletableFuture<SharedRedisConnection<C>> attempt) {
    try {
      attempt.complete(connector.get());
    } catch (RuntimeException | Error failure) {
      synchronized (this) {
        connectionFuture = null;
      }
      attempt.completeExceptionally(failure);
    }
  }

  synchronized boolean isCurrent(SharedRedisConnection<C> link) {
    return connectionFuture != null && connectionFuture.getNow(null) == link;
  }

  /** Makes the next caller open a new connection, unless this one has been replaced already. */
  void discardIfCurrent(SharedRedisConnection<C> old) {
    if (swapIfCurrent(old, null)) {
      old.close();
    }
  }

  /** Replaces a connection by an open one, which is closed if it is no longer needed. */
  void replace(SharedRedisConnection<C> old, SharedRedisConnection<C> next) {
    SharedRedisConnection<C> needless =
        swapIfCurrent(old, CompletableFuture.completedFuture(next)) ? old : next;
    needless.close();
  }

  private synchronized boolean swapIfCurrent(
      SharedRedisConnection<C> old, @Nullable CompletableFuture<SharedRedisConnection<C>> next) {
    boolean current = isCurrent(old);
    if (current) {
      connectionFuture = next;
    }
    return current;
  }

  /** Closes the connection, also one that is still being opened. */
  void close() {
    CompletableFuture<SharedRedisConnection<C>> last;
    synchronized (this) {
      closed = true;
      last = connectionFuture;
      connectionFuture = null;
    }
    if (last != null) {
      var _ = last.thenAccept(SharedRedisConnection::abort);
    }
  }
}
