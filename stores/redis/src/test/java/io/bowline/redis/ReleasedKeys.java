// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.testkit.servers.Servers;
import io.lettuce.core.KeyScanArgs;
import io.lettuce.core.RedisClient;
import io.lettuce.core.ScanIterator;
import io.lettuce.core.ScoredValue;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.sync.RedisCommands;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Keys as released versions left them: the commands in {@code released/}, whose README says how
 * they are made. {@link ReleasedKeysWriter} says what they hold.
 */
final class ReleasedKeys implements AutoCloseable {
  /** The format of commit 8379868. */
  static final int FIRST = 1;

  /** The format of the newest released commit. */
  static final int NEWEST = 5;

  /** The first format with placements. */
  static final int WITH_PLACEMENTS = 4;

  /** Stands in the commands for each time that a clock gave. */
  static final Instant STORED_AT = Instant.parse("2026-12-18T00:00:00Z");

  /** Stands for the last number of a counter, which begins with the microseconds since 2020. */
  static final long LAST_ID = micros2020(STORED_AT.toEpochMilli());

  /** How long the leases are that are still held when a test opens the keys. */
  static final Duration FOREVER = Duration.ofDays(36_500);

  /** Stands in the commands for each random token. */
  static final String TOKEN = "00000000-0000-4000-8000-000000000000";

  /** Stands in the commands for what the running process of Redis calls itself. */
  private static final String RUN = "RUN_ID";

  /** The one key that holds the state of other tests too. */
  private static final String PLACEMENTS = "bowline:gap-placements:{all}";

  private static final long HOUR = Duration.ofHours(1).toMillis();
  private static final long MINUTE = Duration.ofMinutes(1).toMillis();
  private static final Pattern UUID = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-.{12}");
  private static final Pattern TIME = Pattern.compile("\\b\\d{13,16}\\b");
  private static final Pattern WORD = Pattern.compile("\"([^\"]*)\"|\\S+");
  private static final Pattern ESCAPED = Pattern.compile("\\\\x(..)");
  private static final LuaScript COMMAND = LuaScript.of("redis.call(unpack(ARGV)) return {}");

  private final RedisClient client = RedisClient.create(Servers.redis().address());
  private final StatefulRedisConnection<String, byte[]> connection =
      client.connect(RedisAccess.CODEC);
  private final RedisCommands<String, byte[]> redis = connection.sync();
  private final String run = redis.info("server").replaceAll("(?s).*run_id:(\\w+).*", "$1");
  private final long now = System.currentTimeMillis();

  static IntStream versions() {
    return IntStream.rangeClosed(FIRST, NEWEST);
  }

  static String file(int version) {
    return "keys-" + version + ".redis";
  }

  /** The token of a dedupe claim that is still held; since format 2 it includes the lease. */
  static String claimToken(int version) {
    String prefix = version >= 3 ? "v2-" : "";
    return version == FIRST ? TOKEN : prefix + TOKEN + "/" + FOREVER.toMillis();
  }

  private static long micros2020(long millis) {
    return (millis - Instant.parse("2020-01-01T00:00:00Z").toEpochMilli()) * 1_000;
  }

  private List<String> keys() {
    String ours = "bowline:*" + ReleasedKeysWriter.NAME + "*";
    List<String> keys = new ArrayList<>();
    ScanIterator.scan(redis, KeyScanArgs.Builder.matches(ours).limit(1_000))
        .forEachRemaining(keys::add);
    return List.copyOf(new TreeSet<>(keys));
  }

  private List<String> placements() {
    return redis.hkeys(PLACEMENTS).stream()
        .filter(field -> field.contains(ReleasedKeysWriter.NAME))
        .sorted()
        .toList();
  }

  void delete() {
    keys().forEach(redis::del);
    placements().forEach(field -> redis.hdel(PLACEMENTS, field));
  }

