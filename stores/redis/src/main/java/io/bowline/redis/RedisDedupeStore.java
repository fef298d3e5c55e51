// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static io.bowline.message.engine.DerivedMessageId.CLAIM_TOKEN_PREFIX;

import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore;
import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.Durations;
import io.bowline.engine.Internal;
import io.bowline.engine.store.StoreRetention;
import io.bowline.message.engine.DerivedMessageId;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Stores in Redis which messages were processed, with a key for each message, so that they spread
 * over a cluster. Each call takes one round trip, the claim of a {@link DerivedMessageId} two.
 * Leases use Redis's clock. Thread-safe.
 *
 * <p>Redis may forget claims and processed messages if it crashes without {@code appendonly}, fails
 * over or evicts keys: such a message is processed again. Each method throws a {@link
 * RedisStoreException} if Redis fails or does not answer within 5 s; a claim without an answer may
 * hold until its lease ends.
 */
@SuppressWarnings("exports") // the retention is for Bowline's own modules
public final class RedisDedupeStore implements DedupeStore, StoreRetention.Source {
  /** The default lease: 1 min. */
  public static final Duration DEFAULT_LEASE = Duration.ofMinutes(1);

  /** The default of {@link #remembers(Duration)}: 30 days. */
  public static final Duration DEFAULT_REMEMBERS = Duration.ofDays(30);

  /**
   * The start of every script. It reads the value of a message's key: the end of its lease, or that
   * the message was processed; and a token.
   */
  private static final String SCRIPT_PRELUDE =
      LuaScript.CLOCK_PRELUDE
          + """
          local kept = redis.call('GET', KEYS[1])
          local ends, token
          if kept then ends, token = string.match(kept, '^(%S+) (.*)$') end
          local function claim()
            local value = string.format('%.0f %s', now + tonumber(ARGV[2]), ARGV[1])
            redis.call('SET', KEYS[1], value, 'PX', ARGV[3])
          end
          """;

  /**
   * Reserves a message for its handler. ARGV: token, lease, how long a key is kept. Returns 0, the
   * remaining time of another lease, or -1 if the message was processed.
   */
  private static final LuaScript CLAIM_MESSAGE =
      LuaScript.of(
          SCRIPT_PRELUDE
              + """
              if ends == 'done' then return {-1} end
              if ends and tonumber(ends) > now then
                local length = string.match(token, '/(%d+)$')
                if endsTooLate(ends, length) then
                  ends = now + length
                  local value = string.format('%.0f %s', ends, token)
                  redis.call('SET', KEYS[1], value, 'PX', ARGV[3])
                end
                return {tonumber(ends) - now}
              end
              claim()
              return {0}
              """);

  /**
   * Reads the key that an earlier version may have written. Returns 0; the remaining time of its
   * lease; or -1 and the time at which it was done, which follows from the time that it has left.
   * If that is in the future, the store remembered for longer then, and 0 stands for the unknown
   * time.
   */
  private static final LuaScript READ_LEGACY_RECORD =
      LuaScript.of(
          SCRIPT_PRELUDE
              + """
              if not token or string.sub(token, 1, #ARGV[1]) == ARGV[1] then return {0} end
              if ends ~= 'done' then return {math.max(0, tonumber(ends) - now)} end
              local at = now + redis.call('PTTL', KEYS[1]) - tonumber(ARGV[3])
              return {-1, at <= now + 1000 and at or 0}
              """);

  private static final LuaScript IS_PROCESSED =
      LuaScript.of(SCRIPT_PRELUDE + "return {ends == 'done' and 1 or 0}");

  private static final LuaScript EXTEND_LEASE =
      LuaScript.of(
          SCRIPT_PRELUDE + "if token == ARGV[1] and ends ~= 'done' then claim() end return {}");

  private static final LuaScript MARK_PROCESSED =
      LuaScript.of(
          SCRIPT_PRELUDE
              + """
              if token == ARGV[1] or not kept then
                redis.call('SET', KEYS[1], 'done ' .. ARGV[1], 'PX', ARGV[3])
              end
              return {token == ARGV[1] and 1 or 0}
              """);

  private static final LuaScript RELEASE_CLAIM =
      LuaScript.of(
          SCRIPT_PRELUDE
              + """
              if token == ARGV[1] and ends ~= 'done' then redis.call('DEL', KEYS[1]) end
              return {}
              """);

  private static final long RESULT_ALREADY_PROCESSED = -1;

  private final RedisAccess redis;
  private final Duration lease;
  private final StoreRetention retention;

  private RedisDedupeStore(RedisAccess redis, Duration lease, @Nullable Duration remembers) {
    this.redis = redis;
    this.lease = lease;
    this.retention = StoreRetention.of(remembers, DEFAULT_REMEMBERS, "the dedupe store in Redis");
  }

