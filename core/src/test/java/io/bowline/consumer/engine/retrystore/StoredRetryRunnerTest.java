// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import static io.bowline.consumer.engine.retrystore.SteppedMember.HOUR;
import static io.bowline.consumer.engine.retrystore.SteppedMember.content;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.ProcessingOutcome;
import io.bowline.consumer.retrystore.TroubledRetryStore;
import io.bowline.retrystore.RetryQueues.Progress;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.StoredMessage;
import io.bowline.retrystore.StoredMessage.Content;
import io.bowline.retrystore.engine.RetryEnvelopeCodec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A stored key is handled by one member at a time, and loses only the rows that are finished. */
class StoredRetryRunnerTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  /** The part of a lease of 30 s in which messages may start. */
  private static final Duration USABLE = Duration.ofSeconds(25);

  private final SteppedMember member = new SteppedMember();
  private final TroubledRetryStore store = member.store;
  private final AtomicInteger wakes = new AtomicInteger();
  private final StoredRetryRunner runner =
      new StoredRetryRunner(member.components, member.queueOperations, wakes::incrementAndGet);

  @AfterEach
  void close() {
    member.close();
  }

  /** Runs a round; returns the messages that it has passed to the handlers. */
  private List<InFlightMessage> round() {
    member.components.state().refreshSummaryIfDue();
    runner.saveProgressAndLeaseKeys();
    return member.takeReady().stream()
        .flatMap(queue ->
            member
                .queueOperations
                .scheduler()
                .peekFirstMessages(queue, 100, Long.MAX_VALUE)
                .stream())
        .toList();
  }

  private List<InFlightMessage> roundAfter(Duration time) {
    member.pass(time);
    return round();
  }

  private List<InFlightMessage> leased(String... texts) {
    member.storeElsewhere(0, texts);
    return round();
  }

  /** Does what a handler thread does before a call; returns whether the call may start. */
  private boolean start(InFlightMessage message) {
    runner.trackMessageOrStopLease(lease(message), message);
    return message.tryBeginWork();
  }

  private void handle(InFlightMessage message) {
    assertTrue(start(message));
    message.finish(ProcessingOutcome.HANDLED);
  }

  private static RetryKeyLease lease(InFlightMessage message) {
    return (RetryKeyLease) message.deliverySource;
  }

  private static List<String> texts(List<InFlightMessage> messages) {
    return messages.stream().map(one -> one.message.text()).toList();
  }

  @Test
  void aKeyWhoseDeadLetterFailsIsLeftToOtherMembersForAMomentAfterTwoMinutes() {
    failDeadLetter(leased("a1").getFirst());
    for (int second = 1; second < 120; second++) {
      roundAfter(SECOND);
    }
    assertTrue(member.keys().find("a").orElseThrow().running());

    for (int second = 0; second < 3; second++) {
      assertEquals(List.of(), roundAfter(SECOND));
      assertFalse(member.keys().find("a").orElseThrow().running());
    }
    assertEquals(List.of("a1"), texts(roundAfter(SECOND)));
  }

  @Test
  void deadLettersThatFailOneAfterAnotherDoNotProlongThePauseOfLeasing() {
    failDeadLetter(leased("a1").getFirst());
    roundAfter(SECOND);
    member.storeElsewhere(0, "b1");
    failDeadLetter(roundAfter(SECOND).getFirst());
    for (int second = 3; second < 123; second++) {
      assertEquals(List.of(), roundAfter(SECOND));
    }

    assertEquals(2, roundAfter(SECOND).size());
  }

  private void failDeadLetter(InFlightMessage message) {
    start(message);
    message.attempts.countFailedDeadLetter();
    message.endWork();
  }

  @Test
  void onlyFinishedMessagesAreRemoved() {
    List<InFlightMessage> messages = leased("a1", "a2", "a3");
    handle(messages.get(0));
    start(messages.get(1));

    roundAfter(SECOND);

    assertEquals(List.of("a2", "a3"), member.stored("a"));
    assertEquals(List.of("a1"), member.counted);
    assertEquals(List.of("a2"), texts(runner.messagesBeingHandled()));
    assertEquals(1, runner.runningCallCount());
    assertFalse(runner.isIdle());
  }

  @Test
  void aMessageThatFinishesDuringASaveIsRemovedByTheNextOne() {
    List<InFlightMessage> messages = leased("a1", "a2", "a3");
    handle(messages.get(0));
    store.runAfter("update", () -> handle(messages.get(1)));
    roundAfter(SECOND);
    store.repair();

    roundAfter(SECOND);

    assertEquals(List.of("a3"), member.stored("a"));
    assertEquals(List.of("a1", "a2"), member.counted);
  }

  @Test
  void aFailedSaveIsRepeatedAtTheNextRenewal() {
    handle(leased("a1").getFirst());
    store.runBefore("update", SteppedMember::timeOut);
    round();
    round();
    assertEquals(1, store.calls("update"));
    assertFalse(runner.isIdle(), "closing waits for the save");

    store.repair();
    roundAfter(SECOND);

    assertEquals(List.of(), member.stored("a"));
    assertTrue(runner.isIdle());
  }

  @Test
  void aLeaseIsRenewedWhileItsCallRuns() {
    List<InFlightMessage> messages = leased("a1", "a2");
    start(messages.get(0));

    for (int i = 0; i < 4; i++) {
      assertEquals(List.of(), roundAfter(Duration.ofSeconds(20)));
      assertEquals(0, member.handleElsewhere());
    }
    messages.get(0).finish(ProcessingOutcome.HANDLED);

    assertTrue(start(messages.get(1)));
  }

  @Test
  void aLeaseCountsFromBeforeItWasRequested() {
    store.runAfter("lease", () -> member.pass(USABLE));

    assertFalse(start(leased("a1").getFirst()));
    assertEquals(1, wakes.get(), "it is released at once");
  }

  @Test
  void aRenewalCountsFromBeforeItWasRequested() {
    InFlightMessage message = leased("a1").getFirst();
    store.runAfter("update", () -> member.pass(USABLE));

    roundAfter(SECOND);

    assertFalse(start(message));
  }

  @Test
  void noMessageStartsAfterALeaseCouldNotBeRenewed() {
    List<InFlightMessage> messages = leased("a1", "a2");
    store.runBefore("update", SteppedMember::timeOut);
    roundAfter(USABLE.minus(SECOND));
    handle(messages.get(0));

    member.pass(SECOND);

    assertFalse(start(messages.get(1)));
  }

  @Test
  void aLostLeaseStartsAndCountsNothingMore() {
    List<InFlightMessage> messages = leased("a1", "a2");
    handle(messages.get(0));
    store.advance(HOUR);
    member.handleElsewhere();

    roundAfter(SECOND);

    assertFalse(start(messages.get(1)));
    assertEquals(List.of(), member.counted);
  }

  @Test
  void aKeyIsNotStartedAgainWhileTheCallOfAnExpiredLeaseRuns() {
    InFlightMessage hanging = leased("a1", "a2").getFirst();
    start(hanging);
    store.runBefore("lease", () -> store.advance(HOUR));
    assertEquals(List.of(), roundAfter(SECOND));

    store.repair();
    member.storeElsewhere(0, "b1");
    assertEquals(List.of("b1"), texts(roundAfter(SECOND)));
  }

  @Test
  void aPauseKeepsTheLeaseUntilTheRunningCallHasEnded() {
    List<InFlightMessage> messages = leased("a1", "a2");
    start(messages.getFirst());
    member.components.gate().pause("maintenance");
    roundAfter(SECOND);
    assertEquals(0, member.handleElsewhere());

    messages.getFirst().finish(ProcessingOutcome.HANDLED);
    round();

    assertEquals(List.of("a2"), member.stored("a"));
    assertEquals(1, member.handleElsewhere());
  }

  @Test
  void aSuspendedMemberReleasesItsKeysAndLeasesThemAgainLater() {
    InFlightMessage waiting = leased("a1").getFirst();

    runner.setSuspended(true);
    assertEquals(List.of(), roundAfter(SECOND));
    assertTrue(runner.isIdle());
    assertFalse(start(waiting));

    runner.setSuspended(false);
    assertEquals(List.of("a1"), texts(roundAfter(SECOND)));
  }

  @Test
  void aClosingMemberStartsNoFurtherMessage() {
    InFlightMessage waiting = leased("a1").getFirst();

    runner.close();

    assertFalse(start(waiting));
  }

  @Test
  void aKeyWhoseReleaseGotNoAnswerContinuesWithoutWaitingForTheTerm() {
    leased("a1", "a2", "a3", "a4").forEach(this::handle);
    store.runAfter("update", SteppedMember::timeOut);
    assertEquals(List.of(), roundAfter(SECOND));

    store.repair();

    assertEquals(List.of("a4"), texts(roundAfter(SECOND)));
  }

  @Test
  void aLockedKeyStopsNoOther() {
    member.storeElsewhere(0, "a1");
    List<InFlightMessage> messages = leased("b1");
    String locked = lease(messages.getFirst()).storedQueueId;
    store.before =
        (method, arguments) -> {
          if (method.equals("update")
              && ((List<?>) arguments.get(1))
                  .stream().anyMatch(progress -> ((Progress) progress).id().equals(locked))) {
            throw new IllegalStateException("the row is locked");
          }
        };
    messages.forEach(this::handle);
    member.storeElsewhere(0, "c1");

    roundAfter(SECOND);

    assertEquals(List.of("b1"), member.counted);
    assertEquals(List.of("c1"), texts(roundAfter(SECOND)));
  }

  @Test
  void furtherKeysAreLeasedAsSoonAsThereIsRoom() {
    member.storeElsewhere(0, "a1");
    member.storeElsewhere(0, "b1");
    List<InFlightMessage> messages = leased("c1");
    assertEquals(List.of("a1", "b1"), texts(messages));
    assertEquals(List.of(), roundAfter(SECOND));

    handle(messages.getFirst());

    assertEquals(List.of("c1"), texts(round()));
  }

  @Test
  void theNextRoundIsDueWhenALeaseMustBeRenewedOrAKeyIsDue() {
    InFlightMessage message = leased("a1").getFirst();
    assertEquals(SECOND.toNanos(), runner.saveProgressAndLeaseKeys());

    Duration delay = Duration.ofMillis(300);
    lease(message).endAfterFailure(message, new Wait(Optional.of(delay), "the partner is down"));

    assertEquals(delay.toNanos(), runner.saveProgressAndLeaseKeys());
    assertEquals(List.of("a1"), texts(roundAfter(delay)));
  }

  @Test
  void aFailedMessageKeepsItsPlaceAndItsCounts() {
    List<InFlightMessage> messages = leased("a1", "a2", "a3");
    handle(messages.get(0));
    InFlightMessage failed = messages.get(1);
    failed.attempts.restore(2, 0);
    messages.get(2).attempts.restore(0, 1);

    lease(failed).endAfterFailure(failed, new Wait(Optional.of(HOUR), "the partner is down"));

    assertFalse(start(messages.get(2)));
    assertEquals(List.of(), roundAfter(SECOND));
    assertEquals(List.of("a2", "a3"), member.stored("a"));
    List<StoredMessage> rows = member.keys().messages("a", 2);
    assertEquals(2, rows.get(0).content().attempts());
    assertEquals(1, rows.get(1).content().deferrals());
  }

  @Test
  void aMessageThatFailsAfterPassingAnotherBecomesTheFirst() {
    InFlightMessage passing = leased("a1", "a2").get(1);

    lease(passing).endAfterFailure(passing, new Wait(Optional.empty(), "unknown event"));
    round();

    assertEquals(List.of("a2", "a1"), member.stored("a"));
  }

  @Test
  void moreMessagesAreLeasedWhileAllAreOutOfTurn() {
    Wait later = new Wait(Optional.of(HOUR), "");
    lease(leased("a1", "a2", "a3", "a4").getFirst()).endOutOfTurn(later);

    List<InFlightMessage> all = round();
    assertEquals(List.of("a1", "a2", "a3", "a4"), texts(all));

    lease(all.getFirst()).endOutOfTurn(later);
    assertEquals(List.of(), roundAfter(SECOND), "the awaited message is not stored yet");
  }

  @ParameterizedTest
  @CsvSource({"a1 a2 a3, ''", "a1 a2 a3 a4, a3 a4"})
  void aKeyOutOfTurnContinuesAtOnceOnlyIfALaterMessageIsStored(String stored, String next) {
    List<InFlightMessage> messages = leased(stored.split(" "));
    handle(messages.get(0));
    roundAfter(SECOND);
    handle(messages.get(1));

    lease(messages.get(2)).endOutOfTurn(new Wait(Optional.of(HOUR), ""));

    assertEquals(next, String.join(" ", texts(roundAfter(SECOND))));
  }

  @Test
  void aSkippedMessageLosesItsEditAndJoinsNoBatch() {
    Wait parked = new Wait(Optional.empty(), "no such customer");
    InFlightMessage original = leased("a1", "a2").getFirst();
    String id = original.message.id();
    lease(original).endAfterFailure(original, parked);
    round();
    assertTrue(member.keys().edit("a", id, "worse".getBytes(UTF_8)));
    InFlightMessage edited = roundAfter(SECOND).getFirst();
    assertEquals("worse", edited.message.text());
    lease(edited).endAfterFailure(edited, parked);
    round();

    assertTrue(member.keys().skip("a", id));

    InFlightMessage skipped = roundAfter(SECOND).getFirst();
    assertEquals("a1", skipped.message.text());
    assertTrue(lease(skipped).isSkippedByOperator(skipped));
    assertEquals(1, skipped.attempts.batchSizeLimit());
  }

  @Test
  void aDeadLetterEndsItsLeaseAndOnlyItsDuplicatesAreSkipped() {
    InFlightMessage failed = leased("a1", "a2", "a1").getFirst();

    failed.finish(ProcessingOutcome.DEAD_LETTERED);

    assertEquals(1, wakes.get());
    List<InFlightMessage> rest = round();
    assertEquals(List.of("a2", "a1"), texts(rest));
    assertEquals(
        List.of(false, true),
        rest.stream().map(lease(rest.getFirst())::isSkippedByOperator).toList());
  }

  @Test
  void aDeadLetterSkipsNoMessageOfAnotherDatabase() {
    Content plain = content("a1");
    member.storeElsewhere(
        0,
        "a",
        Stream.of("south", "north", "south", "north", "")
            .map(database -> RetryEnvelopeCodec.withDatabase(plain.envelope(), database))
            .map(envelope -> new Content(plain.id(), envelope, plain.body(), 0, 0))
            .toList());
    List<InFlightMessage> leased = round();

    handle(leased.get(0));
    leased.get(1).finish(ProcessingOutcome.DEAD_LETTERED);

    List<InFlightMessage> rest = round();
    assertEquals(
        List.of(false, true, false),
        rest.stream().map(lease(rest.getFirst())::isSkippedByOperator).toList());
  }

  @Test
  void aLeasedMessageContinuesWithItsStoredAttempts() {
    member.storeElsewhere(0, "a", List.of(content("a1").tried(2, 0)));

    InFlightMessage message = round().getFirst();

    assertEquals(3, message.messageForNextAttempt().attempt());
    assertFalse(message.deliverySource.isBroker());
  }

  @Test
  void anUnreadableMessageIsNeitherRemovedNorOvertaken() {
    Content newer = new Content("id", new byte[] {2}, "a2".getBytes(UTF_8), 0, 0);
    member.storeElsewhere(0, "a", List.of(content("a1"), newer, content("a3")));

    List<InFlightMessage> readable = round();
    assertEquals(List.of("a1"), texts(readable));
    handle(readable.getFirst());

    assertEquals(List.of(), round());
    round();
    assertTrue(runner.isIdle(), "a newer member can take the key");
    assertEquals(List.of("a2", "a3"), member.stored("a"));
  }
}
