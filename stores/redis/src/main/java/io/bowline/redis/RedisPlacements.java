// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.move.engine.Placement;
import io.bowline.move.engine.PlacementCodec;
import io.bowline.move.engine.PlacementStore;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The placements of groups, as the fields of one hash. Thread-safe. */
final class RedisPlacements implements PlacementStore {
  private static final List<String> HASH = List.of(Keys.of("gap-placements", "all"));

  private static final Script ALL = Script.of("return redis.call('HVALS', KEYS[1])");

  /** Returns the placement in one field of the hash, if there is one. ARGV: field. */
  private static final Script READ =
      Script.of("return {redis.call('HGET', KEYS[1], ARGV[1]) or nil}");

  /**
   * Replaces a placement if it has the expected value. ARGV: field, expected value or nothing, next
   * value.
   */
  private static final Script REPLACE =
      Script.of(
          """
          if (redis.call('HGET', KEYS[1], ARGV[1]) or '') ~= ARGV[2] then return {0} end
          redis.call('HSET', KEYS[1], ARGV[1], ARGV[3])
          return {1}
          """);

  private final RedisAccess redis;

  RedisPlacements(RedisAccess redis) {
    this.redis = redis;
  }

  @Override
  public List<Placement> read(Placement.Owner owner) {
    return decoded(stored(owner));
  }

  private List<Object> stored(Placement.Owner owner) {
    return redis.run("Reading the broker of " + owner, READ, HASH, field(owner));
  }

  @Override
  public List<Placement> all() {
    return decoded(redis.run("Reading the brokers of all topics", ALL, HASH));
  }

  /** Compares the stored bytes, which may have fields of a later version. */
  @Override
  public boolean replace(@Nullable Placement expected, Placement next) {
    List<Object> found = stored(next.owner());
    if (!decoded(found).equals(Stream.ofNullable(expected).toList())) {
      return false;
    }
    Object[] values = {
      field(next.owner()), found.isEmpty() ? "" : found.get(0), PlacementCodec.write(next)
    };
    return redis
        .run("Recording the broker of " + next.owner(), REPLACE, HASH, values)
        .get(0)
        .equals(1L);
  }

  private static String field(Placement.Owner group) {
    return Keys.of("group", group.topic().orElseThrow(), group.name());
  }

  private static List<Placement> decoded(List<Object> values) {
    return values.stream().map(value -> PlacementCodec.read((byte[]) value)).toList();
  }
}
