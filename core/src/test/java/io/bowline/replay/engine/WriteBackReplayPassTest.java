// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.gap.Gap;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.End;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.Await;
import io.bowline.transport.Backlog;
import io.bowline.transport.Loss;
import io.bowline.transport.ManualMachine;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A replay over a broker whose every answer the test gives. */
final class WriteBackReplayPassTest {
  private static final Map<String, String> OF_ORDERS =
      Map.of("bowline-dead-topic", "orders", "bowline-dead-group", "billing");
  private static final Duration LONG = Await.limit();

  private final ScriptedTransport broker =
      new ScriptedTransport().topic("dead", 2).topic("orders", 2);

  private ReplayBuilder replay() {
    return new ReplayBuilder(broker.connected(), "dead", "billing").all().quiet(LONG);
  }

  private static CompletableFuture<ReplayReport> run(ReplayBuilder replay, Duration timeout) {
    return CompletableFuture.supplyAsync(() -> replay.run(timeout));
  }

  private static void turns(ScriptedSubscription member, int turns) {
    int until = member.polls() + turns;
    Await.until("the run turned", () -> member.polls() >= until);
  }

  /** The copy comes round, which ends lane 0. */
  private static void arrives(ScriptedSubscription member, Sent copy) {
    member.deliver(0, copy.message().key(), copy.text(), copy.message().headers());
  }

  private Sent writtenBack(String text) throws InterruptedException {
    Sent back = broker.nextSend();
    assertEquals(List.of("dead", text), List.of(back.message().topic(), back.text()));
    return back;
  }

  @Test
  void afterItsDeadlineARunStillWritesBackTheRestOfALane() throws InterruptedException {
    ManualMachine machine = new ManualMachine();
    ReplayBuilder onTime =
        new ReplayBuilder(broker.connected().machine(machine), "dead", "billing")
            .where(letter -> letter.text().equals("a2"))
            .quiet(Duration.ofDays(1));
    var report = run(onTime, Duration.ofSeconds(1));
    ScriptedSubscription member = broker.nextSubscription();
    member.deliver(0, "a", "a1", OF_ORDERS);
    Sent first = writtenBack("a1");
    first.confirm();
    Await.until("it is accepted", () -> member.accepted().equals(List.of("a1")));
    machine.advance(Duration.ofSeconds(2));
    turns(member, 2);
    member.deliver(0, "a", "a2", OF_ORDERS);
    writtenBack("a2").confirm();
    arrives(member, first);
    assertEquals(End.TIMEOUT, report.join().end());
    assertEquals(List.of("a1", "a2"), member.accepted());
    assertEquals(Map.of(Fate.NOT_SELECTED, 1L), report.join().counts());
  }

  @Test
  void afterAFailedSendTheRestOfALaneIsWrittenBack() throws InterruptedException {
    ManualMachine machine = new ManualMachine();
    ReplayBuilder onTime =
        new ReplayBuilder(broker.connected().machine(machine), "dead", "billing")
            .where(letter -> letter.text().equals("a2"))
            .quiet(Duration.ofDays(1));
    var report = run(onTime, Duration.ofDays(1));
    ScriptedSubscription member = broker.nextSubscription();
    member.deliver(0, "a", "a1", OF_ORDERS);
    member.deliver(0, "a", "a2", OF_ORDERS);
    member.deliver(0, "a", "a3", OF_ORDERS);
    Sent first = writtenBack("a1");
    first.confirm();
    Sent unanswered = broker.nextSend();
    assertEquals("orders", unanswered.message().topic());
    machine.advance(Duration.ofHours(1));
    unanswered.fail(Verdict.UNKNOWN);
    writtenBack("a2").confirm();
    writtenBack("a3").confirm();
    arrives(member, first);
    assertEquals(End.TROUBLE, report.join().end());
    assertEquals(List.of("a1", "a2", "a3"), member.accepted());
  }

