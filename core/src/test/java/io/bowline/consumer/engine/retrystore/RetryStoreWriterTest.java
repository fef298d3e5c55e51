// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import static io.bowline.consumer.engine.retrystore.SteppedMember.HOUR;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.retrystore.TroubledRetryStore;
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

/**
 * A message is acknowledged only once it is stored, and overtakes none that may be stored.
 *
 * <p>The test plays the store's thread. It gives the writer the queue of a key, and the writer
 * either stores and acknowledges its messages, or returns the queue to the handlers unacknowledged.
 * A text such as "a2" is the second message of key a, and "-1" has no key.
 */
class RetryStoreWriterTest {
  private static final Wait RETRY_IN_AN_HOUR = new Wait(Optional.of(HOUR), "the partner is down");
  private static final Wait PARKED = new Wait(Optional.empty(), "no such customer");
  private static final Duration TEN_SECONDS = Duration.ofSeconds(10);
  private static final int LANE = 0;

  /** A lane of the time when the topic had more. */
  private static final int FORMER_LANE = 3;

  private final SteppedMember member = new SteppedMember();
  private final TroubledRetryStore store = member.store;
  private final RetryStoreWriter writer =
      new RetryStoreWriter(member.components, member.keyLoader, member.queueOperations);

  @AfterEach
  void close() {
    member.close();
  }

  @Test
  void aMessageWaitsUntilTheKeysOfItsLaneAreKnown() {
    ArrivedKey healthy = arriveBehindStoredMessages("b1");
    runStoreThreadInOutage();
    store.runBefore("entered", SteppedMember::timeOut); // the query for newly stored keys
    runStoreThread();
    assertNothingReturnedToHandlers();

    store.repair();
    runStoreThread();
    runStoreThread();

    assertReturnedToHandlers(healthy);
    assertEquals(0, store.calls("append"));
  }

  @Test
  void aMessageOfAStoredKeyIsNotHandledWhileTheStoreIsAway() {
    member.storeElsewhere(LANE, "a1");
    ArrivedKey key = arriveBehindStoredMessages("a2");
    member.keyLoader.claimLanesAndLoadKeys();

    member.pass(HOUR);
    runStoreThreadInOutage();
    assertNothingReturnedToHandlers();

    runStoreThread();
    runStoreThread();
    assertEquals(List.of("a1", "a2"), member.stored("a"));
    assertAcknowledged("a2");
    assertReturnedToHandlers(key);
  }

  @Test
  void aMessageWhoseKeyHasLeftTheStoreIsHandledAndNotAcknowledged() {
    member.storeElsewhere(LANE, "a1");
    ArrivedKey key = arriveBehindStoredMessages("a2");
    store.runBefore("append", member::handleElsewhere);

    runStoreThread();

    assertReturnedToHandlers(key);
    assertNothingAcknowledged();
    assertFalse(key.storedKeysOfLane.mayHaveStoredMessages("a"));
  }

  @Test
  void aNewFailureSpendsItsWholeDelayInMemoryWhileTheStoreIsAway() {
    member.pass(HOUR); // the delay must count from the failure, and not from the start
    ArrivedKey key = failWithDelayInMemory(TEN_SECONDS, "a1");
    runStoreThreadInOutage();
    assertNothingReturnedToHandlers();

    member.pass(TEN_SECONDS);
    runStoreThreadInOutage();

    assertReturnedToHandlers(key);
  }

  @Test
  void aNewFailureIsRetriedFromMemoryWhileItsLaneCannotBeClaimed() {
    store.runBefore("claim", SteppedMember::timeOut);
    ArrivedKey key = failWithDelayInMemory(Duration.ZERO, "a1");

    runStoreThread();

    assertReturnedToHandlers(key);
  }

