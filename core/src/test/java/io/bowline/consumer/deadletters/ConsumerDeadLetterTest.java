// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.deadletters;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.DrainReport;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.StampCodec;
import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages that fail for good. */
class ConsumerDeadLetterTest {
  private final ConsumerFixture fixture = new ConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void theCopyIsConfirmedBeforeTheOriginalIsAccepted() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    fixture.fail("a", new Exception("1"), new Exception("2"), new Exception("3"));
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    member.deliver("k", "b");
    Sent copy = fixture.broker.nextSend();
    assertEquals(List.of("a", "a", "a"), fixture.begun);
    ConsumerFixture.turns(member, 3);
    assertEquals(List.of(), member.accepted());
    assertFalse(fixture.begun.contains("b"));
    copy.confirm();
    awaitAccepted(member, "a", "b");
  }

  @Test
  void anUnprocessableMessageIsDeadLetteredAtOnce() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    fixture.fail("a", new Unprocessable("no such bean"));
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    fixture.broker.nextSend().confirm();
    awaitAccepted(member, "a");
    assertEquals(List.of("a"), fixture.begun);
  }

  @Test
  void theCopyHasAllAboutTheOriginal() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    fixture.fail("a", new Unprocessable("no such bean"));
    ScriptedSubscription member = fixture.start();
    Stamp stamp = new Stamp("id-1", "shop", 255, new KeyNumber(7, 0, false));
    member.deliver(1, "k", "a", Map.of("h", "v", "bowline-stamp", StampCodec.write(stamp)));
    Sent copy = fixture.broker.nextSend();
    copy.confirm();
    awaitAccepted(member, "a");
    assertEquals("id-1", copy.message().messageId());
    assertEquals("dead", copy.message().topic());
    assertEquals("k", copy.message().key());
    assertEquals("a", copy.text());
    Map<String, String> headers = copy.message().headers();
    Map<String, String> reported =
        Map.ofEntries(
            Map.entry("h", "v"),
            Map.entry("bowline-dead-reason", "no such bean"),
            Map.entry("bowline-dead-exception", Unprocessable.class.getName()),
            Map.entry("bowline-dead-attempts", "1"),
            Map.entry("bowline-dead-group", "billing"),
            Map.entry("bowline-dead-topic", "orders"),
            Map.entry("bowline-dead-lane", "1"),
            Map.entry("bowline-dead-position", "0"),
            Map.entry("bowline-dead-source", "shop"),
            Map.entry("bowline-dead-epoch", "ff"),
            Map.entry("bowline-dead-number", "7"));
    reported.forEach((name, value) -> assertEquals(value, headers.get(name), name));
    assertTrue(headers.containsKey("bowline-dead-at"));
    String own = String.valueOf(headers.get("bowline-stamp"));
    assertTrue(own.startsWith("1;i=id-1;s=billing.dead-letters;"), own);
  }

  @Test
  void aFailedCopyKeepsTheOriginalAndItsKeyAndIsSentAgain() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    fixture.fail("a", new Unprocessable("no such bean"));
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    member.deliver("k", "b");
    fixture.broker.nextSend().fail(Verdict.REFUSED);
    Sent again = fixture.broker.nextSend();
    ConsumerFixture.turns(member, 2);
    assertEquals(List.of(), member.accepted());
    assertEquals(List.of("a"), fixture.begun);
    again.confirm();
    awaitAccepted(member, "a", "b");
  }

  /** An unanswered attempt makes the outcome UNKNOWN, although the next attempt is refused. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCopyWithAnUnknownOutcomeIsNotTakenForStored(boolean shortened) throws InterruptedException {
    fixture.builder.deadLetters("dead");
    fixture.fail("a", new Unprocessable("no such bean"));
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    member.deliver("k", "b");
    Sent whole = fixture.broker.nextSend();
    if (shortened) {
      whole.fail(Verdict.REFUSED);
    }
    (shortened ? fixture.broker.nextSend() : whole).fail(Verdict.UNKNOWN);
    fixture.broker.nextSend().fail(Verdict.REFUSED);
    Await.until(
        "the copy is sent again, or the original is accepted",
        () -> fixture.broker.sendsWaiting() > 0 || !member.accepted().isEmpty());
    assertEquals(List.of(), member.accepted());
    assertEquals(List.of("a"), fixture.begun);
    Sent again = fixture.broker.nextSend();
    assertEquals(whole.message().headers().keySet(), again.message().headers().keySet());
    again.confirm();
    awaitAccepted(member, "a", "b");
  }

  /** The first repetition is only a shorter copy; the next one follows a back-off. */
  @Test
  void aCopyThatFailsTwiceIsSentAgainWithoutACallOfTheHandler() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    fixture.fail("a", new Unprocessable("no such bean"));
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    fixture.broker.nextSend().fail(Verdict.REFUSED);
    fixture.broker.nextSend().fail(Verdict.REFUSED);
    fixture.broker.nextSend().confirm();
    awaitAccepted(member, "a");
    assertEquals(List.of("a"), fixture.begun);
  }

  /** Plain clients may write header names that Bowline itself would not. */
  @Test
  void theOddHeadersOfAPlainClientAreCarriedToo() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    fixture.fail("a", new Unprocessable("odd"));
    ScriptedSubscription member = fixture.start();
    String tooLong = "x".repeat(500);
    member.deliver(
        0, "k", "a", Map.of("correlation id", "1", "größe%", "2", "", "3", tooLong, "4"));
    Sent copy = fixture.broker.nextSend();
    copy.confirm();
    awaitAccepted(member, "a");
    Map<String, String> headers = copy.message().headers();
    assertEquals("1", headers.get("correlation%20id"));
    assertEquals("2", headers.get("gr%C3%B6%C3%9Fe%25"));
    assertTrue(headers.containsValue("3") && headers.containsValue("4"), headers.toString());
  }

  @Test
  void aFailureWhoseMessageCannotBeReadIsDeadLetteredAllTheSame() throws InterruptedException {
    fixture.builder.deadLetters("dead").retry(Retry.attempts(1));
    fixture.fail("a", new Unspeakable());
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    fixture.broker.nextSend().confirm();
    awaitAccepted(member, "a");
  }

  private static final class Unspeakable extends RuntimeException {
    private static final long serialVersionUID = 1;

    @Override
    public String getMessage() {
      throw new IllegalStateException("no message either");
    }
  }

  @Test
  void aReasonIsCutAtALimit() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    fixture.fail("a", new Unprocessable("x".repeat(100_000)));
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    Sent copy = fixture.broker.nextSend();
    copy.confirm();
    String reason = String.valueOf(copy.message().headers().get("bowline-dead-reason"));
    assertEquals(1_001, reason.length());
  }

  @Test
  void withoutDeadLettersAMessageIsHeldAndTriedOn() throws InterruptedException {
    fixture.fail("a", failures(7));
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    member.deliver("k", "b");
    awaitAccepted(member, "a", "b");
    assertEquals(8, fixture.begun.stream().filter("a"::equals).count());
  }

  private static Throwable[] failures(int count) {
    Throwable[] failures = new Throwable[count];
    java.util.Arrays.fill(failures, new Exception("again"));
    return failures;
  }

  @Test
  void aDeadLetterTopicThatDoesNotExistIsReportedAtTheStart() {
    // A group of its own, since other test classes run in this JVM at the same time.
    ConsumerBuilder builder =
        new ConsumerBuilder(fixture.broker.connected(), "orders", "misdirected")
            .deadLetters("nowhere");
    TransportException reported =
        assertThrows(TransportException.class, () -> builder.start(_ -> {}));
    assertTrue(String.valueOf(reported.getMessage()).contains("nowhere"));
    Await.until("no thread is left", () -> threads("bowline-poll-misdirected") == 0);
  }

  private static long threads(String name) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().equals(name))
        .count();
  }

  @Test
  void deadLettersCannotGoToTheTopicItself() {
    assertThrows(IllegalArgumentException.class, () -> fixture.builder.deadLetters("orders"));
  }

  /** Closing interrupts a hung handler; that is no failure of its message. */
  @Test
  void aHandlerThatTheClosingInterruptsIsNotDeadLettered() throws InterruptedException {
    fixture.builder.deadLetters("dead").retry(Retry.attempts(1));
    fixture.hold("a");
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    fixture.awaitBegun("a");
    DrainReport report = fixture.consumer().close(Duration.ofMillis(10));
    ConsumerFixture.assertLeft(0, 1, 1, report);
    fixture.interrupted.await();
    Await.until("the handler ended", () -> fixture.running.get() == 0);
    assertEquals(0, fixture.broker.sendsWaiting());
  }

  @Test
  void aFailureOnALostLaneIsNotDeadLettered() throws InterruptedException {
    fixture.builder.deadLetters("dead").retry(Retry.attempts(1));
    fixture.fail("a", new Exception("for good"));
    fixture.hold("a");
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    fixture.awaitBegun("a");
    member.inPoll(() -> member.listener().lost(Set.of(0, 1))).join();
    fixture.release("a");
    member.deliver(1, "fence", "b", Map.of());
    awaitAccepted(member, "b");
    Await.until("the handler ended", () -> fixture.running.get() == 0);
    ConsumerFixture.turns(member, 2);
    assertEquals(0, fixture.broker.sendsWaiting());
  }
}
