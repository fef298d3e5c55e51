// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.Internal;
import io.bowline.gap.ChainState;
import io.bowline.gap.ChainStateCodec;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.engine.ChainRetentionPolicy;
import io.bowline.move.engine.PlacementStore;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Stores in Redis which sequence numbers a group has processed, each lane in one slot. A save takes
 * one round trip. It keeps all chains of a lane that have missing numbers, and about {@value
 * #MAX_CHAINS_OF_LANE} others. Thread-safe.
 *
 * <p>Replication is asynchronous, so a failover may lose the last saves. Messages acknowledged in
 * that time are then reported as missing although they were processed: see {@code
 * docs/operation/redis-and-zookeeper.md}. Each method throws a {@link RedisStoreException} if Redis
 * fails or does not answer within 5 s.
 */
@SuppressWarnings("exports") // the placement store is for Bowline's own modules
public final class RedisGapStore implements GapStore, PlacementStore.Source {
  /**
   * How many chains of a lane are kept when old ones are deleted, besides those with missing
   * numbers.
   */
  public static final int MAX_CHAINS_OF_LANE = ChainRetentionPolicy.MAX_CHAINS_WITHOUT_GAPS;

  /**
   * The sorted-set score of a chain with missing numbers, which is above the age scores of all
   * other chains. Such chains are found by this score.
   */
  private static final long SORT_SCORE_OF_CHAIN_WITH_GAPS = 1L << 52;

  private static final long RESULT_CLAIM_LOST = 0;

  /** Adds a lane to the set of its group's lanes. KEYS: that set. ARGV: lane. */
  private static final LuaScript REGISTER_LANE =
      LuaScript.of("return {redis.call('SADD', KEYS[1], ARGV[1])}");

  /** Returns the lanes of a group. KEYS: the set of its lanes. */
  private static final LuaScript READ_LANES =
      LuaScript.of("return redis.call('SMEMBERS', KEYS[1])");

  /**
   * Claims a lane, so that only the caller may save its state from now on. KEYS: lane, chains by
   * age, chains. ARGV: owner, lowest score, further chains. Returns the claim's number and the
   * states, the oldest first.
   */
  private static final LuaScript CLAIM_LANE =
      LuaScript.of(
          """
          local number = redis.call('HINCRBY', KEYS[1], 'claim', 1)
          redis.call('HSET', KEYS[1], 'owner', ARGV[1], 'turn', '0')
          local chains = redis.call('ZRANGEBYSCORE', KEYS[2], ARGV[2], '+inf')
          for i = 3, #ARGV do chains[#chains + 1] = ARGV[i] end
          local found = {number}
          for _, chain in ipairs(chains) do
            found[#found + 1] = redis.call('HGET', KEYS[3], chain) or nil
          end
          return found
          """);

  /** Returns the states of a lane's chains, the oldest first. KEYS: lane, chains by age, chains. */
  private static final LuaScript READ_CHAINS_BY_AGE =
      LuaScript.of(
          """
          local found = {}
          for _, chain in ipairs(redis.call('ZRANGE', KEYS[2], 0, -1)) do
            found[#found + 1] = redis.call('HGET', KEYS[3], chain) or nil
          end
          return found
          """);

  /**
   * Returns the state of one chain, if it has one. KEYS: lane, chains by age, chains. ARGV: chain.
   */
  private static final LuaScript FIND_CHAIN =
      LuaScript.of("return {redis.call('HGET', KEYS[3], ARGV[1]) or nil}");

  /**
   * Deletes old chains, and sets the score of open ones, which have missing numbers. KEYS: lane,
   * chains by age, chains. ARGV: number and owner of the claim, score of an open chain, number of
   * chains to remove, those chains, then the open chains. An earlier version may have saved these
   * with a lower score.
   */
  private static final LuaScript TRIM_CHAINS =
      LuaScript.of(
          """
          local kept = redis.call('HMGET', KEYS[1], 'claim', 'owner')
          if kept[1] ~= ARGV[1] or kept[2] ~= ARGV[2] then return {0} end
          local last = 4 + tonumber(ARGV[4])
          for i = 5, last do
            redis.call('HDEL', KEYS[3], ARGV[i])
            redis.call('ZREM', KEYS[2], ARGV[i])
          end
          for i = last + 1, #ARGV do redis.call('ZADD', KEYS[2], ARGV[3], ARGV[i]) end
          return {1}
          """);

  /** Returns the states of all chains of a lane. KEYS: lane, chains by age, chains. */
  private static final LuaScript READ_CHAINS = LuaScript.of("return redis.call('HVALS', KEYS[3])");

  /**
   * Saves chains if the caller still owns the lane by its claim. KEYS: lane, chains by age, chains.
   * ARGV: number and owner of the claim, number of the save, then each chain with its state and its
   * score, which is 0 for its age. A save with a lower number than the last one was delayed, and
   * does nothing.
   */
  private static final LuaScript SAVE_CHAINS =
      LuaScript.of(
          """
          local kept = redis.call('HMGET', KEYS[1], 'claim', 'owner', 'turn')
          if kept[1] ~= ARGV[1] or kept[2] ~= ARGV[2] then return {0} end
          if tonumber(ARGV[3]) <= tonumber(kept[3]) then return {1} end
          redis.call('HSET', KEYS[1], 'turn', ARGV[3])
          local age = redis.call('HINCRBY', KEYS[1], 'saves', 1)
          for i = 4, #ARGV, 3 do
            redis.call('HSET', KEYS[3], ARGV[i], ARGV[i + 1])
            redis.call('ZADD', KEYS[2], ARGV[i + 2] == '0' and age or ARGV[i + 2], ARGV[i])
          end
          return {1}
          """);

  private final RedisAccess redis;

  /**
   * Distinguishes this store from others, whose claims (takeovers of a lane) may get the same
   * numbers after a failover.
   */
  private final String ownerId = UUID.randomUUID().toString();

  private final AtomicLong saveCounter = new AtomicLong();

  private RedisGapStore(RedisAccess redis) {
    this.redis = redis;
  }

  /** Creates a store, without using Redis yet. The caller closes the connection. */
  public static RedisGapStore in(RedisAccess redis) {
    return new RedisGapStore(redis);
  }

  @Override
  public Claim claim(GroupLane lane) {
    Claim all = registerLaneAndClaim(lane, 0, List.of());
    return new Claim(lane, all.number(), deleteOldChainsAndReturnRest(all, all.chains()));
  }

  @Override
  public Claim claimPart(GroupLane lane, Set<Gap.Chain> wantedChains) {
    return registerLaneAndClaim(
        lane,
        SORT_SCORE_OF_CHAIN_WITH_GAPS,
        wantedChains.stream()
            .map(chain -> hashFieldOfChain(chain.source(), chain.epoch()))
            .toList());
  }

  private Claim registerLaneAndClaim(
      GroupLane lane, long minScoreOfChainsToRead, List<String> extraChainFields) {
    String what = "Claiming " + lane;
    redis.runScript(
        what, REGISTER_LANE, List.of(lanesKey(lane.topic(), lane.group())), lane.lane());
    List<Object> values = new ArrayList<>(List.of(ownerId, minScoreOfChainsToRead));
    values.addAll(extraChainFields);
    List<Object> found = redis.runScript(what, CLAIM_LANE, redisKeysOfLane(lane), values.toArray());
    List<ChainState> chains = decodeChains(found.subList(1, found.size()));
    return new Claim(lane, (Long) found.getFirst(), chains.stream().distinct().toList());
  }

  @Override
  public Optional<ChainState> find(Gap.Chain chain) {
    List<String> keys = redisKeysOfLane(new GroupLane(chain.topic(), chain.group(), chain.lane()));
    String field = hashFieldOfChain(chain.source(), chain.epoch());
    return decodeChains(redis.runScript("Reading " + chain, FIND_CHAIN, keys, field)).stream()
        .findFirst();
  }

  @Override
  public void trim(Claim claim) {
    GroupLane lane = claim.lane();
    var _ =
        deleteOldChainsAndReturnRest(
            claim,
            decodeChains(
                redis.runScript("Reading " + lane, READ_CHAINS_BY_AGE, redisKeysOfLane(lane))));
  }

  /** Removes the old ones of a lane's chains, and returns the others. */
  private List<ChainState> deleteOldChainsAndReturnRest(Claim claim, List<ChainState> oldestFirst) {
    List<ChainState> newestFirst = new ArrayList<>(oldestFirst);
    Collections.reverse(newestFirst);
    Set<ChainState> surplus = ChainRetentionPolicy.chainsToRemove(newestFirst);
    List<ChainState> open =
        oldestFirst.stream().filter(ChainRetentionPolicy::hasMissingNumbers).toList();
    if (!surplus.isEmpty() || !open.isEmpty()) {
      List<Object> values =
          new ArrayList<>(
              List.of(claim.number(), ownerId, SORT_SCORE_OF_CHAIN_WITH_GAPS, surplus.size()));
      Stream.concat(surplus.stream(), open.stream())
          .forEach(chain -> values.add(hashFieldOfChain(chain.source(), chain.epoch())));
      GroupLane lane = claim.lane();
      redis.runScript(
          "Removing old chains of " + lane, TRIM_CHAINS, redisKeysOfLane(lane), values.toArray());
    }
    return oldestFirst.stream().filter(chain -> !surplus.contains(chain)).toList();
  }

  private static String hashFieldOfChain(String source, long epoch) {
    return Long.toHexString(epoch) + "/" + source;
  }

  private static List<ChainState> decodeChains(List<Object> encodedStates) {
    return encodedStates.stream().map(state -> ChainStateCodec.read((byte[]) state)).toList();
  }

  private static String lanesKey(String topic, String group) {
    return RedisKeyNames.of("gap-lanes", topic, group);
  }

  private static List<String> redisKeysOfLane(GroupLane lane) {
    String key = RedisKeyNames.of("gap", lane.topic(), lane.group(), lane.lane());
    return List.of(key, key + ":age", key + ":chains");
  }

  @Override
  public boolean save(Claim claim, List<ChainState> changedChains) {
    return save(claim, changedChains, saveCounter.incrementAndGet());
  }

  /** Saves chains under a save number, and does nothing if a later save came first. */
  boolean save(Claim claim, List<ChainState> changedChains, long saveNumber) {
    List<Object> values = new ArrayList<>(List.of(claim.number(), ownerId, saveNumber));
    for (ChainState chain : changedChains) {
      values.add(hashFieldOfChain(chain.source(), chain.epoch()));
      values.add(ChainStateCodec.write(chain));
      values.add(ChainRetentionPolicy.hasMissingNumbers(chain) ? SORT_SCORE_OF_CHAIN_WITH_GAPS : 0);
    }
    GroupLane lane = claim.lane();
    List<Object> saved =
        redis.runScript("Saving " + lane, SAVE_CHAINS, redisKeysOfLane(lane), values.toArray());
    return (Long) saved.getFirst() != RESULT_CLAIM_LOST;
  }

  @Override
  public Map<Integer, List<ChainState>> read(String topic, String group) {
    String what = "Reading what group " + group + " has completed of " + topic;
    Map<Integer, List<ChainState>> lanes = new HashMap<>();
    for (Object listed : redis.runScript(what, READ_LANES, List.of(lanesKey(topic, group)))) {
      int lane = Integer.parseInt(new String((byte[]) listed, UTF_8));
      GroupLane place = new GroupLane(topic, group, lane);
      List<ChainState> chains =
          decodeChains(redis.runScript(what, READ_CHAINS, redisKeysOfLane(place)));
      if (!chains.isEmpty()) {
        lanes.put(lane, chains);
      }
    }
    return lanes;
  }

  /**
   * The store that records which broker the saved gap state belongs to.
   *
   * @hidden for Bowline's engine
   */
  @Internal
  @Override
  public Optional<PlacementStore> placements() {
    return Optional.of(new RedisBrokerPlacementStore(redis));
  }
}
