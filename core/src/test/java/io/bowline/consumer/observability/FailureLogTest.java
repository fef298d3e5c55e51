// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.observability;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** What the log shows of a handler's exceptions that a retry cures. */
@Isolated
final class FailureLogTest {
  private static final String CURED = "a failure that a retry cures";

  private final Logger logger = (Logger) LoggerFactory.getLogger("io.bowline.consumer");
  private final ListAppender<ILoggingEvent> appender = new ListAppender<>();
  private final ConsumerFixture fixture = new ConsumerFixture();

  @BeforeEach
  void listen() {
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    logger.addAppender(appender);
  }

  @AfterEach
  void close() {
    fixture.close();
    logger.detachAppender(appender);
  }

  private List<ILoggingEvent> warnings() {
    return appender.list.stream()
        .filter(event -> event.getLevel().equals(Level.WARN))
        .filter(event -> event.getThrowableProxy() != null)
        .filter(event -> CURED.equals(event.getThrowableProxy().getMessage()))
        .toList();
  }

  @Test
  void theFirstFailureOfEachCauseIsAWarningWithItsGroupAndException() throws InterruptedException {
    RuntimeException same = new IllegalStateException(CURED);
    fixture.fail("1", same, same, same, new IllegalArgumentException(CURED));
    fixture.builder.retry(Retry.attempts(5).backoff(Duration.ofMillis(1), Duration.ofMillis(1)));
    ScriptedSubscription member = fixture.start();
    member.deliver("anna", "1");
    ConsumerFixture.awaitAccepted(member, "1");

    Await.until("both causes are logged", () -> warnings().size() >= 2);
    assertEquals(
        List.of("java.lang.IllegalArgumentException", "java.lang.IllegalStateException"),
        warnings().stream()
            .map(event -> event.getThrowableProxy().getClassName())
            .sorted()
            .toList());
    String line = warnings().getFirst().getFormattedMessage();
    assertTrue(line.contains("of orders lane 0 position 0 in group billing failed"), line);
  }
}
