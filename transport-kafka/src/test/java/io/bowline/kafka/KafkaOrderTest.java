// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static io.bowline.kafka.SenderScene.await;
import static io.bowline.kafka.SenderScene.failure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.transport.Receipt;
import io.bowline.transport.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What is handed to a producer when, so that nothing overtakes what failed before it. */
final class KafkaOrderTest {
  private final SenderScene scene = new SenderScene();

  @AfterEach
  void close() {
    scene.close();
  }

  @Test
  void theFirstOfALaneGoesAlone() {
    CompletableFuture<Receipt> first = scene.send("a");
    CompletableFuture<Receipt> second = scene.send("b");
    CompletableFuture<Receipt> third = scene.send("c");
    assertEquals("a", scene.producer().sent());
    assertTrue(scene.producer().completeNext());
    await(() -> scene.producer().sent().equals("abc"));
    assertTrue(first.isDone());
    assertFalse(second.isDone() || third.isDone());
  }

  @Test
  void otherLanesDoNotWaitForIt() {
    var unused = scene.send("a", 1);
    unused = scene.send("b", 2);
    assertEquals("ab", scene.producer().sent());
  }

  @Test
  void onceTheFirstIsStoredTheOthersFollowEachOtherAtOnce() {
    scene.openLane();
    var unused = scene.send("a");
    unused = scene.send("b");
    assertEquals("0ab", scene.producer().sent());
  }

  @Test
  void ifTheFirstFailsTheOthersWereNotHandedOver() {
    CompletableFuture<Receipt> first = scene.send("a");
    CompletableFuture<Receipt> second = scene.send("b");
    scene.producer().errorNext(new NetworkException("cut"));
    assertEquals(Verdict.UNKNOWN, failure(first).verdict());
    assertEquals(Verdict.NOT_STORED, failure(second).verdict());
    assertEquals("a", scene.producer().sent());
    var unused = scene.send("a");
    unused = scene.send("b");
    assertEquals("aa", scene.producer().sent());
    assertTrue(scene.producer().completeNext());
  }

  @Test
  void ifTheFirstIsRefusedTheNextGoesAlone() {
    var unused = scene.send("a");
    unused = scene.send("b");
    unused = scene.send("c");
    scene.producer().errorNext(new RecordTooLargeException("2 MB"));
    await(() -> scene.producer().sent().equals("ab"));
    assertTrue(scene.producer().completeNext());
    await(() -> scene.producer().sent().equals("abc"));
  }

  /** The sender of "d" does not know yet that "c" has failed. */
  @Test
  void whatComesWhileWaitingSendsFailFailsToo() {
    var unused = scene.send("a");
    CompletableFuture<Receipt> second = scene.send("b");
    CompletableFuture<Receipt> third = scene.send("c");
    List<CompletableFuture<Receipt>> meanwhile = new ArrayList<>();
    unused = second.whenComplete((receipt, failure) -> meanwhile.add(scene.send("d")));
    scene.producer().errorNext(new NetworkException("cut"));
    assertEquals(Verdict.NOT_STORED, failure(third).verdict());
    assertEquals(Verdict.NOT_STORED, failure(meanwhile.get(0)).verdict());
    unused = scene.send("a");
    assertEquals("aa", scene.producer().sent());
  }

  @Test
  void whatWaitsForTheFirstIsSentBeforeTheClosing() {
    CompletableFuture<Receipt> first = scene.send("a");
    CompletableFuture<Receipt> second = scene.send("b");
    Thread closing = new Thread(scene::close, "closing");
    closing.start();
    assertTrue(scene.producer().completeNext());
    await(() -> scene.producer().sent().equals("ab"));
    await(second::isDone);
    assertEquals("a", first.join().messageId());
  }

  @Test
  void aFatalAnswerBringsANewProducerAfterAllIsReported() {
    scene.openLane();
    CompletableFuture<Receipt> first = scene.send("a");
    CompletableFuture<Receipt> second = scene.send("b");
    scene.producer().errorNext(new OutOfOrderSequenceException("5 after 3"));
    assertEquals(Verdict.UNKNOWN, failure(first).verdict());
    List<CompletableFuture<Receipt>> sends = scene.sendUntilTaken("c");
    assertEquals(Verdict.UNKNOWN, failure(second).verdict());
    assertEquals(2, scene.opened.size());
    assertTrue(scene.opened.get(0).closed());
    assertTrue(scene.producer().completeNext());
    assertEquals("c", sends.remove(sends.size() - 1).join().messageId());
    sends.forEach(early -> assertEquals(Verdict.NOT_STORED, failure(early).verdict()));
    assertEquals(
        List.of("lost publishing: OutOfOrderSequenceException", "restored publishing"),
        scene.reported);
  }

  @Test
  void aProducerThatThrowsIsReplaced() {
    scene.producer().sendException = new KafkaException("we are in an error state");
    assertEquals(Verdict.UNKNOWN, failure(scene.send("a")).verdict());
    scene.sendUntilTaken("b").clear();
    assertEquals(2, scene.opened.size());
  }

