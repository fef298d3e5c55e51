// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.leases;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.LeaseMargin;
import io.bowline.move.engine.TopicBrokerPlacement.MoveState;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.engine.lane.OneLaneOutbox;
import io.bowline.outbox.engine.lane.SteppedRelay;
import io.bowline.transport.Await;
import io.bowline.transport.Growable;
import io.bowline.transport.Growth;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A relay sends only while no other relay, and no move, can have gone on without it. */
final class RelayLeaseCoordinatorTest {
  private static final Duration USABLE =
      Duration.ofNanos(LeaseMargin.usableNanos(SteppedRelay.LEASE));

  @AutoClose private final SteppedRelay relay = new SteppedRelay();
  private final OneLaneOutbox outbox = relay.outbox;

  RelayLeaseCoordinatorTest() {
    relay.hold.requireTopicOnThisBroker("orders");
    outbox.append("a1", "a2");
  }

  private Sent sendFirst() throws InterruptedException {
    relay.renew();
    relay.read();
    return relay.next("a1");
  }

  /** A refused topic makes the next renewal ask for the move, instead of one in some seconds. */
  private void beginMoveAndNoticeIt() {
    outbox.placements.set(MoveState.MOVING);
    assertThrows(IllegalStateException.class, () -> relay.hold.requireTopicOnThisBroker("orders"));
    relay.renew();
  }

  @Test
  void nothingIsSentFromTheEndOfALeaseUntilItIsRenewed() throws InterruptedException {
    Sent first = sendFirst();
    relay.advance(USABLE);
    relay.confirm(first);
    relay.assertNothingIsSent();

    relay.renew();
    relay.read();
    relay.next("a2");
  }

  private void failSendAfterExpiry() throws InterruptedException {
    Sent first = sendFirst();
    relay.advance(USABLE);
    relay.leases.withdrawSendsIfExpired();
    first.fail(Verdict.NOT_STORED);
  }

  @Test
  void aSendIsNotRetriedOnceAnotherRelayMayHaveTakenItsLane() throws InterruptedException {
    outbox.relays = 2;
    failSendAfterExpiry();
    Await.until(
        "the send has ended",
        () -> {
          relay.runLane();
          return !relay.lane.hasUnfinishedRows() || relay.broker.sendsWaiting() > 0;
        });
    relay.assertNothingIsSent();
  }

  @Test
  void theOnlyRelayRetriesASendAfterItsLeaseHasExpired() throws InterruptedException {
    failSendAfterExpiry();
    relay.next("a1");
  }

  @Test
  void aLeaseCountsFromBeforeItsRenewal() throws InterruptedException {
    outbox.duringRenewal = () -> relay.advance(USABLE);
    relay.renew();
    assertNotNull(outbox.lease);
    relay.assertNothingIsSent();
  }

  @Test
  void aRenewalDoesNotExtendALaneThatAnotherRelayHasTaken() throws InterruptedException {
    relay.renew();
    Runnable read = relay.beginRead();
    outbox.leaseTo("other");
    relay.renew();
    read.run();
    relay.assertNothingIsSent();
  }

  @Test
  void aRenewalKeepsTheRowsOfALaneThatStays() throws InterruptedException {
    Sent first = sendFirst();
    relay.renew();
    relay.confirm(first);
    relay.next("a2");
  }

  @Test
  void aLeaseWhoseGrantWasNotAnsweredIsAdopted() throws InterruptedException {
    outbox.leaseTo("relay");
    sendFirst();
  }

  /** Beside another relay, the broker confirms nothing for two leases, and fails each ping. */
  private void sendWhilePingsFail(Verdict verdict) throws InterruptedException {
    outbox.relays = 2;
    sendFirst();
    relay.broker.lookup(_ -> {
      throw new TransportException(verdict, "on purpose");
    });
    renewFor(SteppedRelay.LEASE.multipliedBy(2));
  }

  private void renewFor(Duration time) {
    for (int i = 0; i < time.toSeconds(); i++) {
      relay.advance(Duration.ofSeconds(1));
      relay.renew();
    }
  }

  @Test
  void aRelayWithoutBrokerLeavesItsLanesUntilTheBrokerAnswers() throws InterruptedException {
    sendWhilePingsFail(Verdict.UNKNOWN);
    assertNull(outbox.lease);

    relay.broker.lookup(_ -> 1);
    renewFor(Duration.ofSeconds(2));
    assertNotNull(relay.lane.lease());
  }

