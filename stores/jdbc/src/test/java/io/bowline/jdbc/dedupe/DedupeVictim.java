// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.dedupe;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.message.Message;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/** A process that writes its effect to a file, and then waits to be killed: never done. */
final class DedupeVictim {
  private DedupeVictim() {}

  static Process start(String database, String id, Path book) throws IOException {
    return new ProcessBuilder(
            JavaCommand.of(DedupeVictim.class, database, id, book.toString())
                .maxHeap("192m")
                .toList())
        .redirectErrorStream(true)
        .redirectOutput(book.resolveSibling("log").toFile())
        .start();
  }

  public static void main(String[] arguments) throws Exception {
    JdbcDedupeStore store = JdbcDedupeStore.in(new UrlDataSource(arguments[0]));
    Path book = Path.of(arguments[2]);
    CountDownLatch never = new CountDownLatch(1);
    try (Bowline bowline = Bowline.connect("memory://victim")) {
      bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
      Message message = Message.to("orders").id(arguments[1]).text("pay");
      var receipt = bowline.producer("shop").open().send(message).join();
      var consumer =
          bowline
              .consumer("orders", "billing")
              .dedupe(store.lease(Duration.ofSeconds(2)))
              .start(received -> {
                Files.writeString(book, received.text());
                never.await();
              });
      never.await();
      consumer.close();
      throw new IllegalStateException("never killed: " + receipt);
    }
  }
}
