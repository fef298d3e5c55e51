// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.jdbc.DurableProducer;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/** A durable producer with a temporary file, which closing deletes. */
final class DurableSender implements Closeable {
  private final Path folder = Files.createTempDirectory("durable");
  private final DurableProducer producer;
  private final String topic;

  /**
   * Opens a producer, and waits for its relay if the broker is there.
   *
   * @param address of the broker; empty while an outage is simulated
   */
  DurableSender(String topic, boolean forced, Supplier<Optional<String>> address)
      throws IOException {
    this.topic = topic;
    this.producer =
        DurableProducer.at(folder.resolve("outbox"), topic)
            .forced(forced)
            .open(() -> Patience.connect(address.get().orElseThrow()));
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

  void send(String key) {
    producer.send(Message.to(topic).key(key).body(newBody()));
  }

  void awaitDrained() {
    Patience.until("all are forwarded", () -> producer.pending().rows() == 0);
  }

  long fileBytes() throws IOException {
    return Files.size(file());
  }

  private Path file() {
    return folder.resolve("outbox.mv.db");
  }

  @Override
  public void close() throws IOException {
    producer.close();
    Files.delete(file());
    Files.delete(folder);
  }
}