  /** It could arrive after the next relay has sent later messages of its key. */
  @Test
  void aRelayThatLeavesItsLanesWithdrawsItsSend() throws InterruptedException {
    sendWhilePingsFail(Verdict.UNKNOWN);
    assertEquals(1, relay.broker.withdrawals());
    assertFalse(relay.leases.canSend());
  }

  /** The other relay may have sent the key's last message to one of more lanes. */
  @Test
  void aRelayThatTakesOverALaneLooksUpItsTopicAgain() throws InterruptedException {
    CountingGrowable lookups = new CountingGrowable();
    relay.broker.growable(lookups);
    relay.confirm(sendFirst());
    relay.confirm(relay.next("a2"));
    outbox.leaseTo("other");
    relay.renew();
    lookups.count.set(0);
    outbox.append("a3");
    outbox.leaseTo("relay");
    relay.renew();
    relay.read();
    relay.next("a3");
    assertTrue(lookups.count.get() > 0);
  }

  /** A topic that has not grown. It is checked too seldom for a test to notice. */
  private static final class CountingGrowable implements Growable {
    final AtomicInteger count = new AtomicInteger();

    @Override
    public Duration checkInterval() {
      return Duration.ofHours(1);
    }

    @Override
    public Duration settleTime() {
      return Duration.ofHours(2);
    }

    @Override
    public int lanes(String topic) {
      return 1;
    }

    @Override
    public Optional<Growth> growth(String topic) {
      count.incrementAndGet();
      return Optional.empty();
    }

    @Override
    public void check(String topic, Growth planned) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void advance(String topic, Growth next) {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Receipt> send(Outgoing message) {
      throw new UnsupportedOperationException();
    }
  }

  @Test
  void aRelayWithoutBrokerReturnsWhenNoOtherIsLeft() throws InterruptedException {
    sendWhilePingsFail(Verdict.UNKNOWN);
    outbox.relays = 1;
    renewFor(SteppedRelay.LEASE);
    assertNotNull(relay.lane.lease());
  }

  @Test
  void aRelayWhoseOnlyTopicIsMissingKeepsItsLanes() throws InterruptedException {
    sendWhilePingsFail(Verdict.REFUSED);
    assertEquals(new LaneLease(0, "relay", 1), relay.lane.lease());
  }

  /** As for a missing topic, while a connection counts as lost until a message is stored. */
  @Test
  void aRelayWithoutBrokerReturnsThoughTheTopicThatWaitedKeepsFailing()
      throws InterruptedException {
    outbox.relays = 2;
    relay.confirm(sendFirst());
    relay.confirm(relay.next("a2"));
    relay.broker.lookup(_ -> failLookup());
    outbox.appendTo("audit", "b1");
    relay.advance(Duration.ofSeconds(1));
    relay.read();
    renewFor(SteppedRelay.LEASE.multipliedBy(2));
    assertNull(outbox.lease);

    relay.broker.lookup(topic -> topic.equals("orders") ? 1 : failLookup());
    renewFor(Duration.ofSeconds(3));
    LaneLease returned = relay.lane.lease();
    assertNotNull(returned);

    relay.read();
    renewFor(SteppedRelay.LEASE.multipliedBy(2));
    assertEquals(returned, relay.lane.lease());
  }

  /** Returns after how many seconds the relay has the lane, or no longer has it. */
  private int renewUntil(boolean hasLane) {
    int seconds = 0;
    while ((relay.lane.lease() != null) != hasLane) {
      assertTrue(++seconds < 1_000, "the lane does not move");
      renewFor(Duration.ofSeconds(1));
      relay.read();
    }
    return seconds;
  }

  @Test
  void aRelayWhoseMessagesAreNotStoredLeavesItsLanesForLongerEachTime()
      throws InterruptedException {
    outbox.relays = 2;
    relay.deny(sendFirst());
    long lease = SteppedRelay.LEASE.toSeconds();
    for (int leases : new int[] {2, 4, 8, 16, 16}) {
      int trial = renewUntil(false);
      assertTrue(trial >= 2 * lease && trial < 3 * lease, trial + " s");
      assertNull(outbox.lease);
      assertEquals(leases * lease, renewUntil(true));
    }
  }

  private void beginThirdRest() throws InterruptedException {
    outbox.relays = 2;
    relay.deny(sendFirst());
    for (int rest = 1; rest < 3; rest++) {
      renewUntil(false);
      renewUntil(true);
    }
    renewUntil(false);
  }

  @Test
  void aRestEndsOnceTheRowsThatNoRelayCouldSendAreGone() throws InterruptedException {
    outbox.oldest = Duration.ofHours(1);
    beginThirdRest();
    outbox.oldest = Duration.ZERO;
    assertTrue(renewUntil(true) <= SteppedRelay.LEASE.toSeconds() / 2);
    assertEquals(Optional.empty(), relay.contact.reasonToYieldLanes());
  }