  /** Creates a store, without using Redis yet. The caller closes the connection. */
  public static RedisDedupeStore in(RedisAccess redis) {
    return new RedisDedupeStore(redis, DEFAULT_LEASE, null);
  }

  /**
   * Returns a copy that reserves a message for its handler for this long without a renewal. If the
   * handler's process crashes or is paused, another one takes the message after this time. The
   * default is 1 min.
   *
   * @throws IllegalArgumentException if it is shorter than 1 ms
   */
  @CheckReturnValue
  public RedisDedupeStore lease(Duration leaseDuration) {
    return new RedisDedupeStore(
        redis, Durations.requireAtLeastOneMilli("lease", leaseDuration), retention.setByUser());
  }

  /**
   * Returns a copy that remembers processed messages for this long. The default is 30 days, or
   * longer while the topic keeps the message. A message needs about 240 bytes of Redis's memory.
   *
   * @throws IllegalArgumentException if it is shorter than 1 ms
   */
  @CheckReturnValue
  public RedisDedupeStore remembers(Duration newRetention) {
    return new RedisDedupeStore(
        redis, lease, Durations.requireAtLeastOneMilli("time to remember", newRetention));
  }

  @Override
  public Duration lease() {
    return lease;
  }

  @Override
  public Duration remembers() {
    return retention.remembers();
  }

  @Override
  public String memory() {
    return retention.memory();
  }

  /**
   * How long records are kept, for the consumers whose topics extend that.
   *
   * @hidden for Bowline's engine
   */
  @Internal
  @Override
  public StoreRetention retention() {
    return retention;
  }

  private List<Object> runScriptForClaim(String operation, LuaScript script, Claim claim) {
    DedupeKey message = claim.message();
    // The age of an earlier version's key follows from the time that that version gave it.
    Duration timeToLive =
        script.equals(READ_LEGACY_RECORD) ? remembers() : retention.findTimeToLive(message.topic());
    return redis.runScript(
        operation + " " + message,
        script,
        List.of(RedisKeyNames.of("dedupe", message.topic(), message.group(), message.messageId())),
        claim.token(),
        lease.toMillis(),
        timeToLive.plus(lease).toMillis());
  }

  @Override
  public Answer claim(DedupeKey message) {
    Claim claim =
        new Claim(message, CLAIM_TOKEN_PREFIX + UUID.randomUUID() + "/" + lease.toMillis());
    long result =
        DerivedMessageId.parse(message.messageId())
            .map(id -> readLegacyClaimResult(message, id))
            .orElse(0L);
    if (result == 0) {
      result = LuaValueCodec.toLong(runScriptForClaim("Claiming", CLAIM_MESSAGE, claim).getFirst());
    }
    if (result == RESULT_ALREADY_PROCESSED) {
      return new Answer.Done();
    }
    return result == 0 ? new Answer.Mine(claim) : new Answer.Busy(Duration.ofMillis(result));
  }

  /**
   * Reads what an earlier version of Bowline recorded under the base id of a message with a derived
   * id. The result has the same meaning as that of {@link #CLAIM_MESSAGE}.
   */
  private long readLegacyClaimResult(DedupeKey message, DerivedMessageId id) {
    DedupeKey base = new DedupeKey(message.topic(), message.group(), id.baseId());
    List<Object> found =
        runScriptForClaim("Looking up", READ_LEGACY_RECORD, new Claim(base, CLAIM_TOKEN_PREFIX));
    long result = LuaValueCodec.toLong(found.get(0));
    return result == RESULT_ALREADY_PROCESSED && id.isNewerThan(LuaValueCodec.toLong(found.get(1)))
        ? 0
        : result;
  }

  /** Whether a message is still remembered as processed. Changes nothing. */
  public boolean isDone(DedupeKey message) {
    return LuaValueCodec.toLong(
            runScriptForClaim("Looking up", IS_PROCESSED, new Claim(message, CLAIM_TOKEN_PREFIX))
                .getFirst())
        == 1;
  }

  @Override
  public void extend(List<Claim> claims) {
    RedisStoreException first = null;
    for (Claim claim : claims) { // the claims may be in different slots of a cluster
      try {
        runScriptForClaim("Extending", EXTEND_LEASE, claim);
      } catch (RedisStoreException failure) {
        if (!redis.isSharded()) {
          throw failure;
        }
        first = first == null ? failure : first; // claims on other shards must not expire
      }
    }
    if (first != null) {
      throw first;
    }
  }

  @Override
  public boolean done(Claim claim) {
    return LuaValueCodec.toLong(
            runScriptForClaim("Recording as processed", MARK_PROCESSED, claim).getFirst())
        == 1;
  }

  @Override
  public void release(Claim claim) {
    runScriptForClaim("Releasing", RELEASE_CLAIM, claim);
  }
}
