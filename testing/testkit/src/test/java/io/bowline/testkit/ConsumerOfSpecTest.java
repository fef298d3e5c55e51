// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Message;
import io.bowline.transport.TopicSpec;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A consumer that takes its topic and its dead letters from a spec. */
final class ConsumerOfSpecTest {
  private static final TopicSpec ORDERS =
      TopicSpec.of("orders").groups("billing").deadLetters("dead");

  @Test
  void deadLettersGoToTheTopicOfTheSpec() {
    try (Bowline bowline = Bowline.connect("memory://dead-letters-of-spec")) {
      bowline.admin().ensure(ORDERS);
      CompletableFuture<String> letter = new CompletableFuture<>();
      bowline.consumer("dead", "billing.replay").start(message -> letter.complete(message.text()));
      bowline
          .consumer(ORDERS, "billing")
          .parkKey() // refused without dead letters
          .start(_ -> {
            throw new Unprocessable("no such user");
          });

      bowline.producer("shop").open().send(Message.to("orders").text("100")).join();

      assertEquals("100", letter.join());
    }
  }

  @Test
  void aGroupThatTheSpecLacksIsRefused() {
    try (Bowline bowline = Bowline.connect("memory://group-of-spec")) {
      Exception refusal =
          assertThrows(IllegalArgumentException.class, () -> bowline.consumer(ORDERS, "biling"));
      assertTrue(refusal.toString().contains("[billing], but not biling"), refusal::toString);
    }
  }
}
