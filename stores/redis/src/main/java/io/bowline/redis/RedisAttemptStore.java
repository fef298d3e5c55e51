// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.attempt.AttemptKey;
import io.bowline.attempt.AttemptStore;
import java.time.Duration;
import java.util.List;

/**
 * Counts attempts in Redis. All messages of a group and topic are in one slot. Counts that were not
 * changed for {@link #KEPT} are deleted. Thread-safe.
 *
 * <p>A failover may lose the latest counts, so that a message gets an additional attempt. Each
 * method throws a {@link RedisStoreException} if Redis fails or does not answer within 5 s; the
 * attempt may have been counted all the same, so that the message gets one less.
 */
public final class RedisAttemptStore implements AttemptStore {
  /** How long an unchanged count is kept: 7 days. */
  public static final Duration KEPT = Duration.ofDays(7);

  /**
   * Counts an attempt for each message. KEYS: the messages. ARGV: how long a count is kept, in
   * milliseconds.
   */
  private static final LuaScript INCREMENT_ATTEMPTS =
      LuaScript.of(
          """
          local counts = {}
          for i, message in ipairs(KEYS) do
            counts[i] = redis.call('INCR', message)
            redis.call('PEXPIRE', message, ARGV[1])
          end
          return counts
          """);

  private static final LuaScript DECREMENT_ATTEMPTS =
      LuaScript.of(
          """
          for _, message in ipairs(KEYS) do
            if tonumber(redis.call('GET', message) or '0') > 1 then
              redis.call('DECR', message)
            else
              redis.call('DEL', message)
            end
          end
          return {}
          """);

  private static final LuaScript DELETE_ATTEMPTS =
      LuaScript.of("for _, message in ipairs(KEYS) do redis.call('DEL', message) end return {}");

  private final RedisAccess redis;

  private RedisAttemptStore(RedisAccess redis) {
    this.redis = redis;
  }

  /** Creates a store, without using Redis yet. The caller closes the connection. */
  public static RedisAttemptStore in(RedisAccess redis) {
    return new RedisAttemptStore(redis);
  }

  private static List<String> redisKeys(List<AttemptKey> messages) {
    return messages.stream().map(RedisAttemptStore::redisKey).toList();
  }

  private static String redisKey(AttemptKey message) {
    return RedisKeyNames.of("attempt", message.topic(), message.group())
        + ":"
        + message.messageId();
  }

  @Override
  public List<Integer> begin(List<AttemptKey> messages) {
    String what = "Counting attempts at " + messages.size() + " messages";
    return redis.runScript(what, INCREMENT_ATTEMPTS, redisKeys(messages), KEPT.toMillis()).stream()
        .map(count -> Math.toIntExact((Long) count))
        .toList();
  }

  @Override
  public void forgive(List<AttemptKey> messages) {
    String what = "Uncounting attempts at " + messages.size() + " messages";
    redis.runScript(what, DECREMENT_ATTEMPTS, redisKeys(messages));
  }

  @Override
  public void clear(List<AttemptKey> messages) {
    String what = "Clearing attempts at " + messages.size() + " messages";
    redis.runScript(what, DELETE_ATTEMPTS, redisKeys(messages));
  }
}
