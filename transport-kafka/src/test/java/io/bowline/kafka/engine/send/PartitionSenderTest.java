// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import static io.bowline.kafka.engine.send.SenderFixture.await;
import static io.bowline.kafka.engine.send.SenderFixture.failure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.kafka.ScriptedProducer;
import io.bowline.kafka.engine.connect.LoginRefusalDetector;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Lanes that are slow, offline or refused, beside healthy ones. The setup skips the time. */
final class PartitionSenderTest {
  private static final Duration CONFIRM = Duration.ofHours(1);
  private static final Duration MAX_OF_IT = Duration.ofMinutes(40);

  private final SenderFixture fixture = new SenderFixture(CONFIRM, LoginRefusalDetector.NONE);

  @AfterEach
  void close() {
    fixture.sender.closeAtOnce();
  }

  @Test
  void aSendDoesNotTimeOutWhileEarlierOnesOfItsLaneAreAnswered() {
    fixture.openLane();
    List<CompletableFuture<Receipt>> sends =
        List.of(fixture.send("a"), fixture.send("b"), fixture.send("c"));
    for (CompletableFuture<Receipt> send : sends) {
      fixture.pass(MAX_OF_IT);
      assertTrue(fixture.producer().completeNext());
      assertFalse(send.isCompletedExceptionally());
    }
  }

  @Test
  void answersInOtherLanesAreProgressOnlyForLaterSends() {
    CompletableFuture<Receipt> passedOver = fixture.send("a", 0);
    fixture.pass(Duration.ofMillis(1));
    var _ = fixture.send("b", 1);
    fixture.pass(Duration.ofMillis(1));
    CompletableFuture<Receipt> behind = fixture.send("c", 2);
    fixture.pass(MAX_OF_IT);
    fixture.producer().confirm('b');
    fixture.pass(MAX_OF_IT);
    assertEquals(Verdict.UNKNOWN, failure(passedOver).verdict());
    assertFalse(behind.isDone());
  }

  @Test
  void aLaneWithoutAnswersGetsNoMoreAndReplacesNoProducer() {
    fixture.openLane();
    var unused = fixture.send("a");
    unused = fixture.send("b");
    fixture.passDeadlines();
    CompletableFuture<Receipt> retry = fixture.send("a");
    CompletableFuture<Receipt> healthy = fixture.send("h", 1);
    fixture.producer().confirm('h');
    fixture.passDeadlines();
    assertEquals(Verdict.NOT_STORED, failure(retry).verdict());
    assertEquals("h", healthy.join().messageId());
    assertEquals("0abh", fixture.producer().sent());
    assertFalse(fixture.producer().closed());
  }

  @Test
  void aLateAnswerConfirmsTheRetryOfThatMessageOnly() {
    fixture.openLane();
    var unused = fixture.send("a");
    unused = fixture.send("b");
    fixture.passDeadlines();
    CompletableFuture<Receipt> retry = fixture.send("a");
    fixture.producer().confirm('a');
    fixture.producer().confirm('b');
    await(retry::isDone);
    assertEquals("7", retry.join().position());
    CompletableFuture<Receipt> otherBody = fixture.send("b", 2, 5);
    await(() -> fixture.producer().sent().equals("0abb"));
    assertFalse(otherBody.isDone());
  }

  @Test
  void expiredMessagesAreDroppedAtLastAfterTheAnswersForOtherLanes() {
    var _ = fixture.send("a");
    fixture.passDeadlines();
    ScriptedProducer old = fixture.producer();
    fixture.pass(CONFIRM.multipliedBy(KafkaSender.MAX_STALLED_CONFIRM_TIMEOUTS).minusMinutes(1));
    CompletableFuture<Receipt> healthy = fixture.send("h", 1);
    fixture.pass(Duration.ofMinutes(2));
    assertEquals(Verdict.NOT_STORED, failure(fixture.send("i", 1)).verdict());
    assertFalse(old.closed());
    old.confirm('h');
    await(old::closed);
    assertEquals("h", healthy.join().messageId());
    fixture.sendUntilTaken("a").clear();
    assertEquals(List.of(), fixture.reported.stream().filter(e -> e.startsWith("lost")).toList());
  }

