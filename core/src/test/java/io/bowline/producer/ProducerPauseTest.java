// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static io.bowline.producer.ProducerOutcomesTest.failureOf;
import static io.bowline.producer.SlowLinkFixture.assertWithin;
import static io.bowline.producer.SlowLinkFixture.confirmed;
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

  private final SlowLinkFixture fixture = new SlowLinkFixture();

  private CompletableFuture<Receipt> send(String id) {
    return fixture.producer().send(Message.to("one").key(id).id(id));
  }

  private long attemptsOf(String id) {
    return fixture.attempts.stream().filter(message -> message.messageId().equals(id)).count();
  }

  @Test
  void aLaneThatIsTurnedDownProbesWithOneMessageAndResumes() {
    fixture.failure = _ -> nack;
    var sends = fixture.send("one", 1_000, 10);
    fixture.machine.pass(ofSeconds(10));
    int before = fixture.attempts.size();
    assertTrue(before < 128 + 20, before + " attempts");
    fixture.machine.pass(ofSeconds(50));
    int probes = fixture.attempts.size() - before;
    assertTrue(probes >= 9 && probes <= 13, probes + " probes");
    assertEquals(1, fixture.gauge("paused.lanes"));

    fixture.failure = _ -> null;
    assertWithin(ofSeconds(6), fixture.finish(sends));
    assertEquals(1_000, confirmed(sends));
    assertEquals(0, fixture.gauge("paused.lanes"));
  }

  @Test
  void messagesTakeTurnsAsProbesSoThatEachHasFewCopies() {
    fixture.failure = _ -> nack;
    List<CompletableFuture<Receipt>> sends = new ArrayList<>();
    for (int i = 0; i < 15; i++) {
      sends.add(send("m" + i));
      fixture.machine.pass(ofMillis(200));
    }
    fixture.finish(sends);
    for (int i = 0; i < 15; i++) {
      assertTrue(attemptsOf("m" + i) <= 3, "attempts of m" + i + ": " + attemptsOf("m" + i));
    }
  }

  @Test
  void aConfirmedProbeDoesNotReleaseAllMessagesAtOnce() {
    fixture.failure = _ -> nack;
    fixture.send("one", 1_000, 10);
    fixture.machine.pass(ofSeconds(10));
    int before = fixture.attempts.size();
    fixture.failure = _ -> fixture.stored.isEmpty() ? null : nack;
    fixture.machine.pass(ofSeconds(6));
    assertEquals(1, fixture.stored.size());
    assertTrue(fixture.attempts.size() - before < 20);
  }

  @Test
  void aMessageThatAlwaysFailsDelaysNoOther() {
    fixture.failure = message -> message.messageId().equals("bad") ? nack : null;
    var bad = send("bad");
    for (int i = 0; i < 4; i++) {
      fixture.machine.pass(ofSeconds(20));
      var others = fixture.send("one", 100, 10);
      assertWithin(ofMillis(100), fixture.finish(others));
      assertEquals(100, confirmed(others));
    }
    fixture.finish(List.of(bad));
    assertEquals(Outcome.UNKNOWN, failureOf(bad).outcome());
  }

  @Test
  void aKeyThatAlwaysFailsEndsAtTheDeadlineWhileItsLaneGetsConfirms() {
    fixture.failure = message -> "bad".equals(message.key()) ? nack : null;
    var bad = fixture.send(10, _ -> Message.to("one").key("bad"));
    for (int second = 0; second < 120; second++) {
      fixture.send("one", 1, 10);
      fixture.machine.pass(ofSeconds(1));
    }
    assertTrue(bad.stream().allMatch(CompletableFuture::isCompletedExceptionally));
  }

  @Test
  void refusedMessagesPauseNothing() {
    fixture.failure =
        message -> message.body().length > 10 ? TransportException.ofMessage("large", null) : null;
    var large = fixture.send("one", 50, 11);
    var small = fixture.send("one", 50, 10);
    assertWithin(ofMillis(30), fixture.finish(small));
    assertEquals(50, confirmed(small));
    assertTrue(large.stream().allMatch(send -> failureOf(send).isRefused()));
  }

  @Test
  void aRefusedProbeIsFollowedByTheNextAtOnce() {
    fixture.failure = _ -> nack;
    var sends = List.of(send("a"), send("b"), send("c"));
    fixture.machine.pass(ofSeconds(20));
    fixture.failure = _ -> TransportException.ofMessage("large", null);
    fixture.producer().retryNow();
    assertWithin(ofMillis(50), fixture.finish(sends));
  }

  @Test
  void aKeyKeepsItsOrderThroughAPause() {
    fixture.builder.order(Order.PIPELINED);
    fixture.finish(List.of(send("k")));
    fixture.stored.clear();
    fixture.failure = _ -> nack;
    var sends = fixture.send(500, i -> Message.to("one").key("k").id("" + i));
    fixture.machine.pass(ofSeconds(30));
    fixture.failure = _ -> null;
    fixture.finish(sends);
    assertEquals(
        IntStream.range(0, 500).mapToObj(i -> "" + i).toList(),
        fixture.stored.stream().map(Outgoing::messageId).toList());
  }

  @Test
  void anUntriedMessageIsRejectedWithTheCauseOfThePause() {
    fixture.failure = _ -> nack;
    var sends = fixture.send("one", 1_000, 10);
    assertWithin(ProducerBuilder.DEFAULT_DEADLINE, fixture.finish(sends));
    SendException last = failureOf(sends.get(999));
    assertEquals(Outcome.REJECTED, last.outcome());
    assertFalse(last.isRefused());
    String said = String.valueOf(last.getMessage());
    assertTrue(said.contains("paused") && said.contains("(lane 0): a queue is full"), said);

    fixture.failure = _ -> null;
    fixture.machine.pass(ofSeconds(5));
    assertWithin(ofMillis(20), fixture.finish(List.of(send("later"))));
  }

  @Test
  void messagesWithoutAKeyAvoidAPausedLane() {
    fixture.failure = message -> message.lane() == 3 ? nack : null;
    fixture.send(160, _ -> Message.to("orders"));
    fixture.machine.pass(ofSeconds(1));
    var sends = fixture.send(160, _ -> Message.to("orders"));
    assertWithin(ofMillis(50), fixture.finish(sends));
    assertEquals(160, confirmed(sends));
  }

  @Test
  void withoutRetriesALaneDoesNotPause() {
    fixture.builder.retry(Retry.attempts(1));
    fixture.failure = _ -> nack;
    assertWithin(ofMillis(100), fixture.finish(fixture.send("one", 1_000, 10)));
  }
}
