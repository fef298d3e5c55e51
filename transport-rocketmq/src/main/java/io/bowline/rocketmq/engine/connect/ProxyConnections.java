// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.HashMap;
import java.util.Map;
import org.apache.rocketmq.shaded.io.grpc.ConnectivityState;
import org.apache.rocketmq.shaded.io.grpc.ManagedChannel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection to each proxy, which is replaced when it breaks, falls silent or is retired. gRPC
 * alone would wait up to 2 min before it reconnects, and keep its first trust store. It cannot find
 * a silently dropped connection in time, because proxies allow only one keep-alive in 5 min.
 * Thread-safe.
 */
public final class ProxyConnections {
  private static final Logger log = LoggerFactory.getLogger(ProxyConnections.class);

  /**
   * The shortest time between two connections to a proxy, and the shortest wait for an answer after
   * which a connection counts as silent.
   */
  private static final long SHORTEST_NANOS = 1_000_000_000;

  private final Channels channels;
  private final Map<ProxyAddress, Connection> open = new HashMap<>();
  private boolean closed;

  /** One channel. After its replacement, its open requests may still be answered. */
  static final class Connection {
    final ManagedChannel channel;
    private final int turn;
    private final long openedAt = System.nanoTime();
    private volatile long answeredAt = openedAt;
    private volatile boolean silent;
    private volatile boolean used;
    private volatile boolean retired;

    private Connection(ManagedChannel channel, int turn) {
      this.channel = channel;
      this.turn = turn;
    }

    void answered() {
      answeredAt = System.nanoTime();
      used = true;
    }

    /** A request was given up. The connection is silent if no other was answered meanwhile. */
    void unansweredSince(long askedAt) {
      if (askedAt - answeredAt >= 0 && System.nanoTime() - askedAt >= SHORTEST_NANOS) {
        silent = true;
      }
    }

    /**
     * Marks the connection for replacement, although it may stay open: its proxy is unavailable or
     * asks its clients to reconnect.
     */
    void retire() {
      retired = true;
    }

    boolean isUsable() {
      ConnectivityState state = channel.getState(false);
      boolean broken =
          retired
              || state == ConnectivityState.TRANSIENT_FAILURE
              || (used && state == ConnectivityState.IDLE);
      return !silent
          && !channel.isShutdown()
          && (!broken || System.nanoTime() - openedAt < SHORTEST_NANOS);
    }
  }

  ProxyConnections(Channels channels) {
    this.channels = channels;
  }

  /** The connection for the next request. Throws REFUSED after {@link #close}. */
  synchronized Connection to(ProxyAddress proxy) {
    if (closed) {
      throw new TransportException(
          Verdict.REFUSED, "RocketMQ at " + proxy + " was not asked: this transport is closed");
    }
    Connection last = open.get(proxy);
    if (last != null && last.isUsable()) {
      return last;
    }
    if (last != null) {
      last.channel.shutdown();
      if (last.silent) {
        log.info("No answer from RocketMQ at {}: continuing with a new connection", proxy);
      }
    }
    dropUnusable();
    int turn = last == null ? 0 : last.turn + 1;
    Connection next = new Connection(channels.open(proxy.endpoints, turn), turn);
    open.put(proxy, next);
    return next;
  }

  /**
   * Closes all unusable connections, since those to proxies that have left the cluster are never
   * requested again.
   */
  private void dropUnusable() {
    open.values().stream()
        .filter(each -> !each.isUsable())
        .forEach(each -> each.channel.shutdown());
    open.values().removeIf(each -> each.channel.isShutdown());
  }

  /** Closes the connections, and fails their open requests. */
  synchronized void close() {
    closed = true;
    open.values().forEach(each -> each.channel.shutdownNow());
    open.clear();
  }
}
