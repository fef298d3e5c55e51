// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacementCodec;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores placements, the records of which broker a group uses for a topic, as the fields of one
 * hash. Thread-safe.
 */
final class RedisBrokerPlacementStore implements PlacementStore {
  private static final List<String> HASH_KEY = List.of(RedisKeyNames.of("gap-placements", "all"));

  private static final LuaScript READ_ALL = LuaScript.of("return redis.call('HVALS', KEYS[1])");

  /**
   * Returns the placement (the record of a group's broker) in one field of the hash, if there is
   * one. ARGV: field.
   */
  private static final LuaScript READ_ONE =
      LuaScript.of("return {redis.call('HGET', KEYS[1], ARGV[1]) or nil}");

  /**
   * Replaces a placement (the record of a group's broker) if it has the expected value. ARGV:
   * field, expected value or nothing, next value.
   */
  private static final LuaScript COMPARE_AND_SET =
      LuaScript.of(
          """
          if (redis.call('HGET', KEYS[1], ARGV[1]) or '') ~= ARGV[2] then return {0} end
          redis.call('HSET', KEYS[1], ARGV[1], ARGV[3])
          return {1}
          """);

  private final RedisAccess redis;

  RedisBrokerPlacementStore(RedisAccess redis) {
    this.redis = redis;
  }

  @Override
  public List<TopicBrokerPlacement> read(TopicBrokerPlacement.GroupOrOutbox owner) {
    return decodePlacements(readEncoded(owner));
  }

  private List<Object> readEncoded(TopicBrokerPlacement.GroupOrOutbox owner) {
    return redis.runScript(
        "Reading the broker of " + owner, READ_ONE, HASH_KEY, hashFieldOf(owner));
  }

  @Override
  public List<TopicBrokerPlacement> readAll() {
    return decodePlacements(
        redis.runScript("Reading the brokers of all topics", READ_ALL, HASH_KEY));
  }

  /**
   * Replaces the record of a group's broker if it has the expected value. Compares the stored
   * bytes, which may have fields of a later version.
   */
  @Override
  public boolean compareAndSet(@Nullable TopicBrokerPlacement expected, TopicBrokerPlacement next) {
    List<Object> found = readEncoded(next.owner());
    if (!decodePlacements(found).equals(Stream.ofNullable(expected).toList())) {
      return false;
    }
    Object[] values = {
      hashFieldOf(next.owner()),
      found.isEmpty() ? "" : found.get(0),
      TopicBrokerPlacementCodec.write(next)
    };
    return redis
        .runScript("Recording the broker of " + next.owner(), COMPARE_AND_SET, HASH_KEY, values)
        .get(0)
        .equals(1L);
  }

  private static String hashFieldOf(TopicBrokerPlacement.GroupOrOutbox group) {
    return RedisKeyNames.of("group", group.topic().orElseThrow(), group.name());
  }

  private static List<TopicBrokerPlacement> decodePlacements(List<Object> values) {
    return values.stream().map(value -> TopicBrokerPlacementCodec.read((byte[]) value)).toList();
  }
}
