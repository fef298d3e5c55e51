// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.api.StatefulRedisConnection;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A deployment whose one primary has all keys. Another server may take its place at any time, so a
 * connection that is closed, silent or leads to a replica is opened anew. Thread-safe.
 */
final class SinglePrimaryDeployment implements RedisDeployment {
  private static final Logger log = LoggerFactory.getLogger(RedisAccess.class);

  private final RedisDurabilityLogger durabilityWarnings = new RedisDurabilityLogger();
  private final RedisConnectionSlot<StatefulRedisConnection<String, byte[]>> connectionHolder =
      new RedisConnectionSlot<>(this::connect);
  private final Supplier<StatefulRedisConnection<String, byte[]>> connector;
  private final SentinelFailoverWatcher failoverWatcher;

  /**
   * How many changes of the primary the sentinels had reported before the current connection asked
   * them for the primary.
   */
  private volatile long primaryChangeCountAtConnect;

  private long earliestReconnectNanos = System.nanoTime();

  SinglePrimaryDeployment(
      Supplier<StatefulRedisConnection<String, byte[]>> connector,
      SentinelFailoverWatcher failoverWatcher) {
    this.connector = connector;
    this.failoverWatcher = failoverWatcher;
  }

  private SharedRedisConnection<StatefulRedisConnection<String, byte[]>> connect() {
    long changes = failoverWatcher.pollPrimaryChangeCount();
    StatefulRedisConnection<String, byte[]> connection = connector.get();
    primaryChangeCountAtConnect = changes;
    durabilityWarnings.logNewRisks(readInfo(connection));
    return new SharedRedisConnection<>(connection, connection.async());
  }

  private static String readInfo(StatefulRedisConnection<String, byte[]> connection) {
    try {
      return SharedRedisConnection.awaitAnswer(connection.async().info());
    } catch (RuntimeException | TimeoutException forbidden) {
      log.debug("Redis does not answer INFO", forbidden);
      return "";
    }
  }

  @Override
  public List<Object> runScript(LuaScript script, String[] keys, byte[][] values)
      throws TimeoutException {
    try (SharedRedisConnection<StatefulRedisConnection<String, byte[]>> link =
        connectionHolder.acquire()) {
      try {
        if (keepIfUsableElseDiscard(link)) {
          return runAndDiscardConnectionIfSilent(link, script, keys, values);
        }
      } catch (RedisCommandExecutionException refused) {
        // A server that is not the primary has written nothing, so the command can be repeated.
        if (!isNotPrimaryError(refused)
            || !tryDiscardConnection(link, "its server is not the primary")) {
          throw refused;
        }
      }
    }
    try (SharedRedisConnection<StatefulRedisConnection<String, byte[]>> next =
        connectionHolder.acquire()) {
      return runAndDiscardConnectionIfSilent(next, script, keys, values);
    }
  }

  private boolean keepIfUsableElseDiscard(
      SharedRedisConnection<StatefulRedisConnection<String, byte[]>> link) {
    if (failoverWatcher.pollPrimaryChangeCount() != primaryChangeCountAtConnect) {
      connectionHolder.discardIfCurrent(link);
      return false;
    }
    // A closed connection is replaced here, since Lettuce waits up to 30 s between its own
    // attempts to reconnect, and a caller's client may make none.
    return link.connection.isOpen() || !tryDiscardConnection(link, "the connection was closed");
  }

  private List<Object> runAndDiscardConnectionIfSilent(
      SharedRedisConnection<StatefulRedisConnection<String, byte[]>> link,
      LuaScript script,
      String[] keys,
      byte[][] values)
      throws TimeoutException {
    long begun = System.nanoTime();
    try {
      return link.runScript(script, keys, values);
    } catch (TimeoutException late) {
      if (link.isSilentSince(begun)) {
        tryDiscardConnection(link, "its server did not answer");
      }
      throw late;
    }
  }

  private static boolean isNotPrimaryError(RedisCommandExecutionException refused) {
    String answer = String.valueOf(refused.getMessage());
    return answer.contains("READONLY")
        || answer.startsWith("MASTERDOWN")
        || answer.startsWith("MOVED");
  }

  /** Gives a connection up; false if it stays, because another was given up a moment ago. */
  private synchronized boolean tryDiscardConnection(
      SharedRedisConnection<StatefulRedisConnection<String, byte[]>> old, String reason) {
    if (!connectionHolder.isCurrent(old)) {
      return true; // another caller has discarded the connection
    }
    long now = System.nanoTime();
    if (now - earliestReconnectNanos < 0) {
      return false;
    }
    earliestReconnectNanos = now + MIN_RECONNECT_INTERVAL.toNanos();
    log.warn("Reconnecting to Redis, because {}", reason);
    connectionHolder.discardIfCurrent(old);
    return true;
  }

  @Override
  public boolean isSharded() {
    return false;
  }

  @Override
  public void close() {
    connectionHolder.close();
    failoverWatcher.close();
  }
}
