// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.net.ConnectException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A message waits out an outage under the default retries, while it holds its queue. */
@Tag("long")
final class RocketDefaultRetriesIT {
  /** Their back-offs take about 25 s, which outlasts two leases. */
  private static final int FAILING_CALLS = 8;

  @Test
  void aWaitBeyondItsLeaseUsesNoRetryOfTheBroker() {
    String name = "outage-" + UUID.randomUUID().toString().substring(0, 8);
    TopicSpec topic = TopicSpec.of(name).lanes(1).groups(name).deadLetters(name + "-dead");
    List<Integer> attempts = new CopyOnWriteArrayList<>();
    List<String> handled = new CopyOnWriteArrayList<>();
    try (Bowline bowline = Patience.connect(Servers.rocketmq().address() + "&invisible=10s")) {
      bowline.admin().ensure(topic);
      ReliableProducer producer = bowline.producer("shop").open();
      for (String text : List.of("placed", "cancelled")) {
        producer.send(Message.to(name).key("anna").text(text)).join();
      }
      ReliableConsumer consumer =
          bowline
              .consumer(topic, name)
              .start(order -> {
                if (attempts.size() < FAILING_CALLS) {
                  attempts.add(order.attempt());
                  throw new ConnectException("on purpose");
                }
                handled.add(order.text() + " " + order.attempt());
              });
      Patience.until("both are handled", () -> handled.size() >= 2, consumer::health);
    }

    // A delivery by the broker would raise these numbers.
    assertEquals(IntStream.rangeClosed(1, FAILING_CALLS).boxed().toList(), attempts);
    assertEquals(List.of("placed " + (FAILING_CALLS + 1), "cancelled 1"), handled);
  }
}
