// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.engine.Names;
import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerLeases;
import io.bowline.id.WorkerRange;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Leases worker ids by a hash in Redis. Thread-safe.
 *
 * <p>Redis may forget the latest leases in a crash or failover. Therefore no worker id is assigned
 * after the Redis process has changed, until all leases that may be forgotten have expired: the
 * length of a lease and a cool-down, counted from the first call after the change. Current holders
 * continue. If the whole hash is lost, this is not noticed: a worker id is then chosen at random,
 * and may still be in use by another process until its next renewal, which takes at most a third of
 * a lease.
 */
public final class RedisWorkerLeases implements WorkerLeases {
  /**
   * The common beginning of the three scripts: reads the time, and whether the Redis process has
   * changed.
   */
  private static final String SCRIPT_PRELUDE =
      LuaScript.CLOCK_PRELUDE
          + """
          local run = string.match(redis.call('INFO', 'server'), 'run_id:(%w+)')
          local known = redis.call('HGET', KEYS[1], 'run')
          if known ~= run then
            redis.call('HSET', KEYS[1], 'run', run)
            if known then
              redis.call('HSET', KEYS[1], 'closed', string.format('%.0f', now + tonumber(ARGV[1])))
            end
          end
          local function row(worker)
            local text = redis.call('HGET', KEYS[1], worker) or '0 0 '
            local free, used, owner = string.match(text, '^(%-?%d+) (%-?%d+) (.*)$')
            return tonumber(free), tonumber(used), owner
          end
          -- The length stands behind the owner, but not in what commit 8379868 wrote.
          local function write(worker, length, used, owner)
            redis.call('HSET', KEYS[1], worker,
              string.format('%.0f %.0f %s/%s', now + tonumber(length), used, owner, length))
          end
          local function isOwner(stored)
            return stored == ARGV[2] or string.sub(stored, 1, #ARGV[2] + 1) == ARGV[2] .. '/'
          end
          """;

  private static final LuaScript ACQUIRE_WORKER_ID =
      LuaScript.of(
          SCRIPT_PRELUDE
              + """
              local closed = tonumber(redis.call('HGET', KEYS[1], 'closed') or '0')
              if closed > now then
                return {-2, string.format('%.0f', closed - now)}
              end
              local first, count, start = tonumber(ARGV[5]), tonumber(ARGV[6]), tonumber(ARGV[7])
              for i = 0, count - 1 do
                local worker = string.format('%.0f', first + (start + i) % count)
                local free, used, owner = row(worker)
                if free <= now and used < tonumber(ARGV[3]) then
                  write(worker, ARGV[1], math.max(used, tonumber(ARGV[4])), ARGV[2])
                  return {tonumber(worker)}
                end
                local holder, length = string.match(owner, '^(.*)/(%d+)$')
                if endsTooLate(free, length) then
                  write(worker, length, used, holder)
                end
              end
              return {-1}
              """);

  private static final LuaScript RENEW_LEASE =
      LuaScript.of(
          SCRIPT_PRELUDE
              + """
              local free, used, owner = row(ARGV[4])
              if not isOwner(owner) then
                return {0}
              end
              write(ARGV[4], ARGV[1], math.max(used, tonumber(ARGV[3])), ARGV[2])
              return {1}
              """);

  private static final LuaScript RELEASE_LEASE =
      LuaScript.of(
          SCRIPT_PRELUDE
              + """
              local free, used, owner = row(ARGV[4])
              if isOwner(owner) then
                write(ARGV[4], ARGV[5], tonumber(ARGV[3]), '')
              end
              return {1}
              """);

  private static final long RESULT_NONE_FREE = -1;
  private static final long RESULT_BLOCKED_AFTER_RESTART = -2;

  private final RedisAccess redis;
  private final String workerIdPoolName;
  private final String hashKey;

  private RedisWorkerLeases(RedisAccess redis, String workerIdPoolName) {
    this.redis = redis;
    this.workerIdPoolName = workerIdPoolName;
    this.hashKey = "bowline:workers:" + workerIdPoolName;
  }

  /**
   * Leases worker ids with this name, in the key {@code bowline:workers:<name>}. All processes
   * whose ids must be distinct use the same name.
   *
   * @throws IllegalArgumentException if the name is blank
   */
  public static RedisWorkerLeases in(RedisAccess redis, String name) {
    return new RedisWorkerLeases(redis, Names.required("name of worker leases", name));
  }

  private static long leaseAndCoolDownMillis(LeaseTerms terms) {
    return terms.length().plus(terms.coolDown()).toMillis();
  }

  /**
   * Leases a free worker id.
   *
   * @throws RedisStoreException if Redis fails
   * @throws IllegalStateException during the wait after a restart or a failover of Redis; the
   *     message says how long no worker id is assigned
   */
  @Override
  public Optional<WorkerLease> take(WorkerRange range, String owner, LeaseTerms terms) {
    int count = range.last() - range.first() + 1;
    List<Object> result =
        redis.runScript(
            "Taking a worker id of " + workerIdPoolName,
            ACQUIRE_WORKER_ID,
            List.of(hashKey),
            leaseAndCoolDownMillis(terms),
            owner,
            terms.from(),
            terms.upTo(),
            range.first(),
            count,
            ThreadLocalRandom.current().nextInt(count));
    long worker = LuaValueCodec.toLong(result.get(0));
    if (worker == RESULT_BLOCKED_AFTER_RESTART) {
      throw new IllegalStateException(
          "Redis was restarted or failed over, and may have lost leases of worker ids of "
              + workerIdPoolName
              + ": none is assigned for the next "
              + LuaValueCodec.toLong(result.get(1))
              + " ms, until they have expired. That wait counts from the first call after the"
              + " restart, however long ago that restart was. Try again after it");
    }
    return worker == RESULT_NONE_FREE
        ? Optional.empty()
        : Optional.of(new WorkerLease((int) worker, owner));
  }

  @Override
  public boolean renew(WorkerLease lease, LeaseTerms terms) {
    List<Object> result =
        redis.runScript(
            "Renewing worker id " + lease.worker() + " of " + workerIdPoolName,
            RENEW_LEASE,
            List.of(hashKey),
            leaseAndCoolDownMillis(terms),
            lease.owner(),
            terms.upTo(),
            lease.worker());
    return LuaValueCodec.toLong(result.getFirst()) == 1;
  }

  @Override
  public void giveBack(WorkerLease lease, LeaseTerms terms) {
    redis.runScript(
        "Releasing worker id " + lease.worker() + " of " + workerIdPoolName,
        RELEASE_LEASE,
        List.of(hashKey),
        leaseAndCoolDownMillis(terms),
        lease.owner(),
        terms.upTo(),
        lease.worker(),
        terms.coolDown().toMillis());
  }
}
