// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static io.bowline.producer.LinkScene.assertWithin;
import static io.bowline.producer.LinkScene.confirmed;
import static io.bowline.producer.ProducerOutcomesTest.failureOf;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.message.StampCodec;
import io.bowline.message.Watermark;
import io.bowline.transport.Outgoing;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Slow is not failed: what is handed to the transport adapts to the link. In virtual time. */
class ProducerSlowLinkTest {
  private static final int KIB = 1_024;
  private final LinkScene scene = new LinkScene();

  private void slow(int kibPerSecond) {
    scene.bytesPerSecond = (long) kibPerSecond * KIB;
    scene.roundTrip = ofMillis(500);
  }

  @Test
  void aBurstOverASlowLinkIsConfirmedOnceAtTheRateOfTheLink() {
    slow(256);
    var sends = scene.send("orders", 1_800, 8 * KIB);
    assertWithin(ofMillis(1_800 * 8 * 1_000 / 256 * 100 / 95), scene.finish(sends));
    assertEquals(1_800, confirmed(sends));
    assertEquals(1_800, scene.attempts.size());
    assertWithin(LinkScene.TIMEOUT.dividedBy(4), scene.longestDelay);
  }

  @Test
  void smallMessagesAreLimitedByTheirCount() {
    slow(1);
    var sends = scene.send("orders", 5_000, 20);
    scene.finish(sends);
    assertEquals(5_000, confirmed(sends));
    assertWithin(LinkScene.TIMEOUT.dividedBy(4), scene.longestDelay);
  }

  @Test
  void aFastLinkGetsTheWholeWindowWithinAFewRoundTrips() {
    assertWithin(ofMillis(60), scene.finish(scene.send("orders", 9_000, 100)));
    assertWithin(ofMillis(30), scene.finish(scene.send("orders", 9_000, 100)));
  }

  @Test
  void highLatencyIsNotTakenForCongestion() {
    scene.roundTrip = ofSeconds(10);
    var sends = scene.send("orders", 9_000, 100);
    assertWithin(ofSeconds(71), scene.finish(sends));
    assertEquals(9_000, confirmed(sends));
  }

  @Test
  void theLimitShrinksWhenAFastLinkTurnsSlowAndGrowsWhenItIsFastAgain() {
    scene.finish(scene.send("orders", 1_800, 8 * KIB));
    slow(256);
    var first = scene.send("orders", 1_800, 8 * KIB);
    scene.finish(first);
    assertEquals(1_800, confirmed(first));
    assertTrue(scene.gauge("limit.bytes") < 2_048 * KIB);
    assertEquals(
        3_600, scene.attempts.size(), "nothing is overdue while earlier ones are answered");

    scene.longestDelay = Duration.ZERO;
    scene.finish(scene.send("orders", 1_800, 8 * KIB));
    assertWithin(LinkScene.TIMEOUT.dividedBy(4), scene.longestDelay);

    scene.bytesPerSecond = 1L << 30;
    assertWithin(ofSeconds(3), scene.finish(scene.send("orders", 1_800, 8 * KIB)));
  }

  @Test
  void aLimitThatWasNotUsedLatelyIsNotTrusted() {
    scene.finish(scene.send("orders", 1_800, 8 * KIB));
    for (int second = 0; second < 10; second++) {
      scene.send("orders", 1, 8 * KIB);
      scene.machine.pass(ofSeconds(1));
    }
    assertEquals(256 * KIB, scene.gauge("limit.bytes"));
    scene.finish(scene.send("orders", 1_800, 8 * KIB));
    scene.machine.pass(ofSeconds(10));
    assertEquals(128, scene.gauge("limit.messages"));
    slow(256);
    scene.finish(scene.send("orders", 1_800, 8 * KIB));
    assertWithin(LinkScene.TIMEOUT.dividedBy(4), scene.longestDelay);
  }

  @Test
  void topicsTakeTurns() {
    slow(256);
    var backlog = scene.send("orders", 1_500, 8 * KIB);
    scene.machine.pass(ofSeconds(5));
    assertWithin(ofSeconds(15), scene.finish(scene.send("audit", 100, 8 * KIB)));
    assertTrue(confirmed(backlog) < 750);
  }

