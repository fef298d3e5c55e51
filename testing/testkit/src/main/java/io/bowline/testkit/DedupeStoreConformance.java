// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.testkit.engine.store.ConcurrentTaskRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests for implementations of {@link DedupeStore}. Each run uses new messages. Leases end by the
 * store's own clock; nothing else depends on the speed of the machine.
 *
 * <pre>{@code
 * final class MyDedupeStoreIT extends DedupeStoreConformance {
 *   @Override
 *   protected DedupeStore open(Duration lease) {
 *     return new MyDedupeStore(database, lease);
 *   }
 * }
 * }</pre>
 */
public abstract class DedupeStoreConformance {
  private static final int THREADS = 8;
  private static final int CLAIMS_PER_THREAD = 40;

  /** A lease that never expires during a test. */
  private static final Duration LONG_LEASE = Duration.ofMinutes(10);

  /** A lease that expires during a test. */
  private static final Duration SHORT_LEASE = Duration.ofMillis(500);

  /** How far the clocks of the test and of the store may drift apart during one lease. */
  private static final Duration MAX_CLOCK_DRIFT = Duration.ofMillis(50);

  private final String topic = "topic-" + UUID.randomUUID();

  /** Lets a subclass run these tests against its dedupe store. */
  protected DedupeStoreConformance() {}

  /**
   * Opens a store. Each call returns a new one on the same data, as for a process that restarts
   * after a crash. The subclass closes them.
   *
   * @param lease the length of its claims
   */
  protected abstract DedupeStore open(Duration lease);

  private DedupeKey dedupeKey(String messageId) {
    return new DedupeKey(topic, "billing", messageId);
  }

  private Claim claimOrFail(DedupeStore store, String messageId) {
    return assertInstanceOf(Answer.Mine.class, store.claim(dedupeKey(messageId))).claim();
  }

  private void assertClaimAnswersBusy(DedupeStore store, String messageId) {
    assertInstanceOf(Answer.Busy.class, store.claim(dedupeKey(messageId)));
  }

  private void assertClaimAnswersDone(DedupeStore store, String messageId) {
    assertInstanceOf(Answer.Done.class, store.claim(dedupeKey(messageId)));
  }

  @Test
  final void messagesWhoseIdsHaveOneBaseAreApart() {
    DedupeStore store = open(LONG_LEASE);
    for (String id : List.of("a", "a~0.0000000000000001", "a~0.0000000000000002")) {
      assertTrue(store.done(claimOrFail(store, id)));
      assertClaimAnswersDone(store, id);
    }
  }

  /**
   * Asks the store repeatedly until it grants a claim, which is the exclusive right to process this
   * message.
   */
  private Claim retryUntilClaimed(DedupeStore store, String messageId) {
    List<Answer> answers = new ArrayList<>();
    Patience.until(
        messageId + " can be claimed",
        () -> {
          answers.addFirst(store.claim(dedupeKey(messageId)));
          assertFalse(answers.getFirst() instanceof Answer.Done, "it was never marked as done");
          return answers.getFirst() instanceof Answer.Mine;
        },
        () -> answers.getFirst());
    return ((Answer.Mine) answers.getFirst()).claim();
  }

  /**
   * Waits until every claim that was made with the short lease before this call has expired by the
   * store's clock.
   */
  private void awaitShortLeaseExpiry() {
    String marker = "marker-" + UUID.randomUUID();
    var mine = claimOrFail(open(SHORT_LEASE), marker);
    assertEquals(dedupeKey(marker), mine.message());
    var next = retryUntilClaimed(open(SHORT_LEASE), marker);
    assertEquals(dedupeKey(marker), next.message());
  }

  @Test
  final void aMessageIsClaimedByOneAtATime() {
    DedupeStore store = open(LONG_LEASE);
    assertEquals(dedupeKey("m"), claimOrFail(store, "m").message());
    for (DedupeStore other : List.of(store, open(LONG_LEASE))) {
      Answer.Busy busy = assertInstanceOf(Answer.Busy.class, other.claim(dedupeKey("m")));
      assertFalse(busy.left().isNegative(), busy::toString);
      assertTrue(busy.left().compareTo(LONG_LEASE.plus(MAX_CLOCK_DRIFT)) <= 0, busy::toString);
    }
  }

