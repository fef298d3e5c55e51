// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import static io.bowline.consumer.engine.retrystore.SteppedMember.HOUR;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.engine.failure.ClaimBusy;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.ProcessingOutcome;
import io.bowline.message.Lanes;
import io.bowline.retrystore.RetryQueues.Append;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.StoredKey;
import io.bowline.transport.Await;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The store's thread, whose clock is stopped: it works only when it is woken. */
class RetryStoreCoordinatorTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private final Exception failure = new IllegalStateException("the partner is down");

  private final SteppedMember member = new SteppedMember();
  private final RetryStoreCoordinator retries =
      new RetryStoreCoordinator(member.components, member.queueOperations);

  @AfterEach
  void close() {
    member.machine.runUntilDone(() -> retries.close(Duration.ZERO));
    member.close();
  }

  private record Front(KeyQueue queue, InFlightMessage message) {}

  private void start() {
    retries.start();
    awaitIdle();
  }

  private void awaitIdle() {
    Await.until("the store's thread waits", member.machine::isPolling);
  }

  private Front arrive(String text) {
    InFlightMessage message = member.arrive(1, text);
    retries.onMessagesArrived(List.of(message), false, 2);
    return new Front(member.queueOperations.scheduler().add(message).orElseThrow(), message);
  }

  /** A message arrives, and may go to the handler. */
  private Front healthy(String text) {
    Front front = arrive(text);
    Await.until("its lane is loaded", () -> !retries.shouldDivert(front.message));
    awaitIdle();
    return front;
  }

  private Front awaitReady() {
    Await.until("a queue is ready", member.queueOperations.readyKeys()::hasWaitingQueue);
    KeyQueue queue =
        Objects.requireNonNull(member.queueOperations.readyKeys().takeNextQueue(false));
    return new Front(
        queue, Objects.requireNonNull(member.queueOperations.scheduler().front(queue)));
  }

  /** The first of these stored messages is being handled. */
  private Front running(String... texts) {
    member.storeElsewhere(0, texts);
    start();
    Front front = awaitReady();
    assertFalse(retries.shouldDivert(front.message));
    assertTrue(front.message.tryBeginWork());
    return front;
  }

  private StoredKey awaitReleased(String key) {
    Await.until(key + " is released", () -> !member.keys().find(key).orElseThrow().running());
    return member.keys().find(key).orElseThrow();
  }

  @Test
  void aMessageBehindAFenceFollowsWhatTheParentLaneHasStored() {
    String key =
        Stream.of("a", "b", "c", "d")
            .filter(one -> Lanes.of(one, 2) == 1)
            .findFirst()
            .orElseThrow();
    start();
    Front other = healthy("z1");
    member.storeElsewhere(0, key + "1");

    retries.onParentLaneFinished(other.message.lane, 2);
    Await.until("the keys are loaded again", () -> !retries.shouldDivert(other.message));
    awaitIdle();

    Front next = arrive(key + "2");
    assertTrue(retries.shouldDivert(next.message));
    retries.divert(next.queue, next.message);
    Await.until("it is stored", () -> !member.acknowledged.isEmpty());
    assertEquals(List.of(key + "1", key + "2"), member.stored(key));
  }

  @Test
  void theQueuesOfARevokedLaneAreReturnedUnstored() {
    start();
    Front following = healthy("a1");
    Front failed = healthy("b1");
    member.messageBuffer.removeLanes(List.of(1));
    long counts = member.store.calls("summary");
    member.pass(SECOND);
    Await.until("a round has begun", () -> member.store.calls("summary") > counts);
    awaitIdle();

    retries.divert(following.queue, following.message);
    retries.retryAfter(failed.queue, failed.message, HOUR, failure);

    assertEquals(List.of(following.queue, failed.queue), member.takeReady());
    assertEquals(0, member.keys().summary().keys());
  }

  @Test
  void aStoredMessageSpendsEveryDelayInTheStoreUnlessItsClaimIsBusy() {
    Front front = running("a1");
    assertEquals(List.of(front.message), retries.messagesBeingHandled());
    assertFalse(retries.wouldStore(front.message, HOUR, new ClaimBusy(SECOND)));
    assertTrue(retries.wouldStore(front.message, Duration.ZERO, failure));

    retries.retryAfter(front.queue, front.message, HOUR, failure);

    assertEquals(failure.toString(), awaitReleased("a").reason());
    assertEquals(0, front.message.lane.runningCount());
  }

  @Test
  void aStoredMessageThatIsOutOfTurnGetsTheLaterOnesLeased() {
    Front front = running("a1", "a2", "a3", "a4");

    retries.retryAfter(front.queue, front.message, HOUR, new OutOfTurn("a4 is missing"));

    assertEquals(
        4,
        member
            .queueOperations
            .scheduler()
            .peekFirstMessages(awaitReady().queue, 9, 1 << 20)
            .size());
  }

  @Test
  void aStoredKeyIsParkedUntilItIsUnparked() {
    Front front = running("a1");
    assertTrue(retries.wouldPark(front.message));
    assertFalse(retries.wouldPark(member.arrive(0, "-1")));
    assertFalse(retries.unpark("a"));

    retries.park(front.queue, front.message, HOUR, failure);

    assertTrue(awaitReleased("a").isParked());
    assertEquals(Set.of("a"), retries.parkedKeys());
    assertTrue(retries.unpark("a"));
  }

  @Test
  void beyondTheLimitOfParkedKeysAStoredKeyIsRetried() {
    Wait parked = new Wait(Optional.empty(), "no such customer");
    member.otherMember.claim(0);
    member.otherMember.append(
        0,
        OptionalLong.empty(),
        List.of(new Append("p", List.of(SteppedMember.content("p1")), parked)));
    Front front = running("a1");

    retries.park(front.queue, front.message, HOUR, failure);

    assertFalse(awaitReleased("a").isParked());
  }

  @Test
  void aSuspendedMemberStartsNoStoredMessage() {
    member.storeElsewhere(0, "a1");
    start();
    InFlightMessage message = awaitReady().message;

    retries.setSuspended(true);

    assertFalse(retries.shouldDivert(message));
    assertFalse(message.tryBeginWork());
  }

  @Test
  void closingSavesProgressEvenWithoutTimeToDrain() {
    running("a1", "a2").message.finish(ProcessingOutcome.HANDLED);

    assertEquals(0, retries.close(Duration.ZERO));

    assertEquals(List.of("a2"), member.stored("a"));
    assertEquals(1, member.handleElsewhere());
  }

  @Test
  void closingReportsACallThatOutlastsIt() {
    running("a1");
    AtomicInteger running = new AtomicInteger();

    member.machine.runUntilDone(() -> running.set(retries.close(SECOND)));

    assertEquals(1, running.get());
    assertEquals(List.of("a1"), member.stored("a"));
  }
}
