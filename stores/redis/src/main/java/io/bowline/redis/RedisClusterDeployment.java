// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.SlotHash;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Redis Cluster. When a node fails, the layout of the cluster is read again and a new connection
 * is opened, both in the background, so that calls to other shards do not notice. Lettuce alone
 * does neither for a node that is merely silent. Thread-safe.
 */
final class RedisClusterDeployment implements RedisDeployment {
  private static final Logger log = LoggerFactory.getLogger(RedisAccess.class);

  /**
   * The longest time for which calls to a silent node fail at once: 15 s. A thread that renews
   * leases one after another would otherwise wait so often that those on healthy shards expire.
   */
  private static final Duration SILENT_NODE_FAIL_FAST_PERIOD = Duration.ofSeconds(15);

  private final RedisClusterClient client;
  private final RedisDurabilityLogger durabilityWarnings = new RedisDurabilityLogger();
  private final RedisConnectionSlot<StatefulRedisClusterConnection<String, byte[]>>
      connectionHolder = new RedisConnectionSlot<>(this::connect);

  /** Since when nodes are silent, by {@link System#nanoTime}. */
  private final Map<NodeAddress, Long> silentSinceNanosByNode = new ConcurrentHashMap<>();

  private volatile boolean hasEverConnected;
  private boolean reconnecting;
  private long earliestReconnectNanos = System.nanoTime();

  private record NodeAddress(String host, int port) {
    static NodeAddress of(RedisClusterNode node) {
      return new NodeAddress(node.getUri().getHost(), node.getUri().getPort());
    }

    @Override
    public String toString() {
      return host + ":" + port;
    }
  }

  RedisClusterDeployment(RedisClusterClient client) {
    this.client = client;
  }

  private SharedRedisConnection<StatefulRedisClusterConnection<String, byte[]>> connect() {
    StatefulRedisClusterConnection<String, byte[]> connection;
    try {
      connection = client.connect(RedisAccess.CODEC);
    } catch (RedisConnectionException unreachable) {
      // All nodes that the client knows may have moved.
      var _ = client.refreshPartitionsAsync();
      throw unreachable;
    }
    hasEverConnected = true;
    probePrimariesInBackground(connection);
    return new SharedRedisConnection<>(connection, connection.async());
  }

  @Override
  public List<Object> runScript(LuaScript script, String[] keys, byte[][] values)
      throws TimeoutException {
    try (SharedRedisConnection<StatefulRedisClusterConnection<String, byte[]>> link =
        connectionHolder.acquire()) {
      try {
        return runOnPrimaryOfSlot(link, script, keys, values);
      } catch (RuntimeException | TimeoutException failure) {
        if (suggestsTopologyChange(failure)) {
          reconnectInBackground(link);
        }
        throw failure;
      }
    }
  }

  private List<Object> runOnPrimaryOfSlot(
      SharedRedisConnection<StatefulRedisClusterConnection<String, byte[]>> link,
      LuaScript script,
      String[] keys,
      byte[][] values)
      throws TimeoutException {
    int slot = keys.length == 0 ? 0 : SlotHash.getSlot(keys[0].getBytes(UTF_8));
    RedisClusterNode primary = link.connection.getPartitions().getMasterBySlot(slot);
    if (primary == null) {
      throw new IllegalStateException("no node of the cluster serves slot " + slot);
    }
    NodeAddress node = NodeAddress.of(primary);
    Long since = silentSinceNanosByNode.get(node);
    if (since != null && isInFailFastPeriod(since)) {
      throw new IllegalStateException("the cluster's node " + node + " does not answer");
    }
    try {
      if (!SharedRedisConnection.awaitAnswer(
              link.connection.getConnectionAsync(node.host, node.port))
          .isOpen()) {
        throw new IllegalStateException("the cluster's node " + node + " closed the connection");
      }
      return link.runScript(script, keys, values);
    } catch (TimeoutException | RedisConnectionException unreachable) {
      silentSinceNanosByNode.put(node, System.nanoTime());
      throw unreachable;
    }
  }

  private static boolean isInFailFastPeriod(long sinceNanos) {
    return System.nanoTime() - sinceNanos < SILENT_NODE_FAIL_FAST_PERIOD.toNanos();
  }

  /**
   * Whether a failure suggests that the layout of the cluster has changed. Other errors of a
   * server, such as a full memory, would recur on a new connection.
   */
  private static boolean suggestsTopologyChange(Exception failure) {
    return !(failure instanceof RedisCommandExecutionException)
        || Stream.of("CLUSTERDOWN", "MOVED", "READONLY", "LOADING")
            .anyMatch(String.valueOf(failure.getMessage())::startsWith);
  }

  private void reconnectInBackground(
      SharedRedisConnection<StatefulRedisClusterConnection<String, byte[]>> failedConnection) {
    if (!connectionHolder.isCurrent(failedConnection) || !tryBeginReconnect()) {
      return;
    }
    silentSinceNanosByNode.values().removeIf(since -> !isInFailFastPeriod(since));
    var _ =
        CompletableFuture.completedFuture(client)
            .thenCompose(RedisClusterClient::refreshPartitionsAsync)
            .thenCompose(_ -> client.connectAsync(RedisAccess.CODEC))
            .thenAccept(next -> {
              connectionHolder.replace(
                  failedConnection, new SharedRedisConnection<>(next, next.async()));
              probePrimariesInBackground(next);
            })
            .whenComplete((_, failure) -> endReconnect(failure));
  }

  private synchronized boolean tryBeginReconnect() {
    if (reconnecting || System.nanoTime() - earliestReconnectNanos < 0) {
      return false;
    }
    reconnecting = true;
    return true;
  }

  private synchronized void endReconnect(@Nullable Throwable failure) {
    reconnecting = false;
    earliestReconnectNanos = System.nanoTime() + MIN_RECONNECT_INTERVAL.toNanos();
    if (failure != null) { // the calls report the outage, and the next one tries again
      log.debug("Cannot reconnect to the Redis cluster", failure);
    }
  }

  /** Finds out in the background which primaries answer, and whether they may lose data. */
  private void probePrimariesInBackground(
      StatefulRedisClusterConnection<String, byte[]> connection) {
    for (RedisClusterNode member : connection.getPartitions()) {
      if (member.is(RedisClusterNode.NodeFlag.UPSTREAM) && !member.hasNoSlots()) {
        NodeAddress node = NodeAddress.of(member);
        var _ =
            connection
                .getConnectionAsync(node.host, node.port)
                .thenCompose(open -> open.async().info())
                .whenComplete((info, failure) -> {
                  if (failure == null
                      || failure.getCause() instanceof RedisCommandExecutionException) {
                    silentSinceNanosByNode.remove(node);
                    durabilityWarnings.logNewRisks(failure == null ? info : "");
                  }
                });
      }
    }
  }

  @Override
  public boolean isSharded() {
    return hasEverConnected;
  }

  @Override
  public void close() {
    connectionHolder.close();
  }
}