  @Test
  final void aDoneMessageIsDoneForAllProcesses() {
    DedupeStore store = open(LONG_LEASE);
    assertTrue(store.done(claimOrFail(store, "m")));
    assertClaimAnswersDone(store, "m");
    assertClaimAnswersDone(open(LONG_LEASE), "m");
  }

  @Test
  final void doneOnceMoreAnswersTheSame() {
    DedupeStore store = open(LONG_LEASE);
    Claim claim = claimOrFail(store, "m");
    assertTrue(store.done(claim));
    assertTrue(store.done(claim));
    assertTrue(open(LONG_LEASE).done(claim));
  }

  @Test
  final void doneIsNotForgottenWithItsLease() {
    DedupeStore store = open(SHORT_LEASE);
    assertTrue(store.done(claimOrFail(store, "m")));
    awaitShortLeaseExpiry();
    assertClaimAnswersDone(store, "m");
    assertClaimAnswersDone(open(SHORT_LEASE), "m");
  }

  @Test
  final void aReleasedMessageCanBeClaimedAtOnce() {
    DedupeStore store = open(LONG_LEASE);
    Claim first = claimOrFail(store, "m");
    store.release(first);
    Claim second = claimOrFail(open(LONG_LEASE), "m");
    assertNotEquals(first.token(), second.token());
  }

  @Test
  final void aClaimEndsWithItsLeaseAndNotBefore() {
    Claim lasting = claimOrFail(open(LONG_LEASE), "lasting");
    long begun = System.nanoTime();
    Claim first = claimOrFail(open(SHORT_LEASE), "m");
    Claim second = retryUntilClaimed(open(LONG_LEASE), "m");
    Duration passed = Duration.ofNanos(System.nanoTime() - begun);
    assertTrue(
        passed.plus(MAX_CLOCK_DRIFT).compareTo(SHORT_LEASE) >= 0, () -> "it ended after " + passed);
    assertNotEquals(first.token(), second.token());
    assertClaimAnswersBusy(open(SHORT_LEASE), "m");
    assertClaimAnswersBusy(open(SHORT_LEASE), lasting.message().messageId());
  }

  @Test
  final void aClaimThatIsExtendedLasts() {
    Claim claim = claimOrFail(open(SHORT_LEASE), "m");
    awaitShortLeaseExpiry();
    open(LONG_LEASE).extend(List.of(claim));
    assertClaimAnswersBusy(open(SHORT_LEASE), "m");
  }

  @Test
  final void severalAreExtendedAtOnceAndNoOthers() {
    DedupeStore store = open(SHORT_LEASE);
    List<Claim> claims = List.of(claimOrFail(store, "b"), claimOrFail(store, "c"));
    // Message "a" is claimed last, so the original leases of "b" and "c" end before its lease
    // does.
    Claim other = claimOrFail(store, "a");
    open(LONG_LEASE).extend(claims);
    assertNotEquals(other.token(), retryUntilClaimed(open(LONG_LEASE), "a").token());
    assertClaimAnswersBusy(store, "b");
    assertClaimAnswersBusy(store, "c");
  }

  @Test
  final void aClaimThatAnotherOneFollowedChangesNothing() {
    DedupeStore late = open(SHORT_LEASE);
    Claim over = claimOrFail(late, "m");
    DedupeStore store = open(LONG_LEASE);
    Claim holds = retryUntilClaimed(store, "m");
    late.extend(List.of(over));
    assertFalse(late.done(over), "another one may have handled it");
    assertClaimAnswersBusy(store, "m");
    late.release(over);
    assertClaimAnswersBusy(store, "m");
    assertTrue(store.done(holds), "it still holds");
    late.release(over);
    assertClaimAnswersDone(store, "m");
    assertFalse(late.done(over), "another one has handled it");
    assertTrue(store.done(holds));
  }

  @Test
  final void aClaimThatWasReleasedChangesNothingAnyMore() {
    DedupeStore store = open(LONG_LEASE);
    Claim first = claimOrFail(store, "m");
    store.release(first);
    Claim second = claimOrFail(store, "m");
    store.release(first);
    assertClaimAnswersBusy(store, "m");
    assertFalse(store.done(first));
    assertClaimAnswersBusy(store, "m");
    assertTrue(store.done(second));
  }