  @Test
  void aLaneThatCannotBeWrittenBackToItsEndIsReported() throws InterruptedException {
    var report = run(replay().key("b").limit(1), LONG);
    ScriptedSubscription member = broker.nextSubscription();
    member.deliver(0, "a", "a1", OF_ORDERS);
    writtenBack("a1").confirm();
    member.deliver(0, "b", "b1", OF_ORDERS);
    broker.nextSend().confirm();
    member.deliver(0, "a", "a2", OF_ORDERS);
    writtenBack("a2").fail(Verdict.REFUSED);
    assertEquals(End.TROUBLE, report.join().end());
    String trouble = String.valueOf(report.join().trouble());
    assertTrue(trouble.contains("lanes [0] were written back only in part"), trouble);
    assertEquals(List.of("a1", "b1"), member.accepted());
  }

  /** This broker does not count its backlog, so nothing is read ahead. */
  @Test
  void aLetterThatWasOvertakenIsReplayedAndCounted() throws InterruptedException {
    var report = run(replay().limit(3), LONG);
    ScriptedSubscription member = broker.nextSubscription();
    Map<String, String> copy = new HashMap<>(OF_ORDERS);
    copy.put("bowline-replay-run", "crashed");
    copy.put("bowline-stamp", StampCodec.write(new Stamp("id", "billing.replay", 1, null)));
    member.deliver(0, "a", "a2", OF_ORDERS);
    member.deliver(0, "a", "a1", copy);
    member.deliver(0, "b", "b1", copy);
    for (int i = 0; i < 3; i++) {
      broker.nextSend().confirm();
    }
    assertEquals(3, report.join().replayed());
    assertEquals(1, report.join().outOfOrder());
  }

  @Test
  void aLossOfDeadLettersIsInTheReportOnce() throws InterruptedException {
    Loss loss = new Loss(1, Gap.Cause.RETENTION, 7, 50, "deleted by the test");
    var report = run(replay().dryRun().limit(1), LONG);
    ScriptedSubscription member = broker.nextSubscription();
    member.inPoll(() -> member.listener().missed(loss)).join();
    member.inPoll(() -> member.listener().missed(loss)).join();
    member.deliver(0, "k", "a", OF_ORDERS);
    assertEquals(List.of(loss), report.join().losses());
  }

  @Test
  void aLetterIsAcceptedOnlyAfterItsCopyWasConfirmed() throws InterruptedException {
    var report = run(replay().limit(1), LONG);
    ScriptedSubscription member = broker.nextSubscription();
    assertEquals("billing.replay", member.spec().group());
    member.deliver(0, "k", "a", OF_ORDERS);
    Sent copy = broker.nextSend();
    assertEquals("orders", copy.message().topic());
    String stamp = String.valueOf(copy.message().headers().get("bowline-stamp"));
    assertTrue(stamp.startsWith("1;i=orders%2F0%2F0;s=billing.replay;"), stamp);
    turns(member, 5);
    assertEquals(List.of(), member.accepted());
    copy.confirm();
    assertEquals(1, report.join().replayed());
    assertEquals(List.of("a"), member.accepted());
    assertEquals(End.LIMIT, report.join().end());
    assertTrue(member.isClosed());
  }

