// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.retrystore;

import static io.bowline.consumer.retrystore.RetryStoreFixture.HOUR;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.retrystore.RetryStoreFixture.Member;
import io.bowline.message.Received;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryQueues.Progress;
import io.bowline.transport.Await;
import io.bowline.transport.ManualMachine;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Keys stay in order when a lane or a stored key passes to another member. A member writes to the
 * retry store under its claim of a lane, and retries a stored key under a lease.
 *
 * <p>A text such as "a2" is the second message of key a. A message is accepted, that is
 * acknowledged to the broker, once it is handled or stored.
 */
class ConsumerRetryStoreHandoverTest {
  private final RetryStoreFixture fixture = new RetryStoreFixture();
  private final TroubledRetryStore store = fixture.store;
  private final RetryQueues otherMember = store.intact.queues("orders", "billing");

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aFormerOwnerStoresNothingAfterTheNextOneHasClaimedTheLane() {
    Member formerOwner = fixture.startAsOwnerOfLane(fixture.builder());
    CompletableFuture<Void> writeBegun = new CompletableFuture<>();
    CompletableFuture<Void> laneHandedOver = new CompletableFuture<>();
    store.runBefore(
        "append",
        () -> {
          writeBegun.complete(null);
          laneHandedOver.join();
        });
    fixture.fail("a1");
    formerOwner.deliver("a1");
    writeBegun.join();

    formerOwner.broker().inPoll(() -> formerOwner.broker().listener().lost(Set.of(0))).join();
    otherMember.claim(0);
    laneHandedOver.complete(null);
    formerOwner.consumer().close(Await.limit());

    assertEquals(0, fixture.keys.summary().keys());
    assertEquals(List.of("z1"), formerOwner.broker().accepted());
  }

  @Test
  void anOwnerWhoseClaimWasTakenByAStaleMemberClaimsAgainWhileItReceives() {
    Member owner = fixture.startAsOwnerOfLane(fixture.builder());
    otherMember.claim(0);
    fixture.fail("a1");
    owner.deliver("a1");
    Await.until("its write was refused", () -> store.calls("append") == 1);
    awaitIterationsOfStoreThread(2);
    assertEquals(1, store.calls("claim"), "a member that is cut off from the broker stays fenced");

    owner.deliver("b1"); // proves that it still has the lane

    owner.awaitAccepted("z1", "a1", "b1");
    assertEquals(1, fixture.keys.summary().messages());
  }

  /** In each iteration, the thread asks for keys that are due. */
  private void awaitIterationsOfStoreThread(int count) {
    store.awaitMoreCalls("lease", count);
  }

  @Test
  void aBatchOfASharedLaneWaitsUntilTheKeysAreLoadedForItsLastMessage() {
    // A slow member has a1 in memory, and has learned that key a is not stored.
    fixture.broker.shareLanesInTurns();
    Member slow = startWithOneHandlerOfBatches();
    CountDownLatch endOfZ1 = fixture.holdHandlerOf("z1");
    slow.deliver("z1");
    Await.until("its handler is busy", () -> fixture.calls("z1") == 1);
    slow.deliver("a1");
    Await.until("it has loaded its lane and the others", () -> store.calls("entered") == 2);
    awaitIterationsOfStoreThread(1);

    // The broker gives a1 to another member too, which stores it with a2.
    fixture.startAndStore("a1", "a2").consumer().close();
    fixture.failing.clear();

    // The slow member gets a3 and a free handler, before it can load the stored keys again.
    CompletableFuture<Void> storeAnswers = new CompletableFuture<>();
    store.before = (_, _) -> storeAnswers.join();
    try {
      slow.deliver("a3");
      Await.until("a3 has arrived", () -> slow.broker().handedOut() == 3);
      ConsumerFixture.turns(slow.broker(), 1);
      endOfZ1.countDown();
      slow.awaitAccepted(1);
      ConsumerFixture.turns(slow.broker(), 3);
    } finally {
      storeAnswers.complete(null);
    }

    slow.awaitAccepted("z1", "a1", "a3");
    assertEquals(
        0, fixture.calls("a3"), "a3 is stored behind a2, and not handled in a batch with a1");
  }

