// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static io.bowline.kafka.SenderScene.await;
import static io.bowline.kafka.SenderScene.failure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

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

/** Lanes that are slow, offline or refused, beside healthy ones. The scene skips the time. */
final class KafkaLaneTest {
  private static final Duration CONFIRM = Duration.ofHours(1);
  private static final Duration MOST_OF_IT = Duration.ofMinutes(40);

  private final SenderScene scene = new SenderScene(CONFIRM, LoginWatch.NONE);

  @AfterEach
  void close() {
    scene.sender.closeAtOnce();
  }

  @Test
  void aSendDoesNotTimeOutWhileEarlierOnesOfItsLaneAreAnswered() {
    scene.openLane();
    List<CompletableFuture<Receipt>> sends =
        List.of(scene.send("a"), scene.send("b"), scene.send("c"));
    for (CompletableFuture<Receipt> send : sends) {
      scene.pass(MOST_OF_IT);
      assertTrue(scene.producer().completeNext());
      assertFalse(send.isCompletedExceptionally());
    }
  }

  @Test
  void answersInOtherLanesAreProgressOnlyForLaterSends() {
    CompletableFuture<Receipt> passedOver = scene.send("a", 0);
    scene.pass(Duration.ofMillis(1));
    var unused = scene.send("b", 1);
    scene.pass(Duration.ofMillis(1));
    CompletableFuture<Receipt> behind = scene.send("c", 2);
    scene.pass(MOST_OF_IT);
    scene.producer().confirm('b');
    scene.pass(MOST_OF_IT);
    assertEquals(Verdict.UNKNOWN, failure(passedOver).verdict());
    assertFalse(behind.isDone());
  }

  @Test
  void aLaneWithoutAnswersGetsNoMoreAndReplacesNoProducer() {
    scene.openLane();
    var unused = scene.send("a");
    unused = scene.send("b");
    scene.passDeadlines();
    CompletableFuture<Receipt> retry = scene.send("a");
    CompletableFuture<Receipt> healthy = scene.send("h", 1);
    scene.producer().confirm('h');
    scene.passDeadlines();
    assertEquals(Verdict.NOT_STORED, failure(retry).verdict());
    assertEquals("h", healthy.join().messageId());
    assertEquals("0abh", scene.producer().sent());
    assertFalse(scene.producer().closed());
  }

  @Test
  void aLateAnswerConfirmsTheRetryOfThatMessageOnly() {
    scene.openLane();
    var unused = scene.send("a");
    unused = scene.send("b");
    scene.passDeadlines();
    CompletableFuture<Receipt> retry = scene.send("a");
    scene.producer().confirm('a');
    scene.producer().confirm('b');
    await(retry::isDone);
    assertEquals("7", retry.join().position());
    CompletableFuture<Receipt> otherBody = scene.send("b", 2, 5);
    await(() -> scene.producer().sent().equals("0abb"));
    assertFalse(otherBody.isDone());
  }

  @Test
  void expiredMessagesAreDroppedAtLastAfterTheAnswersForOtherLanes() {
    var unused = scene.send("a");
    scene.passDeadlines();
    ScriptedProducer old = scene.producer();
    scene.pass(CONFIRM.multipliedBy(KafkaSender.MOST_STALLED_TIMEOUTS).minusMinutes(1));
    CompletableFuture<Receipt> healthy = scene.send("h", 1);
    scene.pass(Duration.ofMinutes(2));
    assertEquals(Verdict.NOT_STORED, failure(scene.send("i", 1)).verdict());
    assertFalse(old.closed());
    old.confirm('h');
    await(old::closed);
    assertEquals("h", healthy.join().messageId());
    scene.sendUntilTaken("a").clear();
    assertEquals(List.of(), scene.reported.stream().filter(e -> e.startsWith("lost")).toList());
  }

