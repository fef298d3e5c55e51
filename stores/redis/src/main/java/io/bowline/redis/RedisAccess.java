// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.codec.RedisCodec;
import io.lettuce.core.codec.StringCodec;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeoutException;

/**
 * A connection to Redis that all stores of a service can share: to a single server, to the primary
 * that sentinels name, or to a cluster. Thread-safe.
 *
 * <p>It is opened on first use. A command without an answer within {@link #ANSWER_WITHIN} fails. If
 * a server closes the connection, stops answering or has become a replica, the connection is
 * replaced, at most once a second. In a cluster, calls to the other shards continue meanwhile. A
 * warning is logged if the settings of a server let it lose data.
 *
 * <pre>{@code
 * try (RedisAccess redis = RedisAccess.connect("redis://user:password@host:6379/0")) {
 *   …
 * }
 * }</pre>
 */
public final class RedisAccess implements AutoCloseable {
  /** The longest time for an answer, and for connecting: 5 s each. */
  public static final Duration ANSWER_WITHIN = Duration.ofSeconds(5);

  static final RedisCodec<String, byte[]> CODEC =
      RedisCodec.of(StringCodec.UTF8, ByteArrayCodec.INSTANCE);

  private final RedisDeployment deployment;

  private RedisAccess(RedisDeployment deployment) {
    this.deployment = deployment;
  }

  /**
   * Connects to an address; the connection is made on first use. Commands in flight when a
   * connection fails are not repeated: they fail.
   *
   * <ul>
   *   <li>{@code redis://user:password@host:6379} is a single server, or any node of a cluster.
   *   <li>{@code redis://one:6379,two:6379} lists nodes of a cluster, of which one must answer.
   *   <li>{@code redis-sentinel://one:26379,two:26379#name} lists sentinels, and names their
   *       primary.
   * </ul>
   *
   * <p>The schemes {@code rediss} and {@code rediss-sentinel} use TLS.
   *
   * @throws IllegalArgumentException if the address is invalid; the message does not contain it
   * @throws IllegalStateException if Lettuce is older than 6.6
   */
  public static RedisAccess connect(String address) {
    return new RedisAccess(new AutoDetectingDeployment(RedisAddressParser.parse(address)));
  }

  /**
   * Opens a connection of its own with a client of the caller, who closes the client. Its options
   * and its other connections are not changed. With Lettuce's default settings it repeats commands
   * that were in flight when a connection failed, so that an attempt may be counted twice; {@code
   * ClientOptions.replayFilter(command -> true)} prevents that. With sentinels, use {@link
   * #of(RedisClient, RedisURI)}.
   */
  public static RedisAccess of(RedisClient client) {
    return new RedisAccess(
        new SinglePrimaryDeployment(() -> client.connect(CODEC), new SentinelFailoverWatcher()));
  }

  /**
   * Connects to this URI with a client of the caller, as {@link #of(RedisClient)} does to the
   * client's own. If the URI lists sentinels, the old primary is left as soon as they announce a
   * failover. Without the URI it is used until they reconfigure it, and what it confirms in those
   * seconds is lost.
   *
   * <p>The login and the timeout of the URI are for the Redis servers. Set those for the sentinels
   * on each of its {@code getSentinels()}.
   */
  public static RedisAccess of(RedisClient client, RedisURI uri) {
    return new RedisAccess(
        new SinglePrimaryDeployment(
            () -> client.connect(CODEC, uri), new SentinelFailoverWatcher(client, uri)));
  }

  /**
   * Uses a client of a cluster, which the caller closes. See {@link #of(RedisClient)}. When a node
   * fails, the client is asked to read the layout of the cluster again. It waits for a silent node
   * as long as the timeout of its URIs, so set that to a few seconds.
   */
  public static RedisAccess of(RedisClusterClient client) {
    return new RedisAccess(new RedisClusterDeployment(client));
  }

  /**
   * Runs a script.
   *
   * @param description the operation, for error messages: {@code "Saving lane 3"}
   * @param keys all in one slot of a cluster
   * @return its answer: texts as bytes, numbers as Long
   * @throws RedisStoreException if it failed, or its result is unknown
   */
  List<Object> runScript(
      String description, LuaScript script, List<String> keys, Object... arguments) {
    String[] names = keys.toArray(String[]::new);
    byte[][] values = LuaValueCodec.encodeArguments(arguments);
    try {
      return deployment.runScript(script, names, values);
    } catch (RuntimeException | TimeoutException failure) {
      throw new RedisStoreException(
          description + " in Redis failed: " + describeFailure(failure), failure);
    }
  }

  /** Whether a call for one key may succeed while the server of another is down. */
  boolean isSharded() {
    return deployment.isSharded();
  }

  private String describeFailure(Exception failure) {
    String message = failure.getMessage();
    if (failure instanceof TimeoutException) {
      return Objects.requireNonNullElse(
              message, "no answer within " + ANSWER_WITHIN.toSeconds() + " s")
          + ", so it may have succeeded";
    }
    if (message != null && message.startsWith("MOVED") && !isSharded()) {
      return message
          + ". The server is a node of a cluster: give RedisAccess.of a RedisClusterClient, or"
          + " use RedisAccess.connect with a user who has the permission +cluster|nodes";
    }
    if (failure instanceof RedisConnectionException && failure.getCause() != null) {
      return message + ": " + failure.getCause().getMessage();
    }
    return String.valueOf(message);
  }

  /** Closes the connection, but not a client of the caller. Further calls have no effect. */
  @Override
  public void close() {
    deployment.close();
  }
}