  @Test
  void aRestGoesOnIfAnotherRelaySendsTheRowsSoon() throws InterruptedException {
    beginThirdRest();
    outbox.oldest = Duration.ofHours(1);
    renewFor(SteppedRelay.LEASE.dividedBy(2));
    outbox.oldest = Duration.ZERO;
    assertTrue(renewUntil(true) > 7 * SteppedRelay.LEASE.toSeconds());
  }

  @Test
  void anOperatorCanEndARest() throws InterruptedException {
    beginThirdRest();
    relay.contact.retryNow();
    assertEquals(1, renewUntil(true));
  }

  @Test
  void aRelayWhoseMessagesAreNotStoredReturnsAtOnceIfTheOthersHaveLeftToo()
      throws InterruptedException {
    outbox.relays = 2;
    relay.deny(sendFirst());
    renewUntil(false);
    outbox.relays = 1;
    assertEquals(1, renewUntil(true));

    LaneLease kept = relay.lane.lease();
    renewFor(SteppedRelay.LEASE.multipliedBy(10));
    assertEquals(kept, relay.lane.lease());
  }

  @Test
  void aRestingRelayReturnsWithinHalfALeaseWhenTheLastOtherOneStops() throws InterruptedException {
    outbox.relays = 2;
    relay.deny(sendFirst());
    renewUntil(false);
    renewFor(Duration.ofSeconds(1)); // it has just seen that the other one runs
    outbox.relays = 1;

    int waited = renewUntil(true);
    assertTrue(waited <= SteppedRelay.LEASE.toSeconds() / 2, waited + " s");
  }

  @Test
  void aMissingTopicMovesNoLaneOfARelayThatHasStoredAnotherMessageSince()
      throws InterruptedException {
    outbox.relays = 2;
    relay.confirm(sendFirst());
    relay.confirm(relay.next("a2"));
    relay.broker.lookup(_ -> {
      throw new TransportException(Verdict.REFUSED, "no such topic");
    });
    outbox.appendTo("audit", "b1");
    relay.advance(Duration.ofSeconds(1));
    relay.read();
    renewFor(SteppedRelay.LEASE);
    outbox.append("c1");
    relay.read();
    relay.confirm(relay.next("c1"));

    renewFor(SteppedRelay.LEASE.multipliedBy(20));
    assertEquals(new LaneLease(0, "relay", 1), relay.lane.lease());
  }

  private static int failLookup() {
    throw new TransportException(Verdict.UNKNOWN, "on purpose");
  }

  @Test
  void aRelayThatStartsDuringAMoveRegistersOnlyAfterIt() throws InterruptedException {
    outbox.placements.set(MoveState.MOVING);
    AtomicInteger registrations = new AtomicInteger();
    outbox.duringRenewal = registrations::incrementAndGet;
    relay.renew();
    relay.renew();
    assertEquals(0, registrations.get());

    outbox.placements.set(MoveState.SETTLED);
    assertFalse(relay.hold.mustWait(true));
    sendFirst();
  }

  @Test
  void aMoveWaitsForTheMessagesInFlight() throws InterruptedException {
    Sent first = sendFirst();
    beginMoveAndNoticeIt();
    relay.renew();
    assertTrue(outbox.registered);

    relay.confirm(first);
    relay.renew();
    assertFalse(outbox.registered);
    assertEquals(List.of("a2"), outbox.texts());
    relay.assertNothingIsSent();
  }

  @Test
  void aRelayWhoseLeaseHasExpiredLooksForAMoveBeforeItSendsAgain() throws InterruptedException {
    Sent first = sendFirst();
    relay.advance(SteppedRelay.LEASE);
    outbox.placements.set(MoveState.MOVING);
    relay.renew();
    assertFalse(outbox.registered);
    assertNull(relay.lane.lease());

    relay.confirm(first);
    relay.assertNothingIsSent();
  }

  @Test
  void aMoveThatBeginsWhileARelayRegistersAgainIsNoticed() throws InterruptedException {
    relay.renew();
    beginMoveAndNoticeIt();
    relay.renew();
    assertFalse(outbox.registered);

    outbox.placements.set(MoveState.SETTLED);
    assertFalse(relay.hold.mustWait(true));
    outbox.duringRenewal = () -> outbox.placements.set(MoveState.MOVING);
    relay.renew();
    assertFalse(outbox.registered);
    relay.assertNothingIsSent();
  }
}
