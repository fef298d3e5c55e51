// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static io.bowline.producer.ProducerOutcomesTest.failureOf;
import static io.bowline.producer.SlowLinkFixture.assertWithin;
import static io.bowline.producer.SlowLinkFixture.confirmed;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.message.Watermark;
import io.bowline.message.engine.StampCodec;
import io.bowline.transport.Outgoing;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Slow is not failed: what is handed to the transport adapts to the link. In virtual time. */
class ProducerSlowLinkTest {
  private static final int KIB = 1_024;
  private final SlowLinkFixture fixture = new SlowLinkFixture();

  private void slow(int kibPerSecond) {
    fixture.bytesPerSecond = (long) kibPerSecond * KIB;
    fixture.roundTrip = ofMillis(500);
  }

  @Test
  void aBurstOverASlowLinkIsConfirmedOnceAtTheRateOfTheLink() {
    slow(256);
    var sends = fixture.send("orders", 1_800, 8 * KIB);
    assertWithin(ofMillis(1_800 * 8 * 1_000 / 256 * 100 / 95), fixture.finish(sends));
    assertEquals(1_800, confirmed(sends));
    assertEquals(1_800, fixture.attempts.size());
    assertWithin(SlowLinkFixture.TIMEOUT.dividedBy(4), fixture.longestDelay);
  }

  @Test
  void smallMessagesAreLimitedByTheirCount() {
    slow(1);
    var sends = fixture.send("orders", 5_000, 20);
    fixture.finish(sends);
    assertEquals(5_000, confirmed(sends));
    assertWithin(SlowLinkFixture.TIMEOUT.dividedBy(4), fixture.longestDelay);
  }

  @Test
  void aFastLinkGetsTheWholeWindowWithinAFewRoundTrips() {
    assertWithin(ofMillis(60), fixture.finish(fixture.send("orders", 9_000, 100)));
    assertWithin(ofMillis(30), fixture.finish(fixture.send("orders", 9_000, 100)));
  }

  @Test
  void highLatencyIsNotTakenForCongestion() {
    fixture.roundTrip = ofSeconds(10);
    var sends = fixture.send("orders", 9_000, 100);
    assertWithin(ofSeconds(71), fixture.finish(sends));
    assertEquals(9_000, confirmed(sends));
  }

  @Test
  void theLimitShrinksWhenAFastLinkTurnsSlowAndGrowsWhenItIsFastAgain() {
    fixture.finish(fixture.send("orders", 1_800, 8 * KIB));
    slow(256);
    var first = fixture.send("orders", 1_800, 8 * KIB);
    fixture.finish(first);
    assertEquals(1_800, confirmed(first));
    assertTrue(fixture.gauge("limit.bytes") < 2_048 * KIB);
    assertEquals(
        3_600, fixture.attempts.size(), "nothing is overdue while earlier ones are answered");

    fixture.longestDelay = Duration.ZERO;
    fixture.finish(fixture.send("orders", 1_800, 8 * KIB));
    assertWithin(SlowLinkFixture.TIMEOUT.dividedBy(4), fixture.longestDelay);

    fixture.bytesPerSecond = 1L << 30;
    assertWithin(ofSeconds(3), fixture.finish(fixture.send("orders", 1_800, 8 * KIB)));
  }

  @Test
  void aLimitThatWasNotUsedLatelyIsNotTrusted() {
    fixture.finish(fixture.send("orders", 1_800, 8 * KIB));
    for (int second = 0; second < 10; second++) {
      fixture.send("orders", 1, 8 * KIB);
      fixture.machine.pass(ofSeconds(1));
    }
    assertEquals(512 * KIB, fixture.gauge("limit.bytes"));
    fixture.finish(fixture.send("orders", 1_800, 8 * KIB));
    fixture.machine.pass(ofSeconds(10));
    assertEquals(512 * KIB, fixture.gauge("limit.bytes"));
    slow(256);
    fixture.finish(fixture.send("orders", 1_800, 8 * KIB));
    assertWithin(SlowLinkFixture.TIMEOUT.dividedBy(4), fixture.longestDelay);
  }

  @Test
  void aBurstAfterARestTakesOneRoundTrip() {
    fixture.finish(fixture.send("orders", 9_000, 300));
    fixture.machine.pass(ofSeconds(60));
    fixture.attempts.clear();
    fixture.send("orders", 1_000, 300);
    assertEquals(1_000, fixture.attempts.size());
  }

