// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens to sentinels for failovers. A primary that they have replaced keeps confirming writes
 * until they reconfigure it, which takes about ten seconds, or as long as they cannot reach it. All
 * of those writes are lost, so a client must not wait for an error. Thread-safe.
 */
final class SentinelFailoverWatcher {
  private static final Logger log = LoggerFactory.getLogger(RedisAccess.class);
  private static final String FAILOVER_CHANNEL = "+switch-master";

  /** How often a subscription is tested while Redis is in use: every 5 s. */
  private static final Duration SUBSCRIPTION_CHECK_INTERVAL = Duration.ofSeconds(5);

  private final AtomicLong primaryChangeCount = new AtomicLong();
  private final List<SentinelSubscription> sentinelSubscriptions;

  /** Creates a watch that never reports a failover, for a Redis without known sentinels. */
  SentinelFailoverWatcher() {
    sentinelSubscriptions = List.of();
  }

  /** Watches the sentinels of a URI, if it has any. Connects on first use. */
  SentinelFailoverWatcher(RedisClient client, RedisURI uri) {
    sentinelSubscriptions =
        uri.getSentinels().stream()
            .map(sentinel -> new SentinelSubscription(client, sentinel, uri.getSentinelMasterId()))
            .toList();
  }

  /** A number that rises whenever the primary may have changed. Does not wait. */
  long pollPrimaryChangeCount() {
    sentinelSubscriptions.forEach(SentinelSubscription::subscribeOrPingIfDue);
    return primaryChangeCount.get();
  }

  void close() {
    sentinelSubscriptions.forEach(SentinelSubscription::close);
  }

  /** The subscription to one sentinel. */
  private final class SentinelSubscription extends RedisPubSubAdapter<String, String> {
    private final RedisClient client;
    private final RedisURI sentinel;
    private final String primaryName;
    private @Nullable CompletableFuture<StatefulRedisPubSubConnection<String, String>> connection;
    private long nextSubscriptionCheckNanos = System.nanoTime();
    private boolean checkInProgress;
    private boolean lastCheckFailed;
    private boolean closed;

    SentinelSubscription(RedisClient client, RedisURI sentinel, String primaryName) {
      this.client = client;
      this.sentinel = sentinel;
      this.primaryName = primaryName;
    }

    synchronized void subscribeOrPingIfDue() {
      if (closed || checkInProgress || System.nanoTime() - nextSubscriptionCheckNanos < 0) {
        return;
      }
      CompletableFuture<?> answer;
      if (connection == null) {
        connection = client.connectPubSubAsync(StringCodec.UTF8, sentinel).toCompletableFuture();
        answer = connection.thenCompose(this::subscribe);
      } else {
        answer = connection.thenCompose(open -> open.async().ping());
      }
      checkInProgress = true;
      var _ =
          answer
              .orTimeout(RedisAccess.ANSWER_WITHIN.toMillis(), TimeUnit.MILLISECONDS)
              .whenComplete((_, failure) -> onCheckCompleted(failure));
    }

    private RedisFuture<Void> subscribe(
        StatefulRedisPubSubConnection<String, String> openConnection) {
      openConnection.addListener(this);
      return openConnection.async().subscribe(FAILOVER_CHANNEL);
    }

    private synchronized void onCheckCompleted(@Nullable Throwable failure) {
      if (failure != null) {
        if (!lastCheckFailed && !closed) {
          log.warn(
              "Cannot subscribe to {} at the Redis sentinel {}:{}: {}. Unless another sentinel"
                  + " announces a failover, writes to the old primary are lost. Check that it runs,"
                  + " and permits SUBSCRIBE and PING",
              FAILOVER_CHANNEL,
              sentinel.getHost(),
              sentinel.getPort(),
              failure.toString());
        }
        var _ = disconnect();
      }
      lastCheckFailed = failure != null;
      checkInProgress = false;
      nextSubscriptionCheckNanos = System.nanoTime() + SUBSCRIPTION_CHECK_INTERVAL.toNanos();
    }

    /**
     * A new subscription counts as a change of the primary, since a failover may have been
     * announced before it.
     */
    @Override
    public void subscribed(String channel, long count) {
      primaryChangeCount.incrementAndGet();
    }

    @Override
    public void message(String channel, String message) {
      if (message.startsWith(primaryName + " ")) {
        log.info("A Redis sentinel announces a failover: {}", message);
        primaryChangeCount.incrementAndGet();
      }
    }

    /** Completes when an open connection is closed. One that is being opened is closed later. */
    private synchronized CompletableFuture<?> disconnect() {
      var last = connection;
      connection = null;
      if (last == null) {
        return CompletableFuture.completedFuture(null);
      }
      CompletableFuture<?> closing =
          last.thenCompose(StatefulConnection::closeAsync).handle((_, _) -> null);
      return last.isDone() ? closing : CompletableFuture.completedFuture(null);
    }

    /**
     * Disconnects and waits for that, because a client that shuts down warns of each connection
     * that is still closing.
     */
    void close() {
      synchronized (this) {
        closed = true;
      }
      disconnect().join();
    }
  }
}
