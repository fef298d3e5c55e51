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
  private static final long MIN_RECONNECT_INTERVAL_NANOS = 1_000_000_000;

  private final GrpcChannelFactory channelFactory;
  private final Map<ProxyAddress, Connection> connectionsByProxy = new HashMap<>();
  private boolean closed;

  /**
   * One gRPC channel to a proxy. After it was replaced, its open requests may still be answered.
   */
  static final class Connection {
    final ManagedChannel channel;
    private final int firstAddressIndex;
    private final long openedAtNanos = System.nanoTime();
    private volatile long lastAnswerNanos = openedAtNanos;
    private volatile boolean unresponsive;
    private volatile boolean everAnswered;
    private volatile boolean retired;

    private Connection(ManagedChannel channel, int firstAddressIndex) {
      this.channel = channel;
      this.firstAddressIndex = firstAddressIndex;
    }

    void onAnswered() {
      lastAnswerNanos = System.nanoTime();
      everAnswered = true;
    }

    /**
     * Records that a request was given up. If it waited at least a second, and no other request was
     * answered meanwhile, the connection is marked as unresponsive.
     */
    void onRequestUnanswered(long sentAtNanos) {
      if (sentAtNanos - lastAnswerNanos >= 0
          && System.nanoTime() - sentAtNanos >= MIN_RECONNECT_INTERVAL_NANOS) {
        unresponsive = true;
      }
    }

    /**
     * Marks the connection for replacement, although it may stay open: its proxy is unavailable or
     * asks its clients to reconnect.
     */
    void markForReplacement() {
      retired = true;
    }

    boolean isUsable() {
      ConnectivityState state = channel.getState(false);
      boolean broken =
          retired
              || state == ConnectivityState.TRANSIENT_FAILURE
              || (everAnswered && state == ConnectivityState.IDLE);
      return !unresponsive
          && !channel.isShutdown()
          && (!broken || System.nanoTime() - openedAtNanos < MIN_RECONNECT_INTERVAL_NANOS);
    }
  }

  ProxyConnections(GrpcChannelFactory channelFactory) {
    this.channelFactory = channelFactory;
  }

  /** The connection for the next request. Throws REFUSED after {@link #close}. */
  synchronized Connection connectionTo(ProxyAddress proxy) {
    if (closed) {
      throw new TransportException(
          Verdict.REFUSED, "RocketMQ at " + proxy + " was not asked: this transport is closed");
    }
    Connection last = connectionsByProxy.get(proxy);
    if (last != null && last.isUsable()) {
      return last;
    }
    if (last != null) {
      last.channel.shutdown();
      if (last.unresponsive) {
        log.info("No answer from RocketMQ at {}: continuing with a new connection", proxy);
      }
    }
    dropUnusable();
    int turn = last == null ? 0 : last.firstAddressIndex + 1;
    Connection next = new Connection(channelFactory.open(proxy.endpoints, turn), turn);
    connectionsByProxy.put(proxy, next);
    return next;
  }

  /**
   * Closes all unusable connections, since those to proxies that have left the cluster are never
   * requested again.
   */
  private void dropUnusable() {
    connectionsByProxy.values().stream()
        .filter(each -> !each.isUsable())
        .forEach(each -> each.channel.shutdown());
    connectionsByProxy.values().removeIf(each -> each.channel.isShutdown());
  }

  /** Closes the connections, and fails their open requests. */
  synchronized void close() {
    closed = true;
    connectionsByProxy.values().forEach(each -> each.channel.shutdownNow());
    connectionsByProxy.clear();
  }
}
