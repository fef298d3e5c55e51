// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.engine.Names;
import io.bowline.id.IdBlock;
import io.bowline.id.IdBlocks;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Reserves blocks of numbers from a counter in Redis, for {@code BlockIds}. Thread-safe.
 *
 * <p>Redis may forget the latest numbers in a crash or failover. Therefore the counter starts at
 * the microseconds since 2020 by Redis's clock. It jumps to that value again if it is missing, if
 * the Redis process has changed, or if it is lower than a number that this process got before. So
 * no number comes twice, as long as fewer than a million numbers per second are used on average and
 * Redis's clock is not set back.
 */
public final class RedisIdBlocks implements IdBlocks {
  /**
   * Reserves a block of numbers, and returns its last one. Lua counts exactly up to 2^53, which as
   * microseconds since 2020 lasts until the year 2305.
   */
  private static final LuaScript RESERVE_BLOCK =
      LuaScript.of(
          """
          local time = redis.call('TIME')
          local floor = (tonumber(time[1]) - 1577836800) * 1000000 + tonumber(time[2])
          local run = string.match(redis.call('INFO', 'server'), 'run_id:(%w+)')
          local last = tonumber(redis.call('HGET', KEYS[1], 'last') or '-1')
          local seen = tonumber(ARGV[2])
          if last < seen or last < 0 or redis.call('HGET', KEYS[1], 'run') ~= run then
            last = math.max(last, seen, floor)
          end
          local now = string.format('%.0f', last + tonumber(ARGV[1]))
          redis.call('HSET', KEYS[1], 'last', now, 'run', run)
          return {now}
          """);

  private final RedisAccess redis;
  private final String counterKey;
  private final AtomicLong highestReserved = new AtomicLong(-1);

  private RedisIdBlocks(RedisAccess redis, String counterKey) {
    this.redis = redis;
    this.counterKey = counterKey;
  }

  /**
   * Uses the counter with this name, in the key {@code bowline:ids:<name>}.
   *
   * @throws IllegalArgumentException if the name is blank
   */
  public static RedisIdBlocks in(RedisAccess redis, String name) {
    return new RedisIdBlocks(redis, "bowline:ids:" + Names.required("counter name", name));
  }

  @Override
  public IdBlock reserve(int maxNumbers) {
    List<Object> result =
        redis.runScript(
            "Reserving numbers for ids",
            RESERVE_BLOCK,
            List.of(counterKey),
            maxNumbers,
            highestReserved.get());
    long last = LuaValueCodec.toLong(result.getFirst());
    highestReserved.accumulateAndGet(last, Math::max);
    return new IdBlock(last - maxNumbers + 1, maxNumbers);
  }
}
