// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** What a pattern reads of the dead letters of a group that the service does not know. */
final class PatternAndDeadLettersTest {
  private static final String LETTERS = "orders.failed";

  static class Archive extends Billing.Noting {
    @BowlineListener(topicPattern = "${pattern}", group = "archive")
    void archive(Received message) {
      seen().add(message.topic());
    }
  }

  private final Billing billing =
      new Billing(Archive.class)
          .with(
              "bowline.topics[1].name=" + LETTERS,
              "bowline.topics[1].groups=archive",
              "bowline.topics[2].name=orders.corrected");

  /** Lets an order become a dead letter, and waits until the archive has finished that. */
  private void afterOneLetter(String pattern, Consumer<Bowline> test) {
    billing
        .with("pattern=" + pattern)
        .run(context -> {
          Bowline broker = context.getBean(Bowline.class);
          broker
              .admin()
              .ensure(TopicSpec.of(Billing.TOPIC).groups("shipping").deadLetters(LETTERS));
          ReliableConsumer shipping =
              broker
                  .consumer(Billing.TOPIC, "shipping")
                  .deadLetters(LETTERS)
                  .start(_ -> {
                    throw new Unprocessable("planned");
                  });
          billing.send(Billing.order("1"));
          Patience.until(
              "the archive has finished the letter",
              () ->
                  !billing.broker.stored(LETTERS).isEmpty()
                      && billing.broker.unaccepted(LETTERS, "archive") == 0);
          shipping.close();
          test.accept(broker);
        });
  }

  @Test
  void aLetterIsLeftOutIfThePatternReadsItsOriginal() {
    afterOneLetter(
        "orders.*",
        _ -> {
          Patience.until("the order is read", () -> billing.seen().contains(Billing.TOPIC));
          assertThat(billing.seen()).containsExactly(Billing.TOPIC);
        });
  }

  @Test
  void aPatternForDeadLetterTopicsGetsTheLetters() {
    afterOneLetter(".*[.]failed", _ -> assertThat(billing.seen()).containsExactly(LETTERS));
  }

  @Test
  void anApplicationsCopyOfALetterIsHandled() {
    afterOneLetter(
        "orders.*",
        broker -> {
          ReliableConsumer correcting =
              broker
                  .consumer(LETTERS, "correcting")
                  .start(letter -> billing.send(Message.copyOf(letter, "orders.corrected")));
          Patience.until("the copy is read", () -> billing.seen().contains("orders.corrected"));
          correcting.close();
        });
  }
}
