// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.harness;

import io.bowline.message.Message;
import io.bowline.producer.Order;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import java.util.Random;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongFunction;

/** The messages that benchmarks send. */
public final class BenchmarkMessages {
  private BenchmarkMessages() {}

  /** A body that does not compress, the same in each run. */
  public static byte[] body(int size) {
    byte[] body = new byte[size];
    new Random(7).nextBytes(body);
    return body;
  }

  /**
   * Sends the messages with the numbers from 0 as fast as possible.
   *
   * @throws IllegalStateException unless all are confirmed
   */
  public static void sendAll(ProducerBuilder sender, long count, LongFunction<Message> messages) {
    LongAdder failed = new LongAdder();
    try (ReliableProducer producer = sender.order(Order.PIPELINED).open()) {
      for (long i = 0; i < count; i++) {
        var _ =
            producer
                .send(messages.apply(i))
                .whenComplete((_, failure) -> failed.add(failure == null ? 0 : 1));
      }
      if (!producer.flush(Patience.limit()).isEmpty() || failed.sum() > 0) {
        throw new IllegalStateException(failed.sum() + " of " + count + " sends failed");
      }
    }
  }
}
