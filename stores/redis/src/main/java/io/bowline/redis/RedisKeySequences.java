// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.engine.Names;
import io.bowline.sequence.KeySequences;
import io.bowline.sequence.SequenceKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Assigns sequence numbers to the messages of each key, in Redis: a hash {@code
 * bowline:sequence:{source}:topic} for each topic of a source, with a field for each key.
 * Everything of a source is in one slot of a cluster, so that a batch is numbered by one script, as
 * a whole or not at all. Thread-safe.
 *
 * <p>Redis may forget the latest numbers in a crash or failover, and assign them again. A producer
 * refuses a number that is not higher than the last one it got for the key; other repeated numbers
 * are not noticed. Use a database if that is not enough, see {@code docs/guides/key-sequences.md}.
 */
public final class RedisKeySequences implements KeySequences {
  /**
   * Returns the next number of each key. KEYS: the topics. ARGV: for each number the index of its
   * topic, and the key.
   */
  private static final LuaScript ASSIGN_NUMBERS =
      LuaScript.of(
          """
          local numbers = {}
          for i = 1, #ARGV, 2 do
            local number = redis.call('HINCRBY', KEYS[tonumber(ARGV[i])], ARGV[i + 1], 1)
            numbers[#numbers + 1] = number
          end
          return numbers
          """);

  private final RedisAccess redis;

  private RedisKeySequences(RedisAccess redis) {
    this.redis = redis;
  }

  /** Creates the sequences, without using Redis yet. The caller closes the connection. */
  public static RedisKeySequences in(RedisAccess redis) {
    return new RedisKeySequences(redis);
  }

  /**
   * {@inheritDoc}
   *
   * @param timeout is ignored: the limit is {@link RedisAccess#ANSWER_WITHIN}, 5 s
   * @throws RedisStoreException if Redis fails or does not answer in time; the numbers may be used
   *     up
   */
  @Override
  public List<Long> next(String source, List<SequenceKey> keys, Duration timeout) {
    if (keys.isEmpty()) {
      return List.of();
    }
    String slot = RedisKeyNames.of("sequence", Names.required("source", source));
    Map<String, Integer> topics = new LinkedHashMap<>();
    List<Object> values = new ArrayList<>(2 * keys.size());
    for (SequenceKey key : keys) {
      String topic = slot + ":" + key.topic();
      Integer known = topics.putIfAbsent(topic, topics.size() + 1);
      values.add(known == null ? topics.size() : known);
      values.add(key.key());
    }
    String what = "Assigning numbers to " + keys.size() + " keys of source " + source;
    return redis
        .runScript(what, ASSIGN_NUMBERS, List.copyOf(topics.keySet()), values.toArray())
        .stream()
        .map(LuaValueCodec::toLong)
        .toList();
  }
}