  @Test
  void aMessageThatMayBeStoredIsNotRetriedFromMemory() {
    store.runAfter("append", SteppedMember::timeOut); // it is written, and the answer is lost
    ArrivedKey key = failWithDelayInMemory(Duration.ZERO, "a1");
    runStoreThread();

    member.pass(HOUR);
    runStoreThreadInOutage();

    assertNothingReturnedToHandlers();
    assertNothingAcknowledged();
    assertTrue(key.storedKeysOfLane.mayHaveStoredMessages("a"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"a1", "-1"})
  void aFailedWriteIsRepeatedAfterABackOff(String text) {
    member.pass(HOUR); // the back-off must count from the failure, and not from the start
    store.runBefore("append", SteppedMember::timeOut);
    ArrivedKey key = failForAnHour(text);
    Duration backOff = Duration.ofNanos(runStoreThread()).minus(HOUR);
    store.repair();
    runStoreThread();
    assertEquals(1, store.calls("append"));

    member.pass(backOff);
    runStoreThread();

    assertAcknowledged(text);
    assertEquals(1, member.keys().summary().messages());
    assertEquals(2, store.calls("append"));
    assertReturnedToHandlers(key);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a1", "-1"})
  void aMessageThatTheStoreNeverAcceptsIsRetriedFromMemory(String text) {
    store.refuseToStore(text::equals);
    ArrivedKey key = failWithDelayInMemory(TEN_SECONDS, text);
    runStoreThread();

    member.pass(TEN_SECONDS);
    runStoreThread();

    Await.until("it is retried", member.queueOperations.readyKeys()::hasWaitingQueue);
    assertReturnedToHandlers(key);
    assertNothingAcknowledged();
  }

  @Test
  void messagesWithoutAKeyAreStoredApart() {
    failForAnHour("-1");
    failForAnHour("-2");

    runStoreThread();

    assertAcknowledged("-1", "-2");
    assertEquals(2, member.keys().summary().keys());
  }

  @Test
  void aFullStoreKeepsAFollowerWaitingUntilItsKeyHasLeft() {
    member.storeElsewhere(LANE, "a1", "a2", "a3", "a4", "a5"); // it has room for five messages
    ArrivedKey key = arriveBehindStoredMessages("a6");
    runStoreThread();
    runStoreThread();
    assertNothingReturnedToHandlers();
    assertEquals(1, store.calls("append"), "it asks again only after a back-off");

    member.handleElsewhere();
    member.pass(TEN_SECONDS);
    runStoreThread();

    assertReturnedToHandlers(key);
    assertNothingAcknowledged();
  }

  @Test
  void oneWriteStaysWithinTheLimitsOfTheStore() {
    // The store has room for three keys, of which one may be parked.
    failAndPark("a1");
    failAndPark("b1");
    failForAnHour("c1");
    failForAnHour("d1");
    failForAnHour("e1");
    runStoreThread();
    assertAcknowledged("a1", "c1", "d1");

    // Only the parked a1 stays, and leaves room for four of five messages.
    member.acknowledged.clear();
    member.pass(HOUR);
    member.handleElsewhere();
    failForAnHour("f1", "f2", "f3", "f4", "f5");
    failForAnHour("g1");
    runStoreThread();
    assertAcknowledged("f1", "f2", "f3", "f4");
  }

  @Test
  void nothingIsWrittenForALaneThatWasRevoked() {
    ArrivedKey key = failForAnHour("a1");
    member.keyLoader.claimLanesAndLoadKeys();
    writer.returnQueuesNeedingNoWrite(/* isStoreUnreachable= */ false);

    member.messageBuffer.removeLanes(List.of(LANE)); // just before the write
    writer.writeDueLanes();
    writer.returnQueuesNeedingNoWrite(/* isStoreUnreachable= */ false);

    assertEquals(List.of(), member.stored("a"));
    assertReturnedToHandlers(key);
  }

  @Test
  void aRevocationWaitsForAClaimAndForAWrite() {
    // A revocation waits while the lane counts running work.
    AssignedLaneState lane = failForAnHour("a1").front.lane;
    Map<String, Integer> runningWorkByCall = new HashMap<>();
    store.before = (method, _) -> runningWorkByCall.put(method, lane.runningCount());

    runStoreThread();

    assertEquals(1, runningWorkByCall.get("claim"));
    assertEquals(1, runningWorkByCall.get("append"));
    assertEquals(0, lane.runningCount());
  }

  @Test
  void aRefusedOwnerClaimsAgainWhenItsLaneHasStayedAssignedForAMinute() {
    member.pass(HOUR); // the minute must count from the refusal, and not from the start
    failForAnHour("a1");
    loseClaimAndHaveWriteRefused();
    member.pass(Duration.ofSeconds(59));
    runStoreThread();
    assertNothingAcknowledged();

    member.pass(Duration.ofSeconds(1));
    runStoreThread();

    assertAcknowledged("a1");
  }

  @Test
  void aRefusedOwnerClaimsAgainWhenTheBrokerStillDeliversItsLane() {
    failForAnHour("a1");
    loseClaimAndHaveWriteRefused();

    arrive("b1");
    runStoreThread();

    assertAcknowledged("a1");
  }

  private void loseClaimAndHaveWriteRefused() {
    member.keyLoader.claimLanesAndLoadKeys();
    member.otherMember.claim(LANE);
    runStoreThread();
  }

  @Test
  void aMessageFollowsItsKeyIntoTheQueueOfAnotherLane() {
    member.storeElsewhere(FORMER_LANE, "a1");
    arriveBehindStoredMessages("a2");

    runStoreThread();

    assertEquals(List.of("a1", "a2"), member.stored("a"));
    assertEquals(1, member.keys().summary().keys());
  }

  @Test
  void aKeyThatHasLeftTheQueueOfAnotherLaneIsHandledDirectly() {
    member.storeElsewhere(FORMER_LANE, "a1");
    ArrivedKey key = arriveBehindStoredMessages("a2");
    store.runBefore("append", member::handleElsewhere);

    runStoreThread();

    assertReturnedToHandlers(key);
    assertFalse(key.storedKeysOfLane.mayHaveStoredMessages("a"));
  }

  private record ArrivedKey(
      KeyQueue queue, InFlightMessage front, LaneRetryKeyCache storedKeysOfLane) {}

  /** Messages of one key arrive from the broker, by the topic's only lane. */
  private ArrivedKey arrive(String... texts) {
    List<InFlightMessage> messages =
        Stream.of(texts).map(text -> member.arrive(LANE, text)).toList();
    member.keyLoader.recordArrivals(messages, false, 1);
    return new ArrivedKey(
        member.queueOperations.scheduler().add(messages).getFirst(),
        messages.getFirst(),
        Objects.requireNonNull(member.keyLoader.storedKeysOf(messages.getFirst().lane)));
  }

  /** They arrive, and go to the writer because their key has, or may have, stored messages. */
  private ArrivedKey arriveBehindStoredMessages(String... texts) {
    ArrivedKey key = arrive(texts);
    writer.enqueueBehindStoredMessages(key.queue, key.front, key.storedKeysOfLane);
    return key;
  }

  /** They arrive, the first one fails, and they go to the writer to wait in the store. */
  private ArrivedKey failForAnHour(String... texts) {
    return fail(RETRY_IN_AN_HOUR, HOUR, texts);
  }

  /** As {@link #failForAnHour}, with the delay that applies if the key cannot be stored. */
  private ArrivedKey failWithDelayInMemory(Duration delay, String text) {
    return fail(RETRY_IN_AN_HOUR, delay, text);
  }

  private void failAndPark(String text) {
    fail(PARKED, HOUR, text);
  }

  private ArrivedKey fail(Wait waitInStore, Duration delayInMemory, String... texts) {
    ArrivedKey key = arrive(texts);
    writer.enqueueNewKey(key.queue, key.front, key.storedKeysOfLane, waitInStore, delayInMemory);
    return key;
  }

  /** Runs one iteration of the store's thread, and returns when the next write is due. */
  private long runStoreThread() {
    member.components.state().refreshSummaryIfDue();
    member.keyLoader.claimLanesAndLoadKeys();
    writer.returnQueuesNeedingNoWrite(/* isStoreUnreachable= */ false);
    return writer.writeDueLanes();
  }

  /** Runs what is left of an iteration while the store cannot be reached. */
  private void runStoreThreadInOutage() {
    writer.returnQueuesNeedingNoWrite(/* isStoreUnreachable= */ true);
  }

  private void assertReturnedToHandlers(ArrivedKey key) {
    assertEquals(List.of(key.queue), member.takeReady());
  }

  private void assertNothingReturnedToHandlers() {
    assertEquals(List.of(), member.takeReady());
  }

  private void assertAcknowledged(String... texts) {
    assertEquals(List.of(texts), member.acknowledged);
  }

  private void assertNothingAcknowledged() {
    assertEquals(List.of(), member.acknowledged);
  }
}