  @Test
  void aLinkThatBecameVerySlowDuringARestCarriesEachMessageOnce() {
    fixture.finish(fixture.send("orders", 1_800, 8 * KIB));
    fixture.machine.pass(ofSeconds(60));
    slow(10);
    var sends = fixture.send("orders", 200, 8 * KIB);
    fixture.finish(sends);
    assertEquals(200, confirmed(sends));
    assertEquals(2_000, fixture.attempts.size());
  }

  @Test
  void topicsTakeTurns() {
    slow(256);
    var backlog = fixture.send("orders", 1_500, 8 * KIB);
    fixture.machine.pass(ofSeconds(5));
    assertWithin(ofSeconds(15), fixture.finish(fixture.send("audit", 100, 8 * KIB)));
    assertTrue(confirmed(backlog) < 750);
  }

  @Test
  void theDefaultDeadlineDoesNotCountAWaitBehindSendsThatAreConfirmed() {
    slow(32);
    var sends = fixture.send("orders", 1_800, 8 * KIB);
    assertTrue(fixture.finish(sends).compareTo(ProducerBuilder.DEFAULT_DEADLINE) > 0);
    assertEquals(1_800, confirmed(sends));
    var ofOneKey = fixture.send(1_000, _ -> Message.to("orders").key("k"));
    fixture.finish(ofOneKey);
    assertEquals(1_000, confirmed(ofOneKey));
  }

  @Test
  void theDefaultDeadlineEndsWaitingSendsWhenNothingIsConfirmed() {
    fixture.silent = _ -> true;
    var sends = fixture.send(5_000, i -> Message.to("orders").key("k" + i % 1_000));
    assertWithin(ProducerBuilder.DEFAULT_DEADLINE, fixture.finish(sends));
    assertEquals(Outcome.UNKNOWN, failureOf(sends.getFirst()).outcome());
    assertEquals(Outcome.REJECTED, failureOf(sends.get(4_999)).outcome());
  }

  @Test
  void aDeadlineThatWasSetEndsWaitingSends() {
    slow(32);
    fixture.builder.deadline(ofSeconds(60));
    var sends = fixture.send("orders", 1_800, 8 * KIB);
    assertWithin(ofSeconds(60), fixture.finish(sends));
    assertEquals(fixture.attempts.size(), confirmed(sends));
    SendException last = failureOf(sends.get(1_799));
    assertEquals(Outcome.REJECTED, last.outcome());
    assertTrue(String.valueOf(last.getMessage()).contains("behind other sends"), last.getMessage());
  }

  @Test
  void aDeadlineThatWasSetEndsAttemptsThatTheTransportStillWaitsFor() {
    slow(1);
    fixture.builder.deadline(SlowLinkFixture.TIMEOUT);
    var sends = fixture.send("one", 100, KIB);
    assertWithin(SlowLinkFixture.TIMEOUT.plusMillis(100), fixture.finish(sends));
    assertEquals(Outcome.UNKNOWN, failureOf(sends.get(99)).outcome());
  }

  @Test
  void aDeadlineOfOneConfirmTimeoutLeavesTimeToWaitForTheLimit() {
    fixture.builder.deadline(SlowLinkFixture.TIMEOUT);
    var sends = fixture.send("orders", 5_000, 100);
    fixture.finish(sends);
    assertEquals(5_000, confirmed(sends));
  }

  @Test
  void closingRejectsWhatWasNotHandedOver() {
    slow(256);
    fixture.send("orders", 1_000, 8 * KIB);
    SendReport report = fixture.producer().close(Duration.ZERO);
    fixture.machine.pass(ofSeconds(60));
    assertEquals(fixture.attempts.size(), report.unknown());
    assertEquals(1_000 - fixture.attempts.size(), report.rejected());
  }

  @Test
  void waitingMessagesKeepTheirOrderAndNoWatermarkCountsThem() {
    slow(256);
    fixture.builder.order(Order.PIPELINED).watermarks(ofSeconds(1));
    byte[] body = new byte[8 * KIB];
    fixture.finish(
        fixture.send(1_000, i -> Message.to("one").id("" + i).key("k" + i % 3).body(body)));
    int messages = 0;
    int[] nextOfKey = new int[3];
    for (Outgoing each : fixture.stored) {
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
    assertTrue(fixture.stored.size() > messages);
  }
}