  @Test
  void expiredMessagesAreDroppedAtOnceIfNoBrokerAnswers() {
    KafkaFutureImpl<Void> silence = new KafkaFutureImpl<>();
    silence.completeExceptionally(new TimeoutException("2 s"));
    try (SenderScene away = new SenderScene(CONFIRM, new LoginWatch(() -> silence))) {
      CompletableFuture<Receipt> send = away.send("a");
      away.pass(MOST_OF_IT);
      assertFalse(away.producer().closed());
      away.pass(MOST_OF_IT);
      assertEquals(Verdict.UNKNOWN, failure(send).verdict());
      await(away.producer()::closed);
    }
  }

  @Test
  void theLastQuarterOfTheBufferIsLeftToLanesThatHaveNothingInIt() {
    scene.openLane();
    scene.producer().roomInBuffer = 200;
    IntStream.range(0, 100).mapToObj(i -> scene.send("a", 2, 4_000)).forEach(send -> {});
    var unused = scene.send("h", 1);
    assertEquals("0" + "a".repeat(7) + "h", scene.producer().sent());
    scene.producer().roomInBuffer = 1_000;
    scene.producer().confirm('a');
    await(
        () -> {
          scene.producer().completeNext();
          return scene.producer().sent().length() == 102;
        });
  }

  @Test
  void whatWaitsIsBoundedAtTheCostOfTheLaneThatHasMost() {
    byte[] body = new byte[1 << 20];
    Outgoing large = new Outgoing("m", "orders", 2, "key", Map.of(), body);
    List<CompletableFuture<Receipt>> sends =
        IntStream.range(0, 40).mapToObj(i -> scene.sender.send(large)).toList();
    assertFalse(sends.get(30).isDone());
    assertEquals(Verdict.NOT_STORED, failure(sends.get(39)).verdict());
    var unused = scene.send("a", 1);
    assertFalse(scene.send("b", 1).isDone());
  }

  @Test
  void aMessageLargerThanAllBeforeGoesAloneAndTheNextOfItsSizeDoesNot() {
    scene.openLane();
    var unused = scene.send("a");
    unused = scene.send("L", 2, 5_000);
    unused = scene.send("b");
    unused = scene.send("M", 2, 5_000);
    assertEquals("0a", scene.producer().sent());
    assertTrue(scene.producer().completeNext());
    await(() -> scene.producer().sent().equals("0aL"));
    assertTrue(scene.producer().completeNext());
    await(() -> scene.producer().sent().equals("0aLbM"));
  }

  /** If they were sent, a permission that returns would let them overtake the first. */
  @Test
  void whatWaitsBehindARefusedPermissionIsRefusedToo() {
    var unused = scene.send("a");
    CompletableFuture<Receipt> second = scene.send("b");
    scene.producer().errorNext(new TopicAuthorizationException("orders"));
    assertEquals(Verdict.REFUSED, failure(second).verdict());
    assertFalse(failure(second).isOfMessage());
    assertEquals("a", scene.producer().sent());
  }

  @Test
  void aLoginThatIsRefusedDuringALookupEndsTheProducerAndTheNextOneSends() {
    scene.producer().lookupFailure = new SaslAuthenticationException("who?");
    scene.producer().answer = callback -> callback.onCompletion(null, new TimeoutException("1 s"));
    assertEquals(Verdict.NOT_STORED, failure(scene.send("a")).verdict());
    await(scene.producer()::closed);
    assertEquals(List.of("lost publishing: SaslAuthenticationException"), scene.reported);
    scene.sendUntilTaken("a").clear();
  }

  @Test
  void sendsToAMissingTopicDoNotWaitForTheClientUntilItIsFound() {
    TimeoutException missing = new TimeoutException("not present in metadata");
    AtomicInteger blocked = new AtomicInteger();
    scene.producer().lookupFailure = missing;
    scene.producer().answer =
        callback -> {
          blocked.incrementAndGet();
          callback.onCompletion(null, missing);
        };
    await(
        () -> {
          int before = blocked.get();
          assertEquals(Verdict.NOT_STORED, failure(scene.send("a")).verdict());
          return blocked.get() == before;
        });
    scene.producer().lookupFailure = null;
    scene.producer().answer = null;
    scene.sendUntilTaken("a").clear();
  }
}
