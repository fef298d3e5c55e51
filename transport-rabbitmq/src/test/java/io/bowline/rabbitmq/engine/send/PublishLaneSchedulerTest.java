// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Sends that wait for their first write. */
final class PublishLaneSchedulerTest implements PublishLane.TimeoutFailureFactory {
  private static final long PATIENCE = 100;
  private static final Optional<Verdict> NOT_STORED = Optional.of(Verdict.NOT_STORED);

  private final PublishLaneScheduler queue = new PublishLaneScheduler(() -> "");

  @Override
  public TransportException unansweredFailure(Outgoing message) {
    return new TransportException(Verdict.UNKNOWN, "unanswered");
  }

  @Override
  public TransportException unpublishedFailure(Outgoing message) {
    return new TransportException(Verdict.NOT_STORED, "unpublished");
  }

  @Test
  void lanesGetOneTurnEachInTheOrderOfTheirFirstSends() {
    RabbitSend first = added(3, 1);
    RabbitSend other = added(4, 2);
    added(3, 3);
    assertEquals(first, nextLane().beginPublishing());
    assertEquals(other, nextLane().beginPublishing());
    assertNull(queue.pollScheduledLane());
  }

  @Test
  void sendsBehindALateOneOfTheirLaneFailWithIt() {
    RabbitSend late = added(3, 0);
    RabbitSend behind = added(3, 50);
    RabbitSend elsewhere = added(4, 50);
    check(PATIENCE, WriteProgressTracker.NO_SEQUENCE);
    assertEquals(NOT_STORED, Messages.verdict(late.outcome()));
    assertEquals(NOT_STORED, Messages.verdict(behind.outcome()));
    assertFalse(elsewhere.outcome().isDone());
    assertEquals(elsewhere, nextLane().beginPublishing(), "the empty lane is gone");
  }

  @Test
  void waitingCountsFromTheLastAnswer() {
    RabbitSend waiting = added(3, 0);
    check(1_000, 1);
    check(1_000 + PATIENCE - 1, WriteProgressTracker.NO_SEQUENCE);
    assertFalse(waiting.outcome().isDone());
    check(1_000 + PATIENCE, WriteProgressTracker.NO_SEQUENCE);
    assertEquals(NOT_STORED, Messages.verdict(waiting.outcome()));
  }

  @Test
  void answersToOthersDoNotProlongTheWaitForALookup() {
    RabbitSend waiting = added(3, 0);
    nextLane().pauseForLookUp();
    check(PATIENCE, 1);
    assertEquals(NOT_STORED, Messages.verdict(waiting.outcome()));
  }

  /** Otherwise it is published before the next attempt of the earlier one. */
  @Test
  void aSendAddedWhileOthersFailFailsToo() {
    List<RabbitSend> second = new ArrayList<>();
    var _ = added(3, 0).outcome().whenComplete((_, _) -> second.add(added(3, PATIENCE)));
    check(PATIENCE, WriteProgressTracker.NO_SEQUENCE);
    assertEquals(NOT_STORED, Messages.verdict(second.getFirst().outcome()));
    assertEquals(OptionalLong.empty(), queue.oldestAcceptedNanos(Messages.message("m", 3)));
    RabbitSend afterwards = added(3, PATIENCE);
    assertEquals(afterwards, nextLane().beginPublishing());
  }

  @Test
  void aMissingTopicRefusesOnlySendsFromBeforeTheLookup() {
    RabbitSend before = added(3, 1);
    RabbitSend after = added(3, 3);
    nextLane().failWaitingAcceptedUpTo(2, new TransportException(Verdict.REFUSED, "missing"));
    assertEquals(Optional.of(Verdict.REFUSED), Messages.verdict(before.outcome()));
    assertFalse(after.outcome().isDone());
  }

  @Test
  void aClosedQueueHandsOutAllAndTakesNothing() {
    List<RabbitSend> all = List.of(added(3, 1), added(3, 2));
    assertEquals(all, queue.closeAndDrain());
    assertFalse(queue.tryAdd(Messages.publication("m", 5)));
    assertFalse(queue.awaitWork(null));
  }

  private void check(long now, long answered) {
    queue.failOverdue(now, answered, PATIENCE, this);
  }

  private PublishLane nextLane() {
    return Objects.requireNonNull(queue.pollScheduledLane());
  }

  private RabbitSend added(int lane, long came) {
    RabbitSend publication = Messages.publication(Messages.message("m", lane), came);
    assertTrue(queue.tryAdd(publication));
    return publication;
  }
}