  @Test
  void theDefaultDeadlineDoesNotCountAWaitBehindSendsThatAreConfirmed() {
    slow(32);
    var sends = scene.send("orders", 1_800, 8 * KIB);
    assertTrue(scene.finish(sends).compareTo(ProducerBuilder.DEFAULT_DEADLINE) > 0);
    assertEquals(1_800, confirmed(sends));
    var ofOneKey = scene.send(1_000, i -> Message.to("orders").key("k"));
    scene.finish(ofOneKey);
    assertEquals(1_000, confirmed(ofOneKey));
  }

  @Test
  void theDefaultDeadlineEndsWaitingSendsWhenNothingIsConfirmed() {
    scene.silent = message -> true;
    var sends = scene.send(5_000, i -> Message.to("orders").key("k" + i % 1_000));
    assertWithin(ProducerBuilder.DEFAULT_DEADLINE, scene.finish(sends));
    assertEquals(Outcome.UNKNOWN, failureOf(sends.get(0)).outcome());
    assertEquals(Outcome.REJECTED, failureOf(sends.get(4_999)).outcome());
  }

  @Test
  void aDeadlineThatWasSetEndsWaitingSends() {
    slow(32);
    scene.builder.deadline(ofSeconds(60));
    var sends = scene.send("orders", 1_800, 8 * KIB);
    assertWithin(ofSeconds(60), scene.finish(sends));
    assertEquals(scene.attempts.size(), confirmed(sends));
    SendException last = failureOf(sends.get(1_799));
    assertEquals(Outcome.REJECTED, last.outcome());
    assertTrue(String.valueOf(last.getMessage()).contains("behind other sends"), last.getMessage());
  }

  @Test
  void aDeadlineThatWasSetEndsAttemptsThatTheTransportStillWaitsFor() {
    slow(1);
    scene.builder.deadline(LinkScene.TIMEOUT);
    var sends = scene.send("one", 100, KIB);
    assertWithin(LinkScene.TIMEOUT.plusMillis(100), scene.finish(sends));
    assertEquals(Outcome.UNKNOWN, failureOf(sends.get(99)).outcome());
  }

  @Test
  void aDeadlineOfOneConfirmTimeoutLeavesTimeToWaitForTheLimit() {
    scene.builder.deadline(LinkScene.TIMEOUT);
    var sends = scene.send("orders", 5_000, 100);
    scene.finish(sends);
    assertEquals(5_000, confirmed(sends));
  }

  @Test
  void closingRejectsWhatWasNotHandedOver() {
    slow(256);
    scene.send("orders", 1_000, 8 * KIB);
    SendReport report = scene.producer().close(Duration.ZERO);
    scene.machine.pass(ofSeconds(60));
    assertEquals(scene.attempts.size(), report.unknown());
    assertEquals(1_000 - scene.attempts.size(), report.rejected());
  }

  @Test
  void waitingMessagesKeepTheirOrderAndNoWatermarkCountsThem() {
    slow(256);
    scene.builder.order(Order.PIPELINED).watermarks(ofSeconds(1));
    byte[] body = new byte[8 * KIB];
    scene.finish(scene.send(1_000, i -> Message.to("one").id("" + i).key("k" + i % 3).body(body)));
    int messages = 0;
    int[] nextOfKey = new int[3];
    for (Outgoing each : scene.stored) {
      String mark = each.headers().get(Watermark.HEADER);
      if (mark != null) {
        assertTrue(Watermark.read(mark).orElseThrow().lane().promised() <= messages);
        continue;
      }
      int id = Integer.parseInt(each.messageId());
      assertEquals(nextOfKey[id % 3]++, id / 3);
      messages++;
      String stamp = Objects.requireNonNull(each.headers().get(StampCodec.HEADER));
      assertEquals(
          messages, StampCodec.read(stamp).orElseThrow().laneNumber().orElseThrow().sequence());
    }
    assertEquals(1_000, messages);
    assertTrue(scene.stored.size() > messages);
  }
}
