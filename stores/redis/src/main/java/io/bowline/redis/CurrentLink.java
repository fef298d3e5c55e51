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
final class CurrentLink<C extends StatefulConnection<String, byte[]>> {
  private final Supplier<Link<C>> connector;

  /** The connection, or the attempt to open one, for which all callers wait together. */
  private @Nullable CompletableFuture<Link<C>> linkFuture;

  private boolean closed;

  CurrentLink(Supplier<Link<C>> connector) {
    this.connector = connector;
  }

  /**
   * Returns the shared connection for one call, and connects if necessary. The caller releases it
   * by closing the result.
   */
  Link<C> acquire() {
    Link<C> open = connectOrAwait();
    while (!open.tryAcquire()) { // the connection was replaced meanwhile
      open = connectOrAwait();
    }
    return open;
  }

  /** One caller connects, while others wait for its connection or its failure. */
  private Link<C> connectOrAwait() {
    CompletableFuture<Link<C>> shared;
    boolean first;
    synchronized (this) {
      if (closed) {
        throw new IllegalStateException("this access is closed");
      }
      shared = linkFuture;
      first = shared == null;
      if (shared == null) {
        shared = new CompletableFuture<>();
        linkFuture = shared;
      }
    }
    if (first) {
      connect(shared);
    }
    try {
      return Link.awaitAnswer(shared);
    } catch (TimeoutException none) {
      throw new IllegalStateException(
          "no connection within " + RedisAccess.ANSWER_WITHIN.toSeconds() + " s", none);
    }
  }

  private void connect(CompletableFuture<Link<C>> attempt) {
    try {
      attempt.complete(connector.get());
    } catch (RuntimeException | Error failure) {
      synchronized (this) {
        linkFuture = null;
      }
      attempt.completeExceptionally(failure);
    }
  }

  synchronized boolean isCurrent(Link<C> link) {
    return linkFuture != null && linkFuture.getNow(null) == link;
  }

  /** Makes the next caller open a new connection, unless this one has been replaced already. */
  void discardIfCurrent(Link<C> old) {
    if (swapIfCurrent(old, null)) {
      old.close();
    }
  }

  /** Replaces a connection by an open one, which is closed if it is no longer needed. */
  void replace(Link<C> old, Link<C> next) {
    Link<C> needless = swapIfCurrent(old, CompletableFuture.completedFuture(next)) ? old : next;
    needless.close();
  }

  private synchronized boolean swapIfCurrent(
      Link<C> old, @Nullable CompletableFuture<Link<C>> next) {
    boolean current = isCurrent(old);
    if (current) {
      linkFuture = next;
    }
    return current;
  }

  /** Closes the connection, also one that is still being opened. */
  void close() {
    CompletableFuture<Link<C>> last;
    synchronized (this) {
      closed = true;
      last = linkFuture;
      linkFuture = null;
    }
    if (last != null) {
      var unused = last.thenAccept(Link::abort);
    }
  }
}
