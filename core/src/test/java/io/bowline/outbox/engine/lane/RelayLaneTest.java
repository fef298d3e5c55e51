// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.outbox.engine.lane.RowSendDispatcher.RowSendAttempt;
import io.bowline.outbox.engine.reading.OutboxBatchReader;
import io.bowline.outbox.engine.reading.OutboxReadRequest;
import io.bowline.outbox.engine.sending.NoNumber;
import io.bowline.outbox.engine.sending.RelayDestination;
import io.bowline.outbox.engine.sending.StartedRowSend;
import io.bowline.transport.ScriptedTransport.Sent;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** What a lane does with results that come late, and how it ends. */
final class RelayLaneTest {
  /** Longer than the pause between deletions, and than that between searches for stalls. */
  private static final Duration MOMENT = Duration.ofMillis(500);

  @AutoClose private final SteppedRelay relay = new SteppedRelay();
  private final OneLaneOutbox outbox = relay.outbox;

  private Sent sendFirstOf(String... texts) throws InterruptedException {
    outbox.append(texts);
    relay.renew();
    relay.read();
    return relay.next(texts[0]);
  }

  @Test
  void aReadThatBeganBeforeAKeyWasParkedIsDiscarded() throws InterruptedException {
    Sent first = sendFirstOf("a1");
    outbox.append("a2");
    Runnable read = relay.beginRead();
    relay.refuse(first);
    assertEquals(List.of("a1"), outbox.parked);

    read.run();
    relay.assertNothingIsSent();
  }

  /** The read leaves out a2, which the lane forgets when its lease expires. */
  @Test
  void aReadThatBeganBeforeTheLeaseExpiredIsDiscarded() throws InterruptedException {
    Sent first = sendFirstOf("a1", "a2");
    outbox.append("a3");
    Runnable read = relay.beginRead();
    relay.advance(SteppedRelay.LEASE);
    relay.confirm(first);
    relay.renew();

    read.run();
    relay.run();
    relay.read();
    relay.next("a2");
  }

  @Test
  void aReadUnderAnEarlierLeaseIsDiscarded() throws InterruptedException {
    outbox.append("a1");
    relay.renew();
    Runnable read = relay.beginRead();
    outbox.drainByAnotherRelay();
    outbox.leaseTo("relay");
    relay.renew();

    read.run();
    relay.assertNothingIsSent();
  }

  @Test
  void aRowThatIsDeletedDuringAReadIsNotSentAgain() throws InterruptedException {
    Sent first = sendFirstOf("a1");
    Runnable read = relay.beginRead();
    relay.advance(MOMENT);
    relay.confirm(first);
    assertEquals(List.of(), outbox.texts());

    read.run();
    relay.assertNothingIsSent();
  }

  @Test
  void aRowWhoseDeletionFailedIsDeletedLaterAndNotSentAgain() throws InterruptedException {
    outbox.failingDeletions = 1;
    Sent first = sendFirstOf("a1");
    relay.advance(MOMENT);
    relay.confirm(first);
    assertEquals(List.of("a1"), outbox.texts());
    relay.assertNothingIsSent();

    relay.advance(MOMENT);
    relay.run();
    assertEquals(List.of(), outbox.texts());
  }

  @Test
  void aDeletionThatFindsTheLaneTakenEndsTheSending() throws InterruptedException {
    Sent first = sendFirstOf("a1");
    outbox.leaseTo("other");
    outbox.append("b1");
    relay.advance(MOMENT);
    relay.confirm(first);
    relay.assertNothingIsSent();
  }

  @Test
  void aParkingThatFindsTheLaneTakenEndsTheSending() throws InterruptedException {
    Sent first = sendFirstOf("a1");
    outbox.leaseTo("other");
    outbox.append("b1");
    relay.refuse(first);
    relay.assertNothingIsSent();
  }

  @Test
  void aRowThatWaitsForItsThreadIsNotSentAfterTheLeaseHasExpired() throws InterruptedException {
    queueBehindOneInFlight();
    relay.advance(SteppedRelay.LEASE);
    relay.assertNothingIsSent();

    relay.renew();
    relay.read();
    relay.next("b1");
  }

  @Test
  void aRowThatWaitsForItsThreadIsNotSentAfterTheLaneWasLost() throws InterruptedException {
    queueBehindOneInFlight();
    relay.lane.loseLease();
    relay.assertNothingIsSent();
  }

  private void queueBehindOneInFlight() throws InterruptedException {
    sendFirstOf("a1");
    outbox.append("b1");
    relay.beginRead().run();
    relay.runLane();
  }

