// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.Bowline;
import io.bowline.benchmarks.consume.ConsumeBenchmarkFixture.Comparison;
import io.bowline.benchmarks.harness.BenchmarkMessages;
import io.bowline.message.Message;
import java.time.Duration;
import java.util.Random;

/**
 * The messages with which a topic is filled for one measurement. Bowline sends them, so that all
 * readers get the same bytes, including its stamps.
 *
 * @param messageCount the number of messages
 * @param bodyBytes bytes of a body
 * @param keyCount the number of keys
 */
record PreloadedMessages(long messageCount, int bodyBytes, int keyCount) {
  private static final long MAX_TOTAL_BYTES = 1L << 30;

  /** Chooses the messages for one measurement, with a limit on their total bytes. */
  static PreloadedMessages of(Comparison comparison, int bodyBytes, Duration measurementDuration) {
    long wanted =
        Math.max(
            100, comparison.messagesPerMeasuredSecond() * measurementDuration.toMillis() / 1000);
    return new PreloadedMessages(
        Math.min(wanted, MAX_TOTAL_BYTES / bodyBytes), bodyBytes, comparison.keyCount());
  }

  void sendToTopic(Bowline bowline, String topic) {
    byte[] body = BenchmarkMessages.body(bodyBytes);
    Random random = new Random(42);
    BenchmarkMessages.sendAll(
        bowline.producer("benchmark").window(10_000, 16L << 20),
        messageCount,
        _ -> Message.to(topic).key("key-" + random.nextInt(keyCount)).body(body));
  }
}
