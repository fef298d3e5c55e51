// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.move.engine.GroupPause;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacementCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores placements, the records of which broker a group uses for a topic, as the fields of one
 * hash, and the pauses of groups in another of the same slot. Thread-safe.
 */
final class RedisBrokerPlacementStore implements PlacementStore {
  private static final List<String> HASH_KEY = List.of(RedisKeyNames.of("gap-placements", "all"));
  private static final List<String> PAUSES_KEY = List.of(RedisKeyNames.of("gap-pauses", "all"));

  /**
   * Returns a placement and a pause, or empty texts. KEYS: both hashes. ARGV: the field of each.
   */
  private static final LuaScript READ_PLACEMENT_AND_PAUSE =
      LuaScript.of(
          "return {redis.call('HGET', KEYS[1], ARGV[1]) or '', redis.call('HGET', KEYS[2], ARGV[2])"
              + " or ''}");

  private static final LuaScript READ_ALL = LuaScript.of("return redis.call('HVALS', KEYS[1])");

  /**
   * Returns the placement (the record of a group's broker) in one field of the hash, if there is
   * one. ARGV: field.
   */
  private static final LuaScript READ_ONE =
      LuaScript.of("return {redis.call('HGET', KEYS[1], ARGV[1]) or nil}");

  /**
   * Replaces a field if it has the expected value. ARGV: field, expected value or nothing, next
   * value or nothing.
   */
  private static final LuaScript COMPARE_AND_SET =
      LuaScript.of(
          """
          if (redis.call('HGET', KEYS[1], ARGV[1]) or '') ~= ARGV[2] then return {0} end
          if ARGV[3] == '' then redis.call('HDEL', KEYS[1], ARGV[1])
          else redis.call('HSET', KEYS[1], ARGV[1], ARGV[3]) end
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
      found.isEmpty() ? "" : found.getFirst(),
      TopicBrokerPlacementCodec.write(next)
    };
    return redis
        .runScript("Recording the broker of " + next.owner(), COMPARE_AND_SET, HASH_KEY, values)
        .getFirst()
        .equals(1L);
  }

  @Override
  public GroupRecords readGroups(List<TopicBrokerPlacement.GroupOrOutbox> groups) {
    List<Object> placements = new ArrayList<>();
    List<Object> pauses = new ArrayList<>();
    for (TopicBrokerPlacement.GroupOrOutbox group : groups) {
      List<Object> found =
          redis.runScript(
              "Reading the broker of " + group,
              READ_PLACEMENT_AND_PAUSE,
              List.of(HASH_KEY.getFirst(), PAUSES_KEY.getFirst()),
              hashFieldOf(group),
              group.name());
      placements.add(found.get(0));
      pauses.add(found.get(1));
    }
    placements.removeIf(value -> ((byte[]) value).length == 0);
    pauses.removeIf(value -> ((byte[]) value).length == 0);
    return new GroupRecords(decodePlacements(placements), decodePauses(pauses));
  }

  @Override
  public List<GroupPause> readAllPauses() {
    return decodePauses(redis.runScript("Reading the pauses of groups", READ_ALL, PAUSES_KEY));
  }

  @Override
  public boolean compareAndSetPause(
      String group, @Nullable GroupPause expected, @Nullable GroupPause next) {
    String description = "Changing the pause of group " + group;
    List<Object> found = redis.runScript(description, READ_ONE, PAUSES_KEY, group);
    if (!decodePauses(found).equals(Stream.ofNullable(expected).toList())) {
      return false;
    }
    Object[] values = {
      group,
      found.isEmpty() ? "" : found.getFirst(),
      next == null ? "" : TopicBrokerPlacementCodec.write(next)
    };
    return redis.runScript(description, COMPARE_AND_SET, PAUSES_KEY, values).getFirst().equals(1L);
  }

  private static List<GroupPause> decodePauses(List<Object> values) {
    return values.stream()
        .map(value -> TopicBrokerPlacementCodec.readPause((byte[]) value))
        .toList();
  }

  private static String hashFieldOf(TopicBrokerPlacement.GroupOrOutbox group) {
    return RedisKeyNames.of("group", group.topic().orElseThrow(), group.name());
  }

  private static List<TopicBrokerPlacement> decodePlacements(List<Object> values) {
    return values.stream().map(value -> TopicBrokerPlacementCodec.read((byte[]) value)).toList();
  }
}
