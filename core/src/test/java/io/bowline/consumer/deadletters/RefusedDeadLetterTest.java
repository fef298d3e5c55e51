// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.deadletters;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.Health;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.disposition.DeadLetterCoordinator;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** Dead letters that the broker does not take. */
@Isolated("reads the log")
class RefusedDeadLetterTest {
  private final ConsumerFixture fixture = new ConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aRefusedCopyIsSentOnceMoreWithoutItsStack() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    fixture.fail("a", new Unprocessable("no such bean"));
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    Sent full = fixture.broker.nextSend();
    assertTrue(full.message().headers().containsKey("bowline-dead-stack"));
    full.fail(Verdict.REFUSED);
    Sent small = fixture.broker.nextSend();
    assertFalse(small.message().headers().containsKey("bowline-dead-stack"));
    assertEquals("a", small.text());
    assertEquals(List.of(), member.accepted());
    small.confirm();
    awaitAccepted(member, "a");
  }

  @Test
  void aCopyThatFailedOtherwiseIsSentAgainInFull() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    fixture.fail("a", new Unprocessable("no such bean"));
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    fixture.broker.nextSend().fail(Verdict.NOT_STORED);
    Sent again = fixture.broker.nextSend();
    assertTrue(again.message().headers().containsKey("bowline-dead-stack"));
    again.confirm();
    awaitAccepted(member, "a");
  }

  @Test
  void aCopyThatCannotBeStoredIsLoggedWithWhatToDo() throws InterruptedException {
    ListAppender<ILoggingEvent> reported = new ListAppender<>();
    reported.list = new CopyOnWriteArrayList<>();
    reported.start();
    Logger log = (Logger) LoggerFactory.getLogger(DeadLetterCoordinator.class);
    log.addAppender(reported);
    fixture.builder.deadLetters("dead");
    fixture.fail("a", new Unprocessable("no such bean"));
    fixture.broker.sending(
        _ -> CompletableFuture.failedFuture(TransportException.ofMessage("Too large.", null)));
    fixture.start().deliver("k", "a");
    Await.until("it is logged", () -> !reported.list.isEmpty());
    log.detachAppender(reported);
    String why = ThrowableProxyUtil.asString(reported.list.getFirst().getThrowableProxy());
    assertTrue(why.contains("topic dead cannot store this message with a body of 1 bytes"), why);
    assertTrue(why.contains("Change that topic so that") && why.contains("Too large."), why);
  }

  private Health health() {
    return fixture.consumer().health();
  }

  /**
   * Too large for good, or the topic is gone: the message stays, its key waits, others continue.
   */
  @Test
  void whileEveryCopyIsRefusedTheKeyWaitsAndItIsReportedOnce() throws InterruptedException {
    ListAppender<ILoggingEvent> reported = new ListAppender<>();
    reported.start();
    Logger log = (Logger) LoggerFactory.getLogger(DeadLetterCoordinator.class);
    log.addAppender(reported);
    fixture.builder.deadLetters("dead");
    fixture.fail("a", new Unprocessable("no such bean"));
    AtomicInteger refusals = new AtomicInteger();
    fixture.broker.sending(sent -> {
      refusals.incrementAndGet();
      sent.fail(Verdict.REFUSED);
      return sent.answer();
    });
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    member.deliver("k", "b");
    member.deliver("other", "c");
    Await.until("the copy was refused again and again", () -> refusals.get() >= 20);
    Await.until("the other key went on", () -> member.accepted().equals(List.of("c")));
    Await.until("health names it", () -> health().reason().contains("dead letter of 1 message"));
    assertEquals(Health.Status.DEGRADED, health().status());
    fixture.broker.sending(sent -> {
      sent.confirm();
      return sent.answer();
    });
    Await.until("the key goes on", () -> member.accepted().equals(List.of("c", "a", "b")));
    Await.until("it is healthy again", () -> health().status() == Health.Status.UP);
    log.detachAppender(reported);
    List<String> warnings =
        reported.list.stream()
            .map(ILoggingEvent::getFormattedMessage)
            .filter(text -> text.contains("was not confirmed by dead"))
            .toList();
    assertEquals(1, warnings.size(), warnings.toString());
    assertEquals(
        List.of("a", "b", "c"),
        fixture.begun.stream().sorted().toList(),
        "no handler is called again for that");
  }
}