  /** Puts the keys of a format version in place of those that are there. */
  void restore(RedisAccess access, int version) throws IOException {
    delete();
    String name = "released/" + file(version);
    try (InputStream in = ReleasedKeys.class.getClassLoader().getResourceAsStream(name)) {
      String text = new String(Objects.requireNonNull(in, name).readAllBytes(), UTF_8);
      for (String line : text.replace(RUN, run).lines().toList()) {
        byte[][] words =
            WORD.matcher(line).results().map(ReleasedKeys::bytes).toArray(byte[][]::new);
        access.runScript(line, COMMAND, List.of(new String(words[1], UTF_8)), (Object[]) words);
      }
    }
  }

  private static byte[] bytes(MatchResult word) {
    String text = word.group(1) == null ? word.group() : word.group(1);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    Matcher escaped = ESCAPED.matcher(text);
    int at = 0;
    while (escaped.find()) {
      bytes.writeBytes(text.substring(at, escaped.start()).getBytes(UTF_8));
      bytes.write(Integer.parseInt(escaped.group(1), 16));
      at = escaped.end();
    }
    bytes.writeBytes(text.substring(at).getBytes(UTF_8));
    return bytes.toByteArray();
  }

  /** The keys that are there as commands, which {@code redis-cli} takes as well. */
  String commands() {
    StringBuilder commands = new StringBuilder();
    for (String key : keys()) {
      commands.append(command(key)).append('\n');
      long left = redis.pttl(key);
      if (left > 0) {
        long minutes = (left + MINUTE - 1) / MINUTE * MINUTE;
        commands.append("PEXPIRE %s %d\n".formatted(word(key.getBytes(UTF_8)), minutes));
      }
    }
    for (String field : placements()) {
      String value = word(redis.hget(PLACEMENTS, field));
      commands.append("HSET \"%s\" \"%s\" %s\n".formatted(PLACEMENTS, field, value));
    }
    return commands.toString();
  }

  private String command(String key) {
    List<byte[]> words = new ArrayList<>(List.of(key.getBytes(UTF_8)));
    String name =
        switch (redis.type(key)) {
          case "string" -> {
            words.add(redis.get(key));
            yield "SET";
          }
          case "hash" -> {
            for (Map.Entry<String, byte[]> field : new TreeMap<>(redis.hgetall(key)).entrySet()) {
              words.add(field.getKey().getBytes(UTF_8));
              words.add(field.getValue());
            }
            yield "HSET";
          }
          case "set" -> {
            words.addAll(redis.smembers(key));
            yield "SADD";
          }
          case "zset" -> {
            for (ScoredValue<byte[]> member : redis.zrangeWithScores(key, 0, -1)) {
              words.add(Long.toString((long) member.getScore()).getBytes(UTF_8));
              words.add(member.getValue());
            }
            yield "ZADD";
          }
          default -> throw new IllegalStateException("No command is known that stores " + key);
        };
    return name + " " + String.join(" ", words.stream().map(this::word).toList());
  }

  private String word(byte[] bytes) {
    StringBuilder word = new StringBuilder("\"");
    for (byte each : bytes) {
      boolean plain = each >= ' ' && each <= '~' && each != '"' && each != '\\';
      word.append(plain ? Character.toString(each) : "\\x%02x".formatted(each));
    }
    String settled = UUID.matcher(word.append('"')).replaceAll(TOKEN).replace(run, RUN);
    return TIME.matcher(settled).replaceAll(time -> settled(Long.parseLong(time.group())));
  }

  /**
   * A time in one of the units that stores use, or the end of a lease for ever; else the number.
   */
  private String settled(long number) {
    long stored = STORED_AT.toEpochMilli();
    long forever = FOREVER.toMillis();
    long settled = number;
    if (Math.abs(number - now) < HOUR) {
      settled = stored;
    } else if (Math.abs(number - now - forever) < HOUR) {
      settled = stored + forever;
    } else if (Math.abs(number / 1_000 - now) < HOUR) {
      settled = stored * 1_000;
    } else if (Math.abs(number - micros2020(now)) < HOUR * 1_000) {
      settled = LAST_ID;
    }
    return Long.toString(settled);
  }

  @Override
  public void close() {
    connection.close();
    client.shutdown();
  }
}
