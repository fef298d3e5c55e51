// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import static io.bowline.consumer.engine.retrystore.SteppedMember.HOUR;
import static io.bowline.consumer.engine.retrystore.SteppedMember.at;
import static io.bowline.consumer.engine.retrystore.SteppedMember.failing;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.retrystore.TroubledRetryStore;
import io.bowline.retrystore.RetryQueues.Append;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.transport.Await;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A message is acknowledged only once it is stored, and overtakes none that may be stored. */
class RetryStoreWriterTest {
  private static final Wait LATER = new Wait(Optional.of(HOUR), "the partner is down");
  private static final Wait PARKED = new Wait(Optional.empty(), "no such customer");
  private static final Duration BACK_OFF = Duration.ofSeconds(10);

  private final SteppedMember member = new SteppedMember();
  private final TroubledRetryStore store = member.store;
  private final RetryStoreWriter writer =
      new RetryStoreWriter(member.parts, member.lanes, member.steps);

  @AfterEach
  void close() {
    member.close();
  }

  private record Arrived(KeyQueue queue, InFlightMessage front, LaneRetryKeyCache known) {}

  /** Messages of one key arrive by lane 0 of a topic with one lane. */
  private Arrived arrive(String... texts) {
    List<InFlightMessage> messages = Stream.of(texts).map(text -> member.arrive(0, text)).toList();
    member.lanes.recordArrivals(messages, false, 1);
    return new Arrived(
        member.steps.scheduler().add(messages).get(0),
        messages.get(0),
        Objects.requireNonNull(member.lanes.storedKeysOf(messages.get(0).lane)));
  }

  private Arrived enter(Wait wait, Duration otherwise, String... texts) {
    Arrived key = arrive(texts);
    writer.enqueueNewKey(key.queue, key.front, key.known, wait, otherwise);
    return key;
  }

  private Arrived follow(String... texts) {
    Arrived key = arrive(texts);
    writer.enqueueBehindStoredMessages(key.queue, key.front, key.known);
    return key;
  }

  /** Returns when the next write is due. */
  private long round() {
    member.parts.state().refreshSummaryIfDue();
    member.lanes.claimLanesAndLoadKeys();
    writer.returnQueuesNeedingNoWrite(false);
    return writer.writeDueLanes();
  }

  private void roundAfter(Duration time) {
    member.pass(time);
    round();
  }

  private void assertReturned(Arrived key) {
    assertEquals(List.of(key.queue), member.takeReady());
  }

  private void assertNoneReturned() {
    assertEquals(List.of(), member.takeReady());
  }

  @Test
  void aMessageWaitsUntilTheKeysOfItsLaneAreKnown() {
    Arrived healthy = follow("b1");
    writer.returnQueuesNeedingNoWrite(true);
    store.before = failing("entered");
    round();
    assertNoneReturned();

    member.repairStore();
    round();
    round();

    assertReturned(healthy);
    assertEquals(0, store.calls("append"));
  }

  @Test
  void aMessageOfAStoredKeyIsNotHandledWhileTheStoreIsAway() {
    member.storeElsewhere(0, "a1");
    Arrived key = follow("a2");
    member.lanes.claimLanesAndLoadKeys();

    member.pass(HOUR);
    writer.returnQueuesNeedingNoWrite(true);
    assertNoneReturned();

    round();
    round();
    assertEquals(List.of("a1", "a2"), member.stored("a"));
    assertEquals(List.of("a2"), member.finished);
    assertReturned(key);
  }

  @Test
  void aMessageWhoseKeyHasLeftTheStoreIsHandledAndNotAcknowledged() {
    member.storeElsewhere(0, "a1");
    Arrived key = follow("a2");
    store.before = at("append", member::handleElsewhere);

    round();

    assertReturned(key);
    assertEquals(List.of(), member.finished);
    assertFalse(key.known.mayHaveStoredMessages("a"));
  }

  @Test
  void aNewFailureSpendsItsWholeDelayInMemoryWhileTheStoreIsAway() {
    member.pass(HOUR);
    Arrived key = enter(LATER, BACK_OFF, "a1");
    writer.returnQueuesNeedingNoWrite(true);
    assertNoneReturned();

    member.pass(BACK_OFF);
    writer.returnQueuesNeedingNoWrite(true);

    assertReturned(key);
  }

  @Test
  void aNewFailureIsRetriedFromMemoryWhileItsLaneCannotBeClaimed() {
    store.before = failing("claim");
    Arrived key = enter(LATER, Duration.ZERO, "a1");

    round();

    assertReturned(key);
  }

