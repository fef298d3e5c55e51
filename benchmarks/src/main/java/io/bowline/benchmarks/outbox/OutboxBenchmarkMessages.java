// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.benchmarks.harness.BenchmarkMessages;
import io.bowline.message.Message;

/** The messages of all outbox benchmarks: 1 KiB of random bytes under 10,000 keys. */
final class OutboxBenchmarkMessages {
  static final int KEY_COUNT = 10_000;
  static final int BODY_BYTES = 1_024;
  private static final byte[] BODY = BenchmarkMessages.body(BODY_BYTES);

  private OutboxBenchmarkMessages() {}

  /** The key of a message; consecutive messages have distant keys. */
  static String key(long number) {
    return key(number, KEY_COUNT);
  }

  static String key(long number, int keyCount) {
    return "user-" + Math.floorMod(number * 7919, keyCount);
  }

  static byte[] body() {
    return BODY.clone();
  }

  static Message message(String topic, long number) {
    return Message.to(topic).key(key(number)).body(BODY);
  }
}