  @Test
  void aLaneIsReleasedOnlyAfterItsMessagesInFlightAreDeleted() throws InterruptedException {
    Sent first = sendFirstOf("a1", "a2");
    CompletableFuture<Boolean> left = relay.lane.releaseForClose();
    relay.run();
    assertNotNull(outbox.lease);

    outbox.failingDeletions = 1;
    relay.confirm(first);
    assertFalse(left.isDone());
    relay.advance(MOMENT);
    relay.run();
    assertTrue(left.isDone());
    assertNull(outbox.lease);
    assertEquals(List.of("a2"), outbox.texts());
    relay.assertNothingIsSent();
  }

  @Test
  void aReleaseWaitsForADeletionThatHasBegun() throws InterruptedException {
    outbox.failingDeletions = 1;
    Sent first = sendFirstOf("a1");
    relay.advance(MOMENT);
    relay.confirm(first);
    relay.lane.beginLeaseRelease();
    relay.run();
    assertNotNull(outbox.lease);

    relay.advance(MOMENT);
    relay.run();
    assertNull(outbox.lease);
    assertEquals(List.of(), outbox.texts());
  }

  @Test
  void aRefusalInARunParksItsKeyOnlyAtTheFirstUnsentRow() throws InterruptedException {
    relay.confirm(sendFirstOf("a0")); // no run goes to a destination that has confirmed nothing
    outbox.append("a1", "a2", "a3");
    relay.read();
    Sent first = relay.next("a1");
    Sent second = relay.next("a2");
    Sent third = relay.next("a3");
    relay.confirm(first);
    relay.refuse(second);
    relay.refuse(third);
    assertEquals(List.of(), outbox.parked);

    relay.confirm(relay.next("a2"));
    relay.refuse(relay.next("a3"));
    assertEquals(List.of("a3"), outbox.parked);
  }

  @Test
  void aRowThatIsNotWantedCancelsTheRestOfItsRun() {
    outbox.append("a1", "a2");
    relay.renew();
    List<RowSendAttempt> run = relay.attemptsOfARun();
    relay.advance(SteppedRelay.LEASE);
    assertFalse(run.get(0).shouldStillSend());
    relay.renew();

    assertTrue(run.get(0).shouldStillSend());
    assertFalse(run.get(1).shouldStillSend());
  }

  @Test
  void aRowThatFailsBeforeTheProducerHasItCancelsTheRestOfItsRun() {
    outbox.append("a1", "a2");
    relay.renew();
    List<RowSendAttempt> run = relay.attemptsOfARun();
    run.get(0).watchResult(StartedRowSend.failed(new NoNumber()));

    assertFalse(run.get(1).shouldStillSend());
    assertTrue(
        Objects.requireNonNull(run.get(1).positionInPipeline()).isCancelled(),
        "the producer sees it too");
  }

  @Test
  void aFailureThatIsNotOfTheMessageIsRetriedAndParksNothing() throws InterruptedException {
    relay.deny(sendFirstOf("a1", "a2"));
    relay.advance(Duration.ofSeconds(1));
    relay.run();
    relay.confirm(relay.next("a1"));
    relay.next("a2");
    assertEquals(List.of(), outbox.parked);
  }

  @Test
  void rowsThatWaitedWhenTheLaneWasLostAreNotSentWhenItReturns() throws InterruptedException {
    Sent first = sendFirstOf("a1", "a2");
    outbox.drainByAnotherRelay();
    relay.renew();
    regain();
    relay.confirm(first);
    relay.assertNothingIsSent();
  }

  @Test
  void rowsThatWaitedAreNotSentIfOneRenewalLosesAndRegainsTheLane() throws InterruptedException {
    Sent first = sendFirstOf("a1", "a2");
    relay.advance(SteppedRelay.LEASE);
    outbox.drainByAnotherRelay();
    regain();
    relay.confirm(first);
    relay.assertNothingIsSent();
  }

  @Test
  void rowsThatWaitedWhenTheLaneWasReleasedAreNotSentWhenItReturns() throws InterruptedException {
    Sent first = sendFirstOf("a1", "a2");
    relay.lane.beginLeaseRelease();
    relay.run();
    relay.confirm(first);
    outbox.drainByAnotherRelay();
    regain();
    relay.assertNothingIsSent();
  }

  @Test
  void aRefusalFromBeforeTheLaneWasLostParksNothingWhenItReturns() throws InterruptedException {
    Sent first = sendFirstOf("a1");
    outbox.drainByAnotherRelay();
    relay.refuse(first);
    regain();
    assertEquals(List.of(), outbox.parked);
  }

