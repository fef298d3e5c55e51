// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.letters;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.bowline.Bowline;
import io.bowline.cli.Main;
import io.bowline.cli.Shell;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Without {@code management}, a list on RabbitMQ writes the letters back while it prints them. */
final class StoppedListIT {
  /** More lines than a pipe holds, so that the list cannot end before it is stopped. */
  private static final int LETTERS = 1_000;

  private final String dead = "stopped-" + UUID.randomUUID();
  private final String address = Servers.rabbitmq().address().split("[?]", -1)[0];

  @Test
  void aListThatIsStoppedLeavesEachLetterOnce() throws IOException, InterruptedException {
    try (Bowline bowline = Patience.connect(address)) {
      storeLetters(bowline);
      String[] arguments =
          Shell.patient("dead-letters", "list", address, dead, "billing", "--json", "--limit=9999");
      Process list =
          new ProcessBuilder(JavaCommand.of(Main.class, arguments).toList())
              .redirectError(Redirect.DISCARD)
              .start();
      try (BufferedReader output = list.inputReader()) {
        for (int line = 0; line < LETTERS / 2; line++) {
          assertNotNull(output.readLine());
        }
        list.toHandle().destroy(); // as Ctrl-C, and leaves the pipe open
        output.transferTo(Writer.nullWriter());
      } finally {
        list.destroyForcibly().waitFor();
      }

      assertEquals(LETTERS, bowline.replay(dead, "billing").summary(Patience.limit()).letters());
    }
  }

  private void storeLetters(Bowline bowline) {
    bowline.admin().ensure(TopicSpec.of(dead).lanes(1).groups("billing.replay"));
    Message letter =
        Message.to(dead)
            .header(DeadLetterHeaders.GROUP, "billing")
            .header(DeadLetterHeaders.REASON, "no price ".repeat(50));
    try (ReliableProducer producer = bowline.producer("shop").open()) {
      IntStream.range(0, LETTERS)
          .mapToObj(number -> producer.send(letter.key("key-" + number)))
          .toList()
          .forEach(CompletableFuture::join);
    }
    Patience.until(
        "all are counted",
        () -> bowline.admin().backlog(dead, "billing.replay").messages() == LETTERS);
  }
}