  private Member startWithOneHandlerOfBatches() {
    BatchHandler handler =
        batch -> {
          for (Received message : batch) {
            fixture.handle(message);
          }
        };
    return fixture.joined(fixture.builder().concurrency(1).startBatches(10, handler));
  }

  @Test
  void aRedeliveryEndsOnTheNewestMessageAlthoughItsStoredCopyWasHandledDuringAPause() {
    Member member = fixture.startAndStore("a1", "a2");

    // The stored a2 finishes after a pause has stopped the lease of its key.
    CountDownLatch endOfA2 = fixture.holdHandlerOf("a2");
    fixture.recover();
    Await.until("a2 runs", () -> fixture.calls("a2") == 1);
    member.consumer().pause();
    awaitWholeRenewalOfLeases();
    endOfA2.countDown();
    fixture.awaitEmpty();
    member.consumer().resume();

    member.broker().redeliver("a", "a1", 0);
    member.broker().redeliver("a", "a2", 1);

    member.awaitAccepted("a1", "a2", "a1", "a2");
    assertEquals(List.of("a1", "a2", "a1", "a2"), fixture.handled());
  }

  /** The second call shows that the member has acted on the answer to the first. */
  private void awaitWholeRenewalOfLeases() {
    store.awaitMoreCalls("update", 2);
  }

  @Test
  void aMemberThatHasLostALeaseStartsNoFurtherMessage() {
    fixture.startAndStore("a1", "a2", "a3");
    CountDownLatch endOfA2 = fixture.holdHandlerOf("a2");
    fixture.recover();
    Await.until(
        "a2 runs", () -> fixture.calls("a2") == 1 && fixture.keys.summary().messages() == 2);

    Await.until("another member has the key", this::tryLeaseAsOtherMemberAfterAMinute);
    awaitWholeRenewalOfLeases();
    AtomicBoolean isLeaseReleased = watchForReleaseOfLease();
    endOfA2.countDown();
    Await.until("its lease has ended", isLeaseReleased::get);

    assertEquals(0, fixture.calls("a3"));
    assertEquals(2, fixture.keys.summary().messages());
  }

  private boolean tryLeaseAsOtherMemberAfterAMinute() {
    synchronized (otherMember) { // locks the store, or the member itself could lease the key again
      store.advance(Duration.ofMinutes(1));
      return !otherMember.lease(7, HOUR, new RetryQueues.Limits(1, 1, 1)).isEmpty();
    }
  }

  private AtomicBoolean watchForReleaseOfLease() {
    AtomicBoolean isReleased = new AtomicBoolean();
    store.after =
        (method, arguments) -> {
          if (method.equals("update")) {
            Progress ofOnlyKey = (Progress) ((List<?>) arguments.get(1)).getFirst();
            isReleased.compareAndSet(false, ofOnlyKey.release() != null);
          }
        };
    return isReleased;
  }

  @Test
  void anotherMemberContinuesAKeyWhoseDeadLetterOneCannotSend() throws InterruptedException {
    fixture.startAndStore("a1", "a2").consumer().close();
    store.advance(HOUR);

    // At this member a1 fails its last attempt, and the broker refuses its dead letter.
    ManualMachine machine = new ManualMachine();
    ScriptedTransport refusingBroker = new ScriptedTransport().topic("orders", 2).topic("dead", 1);
    ReliableConsumer refusedMember =
        new ConsumerBuilder(refusingBroker.connected().machine(machine), "orders", "billing")
            .retry(RetryStoreFixture.attempts(2))
            .retryStore(store, Duration.ofSeconds(5))
            .deadLetters("dead")
            .start(fixture::handle);
    try {
      refusingBroker.nextSend().fail(Verdict.REFUSED);
      refusingBroker.nextSend().fail(Verdict.REFUSED); // the copy with shorter headers
      machine.runUntil("it is released", () -> !fixture.keys.find("a").orElseThrow().running());

      fixture.start(fixture.builder().deadLetters("dead"));

      Sent deadLetter = fixture.broker.nextSend();
      assertEquals("a1", deadLetter.text());
      deadLetter.confirm();
      fixture.awaitEmpty();
      assertEquals(List.of("a2"), fixture.handled());
    } finally {
      machine.runUntilDone(refusedMember::close);
    }
  }
}
