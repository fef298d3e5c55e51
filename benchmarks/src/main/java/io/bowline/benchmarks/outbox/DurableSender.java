// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.jdbc.DurableProducer;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import java.io.Closeable;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A durable producer behind interfaces of the JDK, so that one of another release can be used from
 * its own class loader.
 */
public final class DurableSender implements Consumer<String>, LongSupplier, Closeable {
  private final DurableProducer producer;
  private final String topic;

  /**
   * Opens a producer, and waits for its relay if the broker is there.
   *
   * @param address of the broker; empty while an outage is simulated
   */
  public DurableSender(
      Path path, String topic, boolean forced, Supplier<Optional<String>> address) {
    this.topic = topic;
    this.producer =
        DurableProducer.at(path, topic)
            .forced(forced)
            .open(
                () -> {
                  // Transports and Kafka's serializers are looked up there.
                  Thread.currentThread().setContextClassLoader(getClass().getClassLoader());
                  return Patience.connect(address.get().orElseThrow());
                });
    Patience.until(
        "it has its lanes",
        () ->
            address.get().isEmpty()
                || producer.relay().filter(relay -> relay.lanes() > 0).isPresent());
  }

  /** Returns 200 new random bytes, since H2 would compress equal bodies. */
  static byte[] newBody() {
    byte[] body = new byte[200];
    ThreadLocalRandom.current().nextBytes(body);
    return body;
  }

  /** Sends a message with this key. */
  @Override
  public void accept(String key) {
    producer.send(Message.to(topic).key(key).body(newBody()));
  }

  /** Counts the waiting messages. */
  @Override
  public long getAsLong() {
    return producer.pending().rows();
  }

  @Override
  public void close() {
    producer.close();
  }
}
