// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.retrystore;

import static io.bowline.consumer.retrystore.RetryStoreFixture.HOUR;
import static io.bowline.consumer.retrystore.RetryStoreFixture.attempts;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Health;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.retrystore.RetryStoreFixture.Member;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedTransport.Sent;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** With a retry store, a parked key stays there until an operator acts. */
class ConsumerStoredParkingTest {
  private final RetryStoreFixture fixture = new RetryStoreFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private ConsumerBuilder parking() {
    return fixture.builder().retry(attempts(2)).deadLetters("dead").parkKey();
  }

  private Member parkedForA1() {
    fixture.failing.put("a1", new Unprocessable("no such customer"));
    Member member = fixture.start(parking());
    member.deliver("a1", "a2");
    member.awaitAccepted(2);
    return member;
  }

  private String firstId() {
    return fixture.keys.find("a").orElseThrow().messageId();
  }

  @Test
  void aParkedKeySurvivesARestartAndContinuesInOrderAfterARetry() {
    parkedForA1().consumer().close();
    Member next = fixture.start(parking());
    next.deliver("a3", "b1");
    next.awaitAccepted(2);
    next.awaitDegraded("1 key is parked");
    assertEquals(Set.of("a"), next.consumer().parkedKeys());
    assertEquals(List.of("b1"), fixture.handled());
    assertEquals(0, fixture.broker.sendsWaiting(), "nothing is dead-lettered");

    fixture.failing.clear();
    assertTrue(next.consumer().unpark("a"));
    fixture.awaitEmpty();
    assertEquals(List.of("a1", "a2", "a3"), fixture.handled("a"));
    assertFalse(next.consumer().unpark("a"));
    Await.until("it is up", () -> next.consumer().health().status() == Health.Status.UP);
  }

  @Test
  void aKeyIsParkedWhenItsLastAttemptInTheStoreFailsAndARetryHasAllAttemptsAgain() {
    fixture.fail("a1");
    Member member = fixture.start(parking());
    member.deliver("a1");
    member.awaitAccepted(1);
    fixture.store.advance(HOUR);
    fixture.awaitParked("a");
    assertTrue(fixture.keys.retry("a"));
    fixture.awaitAttempts("a", 1);
    assertFalse(fixture.keys.find("a").orElseThrow().isParked());
  }

  @Test
  void anEditedMessageKeepsItsId() {
    parkedForA1();
    String id = firstId();
    assertTrue(fixture.keys.edit("a", id, "a1 corrected".getBytes(UTF_8)));
    fixture.awaitEmpty();
    assertEquals(List.of("a1 corrected", "a2"), fixture.handled());
    assertEquals(List.of(id, id), fixture.calls.stream().limit(2).map(Received::id).toList());
  }

  @Test
  void aSkippedMessageIsDeadLetteredWithItsOriginalBody() throws InterruptedException {
    parkedForA1();
    fixture.failing.put("worse", new Unprocessable("still wrong"));
    fixture.keys.edit("a", firstId(), "worse".getBytes(UTF_8));
    Await.until("the edit was tried", () -> fixture.calls("worse") == 1);
    fixture.awaitParked("a");
    assertTrue(fixture.keys.skip("a", firstId()));
    Sent letter = fixture.broker.nextSend();
    assertEquals("a1", letter.text());
    String reason = String.valueOf(letter.message().headers().get(DeadLetterHeaders.REASON));
    assertTrue(reason.contains("skipped") && reason.contains("still wrong"), reason);
    letter.confirm();
    fixture.awaitEmpty();
    assertEquals(List.of("a2"), fixture.handled());
  }

  @Test
  void aMessageWithoutAKeyIsDeadLetteredInsteadOfParked() throws InterruptedException {
    fixture.failing.put("alone", new Unprocessable("no such customer"));
    fixture.start(parking()).broker().deliver(null, "alone");
    Sent letter = fixture.broker.nextSend();
    letter.confirm();
    assertEquals("alone", letter.text());
    assertEquals(0, fixture.keys.summary().keys());
  }

  @Test
  void beyondTheLimitOfParkedKeysAMessageStaysAtTheBroker() {
    fixture.failing.put("a1", new Unprocessable("no such customer"));
    fixture.failing.put("b1", new Unprocessable("no such customer"));
    Member member = fixture.start(parking().parkKey(1).concurrency(1));
    member.deliver("a1");
    member.awaitAccepted(1);
    member.deliver("b1", "c1");
    member.awaitAccepted(2);
    member.deliver("a2");
    member.awaitAccepted(3);
    member.awaitDegraded("the limit of parkKey");
    assertEquals(List.of("a1", "c1", "a2"), member.broker().accepted());
  }
}