  /** Kafka and RocketMQ answer an empty poll only after a round trip for the acknowledgements. */
  @Test
  void theNextSendDoesNotWaitForThePollAfterAnAcknowledgement() throws InterruptedException {
    int letters = ReplaySender.MAX_LETTERS_IN_FLIGHT + 1;
    broker.backlog(() -> Backlog.ofAll("dead", "billing.replay", letters, Backlog.Quality.EXACT));
    Set<String> sentKeys = ConcurrentHashMap.newKeySet();
    CompletableFuture<Boolean> firstConfirm = new CompletableFuture<>();
    CompletableFuture<Boolean> otherConfirms = new CompletableFuture<>();
    broker.sending(sent -> {
      String key = sent.message().key();
      if (key != null) { // not a watermark
        sentKeys.add(key);
      }
      return ("k0".equals(key) ? firstConfirm : otherConfirms)
          .thenApply(_ -> ScriptedTransport.receipt(sent.message()));
    });
    var report = run(replay(), LONG);
    ScriptedSubscription member = broker.nextSubscription();
    IntStream.range(0, letters).forEach(at -> member.deliver(0, "k" + at, "a", OF_ORDERS));
    Await.until("the window is full", () -> sentKeys.size() == letters - 1);
    AtomicBoolean wasSentDuringPoll = new AtomicBoolean();
    Runnable awaitLastSend =
        () -> {
          Await.until("the last letter is sent", () -> sentKeys.size() == letters);
          wasSentDuringPoll.set(true);
        };
    member.ours(_ -> {
      member.ours(_ -> true);
      var _ = member.inPoll(awaitLastSend);
      return true;
    });

    firstConfirm.complete(true);

    Await.until("the poll has ended", () -> wasSentDuringPoll.get() || report.isDone());
    assertTrue(wasSentDuringPoll.get());
    otherConfirms.complete(true);
    assertEquals(letters, report.join().replayed());
  }

  @Test
  void readingAheadEndsWhenEachLockedQueueHasDeliveredItsBatch() throws InterruptedException {
    broker.shareLanesInTurns();
    broker.sending(
        sent -> CompletableFuture.completedFuture(ScriptedTransport.receipt(sent.message())));
    broker.backlog(
        () -> Backlog.ofLanes("dead", "billing.replay", Map.of(0, 2L), Backlog.Quality.EXACT));
    AtomicReference<IntSupplier> polls = new AtomicReference<>(() -> 0);
    AtomicInteger pollsAtBatch = new AtomicInteger();
    AtomicInteger pollsAtSelection = new AtomicInteger();
    Predicate<Received> notePolls =
        _ -> {
          pollsAtSelection.compareAndSet(0, Objects.requireNonNull(polls.get()).getAsInt());
          return true;
        };
    var report = run(replay().where(notePolls), LONG);
    ScriptedSubscription member = broker.nextSubscription();
    member.holdBackUntilSettled();
    polls.set(member::polls);

    var _ =
        member.inPoll(() -> {
          pollsAtBatch.set(member.polls());
          member.deliver(0, "k", "a", OF_ORDERS);
        });
    Await.until("the batch is accepted", () -> member.accepted().contains("a"));
    member.deliver(0, "k", "b", OF_ORDERS);

    assertEquals(2, report.join().replayed());
    assertEquals(1, pollsAtSelection.get() - pollsAtBatch.get());
  }

  @Test
  void unselectedLetterIsAcceptedOnlyAfterItsCopyIsStored() throws InterruptedException {
    var report = run(replay().where(letter -> letter.text().equals("b")).limit(1), LONG);
    ScriptedSubscription member = broker.nextSubscription();
    member.deliver(0, "k", "a", OF_ORDERS);
    Sent back = broker.nextSend();
    assertEquals("dead", back.message().topic());
    turns(member, 5);
    assertEquals(List.of(), member.accepted());
    back.confirm();
    Await.until("it is accepted", () -> member.accepted().equals(List.of("a")));
    member.deliver(0, "k", "b", OF_ORDERS);
    broker.nextSend().confirm();
    arrives(member, back);
    assertEquals(Map.of(Fate.NOT_SELECTED, 1L, Fate.REPLAYED, 1L), report.join().counts());
  }

  @Test
  void ofAKeyOneIsUnderWayAtATime() throws InterruptedException {
    var report = run(replay().limit(3), LONG);
    ScriptedSubscription member = broker.nextSubscription();
    member.deliver(0, "k", "a", OF_ORDERS);
    member.deliver(0, "k", "b", OF_ORDERS);
    member.deliver(1, "other", "c", OF_ORDERS);
    Sent first = broker.nextSend();
    Sent other = broker.nextSend();
    assertEquals(List.of("a", "c"), List.of(first.text(), other.text()));
    turns(member, 5);
    assertEquals(0, broker.sendsWaiting());
    first.confirm();
    other.confirm();
    broker.nextSend().confirm();
    assertEquals(3, report.join().replayed());
  }

