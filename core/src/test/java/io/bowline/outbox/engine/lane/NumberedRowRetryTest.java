// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.StampCodec;
import io.bowline.outbox.OutboxRelay;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.slf4j.LoggerFactory;

/** How a row that has a number of its key is retried. */
final class NumberedRowRetryTest {
  @AutoClose private final SteppedRelay relay = new SteppedRelay(true);

  private Sent sendFirstOf(String... texts) throws InterruptedException {
    relay.outbox.append(texts);
    relay.renew();
    relay.read();
    return relay.next(texts[0]);
  }

  private Sent retry(String text) throws InterruptedException {
    relay.advance(Duration.ofSeconds(1));
    return awaitSend(text);
  }

  private Sent awaitSend(String text) throws InterruptedException {
    Await.until(
        text + " is sent",
        () -> {
          relay.run();
          return relay.broker.sendsWaiting() > 0;
        });
    return relay.next(text);
  }

  private static KeyNumber numberOf(Sent sent) {
    String stamp = Objects.requireNonNull(sent.message().headers().get(StampCodec.HEADER));
    return StampCodec.read(stamp).orElseThrow().keyNumber().orElseThrow();
  }

  private static boolean warnsOfARestore(String id, Executable steps) throws Throwable {
    Logger logger = (Logger) LoggerFactory.getLogger(OutboxRelay.class);
    ListAppender<ILoggingEvent> appender = new ListAppender<>();
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    logger.addAppender(appender);
    try {
      steps.execute();
    } finally {
      logger.detachAppender(appender);
    }
    return appender.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .anyMatch(text -> text.contains(id) && text.contains("that or a higher one"));
  }

  @Test
  void aRetryKeepsItsNumberAndIsNotMistakenForARestoredRow() throws Throwable {
    Executable steps =
        () -> {
          relay.deny(sendFirstOf("denied-once"));
          assertEquals(1, numberOf(retry("denied-once")).sequence());
        };
    assertFalse(warnsOfARestore("denied-once", steps));
  }

  private void loseLaneAndSendAfterItsReturn(String text) throws InterruptedException {
    relay.outbox.leaseTo("other");
    relay.renew();
    relay.outbox.leaseTo("relay");
    relay.renew();
    relay.read();
    awaitSend(text);
  }

  @Test
  void aFailedRowThatIsReadAgainAfterItsLaneReturnedIsNotMistakenForARestoredRow()
      throws Throwable {
    relay.deny(sendFirstOf("failed-before"));
    assertFalse(
        warnsOfARestore("failed-before", () -> loseLaneAndSendAfterItsReturn("failed-before")));
  }

  @Test
  void anotherMessageWithTheNumberOfAFailedRowIsReportedAsARestore() throws Throwable {
    relay.deny(sendFirstOf("rolled-back"));
    relay.outbox.loseLastRow();
    relay.outbox.append("renumbered");
    assertTrue(warnsOfARestore("renumbered", () -> loseLaneAndSendAfterItsReturn("renumbered")));
  }

  /** A consumer expects nothing before a first message, so it could handle it ahead of a1. */
  @Test
  void aRetryOfARunIsNotMarkedAsTheFirstMessageOfItsKey() throws InterruptedException {
    relay.confirm(sendFirstOf("a1"));
    Sent first = sendFirstOf("a2", "a3", "a4");
    Sent second = relay.next("a3");
    Sent third = relay.next("a4");
    relay.deny(first);
    relay.deny(second);
    relay.deny(third);

    assertEquals(new KeyNumber(2, 0, false), numberOf(retry("a2")));
  }

  @Test
  void aFailureBeforeTheFirstAttemptDoesNotMakeTheNextMessageAFirstOne()
      throws InterruptedException {
    AtomicInteger lookups = new AtomicInteger();
    relay.broker.lookup(_ -> {
      if (lookups.incrementAndGet() == 2) { // the first is the relay's, then the producer's
        throw new TransportException(Verdict.NOT_STORED, "no leader");
      }
      return 1;
    });
    relay.outbox.append("a1");
    runUntilSent("a1").confirm();
    assertEquals(3, lookups.get());
    relay.outbox.append("a2");

    assertEquals(new KeyNumber(2, 0, false), numberOf(runUntilSent("a2")));
  }

  private Sent runUntilSent(String text) throws InterruptedException {
    Await.until(
        text + " is sent",
        () -> {
          relay.advance(Duration.ofMillis(100));
          relay.renew();
          relay.read();
          return relay.broker.sendsWaiting() > 0;
        });
    return relay.next(text);
  }
}