  @Test
  void expiredMessagesAreDroppedAtOnceIfNoBrokerAnswers() {
    KafkaFutureImpl<Void> silence = new KafkaFutureImpl<>();
    silence.completeExceptionally(new TimeoutException("2 s"));
    try (SenderFixture away = new SenderFixture(CONFIRM, new LoginRefusalDetector(() -> silence))) {
      CompletableFuture<Receipt> send = away.send("a");
      away.pass(MAX_OF_IT);
      assertFalse(away.producer().closed());
      away.pass(MAX_OF_IT);
      assertEquals(Verdict.UNKNOWN, failure(send).verdict());
      await(away.producer()::closed);
    }
  }

  @Test
  void theLastQuarterOfTheBufferIsLeftToLanesThatHaveNothingInIt() {
    fixture.openLane();
    fixture.producer().roomInBuffer = 200;
    IntStream.range(0, 100).mapToObj(_ -> fixture.send("a", 2, 4_000)).forEach(_ -> {});
    var _ = fixture.send("h", 1);
    assertEquals("0" + "a".repeat(7) + "h", fixture.producer().sent());
    fixture.producer().roomInBuffer = 1_000;
    fixture.producer().confirm('a');
    await(() -> {
      fixture.producer().completeNext();
      return fixture.producer().sent().length() == 102;
    });
  }

  @Test
  void waitingBytesAreBoundedAtTheCostOfTheFullestLane() {
    byte[] body = new byte[1 << 20];
    Outgoing large = new Outgoing("m", "orders", 2, "key", Map.of(), body);
    List<CompletableFuture<Receipt>> sends =
        IntStream.range(0, 40).mapToObj(_ -> fixture.sender.send(large)).toList();
    assertFalse(sends.get(30).isDone());
    assertEquals(Verdict.NOT_STORED, failure(sends.get(39)).verdict());
    var _ = fixture.send("a", 1);
    assertFalse(fixture.send("b", 1).isDone());
  }

  @Test
  void aMessageLargerThanAllBeforeGoesAloneAndTheNextOfItsSizeDoesNot() {
    fixture.openLane();
    var unused = fixture.send("a");
    unused = fixture.send("L", 2, 5_000);
    unused = fixture.send("b");
    unused = fixture.send("M", 2, 5_000);
    assertEquals("0a", fixture.producer().sent());
    assertTrue(fixture.producer().completeNext());
    await(() -> fixture.producer().sent().equals("0aL"));
    assertTrue(fixture.producer().completeNext());
    await(() -> fixture.producer().sent().equals("0aLbM"));
  }

  /** If they were sent, a permission that returns would let them overtake the first. */
  @Test
  void sendsBehindARefusedPermissionAreRefusedToo() {
    var _ = fixture.send("a");
    CompletableFuture<Receipt> second = fixture.send("b");
    fixture.producer().errorNext(new TopicAuthorizationException("orders"));
    assertEquals(Verdict.REFUSED, failure(second).verdict());
    assertFalse(failure(second).isOfMessage());
    assertEquals("a", fixture.producer().sent());
  }

  @Test
  void aLoginThatIsRefusedDuringALookupEndsTheProducerAndTheNextOneSends() {
    // A send that is still open when the producer ends would be UNKNOWN.
    CompletableFuture<Boolean> sendEnded = new CompletableFuture<>();
    ScriptedProducer refused = fixture.producer();
    refused.beforeLookup = sendEnded::join;
    refused.lookupFailure = new SaslAuthenticationException("who?");
    refused.answer = callback -> callback.onCompletion(null, new TimeoutException("1 s"));
    assertEquals(Verdict.NOT_STORED, failure(fixture.send("a")).verdict());
    sendEnded.complete(true);
    await(refused::closed);
    assertEquals(List.of("lost publishing: SaslAuthenticationException"), fixture.reported);
    fixture.sendUntilTaken("a").clear();
  }

  @Test
  void sendsToAMissingTopicDoNotWaitForTheClientUntilItIsFound() {
    TimeoutException missing = new TimeoutException("not present in metadata");
    AtomicInteger blocked = new AtomicInteger();
    fixture.producer().lookupFailure = missing;
    fixture.producer().answer =
        callback -> {
          blocked.incrementAndGet();
          callback.onCompletion(null, missing);
        };
    await(() -> {
      int before = blocked.get();
      assertEquals(Verdict.NOT_STORED, failure(fixture.send("a")).verdict());
      return blocked.get() == before;
    });
    fixture.producer().lookupFailure = null;
    fixture.producer().answer = null;
    fixture.sendUntilTaken("a").clear();
  }
}