  @Test
  void aSendFromBeforeTheLaneWasLostIsNotRepeatedIfAnotherRelayHasSentItsRow()
      throws InterruptedException {
    Sent first = sendFirstOf("a1");
    outbox.drainByAnotherRelay();
    regain();
    relay.deny(first);
    relay.advance(Duration.ofSeconds(1));
    relay.run();
    relay.assertNothingIsSent();
  }

  @Test
  void aSendFromBeforeTheLaneWasLostIsRepeatedFirstIfItsRowStillWaits()
      throws InterruptedException {
    Sent first = sendFirstOf("a1", "a2");
    outbox.leaseTo("other");
    regain();
    relay.read();
    outbox.append("a3");
    Runnable read = relay.beginRead();
    relay.deny(first);
    read.run();
    relay.run();
    relay.read();
    relay.confirm(relay.next("a1"));
    relay.next("a2");
  }

  private void regain() {
    outbox.lease = null;
    relay.renew();
    assertNotNull(relay.lane.lease());
  }

  /** Only a1 is in flight, and the others are so many that they are in the way if it stalls. */
  private Sent sendFirstOfManyOfAKey() throws InterruptedException {
    return sendFirstOf(manyOf("a"));
  }

  private static String[] manyOf(String key) {
    return IntStream.rangeClosed(1, 20).mapToObj(i -> key + i).toArray(String[]::new);
  }

  private void stall() {
    relay.advance(Duration.ofNanos(RelayDestination.STALLED_AFTER_NANOS + 1));
    relay.renew();
    assertEquals(
        1,
        Objects.requireNonNull(relay.lane.pendingRequest()).seek().read().known().size(),
        "the lane keeps only the first row of the key");
  }

  private void readPast() {
    relay.advance(MOMENT);
    relay.renew();
    relay.read();
  }

  @Test
  void theReaderHasALaneReadANewRowBehindAStalledKey() throws InterruptedException {
    sendFirstOfManyOfAKey();
    stall();
    readPastFromTheStart();
    outbox.append("b1");
    OutboxBatchReader reader = relay.reader(outbox, List.of(relay.lane));
    relay.advance(MOMENT);
    assertTrue(reader.readAndDeliverRows(Assertions::fail).hasRows());
    relay.run();
    relay.next("b1");
  }

  /** The read leaves out a2 to a20, which the lane evicts. */
  @Test
  void aReadThatBeganBeforeAKeyStalledIsDiscarded() throws InterruptedException {
    Sent first = sendFirstOfManyOfAKey();
    outbox.append("a21");
    Runnable read = relay.beginRead();
    stall();
    read.run();
    relay.run();

    relay.confirm(first);
    readPast();
    relay.read();
    relay.next("a2");
  }

  @Test
  void rowsBehindAStalledKeyAreSentOnceThoughTheirDeletionFails() throws InterruptedException {
    sendFirstOfManyOfAKey();
    stall();
    outbox.append("b1");
    readPast();
    outbox.failingDeletions = 2;
    relay.confirm(relay.next("b1"));

    outbox.append("b2");
    for (int i = 0; i < 3; i++) {
      readPast();
    }
    relay.next("b2");
    relay.assertNothingIsSent();
  }

  /** The lane has read only the rows of key a, and b1 waits behind them. */
  private void readOnlyABusyKey() {
    outbox.append(manyOf("a"));
    outbox.append("b1");
    relay.renew();
    relay.beginRead(20).run();
  }

  @Test
  void aRowBehindABusyKeyIsFoundAndSentOnce() throws InterruptedException {
    readOnlyABusyKey();
    relay.advance(MOMENT);
    relay.run();
    relay.next("a1");
    assertTrue(Objects.requireNonNull(relay.lane.pendingRequest()).excludesBusyKeys());
    relay.read();
    relay.confirm(relay.next("b1"));
    relay.assertNothingIsSent();
  }

  /** The sum of ids leaves b1 out, whether the store still has it or not. */
  @Test
  void aDeletionBeforeThePositionDoesNotMoveItBack() throws InterruptedException {
    sendFirstOfManyOfAKey();
    stall();
    outbox.append("b1", "a21");
    readPast();
    Sent passed = relay.next("b1");
    outbox.append("c1");
    OutboxReadRequest request = Objects.requireNonNull(relay.lane.pendingRequest());
    relay.advance(MOMENT);
    relay.confirm(passed);
    assertFalse(outbox.texts().contains("b1"));

    relay.beginRead(request, Integer.MAX_VALUE).run();
    relay.run();
    relay.next("c1");
  }

