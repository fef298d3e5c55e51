// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static io.bowline.producer.ProducerOutcomesTest.failureOf;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.LaneNumber;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.Message;
import io.bowline.message.Stamp;
import io.bowline.message.StampCodec;
import io.bowline.message.Watermark;
import io.bowline.retry.Retry;
import io.bowline.transport.Receipt;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What follows from answers that are late, out of order or missing. In virtual time. */
class ProducerAnswersTest {
  /** After this time an attempt without an answer counts as failed. */
  private static final Duration OVERDUE = ofSeconds(47);

  private static final Duration BACK_OFF = ofSeconds(10);

  private final SlowLinkFixture fixture = new SlowLinkFixture();
  private final List<Sent> handedOver = new ArrayList<>();

  @BeforeEach
  void answerByHand() {
    fixture.builder.retry(Retry.forever().backoff(BACK_OFF, BACK_OFF));
    fixture.broker.sending(
        sent -> {
          handedOver.add(sent);
          return sent.answer();
        });
  }

  /** The first letter of a text is its key, and a dash stands for none. */
  private CompletableFuture<Receipt> send(String text) {
    Message message = Message.to("one").text(text);
    return fixture
        .producer()
        .send(text.startsWith("-") ? message : message.key(text.substring(0, 1)));
  }

  /** Checks what was handed over since the last call, and returns it. */
  private List<Sent> expect(String... texts) {
    fixture.machine.pass(Duration.ZERO);
    List<Sent> sent = List.copyOf(handedOver);
    handedOver.clear();
    assertEquals(List.of(texts), sent.stream().map(Sent::text).toList());
    return sent;
  }

  private Sent next(String text) {
    return expect(text).get(0);
  }

  private Sent start(String text) {
    var unused = send(text);
    return next(text);
  }

  private Stamp store(String text) {
    Sent sent = start(text);
    sent.confirm();
    return stamp(sent);
  }

  private static Stamp stamp(Sent sent) {
    String header = Objects.requireNonNull(sent.message().headers().get(StampCodec.HEADER));
    return StampCodec.read(header).orElseThrow();
  }

  private static LaneNumber lane(Stamp stamp) {
    return stamp.laneNumber().orElseThrow();
  }

  private Sent nextWatermark() {
    for (int second = 0; second < 10 && handedOver.isEmpty(); second++) {
      fixture.machine.pass(ofSeconds(1));
    }
    return next("");
  }

  private static List<Range> voidedBy(Sent watermark) {
    String header = Objects.requireNonNull(watermark.message().headers().get(Watermark.HEADER));
    return Watermark.read(header).orElseThrow().lane().voided();
  }

  @Test
  void aLateConfirmCancelsTheRetryAndItsKeyStillSendsOneAtATime() {
    store("a0");
    Sent late = start("a1");
    var unused = List.of(send("a2"), send("a3"));
    fixture.machine.pass(OVERDUE);
    store("b1");

    late.confirm();
    Sent second = next("a2");
    fixture.machine.pass(BACK_OFF);
    expect();
    second.confirm();
    next("a3");
  }

  @Test
  void aVoidedNumberIsAnnouncedUntilOneAnnouncementIsConfirmed() {
    fixture.builder.retry(Retry.attempts(1));
    store("a1");
    start("a2").fail(Verdict.UNKNOWN);
    expect();

    assertEquals(List.of(new Range(2, 2)), lane(store("b1")).voided());
    assertEquals(List.of(), lane(store("b2")).voided());
    assertEquals(1, store("a3").keyNumber().orElseThrow().voided());
    assertEquals(0, store("a4").keyNumber().orElseThrow().voided());
  }

  @Test
  void watermarksAnnounceAVoidedNumberUntilOneIsConfirmed() {
    fixture.builder.retry(Retry.attempts(1)).watermarks(ofSeconds(1));
    start("a1").fail(Verdict.UNKNOWN);

    nextWatermark().fail(Verdict.UNKNOWN);
    Sent second = nextWatermark();
    assertEquals(List.of(new Range(1, 1)), voidedBy(second));
    second.confirm();
    assertEquals(List.of(), voidedBy(nextWatermark()));
  }

  @Test
  void aLaneHasOneWatermarkInFlight() {
    fixture.builder.watermarks(ofSeconds(1));
    store("a1");
    nextWatermark();
    fixture.machine.pass(ofSeconds(10));
    expect();
  }

  @Test
  void messagesBehindAnUnansweredProbeAreRejectedInTimeAndNeverSent() {
    fixture.builder.deadline(ofSeconds(60));
    pause();
    Sent probe = start("d1");
    var waiting = List.of(send("e1"), send("-"));
    fixture.machine.pass(ofSeconds(32));
    for (CompletableFuture<Receipt> send : waiting) {
      assertTrue(send.isDone());
      assertEquals(Outcome.REJECTED, failureOf(send).outcome());
    }
    probe.confirm();
    expect();
    store("e2");
  }

  /** Three failures in a row pause the lane. */
  private void pause() {
    List.of(start("a1"), start("b1"), start("c1")).forEach(sent -> sent.fail(Verdict.UNKNOWN));
    expect();
    assertEquals(1, fixture.gauge("paused.lanes"));
  }

  @Test
  void confirmsOutOfOrderArePromisedWithTheFirstOne() {
    store("a1");
    Sent first = start("a2");
    store("b1");
    assertEquals(1, lane(store("c1")).promised());
    first.confirm();
    assertEquals(4, lane(store("d1")).promised());
  }

  @Test
  void aMessageWithoutAKeyIsAcceptedWhileAllLanesArePaused() {
    pause();
    assertEquals(4, lane(store("-")).sequence());
  }
}
