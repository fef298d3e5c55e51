// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static io.bowline.producer.LinkScene.assertWithin;
import static io.bowline.producer.LinkScene.confirmed;
import static io.bowline.producer.ProducerOutcomesTest.failureOf;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.retry.Retry;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A lane whose sends fail again and again pauses and probes. In virtual time. */
class ProducerPauseTest {
  private final TransportException nack =
      new TransportException(Verdict.UNKNOWN, "a queue is full");

  private final LinkScene scene = new LinkScene();

  private CompletableFuture<Receipt> send(String id) {
    return scene.producer().send(Message.to("one").key(id).id(id));
  }

  private long attemptsOf(String id) {
    return scene.attempts.stream().filter(message -> message.messageId().equals(id)).count();
  }

  @Test
  void aLaneThatIsTurnedDownProbesWithOneMessageAndResumes() {
    scene.failure = message -> nack;
    var sends = scene.send("one", 1_000, 10);
    scene.machine.pass(ofSeconds(10));
    int before = scene.attempts.size();
    assertTrue(before < 128 + 20, before + " attempts");
    scene.machine.pass(ofSeconds(50));
    int probes = scene.attempts.size() - before;
    assertTrue(probes >= 9 && probes <= 13, probes + " probes");
    assertEquals(1, scene.gauge("paused.lanes"));

    scene.failure = message -> null;
    assertWithin(ofSeconds(6), scene.finish(sends));
    assertEquals(1_000, confirmed(sends));
    assertEquals(0, scene.gauge("paused.lanes"));
  }

  @Test
  void messagesTakeTurnsAsProbesSoThatEachHasFewCopies() {
    scene.failure = message -> nack;
    List<CompletableFuture<Receipt>> sends = new ArrayList<>();
    for (int i = 0; i < 15; i++) {
      sends.add(send("m" + i));
      scene.machine.pass(ofMillis(200));
    }
    scene.finish(sends);
    for (int i = 0; i < 15; i++) {
      assertTrue(attemptsOf("m" + i) <= 3, "attempts of m" + i + ": " + attemptsOf("m" + i));
    }
  }

  @Test
  void aConfirmedProbeDoesNotReleaseAllMessagesAtOnce() {
    scene.failure = message -> nack;
    scene.send("one", 1_000, 10);
    scene.machine.pass(ofSeconds(10));
    int before = scene.attempts.size();
    scene.failure = message -> scene.stored.isEmpty() ? null : nack;
    scene.machine.pass(ofSeconds(6));
    assertEquals(1, scene.stored.size());
    assertTrue(scene.attempts.size() - before < 20);
  }

  @Test
  void aMessageThatAlwaysFailsDelaysNoOther() {
    scene.failure = message -> message.messageId().equals("bad") ? nack : null;
    var bad = send("bad");
    for (int i = 0; i < 4; i++) {
      scene.machine.pass(ofSeconds(20));
      var others = scene.send("one", 100, 10);
      assertWithin(ofMillis(100), scene.finish(others));
      assertEquals(100, confirmed(others));
    }
    scene.finish(List.of(bad));
    assertEquals(Outcome.UNKNOWN, failureOf(bad).outcome());
  }

  @Test
  void aKeyThatAlwaysFailsEndsAtTheDeadlineWhileItsLaneGetsConfirms() {
    scene.failure = message -> "bad".equals(message.key()) ? nack : null;
    var bad = scene.send(10, i -> Message.to("one").key("bad"));
    for (int second = 0; second < 120; second++) {
      scene.send("one", 1, 10);
      scene.machine.pass(ofSeconds(1));
    }
    assertTrue(bad.stream().allMatch(CompletableFuture::isCompletedExceptionally));
  }

  @Test
  void refusedMessagesPauseNothing() {
    scene.failure =
        message -> message.body().length > 10 ? TransportException.ofMessage("large", null) : null;
    var large = scene.send("one", 50, 11);
    var small = scene.send("one", 50, 10);
    assertWithin(ofMillis(30), scene.finish(small));
    assertEquals(50, confirmed(small));
    assertTrue(large.stream().allMatch(send -> failureOf(send).isRefused()));
  }

  @Test
  void aRefusedProbeIsFollowedByTheNextAtOnce() {
    scene.failure = message -> nack;
    var sends = List.of(send("a"), send("b"), send("c"));
    scene.machine.pass(ofSeconds(20));
    scene.failure = message -> TransportException.ofMessage("large", null);
    scene.producer().retryNow();
    assertWithin(ofMillis(50), scene.finish(sends));
  }

  @Test
  void aKeyKeepsItsOrderThroughAPause() {
    scene.builder.order(Order.PIPELINED);
    scene.finish(List.of(send("k")));
    scene.stored.clear();
    scene.failure = message -> nack;
    var sends = scene.send(500, i -> Message.to("one").key("k").id("" + i));
    scene.machine.pass(ofSeconds(30));
    scene.failure = message -> null;
    scene.finish(sends);
    assertEquals(
        IntStream.range(0, 500).mapToObj(i -> "" + i).toList(),
        scene.stored.stream().map(Outgoing::messageId).toList());
  }

  @Test
  void whatIsNeverTriedIsRejectedWithTheCauseOfThePause() {
    scene.failure = message -> nack;
    var sends = scene.send("one", 1_000, 10);
    assertWithin(ProducerBuilder.DEFAULT_DEADLINE, scene.finish(sends));
    SendException last = failureOf(sends.get(999));
    assertEquals(Outcome.REJECTED, last.outcome());
    assertFalse(last.isRefused());
    String said = String.valueOf(last.getMessage());
    assertTrue(said.contains("paused") && said.contains("(lane 0): a queue is full"), said);

    scene.failure = message -> null;
    scene.machine.pass(ofSeconds(5));
    assertWithin(ofMillis(20), scene.finish(List.of(send("later"))));
  }

  @Test
  void messagesWithoutAKeyAvoidAPausedLane() {
    scene.failure = message -> message.lane() == 3 ? nack : null;
    scene.send(160, i -> Message.to("orders"));
    scene.machine.pass(ofSeconds(1));
    var sends = scene.send(160, i -> Message.to("orders"));
    assertWithin(ofMillis(50), scene.finish(sends));
    assertEquals(160, confirmed(sends));
  }

  @Test
  void withoutRetriesALaneDoesNotPause() {
    scene.builder.retry(Retry.attempts(1));
    scene.failure = message -> nack;
    assertWithin(ofMillis(100), scene.finish(scene.send("one", 1_000, 10)));
  }
}
