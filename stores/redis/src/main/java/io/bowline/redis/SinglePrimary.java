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
final class SinglePrimary implements Deployment {
  private static final Logger log = LoggerFactory.getLogger(RedisAccess.class);

  private final DurabilityWarnings durabilityWarnings = new DurabilityWarnings();
  private final CurrentLink<StatefulRedisConnection<String, byte[]>> currentLink =
      new CurrentLink<>(this::connect);
  private final Supplier<StatefulRedisConnection<String, byte[]>> connector;
  private final SentinelWatch sentinels;

  /**
   * How many changes of the primary the sentinels had reported before the current connection asked
   * them for the primary.
   */
  private volatile long primaryChangeCountAtConnect;

  private long earliestReconnectNanos = System.nanoTime();

  SinglePrimary(
      Supplier<StatefulRedisConnection<String, byte[]>> connector, SentinelWatch sentinels) {
    this.connector = connector;
    this.sentinels = sentinels;
  }

  private Link<StatefulRedisConnection<String, byte[]>> connect() {
    long changes = sentinels.pollPrimaryChangeCount();
    StatefulRedisConnection<String, byte[]> connection = connector.get();
    primaryChangeCountAtConnect = changes;
    durabilityWarnings.logNewRisks(readInfo(connection));
    return new Link<>(connection, connection.async());
  }

  private static String readInfo(StatefulRedisConnection<String, byte[]> connection) {
    try {
      return Link.awaitAnswer(connection.async().info());
    } catch (RuntimeException | TimeoutException forbidden) {
      log.debug("Redis does not answer INFO", forbidden);
      return "";
    }
  }

  @Override
  public List<Object> runScript(Script script, String[] keys, byte[][] values)
      throws TimeoutException {
    try (Link<StatefulRedisConnection<String, byte[]>> link = currentLink.acquire()) {
      try {
        if (keepIfUsableElseDiscard(link)) {
          return runAndDiscardLinkIfSilent(link, script, keys, values);
        }
      } catch (RedisCommandExecutionException refused) {
        // A server that is not the primary has written nothing, so the command can be repeated.
        if (!isNotPrimaryError(refused) || !tryDiscardLink(link, "its server is not the primary")) {
          throw refused;
        }
      }
    }
    try (Link<StatefulRedisConnection<String, byte[]>> next = currentLink.acquire()) {
      return runAndDiscardLinkIfSilent(next, script, keys, values);
    }
  }

  private boolean keepIfUsableElseDiscard(Link<StatefulRedisConnection<String, byte[]>> link) {
    if (sentinels.pollPrimaryChangeCount() != primaryChangeCountAtConnect) {
      currentLink.discardIfCurrent(link);
      return false;
    }
    // A closed connection is replaced here, since Lettuce waits up to 30 s between its own
    // attempts to reconnect, and a caller's client may make none.
    return link.connection.isOpen() || !tryDiscardLink(link, "the connection was closed");
  }

  private List<Object> runAndDiscardLinkIfSilent(
      Link<StatefulRedisConnection<String, byte[]>> link,
      Script script,
      String[] keys,
      byte[][] values)
      throws TimeoutException {
    long begun = System.nanoTime();
    try {
      return link.run(script, keys, values);
    } catch (TimeoutException late) {
      if (link.isSilentSince(begun)) {
        tryDiscardLink(link, "its server did not answer");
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
  private synchronized boolean tryDiscardLink(
      Link<StatefulRedisConnection<String, byte[]>> old, String reason) {
    if (!currentLink.isCurrent(old)) {
      return true; // another caller has discarded the connection
    }
    long now = System.nanoTime();
    if (now - earliestReconnectNanos < 0) {
      return false;
    }
    earliestReconnectNanos = now + MIN_RECONNECT_INTERVAL.toNanos();
    log.warn("Reconnecting to Redis, because {}", reason);
    currentLink.discardIfCurrent(old);
    return true;
  }

  @Override
  public boolean isSharded() {
    return false;
  }

  @Override
  public void close() {
    currentLink.close();
    sentinels.close();
  }
}