  @Test
  final void anExpiredClaimIsValidUntilTheNextClaim() {
    DedupeStore store = open(SHORT_LEASE);
    Claim claim = claimOrFail(store, "m");
    awaitShortLeaseExpiry();
    assertTrue(store.done(claim), "there was no other claim");
    assertClaimAnswersDone(store, "m");
  }

  @Test
  final void aDoneMessageIsNeitherReleasedNorExtended() {
    DedupeStore store = open(SHORT_LEASE);
    Claim claim = claimOrFail(store, "m");
    assertTrue(store.done(claim));
    store.release(claim);
    assertClaimAnswersDone(store, "m");
    store.extend(List.of(claim));
    assertClaimAnswersDone(store, "m");
    awaitShortLeaseExpiry();
    assertClaimAnswersDone(store, "m");
  }

  @Test
  final void completingAnUnknownMessageMarksItDoneAndInDoubt() {
    DedupeStore store = open(LONG_LEASE);
    Claim claim = claimOrFail(store, "m");
    store.release(claim); // as if the store had forgotten the claim
    assertFalse(store.done(claim), "another claim may have existed meanwhile");
    assertClaimAnswersDone(store, "m");
  }

  @Test
  final void releasingOrExtendingAnUnknownMessageHasNoEffect() {
    DedupeStore store = open(LONG_LEASE);
    Claim claim = claimOrFail(store, "m");
    store.release(claim);
    store.release(claim);
    store.extend(List.of(claim));
    store.extend(List.of());
    assertEquals(dedupeKey("m"), claimOrFail(store, "m").message());
  }

  @Test
  final void eachMessageOfEachGroupAndTopicIsClaimedForItself() {
    DedupeStore store = open(LONG_LEASE);
    assertTrue(store.done(claimOrFail(store, "m")));
    assertEquals(dedupeKey("M"), claimOrFail(store, "M").message());
    DedupeKey otherGroup = new DedupeKey(topic, "shipping", "m");
    assertInstanceOf(Answer.Mine.class, store.claim(otherGroup));
    DedupeKey otherTopic = new DedupeKey(topic + "-2", "billing", "m");
    assertInstanceOf(Answer.Mine.class, store.claim(otherTopic));
  }

  @Test
  final void idsMayBeLongAndOfAnyLetters() {
    DedupeStore store = open(LONG_LEASE);
    String odd = "orders/3/17 'quoted' \"twice\"; -- \u00e4\u4e2d \\ % _ {x}";
    String longOne = odd + "x".repeat(200);
    for (String id : List.of(odd, longOne, longOne + "x")) {
      Claim claim = claimOrFail(store, id);
      assertClaimAnswersBusy(open(LONG_LEASE), id);
      assertTrue(store.done(claim));
      assertClaimAnswersDone(open(LONG_LEASE), id);
    }
  }

  @Test
  final void ofThreadsAndProcessesAtOnceOneGetsTheClaim() throws Exception {
    List<DedupeStore> stores = List.of(open(LONG_LEASE), open(LONG_LEASE));
    List<String> all =
        ConcurrentTaskRunner.callAllAndFlatten(
            THREADS, thread -> claimAvailableIds(stores.get(thread % 2)));
    assertEquals(
        IntStream.range(0, CLAIMS_PER_THREAD).mapToObj(i -> "m" + i).sorted().toList(),
        all.stream().sorted().toList());
  }

  private List<String> claimAvailableIds(DedupeStore store) {
    return IntStream.range(0, CLAIMS_PER_THREAD)
        .mapToObj(i -> "m" + i)
        .filter(id -> store.claim(dedupeKey(id)) instanceof Answer.Mine)
        .toList();
  }

  @Test
  final void itSaysForHowLongAndWhere() {
    DedupeStore store = open(SHORT_LEASE);
    assertEquals(SHORT_LEASE, store.lease());
    assertTrue(store.remembers().compareTo(SHORT_LEASE) > 0, () -> "" + store.remembers());
    assertFalse(store.memory().isBlank());
  }
}
