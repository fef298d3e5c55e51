// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.Bowline;
import io.bowline.benchmarks.consume.ReadFixture.Discipline;
import io.bowline.benchmarks.harness.Messages;
import io.bowline.message.Message;
import java.time.Duration;
import java.util.Random;

/**
 * The messages of a turn. Bowline sends them, so that all readers get the same bytes, including its
 * stamps.
 *
 * @param messages the number of messages
 * @param size bytes of a body
 * @param keys the number of keys
 */
record Fill(long messages, int size, int keys) {
  private static final long MAX_BYTES = 1L << 30;

  /** The messages for one turn, limited by their bytes. */
  static Fill of(Discipline discipline, int size, Duration turn) {
    long wanted = Math.max(100, discipline.perSecond() * turn.toMillis() / 1000);
    return new Fill(Math.min(wanted, MAX_BYTES / size), size, discipline.keys());
  }

  void into(Bowline bowline, String topic) {
    byte[] body = Messages.body(size);
    Random random = new Random(42);
    Messages.sendAll(
        bowline.producer("benchmark").window(10_000, 16L << 20),
        messages,
        number -> Message.to(topic).key("key-" + random.nextInt(keys)).body(body));
  }
}
