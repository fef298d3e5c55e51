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
import io.bowline.message.Watermark;
import io.bowline.message.engine.StampCodec;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.producer.engine.RelayProducer;
import io.bowline.producer.engine.RelayProducer.NumberedMessage;
import io.bowline.producer.engine.send.KeyPipelinePosition;
import io.bowline.retry.Retry;
import io.bowline.transport.Receipt;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What follows from answers that are late, out of order or missing. In virtual time. */
class ProducerAnswersTest {
  /** After this time an attempt without an answer counts as failed. */
  private static final Duration OVERDUE = ofSeconds(47);

  private static final Duration BACK_OFF = ofSeconds(10);

  private final SlowLinkFixture fixture = new SlowLinkFixture();
  private final List<Sent> handedOver = new ArrayList<>();
  private Runnable duringHandOver = () -> {};

  @BeforeEach
  void answerByHand() {
    fixture.builder.retry(Retry.forever().backoff(BACK_OFF, BACK_OFF));
    fixture.broker.sending(sent -> {
      handedOver.add(sent);
      duringHandOver.run();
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
    return expect(text).getFirst();
  }

  private Sent start(String text) {
    var _ = send(text);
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

  /** Three failures in a row pause the lane. */
  private void pause() {
    List.of(start("a1"), start("b1"), start("c1")).forEach(sent -> sent.fail(Verdict.UNKNOWN));
    expect();
    assertEquals(1, fixture.gauge("paused.lanes"));
  }

  private Outcome outcomeOf(CompletableFuture<Receipt> send) {
    fixture.machine.pass(Duration.ZERO);
    assertTrue(send.isDone(), "it has no outcome");
    return failureOf(send).outcome();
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
    var _ = List.of(send("a2"), send("a3"));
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
      assertEquals(Outcome.REJECTED, outcomeOf(send));
    }
    probe.confirm();
    expect();
    store("e2");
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

  @Test
  void aConfirmStartsTheNextMessageOfItsKeyAtOnce() {
    store("a0");
    Sent inFlight = start("a1");
    var unused = List.of(send("a2"), send("a3"));
    inFlight.confirm();
    next("a2").confirm();
    next("a3").confirm();
    inFlight = start("a4");
    unused = List.of(send("a5"));
    inFlight.confirm();
    next("a5");
  }

  @Test
  void aConfirmWithinAHandOverStartsTheNextMessageOfItsKey() {
    store("a0");
    Sent inFlight = start("a1");
    var _ = List.of(send("a2"), send("a3"));
    fixture.broker.sending(sent -> {
      handedOver.add(sent);
      sent.confirm();
      return sent.answer();
    });
    inFlight.fail(Verdict.REFUSED);
    expect("a2", "a3");
  }

  @Test
  void aMessageThatArrivesInAFullLaneFollowsTheConfirmOfItsKey() {
    store("a0");
    Sent inFlight = start("a1");
    for (int i = 0; i < 300; i++) {
      var _ = send("-");
    }
    assertTrue(handedOver.size() < 300, "the lane is at its limit");
    var _ = send("a2");
    inFlight.confirm();
    for (int i = 0; i < handedOver.size(); i++) {
      handedOver.get(i).confirm();
      fixture.machine.pass(Duration.ZERO);
    }
    assertEquals(1, handedOver.stream().filter(sent -> sent.text().equals("a2")).count());
  }

  @Test
  void aConfirmStartsTheNextMessageOfAnOrderedLaneAtOnce() {
    fixture.builder.orderPerLane();
    store("a0");
    Sent inFlight = start("a1");
    var _ = List.of(send("b1"), send("-"));
    inFlight.confirm();
    next("b1").confirm();
    next("-").fail(Verdict.UNKNOWN);
    fixture.machine.pass(BACK_OFF);
    next("-");
  }

  @Test
  void inAnOrderedLaneAMessageThatWaitedTooLongIsRejectedAndNeverSent() {
    fixture.builder.orderPerLane().deadline(ofSeconds(60));
    Sent slow = start("a1");
    CompletableFuture<Receipt> late = send("b1");
    fixture.machine.pass(ofSeconds(32));
    assertEquals(Outcome.REJECTED, outcomeOf(late));
    slow.confirm();
    expect();
    store("b2");
  }

  @Test
  void onlyAConfirmAfterALaterOneOfItsKeyCountsAsReordered() {
    fixture.builder.order(Order.PIPELINED);
    store("a0");
    List<Sent> inOrder = List.of(start("a1"), start("b1"), start("a2"));
    List.of(0, 2, 1).forEach(i -> inOrder.get(i).confirm());
    Sent overtaken = start("a3");
    store("a4");
    assertEquals(0, fixture.count("reordered"));
    overtaken.confirm();
    store("a5");
    assertEquals(1, fixture.count("reordered"));
  }

  @Test
  void theDeadlineOfAMessageBeginsWhenItIsSent() {
    store("a0");
    fixture.machine.pass(ProducerBuilder.DEFAULT_DEADLINE);
    start("a1").fail(Verdict.UNKNOWN);
    fixture.machine.pass(BACK_OFF);
    next("a1");
  }

  @Test
  void aRetryWhoseBackOffIsRoundedToZeroBegins() {
    fixture.builder.retry(Retry.forever().backoff(Duration.ofNanos(1), Duration.ofNanos(1)));
    start("a1").fail(Verdict.UNKNOWN);
    fixture.machine.pass(Duration.ofNanos(1));
    next("a1");
  }

  @Test
  void aKeyContinuesWhenItsFailedMessageRunsOutOfTimeBehindAnotherOne() {
    fixture.builder.order(Order.PIPELINED).deadline(ofSeconds(60));
    store("a0");
    CompletableFuture<Receipt> failed = send("a1");
    Sent first = next("a1");
    Sent second = start("a2");
    first.fail(Verdict.NOT_STORED);
    fixture.machine.pass(ofSeconds(25));
    var _ = send("a3");
    fixture.machine.pass(ofSeconds(4));
    expect();

    fixture.machine.pass(ofSeconds(3));
    assertEquals(Outcome.REJECTED, outcomeOf(failed));
    next("a3");
    second.confirm();
    fixture.machine.pass(BACK_OFF);
    expect();
  }

  @Test
  void lateConfirmsDuringRetriesLeaveTheLaneItsRoom() {
    for (int i = 0; i < 200; i++) {
      Sent late = start("a" + i);
      fixture.machine.pass(OVERDUE.plus(BACK_OFF));
      Sent retry = next("a" + i);
      late.confirm();
      retry.confirm();
    }
    store("b1");
  }

  @Test
  void retriesThatBeginWhileALateConfirmIsAppliedLeaveTheLaneItsRoom() {
    for (int i = 0; i < 200; i++) {
      Sent late = start("a" + i);
      fixture.machine.pass(OVERDUE);
      fixture.producer().retryNow();
      duringHandOver = late::confirm; // the lane is locked, so the retry is ahead of the confirm
      var _ = send("b" + i);
      List<Sent> sent = expect("b" + i, "a" + i);
      sent.get(0).confirm();
      sent.get(1).fail(Verdict.UNKNOWN);
    }
    store("c1");
  }

  @Test
  void theRestOfAFailedRunIsRejectedAndNeverSent() {
    fixture.broker.refusesInOrder();
    RelayProducer relay =
        ProducerInternals.of(fixture.builder).openForRelay(Retry.forever(), false);
    List<KeyPipelinePosition> run = KeyPipelinePosition.createPositions(4);
    IntFunction<CompletableFuture<Receipt>> send =
        i -> {
          Message message = Message.to("one").key("a").id("a" + i).text("a" + i);
          return relay.send(new NumberedMessage(message, 0, false, run.get(i))).result();
        };
    var unused = send.apply(0);
    next("a0").confirm();
    unused = send.apply(1);
    CompletableFuture<Receipt> inFlight = send.apply(2);
    expect("a1", "a2").forEach(sent -> sent.fail(Verdict.NOT_STORED));
    run.getFirst().cancelLaterSends();
    CompletableFuture<Receipt> last = send.apply(3);

    assertEquals(Outcome.REJECTED, outcomeOf(last));
    fixture.machine.pass(BACK_OFF);
    assertEquals(Outcome.REJECTED, outcomeOf(inFlight));
    expect();
  }

  @Test
  void aMessageThatWaitsInARunIsRejectedWhenAnEarlierOneFails() {
    RelayProducer relay =
        ProducerInternals.of(fixture.builder).openForRelay(Retry.forever(), false);
    List<KeyPipelinePosition> run = KeyPipelinePosition.createPositions(2);
    Message message = Message.to("one").key("a");
    var _ = relay.send(new NumberedMessage(message.id("1").text("a1"), 0, false, run.get(0)));
    var waiting = relay.send(new NumberedMessage(message.id("2").text("a2"), 0, false, run.get(1)));
    next("a1").fail(Verdict.REFUSED);

    expect();
    assertEquals(Outcome.REJECTED, outcomeOf(waiting.result()));
  }

  @Test
  void theRestOfARunIsNotSentIfItsFirstMessageWasNotAdmitted() {
    RelayProducer relay =
        ProducerInternals.of(fixture.builder).openForRelay(Retry.forever(), false);
    List<KeyPipelinePosition> run = KeyPipelinePosition.createPositions(2);
    Message message = Message.to("one").key("a");
    fixture.broker.lookup(_ -> {
      throw new TransportException(Verdict.REFUSED, "no such topic");
    });
    var first = relay.send(new NumberedMessage(message.id("1").text("a1"), 0, false, run.get(0)));
    assertEquals(Outcome.REJECTED, outcomeOf(first.result()));
    assertTrue(run.get(1).isCancelled());
  }

  @Test
  void aRelayLearnsTheLastFailureOfALaneUntilTheNextConfirm() {
    RelayProducer relay =
        ProducerInternals.of(fixture.builder).openForRelay(Retry.forever(), false);
    var _ = relay.send(new NumberedMessage(Message.to("one").id("1").text("-"), 0, false, null));
    next("-").fail(Verdict.UNKNOWN);
    fixture.machine.pass(BACK_OFF);
    assertEquals(
        List.of(true, true, false),
        Stream.of(-1, 0, 1).map(lane -> relay.lastFailure("one", lane).isPresent()).toList());
    next("-").confirm();
    assertEquals(Optional.empty(), relay.lastFailure("one", 0));
  }
}
