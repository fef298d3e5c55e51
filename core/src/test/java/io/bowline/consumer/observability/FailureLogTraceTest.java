// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.observability;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.telemetry.Observed;
import io.bowline.telemetry.Telemetry;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport;
import io.micrometer.observation.Observation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** The warnings about a failed message are logged in its trace, and in no other. */
@Isolated
final class FailureLogTraceTest {
  private final Observed observed = new Observed();
  private final ScriptedTransport broker =
      new ScriptedTransport().topic("orders", 1).topic("dead", 1);
  private final ConsumerBuilder builder =
      new ConsumerBuilder(
              broker.connected().telemetry(Telemetry.NONE.observations(observed.registry)),
              "orders",
              "traced")
          .concurrency(1)
          .deadLetters("dead")
          .retry(Retry.attempts(2).backoff(Duration.ofMillis(1), Duration.ofMillis(2)));
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.bowline.consumer");
  private final List<String> tracesOfRetries = new CopyOnWriteArrayList<>();
  private final List<String> tracesOfDeadLetters = new CopyOnWriteArrayList<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          String line = event.getFormattedMessage();
          if (line.contains("in group traced failed and is tried again")) {
            tracesOfRetries.add(currentTrace());
          } else if (line.contains("in group traced was dead-lettered")) {
            tracesOfDeadLetters.add(currentTrace());
          }
        }
      };

  @BeforeEach
  void listen() {
    appender.start();
    logger.addAppender(appender);
  }

  @AfterEach
  void stopListening() {
    logger.detachAppender(appender);
  }

  private String currentTrace() {
    Observation current = observed.registry.getCurrentObservation();
    return current == null ? "none" : current.getContext().getRequired("continues");
  }

  private static void failIfBad(Received message) {
    if (message.text().equals("bad")) {
      throw new IllegalStateException("no such customer");
    }
  }

  private void assertLoggedInTrace(ReliableConsumer consumer) throws InterruptedException {
    try (consumer) {
      ScriptedSubscription member = broker.nextSubscription();
      member.deliver(0, "anna", "bad", Map.of(Observed.HEADER, "first"));
      broker.nextSend().confirm();
      Await.until(
          "both are logged", () -> tracesOfRetries.size() + tracesOfDeadLetters.size() == 2);
      member.deliver(0, "anna", "good", Map.of());
      ConsumerFixture.awaitAccepted(member, "bad", "good");
    }
    assertEquals(List.of("first"), tracesOfRetries);
    assertEquals(List.of("first"), tracesOfDeadLetters);
    assertEquals(
        List.of(),
        observed.ended.stream()
            .filter(one -> "bowline.process".equals(one.getName()))
            .filter(one -> one.getParentObservation() != null)
            .toList(),
        "a scope was left open on the handler's thread");
  }

  @Test
  void aBlockingHandlerFailsInItsTrace() throws InterruptedException {
    assertLoggedInTrace(builder.start(FailureLogTraceTest::failIfBad));
  }

  @Test
  void anAsynchronousHandlerFailsInItsTrace() throws InterruptedException {
    assertLoggedInTrace(
        builder.startAsync(message -> CompletableFuture.runAsync(() -> failIfBad(message))));
  }
}
