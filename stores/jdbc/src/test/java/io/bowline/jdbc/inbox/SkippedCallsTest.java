// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A message that never reaches the handler says nothing about the handler's dependencies. */
final class SkippedCallsTest {
  private static final Duration HOUR = Duration.ofHours(1);

  @ParameterizedTest
  @ValueSource(strings = {"filtered", "duplicate"})
  void theCircuitOpensAlthoughSkippedMessagesLieBetweenTheFailures(String skipped) {
    DataSource database = TestDatabases.h2();
    JdbcSchema.of(database).create();
    AtomicInteger failures = new AtomicInteger();
    try (JdbcInbox inbox = JdbcInbox.in(database, "billing").purgeByHand().open();
        Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID())) {
      TopicSpec topic = TopicSpec.of("orders").lanes(1).groups("billing").deadLetters("dead");
      bowline.admin().ensure(topic);
      var producer = bowline.producer("shop").open();
      for (int i = 0; i < 10; i++) {
        producer.send(Message.to("orders").key("k").id(skipped).text(skipped)).join();
        producer.send(Message.to("orders").key("k").text("new")).join();
      }
      ReliableConsumer consumer =
          bowline
              .consumer(topic, "billing")
              .retry(Retry.attempts(1))
              .circuitBreaker(CircuitBreaker.after(3).backoff(HOUR, HOUR))
              .filter(message -> !message.text().equals("filtered"))
              .start(
                  inbox.handler((message, _) -> {
                    if (message.text().equals("new")) {
                      failures.incrementAndGet();
                      throw new IOException("the partner is down");
                    }
                  }));
      Patience.until(
          "the circuit is open",
          () -> failures.get() > 3 || consumer.health().reason().contains("held back"));
      assertEquals(3, failures.get());
    }
  }
}
