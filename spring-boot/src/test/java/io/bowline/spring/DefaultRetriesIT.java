// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;

/** Which listeners wait out an outage on a real broker. */
final class DefaultRetriesIT {
  private final String topic = "outage-" + UUID.randomUUID().toString().substring(0, 8);

  /** Its partner answers the first calls with an error, which are more than the attempts. */
  static class Billing {
    final AtomicInteger calls = new AtomicInteger();
    final List<String> billed = new CopyOnWriteArrayList<>();

    @BowlineListener(
        topic = "${outage.topic}",
        group = "${outage.topic}-g",
        deadLetters = "${outage.topic}.dead")
    void bill(Received order) {
      if (calls.incrementAndGet() <= Retry.DEFAULT_ATTEMPTS + 2) {
        throw new IllegalStateException("503");
      }
      billed.add(order.text());
    }
  }

  private Shop shopOnKafka() {
    return new Shop(false)
        .with(Billing.class)
        .property("bowline.address", Servers.kafka().address())
        .property("bowline.connect-timeout", Patience.connect().toSeconds() + "s")
        .property("outage.topic", topic)
        .property("bowline.topics[0].name", topic)
        .property("bowline.topics[0].lanes", "1")
        .property("bowline.topics[0].groups", topic + "-g")
        .property("bowline.topics[0].dead-letters", topic + ".dead")
        .property("bowline.listener.retry.backoff", "1ms");
  }

  private void placeAndCancel(ApplicationContext context) {
    for (String text : List.of("placed", "cancelled")) {
      context.getBean(BowlineSender.class).send(Message.to(topic).key("anna").text(text)).join();
    }
  }

  private List<String> billedUpToTheCancellation(Shop shop) {
    List<String> billed = new CopyOnWriteArrayList<>();
    shop.run(context -> {
      placeAndCancel(context);
      Billing billing = context.getBean(Billing.class);
      Patience.until("the cancellation is billed", () -> billing.billed.contains("cancelled"));
      billed.addAll(billing.billed);
    });
    return billed;
  }

  @Test
  void aListenerThatSetsOnlyItsBackOffWaits() {
    assertEquals(List.of("placed", "cancelled"), billedUpToTheCancellation(shopOnKafka()));
  }

  @Test
  void setAttemptsAreObeyed() {
    Shop shop = shopOnKafka().property("bowline.listener.retry.attempts", "5");
    assertEquals(List.of("cancelled"), billedUpToTheCancellation(shop));
  }

  @Test
  void aTestWithTheTesterDoesNotWait() {
    assertEquals(
        List.of("cancelled"), billedUpToTheCancellation(shopOnKafka().with(BowlineTester.class)));
  }
}