  @Test
  void aMessageThatMayBeStoredIsNotRetriedFromMemory() {
    store.after = failing("append");
    Arrived key = enter(LATER, Duration.ZERO, "a1");
    round();

    member.pass(HOUR);
    writer.returnQueuesNeedingNoWrite(true);

    assertNoneReturned();
    assertEquals(List.of(), member.finished);
    assertTrue(key.known.mayHaveStoredMessages("a"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a1", "-1"})
  void aFailedWriteIsRepeatedAfterABackOff(String text) {
    member.pass(HOUR);
    store.before = failing("append");
    Arrived key = enter(LATER, HOUR, text);
    long next = round();
    member.repairStore();
    round();
    assertEquals(1, store.calls("append"));

    roundAfter(Duration.ofNanos(next).minus(HOUR));

    assertEquals(List.of(text), member.finished);
    assertEquals(1, member.keys().summary().messages());
    assertEquals(2, store.calls("append"));
    assertReturned(key);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a1", "-1"})
  void aMessageThatTheStoreNeverAcceptsIsRetriedFromMemory(String text) {
    store.before =
        (method, arguments) -> {
          if (method.equals("append")
              && ((List<?>) arguments.get(2))
                  .stream().anyMatch(append -> !((Append) append).messages().isEmpty())) {
            throw new IllegalArgumentException("too large");
          }
        };
    Arrived key = enter(LATER, BACK_OFF, text);
    round();

    roundAfter(BACK_OFF);

    Await.until("it is retried", member.steps.readyKeys()::hasWaitingQueue);
    assertReturned(key);
    assertEquals(List.of(), member.finished);
  }

  @Test
  void messagesWithoutAKeyAreStoredApart() {
    enter(LATER, HOUR, "-1");
    enter(LATER, HOUR, "-2");

    round();

    assertEquals(List.of("-1", "-2"), member.finished);
    assertEquals(2, member.keys().summary().keys());
  }

  @Test
  void aFullStoreKeepsAFollowerWaitingUntilItsKeyHasLeft() {
    member.storeElsewhere(0, "a1", "a2", "a3", "a4", "a5");
    Arrived key = follow("a6");
    round();
    round();
    assertNoneReturned();
    assertEquals(1, store.calls("append"), "it asks again only after a back-off");

    member.handleElsewhere();
    roundAfter(BACK_OFF);

    assertReturned(key);
    assertEquals(List.of(), member.finished);
  }

  @Test
  void oneWriteStaysWithinTheLimitsOfTheStore() {
    enter(PARKED, HOUR, "a1");
    enter(PARKED, HOUR, "b1");
    enter(LATER, HOUR, "c1");
    enter(LATER, HOUR, "d1");
    enter(LATER, HOUR, "e1");
    round();
    assertEquals(List.of("a1", "c1", "d1"), member.finished);

    member.finished.clear();
    member.pass(HOUR);
    member.handleElsewhere();
    enter(LATER, HOUR, "f1", "f2", "f3", "f4", "f5");
    enter(LATER, HOUR, "g1");
    round();
    assertEquals(List.of("f1", "f2", "f3", "f4"), member.finished);
  }

  @Test
  void nothingIsWrittenForALaneThatWasRevoked() {
    Arrived key = enter(LATER, HOUR, "a1");
    member.lanes.claimLanesAndLoadKeys();
    writer.returnQueuesNeedingNoWrite(false);

    member.held.removeLanes(List.of(0));
    writer.writeDueLanes();
    writer.returnQueuesNeedingNoWrite(false);

    assertEquals(List.of(), member.stored("a"));
    assertReturned(key);
  }

  @Test
  void aRevocationWaitsForAClaimAndForAWrite() {
    AssignedLaneState lane = enter(LATER, HOUR, "a1").front.lane;
    Map<String, Integer> running = new HashMap<>();
    store.before = (method, arguments) -> running.put(method, lane.runningCount());

    round();

    assertEquals(1, running.get("claim"));
    assertEquals(1, running.get("append"));
    assertEquals(0, lane.runningCount());
  }

  @Test
  void aRefusedOwnerClaimsAgainWhenItsLaneHasStayedAssignedForAMinute() {
    member.pass(HOUR);
    enter(LATER, HOUR, "a1");
    member.lanes.claimLanesAndLoadKeys();
    member.otherMember.claim(0);
    round();
    roundAfter(Duration.ofSeconds(59));
    assertEquals(List.of(), member.finished);

    roundAfter(Duration.ofSeconds(1));

    assertEquals(List.of("a1"), member.finished);
  }

  @Test
  void aRefusedOwnerClaimsAgainWhenTheBrokerStillDeliversItsLane() {
    enter(LATER, HOUR, "a1");
    member.lanes.claimLanesAndLoadKeys();
    member.otherMember.claim(0);
    round();

    arrive("b1");
    round();

    assertEquals(List.of("a1"), member.finished);
  }

  @Test
  void aMessageFollowsItsKeyIntoTheQueueOfAnotherLane() {
    member.storeElsewhere(3, "a1");
    follow("a2");

    round();

    assertEquals(List.of("a1", "a2"), member.stored("a"));
    assertEquals(1, member.keys().summary().keys());
  }

  @Test
  void aKeyThatHasLeftTheQueueOfAnotherLaneIsHandledDirectly() {
    member.storeElsewhere(3, "a1");
    Arrived key = follow("a2");
    store.before = at("append", member::handleElsewhere);

    round();

    assertReturned(key);
    assertFalse(key.known.mayHaveStoredMessages("a"));
  }
}
