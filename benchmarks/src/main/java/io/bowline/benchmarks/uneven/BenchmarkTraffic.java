// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.Bowline;
import io.bowline.benchmarks.harness.BenchmarkMessages;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * The message keys of one measurement, in the order in which they are sent. A body says what a
 * handler must know: which kind of key it has, and its number.
 *
 * @param name equal for equal keys
 * @param bodyBytes bytes of a body
 */
record BenchmarkTraffic(String name, List<String> keys, int bodyBytes) {
  static final int LANES = 16;

  static final String FAILING_KEY = "failing";
  private static final int FAILING_LANE = Lanes.of(FAILING_KEY, LANES);
  private static final int KEY_COUNT = 10_000;
  private static final int CONSECUTIVE_MESSAGES_PER_KEY = 250;

  /** Whether a message has the failing key, shares that key's lane, or is in another lane. */
  enum KeyKind {
    FAILING,
    SAME_LANE,
    OTHER_LANE;

    private static final List<KeyKind> ALL = List.of(values());

    static KeyKind of(String key) {
      if (key.equals(BenchmarkTraffic.FAILING_KEY)) {
        return FAILING;
      }
      return Lanes.of(key, LANES) == FAILING_LANE ? SAME_LANE : OTHER_LANE;
    }

    static KeyKind of(byte[] body) {
      return ALL.get(body[0]);
    }
  }

  /** Each key has 250 messages in a row. */
  static BenchmarkTraffic groupedByKey(int messages, int bodyBytes) {
    List<String> keys =
        IntStream.range(0, messages)
            .mapToObj(i -> "key-" + i / CONSECUTIVE_MESSAGES_PER_KEY)
            .toList();
    return new BenchmarkTraffic("runs", keys.stream().map(String::intern).toList(), bodyBytes);
  }

  /**
   * Creates traffic with 10,000 Zipf-distributed keys: the hottest gets a tenth of all messages,
   * and the n-th gets 1/n as many.
   */
  static BenchmarkTraffic zipf(int messages, int bodyBytes) {
    double[] upTo = IntStream.rangeClosed(1, KEY_COUNT).mapToDouble(rank -> 1.0 / rank).toArray();
    Arrays.parallelPrefix(upTo, Double::sum);
    List<String> keys =
        new Random(42)
            .doubles(messages, 0, upTo[KEY_COUNT - 1])
            .mapToObj(point -> "key-" + Math.abs(Arrays.binarySearch(upTo, point) + 1))
            .toList();
    return new BenchmarkTraffic("zipf", keys, bodyBytes);
  }

  /** Evenly spread keys; with {@code failing}, every tenth message has the failing key instead. */
  static BenchmarkTraffic evenlySpread(int messages, int bodyBytes, boolean failing) {
    Random random = new Random(42);
    List<String> keys =
        IntStream.range(0, messages)
            .mapToObj(
                i -> i % 10 == 0 ? FAILING_KEY : ("key-" + random.nextInt(KEY_COUNT)).intern())
            .filter(key -> failing || !key.equals(FAILING_KEY))
            .toList();
    return new BenchmarkTraffic(failing ? "failing" : "even", keys, bodyBytes);
  }

  /**
   * Creates traffic with this many messages of the failing key. Every tenth is followed by a
   * message of another key in the same lane.
   */
  static BenchmarkTraffic failingLane(int messages, int bodyBytes) {
    List<String> neighbours =
        IntStream.range(0, KEY_COUNT)
            .mapToObj(i -> "key-" + i)
            .filter(key -> KeyKind.of(key) == KeyKind.SAME_LANE)
            .toList();
    List<String> keys =
        IntStream.range(0, messages + messages / 10)
            .mapToObj(i -> i % 11 == 10 ? neighbours.get(i / 11 % neighbours.size()) : FAILING_KEY)
            .toList();
    return new BenchmarkTraffic("failing-lane", keys, bodyBytes);
  }

  /** Returns this traffic, preceded by the given number of messages of the failing key. */
  BenchmarkTraffic withFailingMessagesFirst(int messages) {
    List<String> all =
        IntStream.range(-messages, keys.size())
            .mapToObj(i -> i < 0 ? FAILING_KEY : keys.get(i))
            .toList();
    return new BenchmarkTraffic(name + "-behind-" + messages, all, bodyBytes);
  }

  /** The number of a message within its traffic. */
  static int readMessageNumber(byte[] body) {
    return ByteBuffer.wrap(body).getInt(1);
  }

  Message message(String topic, int number) {
    String key = keys.get(number);
    byte[] body = new byte[bodyBytes];
    ByteBuffer.wrap(body).put((byte) KeyKind.ALL.indexOf(KeyKind.of(key))).putInt(number);
    return Message.to(topic).key(key).body(body);
  }

  /** Sends everything as fast as it goes. */
  void sendToTopic(Bowline bowline, String topic) {
    BenchmarkMessages.sendAll(
        bowline.producer("backlog"), keys.size(), number -> message(topic, (int) number));
  }
}
