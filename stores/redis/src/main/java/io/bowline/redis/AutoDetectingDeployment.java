// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The Redis server or cluster at an address, with clients of its own. One host may be a single
 * server or a node of a cluster, so each new connection asks the host which it is. Thread-safe.
 */
final class AutoDetectingDeployment implements RedisDeployment {
  private final List<RedisURI> nodes;
  private final RedisClient client;
  private final SinglePrimaryDeployment singlePrimary;
  private volatile RedisDeployment detectedDeployment;
  private @Nullable RedisClusterClient clusterClient;
  private boolean closed;

  /**
   * Thrown when the host turns out to be a node of a cluster. It ends the calls that wait for a
   * connection to a single server, before they send anything.
   */
  private static final class ClusterFound extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  AutoDetectingDeployment(List<RedisURI> nodes) {
    this.nodes = nodes;
    ClientOptions.Builder options =
        ClientOptions.builder()
            .disconnectedBehavior(ClientOptions.DisconnectedBehavior.REJECT_COMMANDS);
    applyCommonOptions(options);
    client = RedisClient.create(nodes.getFirst());
    client.setOptions(options.build());
    singlePrimary =
        new SinglePrimaryDeployment(
            this::connectUnlessCluster, new SentinelFailoverWatcher(client, nodes.getFirst()));
    detectedDeployment = singlePrimary;
  }

  private static void applyCommonOptions(ClientOptions.Builder options) {
    disableCommandReplay(options)
        .socketOptions(SocketOptions.builder().connectTimeout(RedisAccess.ANSWER_WITHIN).build())
        .timeoutOptions(TimeoutOptions.enabled(RedisAccess.ANSWER_WITHIN));
  }

  private static ClientOptions.Builder disableCommandReplay(ClientOptions.Builder options) {
    try {
      return options.replayFilter(_ -> true);
    } catch (NoSuchMethodError old) {
      throw new IllegalStateException(
          "The lettuce-core on the class path is older than 6.6 and sends commands again after a"
              + " lost connection. Use 6.6.0 or later: with Spring Boot set the property"
              + " lettuce.version, otherwise the version of io.lettuce:lettuce-core in"
              + " dependencyManagement.",
          old);
    }
  }

  private StatefulRedisConnection<String, byte[]> connectUnlessCluster() {
    if (nodes.size() == 1) {
      StatefulRedisConnection<String, byte[]> connection = client.connect(RedisAccess.CODEC);
      if (nodes.getFirst().getHost() == null || !isCluster(connection)) {
        return connection;
      }
      connection.close();
    }
    throw new ClusterFound();
  }

  /**
   * Asks whether the server is a node of a cluster. If a cluster goes unnoticed, its first
   * redirection replaces the connection, and the new one asks again.
   */
  private static boolean isCluster(StatefulRedisConnection<String, byte[]> connection) {
    try {
      return SharedRedisConnection.awaitAnswer(connection.async().clusterNodes())
          .contains("myself");
    } catch (RuntimeException | TimeoutException _) {
      return false;
    }
  }

  @Override
  public List<Object> runScript(LuaScript script, String[] keys, byte[][] values)
      throws TimeoutException {
    try {
      return detectedDeployment.runScript(script, keys, values);
    } catch (ClusterFound _) {
      return switchToCluster().runScript(script, keys, values);
    }
  }

  private synchronized RedisDeployment switchToCluster() {
    if (clusterClient == null && !closed) {
      clusterClient = RedisClusterClient.create(client.getResources(), nodes);
      clusterClient.setOptions(clusterOptions());
      detectedDeployment = new RedisClusterDeployment(clusterClient);
    }
    return detectedDeployment;
  }

  /**
   * The options for a cluster leave out REJECT_COMMANDS, which would fail a redirection to a node
   * that is not connected yet.
   */
  @SuppressWarnings("deprecation") // the triggers are off by default before Lettuce 7
  private static ClusterClientOptions clusterOptions() {
    ClusterClientOptions.Builder options =
        ClusterClientOptions.builder()
            .validateClusterNodeMembership(false)
            .topologyRefreshOptions(
                ClusterTopologyRefreshOptions.builder().enableAllAdaptiveRefreshTriggers().build());
    applyCommonOptions(options);
    return options.build();
  }

  @Override
  public boolean isSharded() {
    return detectedDeployment.isSharded();
  }

  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    singlePrimary.close();
    if (clusterClient != null) {
      detectedDeployment.close();
      clusterClient.shutdown();
    }
    client.shutdown();
  }
}