  /** The process ends between the confirmation and the acknowledgement: twice, never lost. */
  @Test
  void aCrashBeforeTheAcknowledgementRepeatsUnderTheSameIdAndLosesNothing()
      throws InterruptedException {
    var first = run(replay(), LONG);
    ScriptedSubscription member = broker.nextSubscription();
    member.deliver(0, "k", "a", OF_ORDERS);
    Sent copy = broker.nextSend();
    var _ =
        member.inPoll(() -> {
          copy.confirm();
          throw new TransportException(Verdict.UNKNOWN, "crashed by the test");
        });
    assertEquals(End.TROUBLE, first.join().end());
    assertTrue(String.valueOf(first.join().trouble()).contains("crashed by the test"));
    assertEquals(List.of(), member.accepted());
    var second = run(replay().limit(1), LONG);
    ScriptedSubscription next = broker.nextSubscription();
    next.deliver(0, "k", "a", OF_ORDERS); // unaccepted, so the broker hands it out again
    Sent again = broker.nextSend();
    assertEquals(copy.message().messageId(), again.message().messageId());
    again.confirm();
    assertEquals(1, second.join().replayed());
    assertEquals(List.of("a"), next.accepted());
  }

  @Test
  void letterUnconfirmedAtTheDeadlineStays() throws InterruptedException {
    ManualMachine machine = new ManualMachine();
    ReplayBuilder onTime =
        new ReplayBuilder(broker.connected().machine(machine), "dead", "billing");
    var report = run(onTime.all(), Duration.ofSeconds(1));
    ScriptedSubscription member = broker.nextSubscription();
    member.deliver(0, "k", "a", OF_ORDERS);
    Sent never = broker.nextSend();
    assertEquals("a", never.text());
    Await.until(
        "the time is over",
        () -> {
          machine.advance(Duration.ofSeconds(1));
          return report.isDone();
        });
    assertEquals(End.TIMEOUT, report.join().end());
    assertEquals(0, report.join().replayed());
    assertEquals(List.of(), member.accepted());
  }

  @Test
  void aLetterThatCannotBePutBackEndsTheRunAndStays() throws InterruptedException {
    var report = run(replay().where(_ -> false), LONG);
    ScriptedSubscription member = broker.nextSubscription();
    member.deliver(0, "k", "a", OF_ORDERS);
    broker.nextSend().fail(Verdict.REFUSED);
    assertEquals(End.TROUBLE, report.join().end());
    assertEquals(List.of(), member.accepted());
    assertEquals(Map.of(), report.join().counts());
  }

  @Test
  void lettersHandledOnALostLaneAreReportedAsRedelivered() throws InterruptedException {
    var report = run(replay().limit(1), LONG);
    ScriptedSubscription member = broker.nextSubscription();
    member.deliver(0, "k", "a", OF_ORDERS);
    Sent copy = broker.nextSend();
    member.inPoll(() -> member.listener().lost(java.util.Set.of(0, 1))).join();
    copy.confirm();
    assertEquals(1, report.join().comesAgain());
    assertEquals(List.of(), member.accepted());
  }

  @Test
  void aLaneThatMovesOnWaitsForWhatIsUnderWay() throws InterruptedException {
    var report = run(replay().limit(1), LONG);
    ScriptedSubscription member = broker.nextSubscription();
    member.deliver(0, "k", "a", OF_ORDERS);
    Sent copy = broker.nextSend();
    member
        .inPoll(() -> {
          copy.confirm();
          member.listener().revoking(java.util.Set.of(0, 1));
        })
        .join();
    assertEquals(0, report.join().comesAgain());
    assertEquals(List.of("a"), member.accepted());
  }
}
