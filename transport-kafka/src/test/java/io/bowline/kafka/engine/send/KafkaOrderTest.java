// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import static io.bowline.kafka.engine.send.SenderFixture.await;
import static io.bowline.kafka.engine.send.SenderFixture.failure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.kafka.ScriptedProducer;
import io.bowline.kafka.engine.connect.LoginRefusalDetector;
import io.bowline.testkit.Patience;
import io.bowline.transport.Receipt;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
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
  private final SenderFixture fixture = new SenderFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void theFirstOfALaneGoesAlone() {
    CompletableFuture<Receipt> first = fixture.send("a");
    CompletableFuture<Receipt> second = fixture.send("b");
    CompletableFuture<Receipt> third = fixture.send("c");
    assertEquals("a", fixture.producer().sent());
    assertTrue(fixture.producer().completeNext());
    await(() -> fixture.producer().sent().equals("abc"));
    assertTrue(first.isDone());
    assertFalse(second.isDone() || third.isDone());
  }

  @Test
  void otherLanesDoNotWaitForIt() {
    var unused = fixture.send("a", 1);
    unused = fixture.send("b", 2);
    assertEquals("ab", fixture.producer().sent());
  }

  @Test
  void onceTheFirstIsStoredTheOthersFollowEachOtherAtOnce() {
    fixture.openLane();
    var unused = fixture.send("a");
    unused = fixture.send("b");
    assertEquals("0ab", fixture.producer().sent());
  }

  @Test
  void ifTheFirstFailsTheOthersWereNotHandedOver() {
    CompletableFuture<Receipt> first = fixture.send("a");
    CompletableFuture<Receipt> second = fixture.send("b");
    fixture.producer().errorNext(new NetworkException("cut"));
    assertEquals(Verdict.UNKNOWN, failure(first).verdict());
    assertEquals(Verdict.NOT_STORED, failure(second).verdict());
    assertEquals("a", fixture.producer().sent());
    var unused = fixture.send("a");
    unused = fixture.send("b");
    assertEquals("aa", fixture.producer().sent());
    assertTrue(fixture.producer().completeNext());
  }

  @Test
  void ifTheFirstIsRefusedTheNextGoesAlone() {
    var unused = fixture.send("a");
    unused = fixture.send("b");
    unused = fixture.send("c");
    fixture.producer().errorNext(new RecordTooLargeException("2 MB"));
    await(() -> fixture.producer().sent().equals("ab"));
    assertTrue(fixture.producer().completeNext());
    await(() -> fixture.producer().sent().equals("abc"));
  }

  /** The sender of "d" does not know yet that "c" has failed. */
  @Test
  void aSendThatArrivesWhileWaitingOnesFailFailsToo() {
    var unused = fixture.send("a");
    CompletableFuture<Receipt> second = fixture.send("b");
    CompletableFuture<Receipt> third = fixture.send("c");
    List<CompletableFuture<Receipt>> meanwhile = new ArrayList<>();
    unused = second.whenComplete((_, _) -> meanwhile.add(fixture.send("d")));
    fixture.producer().errorNext(new NetworkException("cut"));
    assertEquals(Verdict.NOT_STORED, failure(third).verdict());
    assertEquals(Verdict.NOT_STORED, failure(meanwhile.getFirst()).verdict());
    unused = fixture.send("a");
    assertEquals("aa", fixture.producer().sent());
  }

  @Test
  void sendsThatWaitForTheFirstAreSentBeforeTheClosing() {
    CompletableFuture<Receipt> first = fixture.send("a");
    CompletableFuture<Receipt> second = fixture.send("b");
    Thread closing = new Thread(fixture::close, "closing");
    closing.start();
    assertTrue(fixture.producer().completeNext());
    await(() -> fixture.producer().sent().equals("ab"));
    await(second::isDone);
    assertEquals("a", first.join().messageId());
  }

  @Test
  void aFatalAnswerBringsANewProducerAfterAllIsReported() {
    fixture.openLane();
    CompletableFuture<Receipt> first = fixture.send("a");
    CompletableFuture<Receipt> second = fixture.send("b");
    fixture.producer().errorNext(new OutOfOrderSequenceException("5 after 3"));
    assertEquals(Verdict.UNKNOWN, failure(first).verdict());
    List<CompletableFuture<Receipt>> sends = fixture.sendUntilTaken("c");
    assertEquals(Verdict.UNKNOWN, failure(second).verdict());
    assertEquals(2, fixture.opened.size());
    assertTrue(fixture.opened.getFirst().closed());
    assertTrue(fixture.producer().completeNext());
    assertEquals("c", sends.removeLast().join().messageId());
    sends.forEach(early -> assertEquals(Verdict.NOT_STORED, failure(early).verdict()));
    assertEquals(
        List.of("lost publishing: OutOfOrderSequenceException", "restored publishing"),
        fixture.reported);
  }

  @Test
  void aProducerThatThrowsIsReplaced() {
    fixture.producer().sendException = new KafkaException("we are in an error state");
    assertEquals(Verdict.UNKNOWN, failure(fixture.send("a")).verdict());
    fixture.sendUntilTaken("b").clear();
    assertEquals(2, fixture.opened.size());
  }

  /**
   * Its client would continue with the second one, and store it ahead of the first one's next try.
   */
  @Test
  void aProducerThatGaveUpAMessageBeforeOthersIsReplacedOnceABrokerAnswers() {
    AtomicBoolean back = new AtomicBoolean();
    LoginRefusalDetector watch = new LoginRefusalDetector(() -> answer(back.get()));
    try (SenderFixture away = new SenderFixture(Patience.limit(), watch)) {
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
    fixture.openLane();
    CompletableFuture<Receipt> last = fixture.send("a");
    fixture.producer().errorNext(new TimeoutException("Expiring 1 record(s)"));
    assertEquals(Verdict.UNKNOWN, failure(last).verdict());
    assertFalse(fixture.producer().closed());
  }

  @Test
  void aProducerThatGivesUpAMessageAfterItsDeadlineIsReplaced() {
    fixture.openLane();
    var unused = fixture.send("a");
    unused = fixture.send("b");
    fixture.passDeadlines();
    ScriptedProducer late = fixture.producer();
    late.errorNext(new TimeoutException("Expiring 1 record(s)"));
    assertTrue(late.closed(), "it would store b without a");
  }

  @Test
  void aProducerIsReplacedThoughTheNextMessageAfterTheFailedOneHasEnded() {
    fixture.openLane();
    ScriptedProducer first = fixture.producer();
    CompletableFuture<Receipt> given = fixture.send("a");
    first.answer = callback -> callback.onCompletion(null, new RecordTooLargeException("2 MB"));
    assertEquals(Verdict.REFUSED, failure(fixture.send("b")).verdict());
    first.answer = null;
    var unused = fixture.send("c");
    // The thread of the deadlines forgets ended sends at any time.
    unused = given.whenComplete((_, _) -> fixture.sender.checkDeadlines());
    first.errorNext(new TimeoutException("Expiring 1 record(s)"));
    assertTrue(first.closed(), "it would store c without a");
  }

  @Test
  void noProducerIsOpenedWhileAFailureOfTheLastIsBeingReported() {
    fixture.openLane();
    ScriptedProducer first = fixture.producer();
    CompletableFuture<Integer> openedMeanwhile =
        fixture
            .send("a")
            .handle((_, _) -> {
              first.errorNext(new OutOfOrderSequenceException("5 after 3"));
              await(KafkaOrderTest::nothingIsDisposing);
              var _ = fixture.send("b");
              return fixture.opened.size();
            });
    fixture.passDeadlines();
    assertEquals(1, openedMeanwhile.join());
    fixture.sendUntilTaken("a").clear();
    assertEquals(2, fixture.opened.size());
  }

  /** Whether the threads that close producers have ended or wait. */
  private static boolean nothingIsDisposing() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().equals("bowline-kafka-dispose"))
        .allMatch(thread -> thread.getState() == Thread.State.TIMED_WAITING);
  }

  @Test
  void aMissingRightIsRefusedAndWhatFollowsToo() {
    CompletableFuture<Receipt> send = fixture.send("a");
    fixture
        .producer()
        .errorNext(new ClusterAuthorizationException("Cluster authorization failed."));
    assertEquals(Verdict.REFUSED, failure(send).verdict());
    assertEquals(Verdict.REFUSED, failure(fixture.send("b")).verdict());
    assertEquals(1, fixture.opened.size(), "no loop of producers");
  }

  @Test
  void aLoginThatIsRefusedLaterEndsWhatIsUnderWay() {
    KafkaFutureImpl<Void> refused = new KafkaFutureImpl<>();
    refused.completeExceptionally(new AuthenticationException("who?"));
    LoginRefusalDetector watch = new LoginRefusalDetector(() -> refused);
    try (SenderFixture later = new SenderFixture(Patience.limit(), watch)) {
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
    LoginRefusalDetector watch = new LoginRefusalDetector(() -> silent);
    try (SenderFixture cut = new SenderFixture(Patience.limit(), watch)) {
      CompletableFuture<Receipt> send = cut.send("a");
      await(() -> cut.reported.size() == 1);
      assertFalse(send.isDone());
      assertTrue(cut.producer().completeNext());
      assertEquals(
          List.of("lost publishing: no broker answers: TimeoutException", "restored publishing"),
          cut.reported);
    }
  }

  private static void failLookup(SenderFixture fixture) {
    fixture.producer().answer =
        callback -> callback.onCompletion(null, new TimeoutException("not present in metadata"));
    assertEquals(Verdict.NOT_STORED, failure(fixture.send("a")).verdict());
  }

  @Test
  void aSendThatFailsAtOnceRevealsALostBrokerUntilItAnswers() {
    AtomicBoolean back = new AtomicBoolean();
    LoginRefusalDetector watch = new LoginRefusalDetector(() -> answer(back.get()));
    try (SenderFixture quiet = new SenderFixture(Patience.limit(), watch)) {
      failLookup(quiet);
      quiet.pass(Duration.ofSeconds(3));
      String lost = "lost publishing: no broker answers: TimeoutException";
      assertEquals(List.of(lost), quiet.reported);
      back.set(true);
      quiet.pass(Duration.ofSeconds(3));
      assertEquals(List.of(lost, "restored publishing"), quiet.reported);
    }
  }

  @Test
  void aMissingTopicIsNoLostConnectionAndCostsOneQuery() {
    AtomicInteger queries = new AtomicInteger();
    LoginRefusalDetector watch =
        new LoginRefusalDetector(() -> answer(queries.incrementAndGet() > 0));
    try (SenderFixture quiet = new SenderFixture(Patience.limit(), watch)) {
      failLookup(quiet);
      quiet.pass(Duration.ofSeconds(3));
      quiet.pass(Duration.ofSeconds(3));
      assertEquals(1, queries.get());
      assertEquals(List.of(), quiet.reported);
    }
  }
}