  @Test
  void aLateCommitAmongSkippedRowsIsFoundThoughNoRowFollows() throws InterruptedException {
    sendFirstOfManyOfAKey();
    stall();
    Runnable commit = outbox.appendUncommitted("b1");
    outbox.append("a21");
    readPastFromTheStart();
    commit.run();
    readPastFromTheStart();
    relay.next("b1");
  }

  @Test
  void aSearchBehindABusyKeyLeavesOutTheRowsOfAStalledKey() throws InterruptedException {
    Sent first = sendFirstOfManyOfAKey();
    stall();
    outbox.append(manyOf("c"));
    outbox.append("a21", "b1");
    readOnlyTheFirstAndSearch(39);
    relay.next("c1");
    relay.read();
    relay.next("b1");

    relay.confirm(first);
    readPast();
    relay.read();
    relay.next("a2");
  }

  @Test
  void aReadPastAStalledKeyDoesNotOvertakeARowThatWasCommittedLate() throws InterruptedException {
    commitLateBefore("c1");
    relay.next("b1");
  }

  @Test
  void aSearchBehindABusyKeyDoesNotOvertakeARowThatWasCommittedLate() throws InterruptedException {
    sendFirstOfManyOfAKey();
    stall();
    Runnable commit = outbox.appendUncommitted("b1");
    outbox.append("a21");
    outbox.append(manyOf("c"));
    outbox.append("c21");
    readOnlyTheFirstAndSearch(40);
    relay.next("c1");
    commit.run();
    outbox.append("b2");
    readPastFromTheStart();
    relay.next("b1");
  }

  private void readOnlyTheFirstAndSearch(int rows) {
    relay.beginRead(rows).run();
    relay.run();
    assertTrue(Objects.requireNonNull(relay.lane.pendingRequest()).excludesBusyKeys());
  }

  /** Commits b1 when the lane has read past it to these rows, and then appends b2. */
  private void commitLateBefore(String... texts) throws InterruptedException {
    sendFirstOfManyOfAKey();
    stall();
    Runnable commit = outbox.appendUncommitted("b1");
    outbox.append("a21");
    outbox.append(texts);
    readPast();
    relay.next(texts[0]);
    commit.run();
    outbox.append("b2");
    readPastFromTheStart();
  }

  /** Leaves the lane time to go back, and to read its rows again in several steps. */
  private void readPastFromTheStart() {
    for (int i = 0; i < 5; i++) {
      readPast();
    }
  }

  @Test
  void aRowThatIsReadUnderTheIdOfOneInFlightIsNotOvertaken() throws InterruptedException {
    sendFirstOfManyOfAKey();
    stall();
    outbox.append("b1");
    readPast();
    relay.next("b1");
    outbox.loseLastRow();
    readPastFromTheStart();

    outbox.append("c1");
    readPastFromTheStart();
    outbox.append("c2");
    readPastFromTheStart();
    relay.assertNothingWasSent();
  }

  @Test
  void aRowThatTakesTheIdOfASkippedOneAfterARestoreIsNotOvertaken() throws InterruptedException {
    sendFirstOfManyOfAKey();
    stall();
    outbox.loseLastRow();
    readPast();
    outbox.append("a20");
    readPastFromTheStart();
    outbox.loseLastRow();
    outbox.append("c1", "c2");
    readPastFromTheStart();
    relay.next("c1");
  }

  /** Reused ids leave the sum as it is, so only the message in the last skipped row shows it. */
  @Test
  void rowsThatTakeTheIdsOfSeveralSkippedOnesAfterARestoreKeepTheirOrder()
      throws InterruptedException {
    sendFirstOfManyOfAKey();
    stall();
    readPastFromTheStart();
    outbox.loseLastRow();
    outbox.loseLastRow();
    outbox.append("c1", "c2");
    readPastFromTheStart();
    relay.next("c1");
  }

  /** The lane reads the row a22 before its next comparison with the store is due. */
  @Test
  void aRestoreIsNoticedAlthoughTheFirstNewRowThatIsReadIsSkipped() throws InterruptedException {
    sendFirstOfManyOfAKey();
    stall();
    readPastFromTheStart();
    outbox.append("b1", "a21");
    readPast();
    relay.next("b1");
    outbox.loseLastRow();
    outbox.append("c1", "a22");
    readPast();
    outbox.append("c2");
    readPastFromTheStart();
    relay.next("c1");
  }
}
