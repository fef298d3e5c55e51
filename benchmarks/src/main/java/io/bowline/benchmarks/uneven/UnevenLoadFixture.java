// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.uneven;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** A broker with topics of 16 lanes, and the consumers under test. */
interface UnevenLoadFixture extends AutoCloseable {
  /** The number of concurrent handlers of Bowline and of the Parallel Consumer. */
  int HANDLERS = 64;

  /** The name of the consumer to which the others are compared. */
  String PLAIN_CONSUMER_LABEL = "a plain consumer thread per lane";

  /** The name and version of the broker. */
  String title();

  /** The connection through which the scenarios send their messages. */
  Bowline bowline();

  /** The consumers, the plain one first. */
  List<NamedConsumer> consumersUnderTest();

  /**
   * A topic whose group has these messages to read, and no others.
   *
   * @param willSendMore whether the measurement will send more to it
   */
  TopicWithGroup prepareBacklog(BenchmarkTraffic backlog, boolean willSendMore) throws Exception;

  @Override
  void close();

  /** A topic and a group. */
  record TopicWithGroup(String topic, String group) {}

  /** A named consumer. */
  record NamedConsumer(String name, Opener opener) {}

  /** Starts a consumer. */
  @FunctionalInterface
  interface Opener {
    AutoCloseable open(TopicWithGroup source, Consumer<byte[]> handler) throws Exception;
  }

  /** Bowline with its default settings, except the concurrency. */
  static NamedConsumer bowlineAt(String address) {
    return new NamedConsumer(
        "Bowline, 64 handlers",
        (source, handler) -> {
          Bowline bowline = Patience.connect(address);
          ReliableConsumer consumer =
              bowline
                  .consumer(source.topic(), source.group())
                  .concurrency(HANDLERS)
                  .start(message -> handler.accept(message.body()));
          return () -> {
            consumer.close(Patience.limit());
            bowline.close();
          };
        });
  }

  /**
   * Retries the handler on the calling thread until it succeeds, which is how a plain consumer
   * keeps the order.
   */
  static void handleWithRetries(Consumer<byte[]> handler, byte[] body) {
    while (true) {
      try {
        handler.accept(body);
        return;
      } catch (IllegalStateException failed) {
        LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
      }
    }
  }
}