  /**
   * Its client would continue with the second one, and store it ahead of the first one's next try.
   */
  @Test
  void aProducerThatGaveUpAMessageBeforeOthersIsReplacedOnceABrokerAnswers() {
    AtomicBoolean back = new AtomicBoolean();
    LoginWatch watch = new LoginWatch(() -> answer(back.get()));
    try (SenderScene away = new SenderScene(Patience.limit(), watch)) {
      away.openLane();
      CompletableFuture<Receipt> first = away.send("a");
      CompletableFuture<Receipt> second = away.send("b");
      away.producer().errorNext(new TimeoutException("Expiring 1 record(s)"));
      assertEquals(Verdict.UNKNOWN, failure(first).verdict());
      assertTrue(away.producer().closed());
      await(second::isDone);
      assertEquals(Verdict.UNKNOWN, failure(second).verdict());
      assertEquals(Verdict.NOT_STORED, failure(away.send("a")).verdict());
      assertEquals(1, away.opened.size());
      back.set(true);
      away.sendUntilTaken("a").clear();
      assertEquals(2, away.opened.size());
    }
  }

  private static KafkaFuture<Void> answer(boolean comes) {
    KafkaFutureImpl<Void> answer = new KafkaFutureImpl<>();
    if (comes) {
      answer.complete(null);
    } else {
      answer.completeExceptionally(new TimeoutException("2 s"));
    }
    return answer;
  }

  @Test
  void aProducerThatGaveUpTheLastMessageStays() {
    scene.openLane();
    CompletableFuture<Receipt> last = scene.send("a");
    scene.producer().errorNext(new TimeoutException("Expiring 1 record(s)"));
    assertEquals(Verdict.UNKNOWN, failure(last).verdict());
    assertFalse(scene.producer().closed());
  }

  @Test
  void aProducerThatGivesUpAMessageAfterItsDeadlineIsReplaced() {
    scene.openLane();
    var unused = scene.send("a");
    unused = scene.send("b");
    scene.passDeadlines();
    ScriptedProducer late = scene.producer();
    late.errorNext(new TimeoutException("Expiring 1 record(s)"));
    assertTrue(late.closed(), "it would store b without a");
  }

  @Test
  void aProducerIsReplacedThoughTheNextMessageAfterTheFailedOneHasEnded() {
    scene.openLane();
    ScriptedProducer first = scene.producer();
    CompletableFuture<Receipt> given = scene.send("a");
    first.answer = callback -> callback.onCompletion(null, new RecordTooLargeException("2 MB"));
    assertEquals(Verdict.REFUSED, failure(scene.send("b")).verdict());
    first.answer = null;
    var unused = scene.send("c");
    // The thread of the deadlines forgets ended sends at any time.
    unused = given.whenComplete((r, failure) -> scene.sender.checkDeadlines());
    first.errorNext(new TimeoutException("Expiring 1 record(s)"));
    assertTrue(first.closed(), "it would store c without a");
  }

  @Test
  void noProducerIsOpenedWhileAFailureOfTheLastIsBeingReported() {
    scene.openLane();
    ScriptedProducer first = scene.producer();
    CompletableFuture<Integer> openedMeanwhile =
        scene
            .send("a")
            .handle(
                (receipt, failure) -> {
                  first.errorNext(new OutOfOrderSequenceException("5 after 3"));
                  await(KafkaOrderTest::nothingIsDisposing);
                  var unused = scene.send("b");
                  return scene.opened.size();
                });
    scene.passDeadlines();
    assertEquals(1, openedMeanwhile.join());
    scene.sendUntilTaken("a").clear();
    assertEquals(2, scene.opened.size());
  }

  /** Whether the threads that close producers have ended or wait. */
  private static boolean nothingIsDisposing() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().equals("bowline-kafka-dispose"))
        .allMatch(thread -> thread.getState() == Thread.State.TIMED_WAITING);
  }

  @Test
  void aMissingRightIsRefusedAndWhatFollowsToo() {
    CompletableFuture<Receipt> send = scene.send("a");
    scene.producer().errorNext(new ClusterAuthorizationException("Cluster authorization failed."));
    assertEquals(Verdict.REFUSED, failure(send).verdict());
    assertEquals(Verdict.REFUSED, failure(scene.send("b")).verdict());
    assertEquals(1, scene.opened.size(), "no loop of producers");
  }

  @Test
  void aLoginThatIsRefusedLaterEndsWhatIsUnderWay() {
    KafkaFutureImpl<Void> refused = new KafkaFutureImpl<>();
    refused.completeExceptionally(new AuthenticationException("who?"));
    LoginWatch watch = new LoginWatch(() -> refused);
    try (SenderScene later = new SenderScene(Patience.limit(), watch)) {
      CompletableFuture<Receipt> send = later.send("a");
      await(send::isDone);
      assertEquals(Verdict.UNKNOWN, failure(send).verdict());
      assertEquals(Verdict.REFUSED, failure(later.send("b")).verdict());
      assertEquals(List.of("lost publishing: AuthenticationException"), later.reported);
    }
  }

  @Test
  void aBrokerThatDoesNotAnswerIsReportedAsLostUntilItDoes() {
    KafkaFutureImpl<Void> silent = new KafkaFutureImpl<>();
    silent.completeExceptionally(new TimeoutException("2 s"));
    LoginWatch watch = new LoginWatch(() -> silent);
    try (SenderScene cut = new SenderScene(Patience.limit(), watch)) {
      CompletableFuture<Receipt> send = cut.send("a");
      await(() -> cut.reported.size() == 1);
      assertFalse(send.isDone());
      assertTrue(cut.producer().completeNext());
      assertEquals(
          List.of("lost publishing: no broker answers: TimeoutException", "restored publishing"),
          cut.reported);
    }
  }
}
