// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.Names;
import io.bowline.lock.LeasedLocks;
import io.bowline.lock.LockLease;
import io.bowline.lock.LockLeases;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Leases locks by Redis, for {@link LeasedLocks}: a hash for each name, with its owner, its last
 * token and its expiry by Redis's clock. Thread-safe.
 *
 * <p>Replication is asynchronous. If Redis fails over, or crashes before it has written to disk, it
 * may forget a lock that it granted a moment ago, and grant it to a second holder while the first
 * still relies on it. No client of Redis can prevent that, so compare the fencing token where you
 * write. Tokens stay correct: each is higher than the one before, and at least the microseconds
 * since 1970 by Redis's clock. So the second holder has the higher one, unless that clock was set
 * back further or a name is locked more than a million times per second.
 *
 * <p>Redis deletes a hash when its name has been free for {@link #KEPT}.
 */
public final class RedisLockLeases implements LockLeases {
  /** How long Redis keeps the hash of a free lock: 1 day. */
  public static final Duration KEPT = Duration.ofDays(1);

  /**
   * The start of the scripts that acquire and renew a lock. ARGV: owner, length of the lease, and
   * how long the hash is kept; both in milliseconds.
   */
  private static final String SCRIPT_PRELUDE =
      LuaScript.CLOCK_PRELUDE
          + """
          local micros = tonumber(time[1]) * 1000000 + tonumber(time[2])
          local owner = redis.call('HGET', KEYS[1], 'owner')
          local function lend(token)
            local free = string.format('%.0f', now + tonumber(ARGV[2]))
            redis.call('HSET', KEYS[1], 'owner', ARGV[1], 'token', token, 'free', free,
              'length', ARGV[2])
            redis.call('PEXPIRE', KEYS[1], string.format('%.0f', ARGV[2] + ARGV[3]))
          end
          """;

  private static final LuaScript ACQUIRE_LOCK =
      LuaScript.of(
          SCRIPT_PRELUDE
              + """
              local free = tonumber(redis.call('HGET', KEYS[1], 'free') or '0')
              if free > now and owner ~= ARGV[1] then
                local length = redis.call('HGET', KEYS[1], 'length')
                if endsTooLate(free, length) then
                  redis.call('HSET', KEYS[1], 'free', string.format('%.0f', now + length))
                end
                return {}
              end
              local last = tonumber(redis.call('HGET', KEYS[1], 'token') or '0')
              local token = string.format('%.0f', math.max(last + 1, micros))
              lend(token)
              return {token}
              """);

  private static final LuaScript RENEW_LEASE =
      LuaScript.of(
          SCRIPT_PRELUDE
              + """
              if owner ~= ARGV[1] then
                return {0}
              end
              lend(redis.call('HGET', KEYS[1], 'token'))
              return {1}
              """);

  private static final LuaScript RELEASE_LOCK =
      LuaScript.of(
          """
          if redis.call('HGET', KEYS[1], 'owner') == ARGV[1] then
            redis.call('HSET', KEYS[1], 'owner', '', 'free', '0')
          end
          return {}
          """);

  private final RedisAccess redis;
  private final String lockNamespace;

  private RedisLockLeases(RedisAccess redis, String lockNamespace) {
    this.redis = redis;
    this.lockNamespace = lockNamespace;
  }

  /**
   * Creates the leases, without using Redis yet. The caller closes the connection.
   *
   * @param realm separates these names from others, such as {@code beans}
   * @throws IllegalArgumentException if the realm is blank
   */
  public static RedisLockLeases in(RedisAccess redis, String realm) {
    return new RedisLockLeases(redis, Names.required("realm of locks", realm));
  }

  /**
   * Returns the Redis key of a lock. Each name has its own slot, so that locks spread over a
   * cluster.
   */
  private List<String> redisKeysOfLock(String name) {
    return List.of(RedisKeyNames.of("lock", lockNamespace, name));
  }

  @Override
  public Optional<LockLease> take(String name, String owner, Duration leaseDuration) {
    List<Object> result =
        redis.runScript(
            "Taking the lock of " + LogSafeText.formatName(name),
            ACQUIRE_LOCK,
            redisKeysOfLock(name),
            owner,
            leaseDuration.toMillis(),
            KEPT.toMillis());
    return result.isEmpty()
        ? Optional.empty()
        : Optional.of(new LockLease(name, owner, LuaValueCodec.toLong(result.getFirst())));
  }

  @Override
  public boolean renew(LockLease lease, Duration leaseDuration) {
    List<Object> result =
        redis.runScript(
            "Renewing the lock of " + LogSafeText.formatName(lease.name()),
            RENEW_LEASE,
            redisKeysOfLock(lease.name()),
            lease.owner(),
            leaseDuration.toMillis(),
            KEPT.toMillis());
    return LuaValueCodec.toLong(result.getFirst()) == 1;
  }

  @Override
  public void giveBack(LockLease lease) {
    redis.runScript(
        "Releasing the lock of " + LogSafeText.formatName(lease.name()),
        RELEASE_LOCK,
        redisKeysOfLock(lease.name()),
        lease.owner());
  }
}
