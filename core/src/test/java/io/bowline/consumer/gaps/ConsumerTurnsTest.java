// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.gaps;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerFixture;
import io.bowline.gap.ChainState;
import io.bowline.gap.Dismissal;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Members to whom lanes come in turns, untold, with one store. */
class ConsumerTurnsTest {
  private static final Duration LATENESS = Duration.ofMillis(100);

  private final ConsumerFixture one = new ConsumerFixture();
  private final ConsumerFixture other = new ConsumerFixture();
  private final InMemoryGapStore kept = new InMemoryGapStore();
  private final GapStore store = new Failing();
  private volatile boolean down;
  private volatile boolean losesReports;
  private final AtomicBoolean failsToSaveDismissal = new AtomicBoolean();
  private final AtomicBoolean claimedBeforeDismissalIsSaved = new AtomicBoolean();
  private final List<Gap> toldByOne = new CopyOnWriteArrayList<>();
  private final List<Gap> toldByOther = new CopyOnWriteArrayList<>();
  private ScriptedSubscription a;
  private ScriptedSubscription b;

  private final class Failing implements GapStore {
    private void requireUp() {
      if (down) {
        throw new IllegalStateException("the store is down");
      }
    }

    @Override
    public Claim claim(GroupLane lane) {
      requireUp();
      return kept.claim(lane);
    }

    @Override
    public boolean save(Claim claim, List<ChainState> changed) {
      requireUp();
      if (losesReports
          && changed.stream()
              .flatMap(chain -> chain.missing().stream())
              .anyMatch(ChainState.Absent::told)) {
        return true;
      }
      if (changed.stream().anyMatch(chain -> !chain.explained().isEmpty())) {
        if (claimedBeforeDismissalIsSaved.getAndSet(false)) {
          kept.claim(claim.lane());
        }
        if (failsToSaveDismissal.getAndSet(false)) {
          throw new IllegalStateException("the store fails once");
        }
      }
      return kept.save(claim, changed);
    }

    @Override
    public Map<Integer, List<ChainState>> read(String topic, String group) {
      return kept.read(topic, group);
    }
  }

  @BeforeEach
  void start() throws InterruptedException {
    Numbers.know(store);
    a = start(one, toldByOne);
    b = start(other, toldByOther);
  }

  private ScriptedSubscription start(ConsumerFixture fixture, List<Gap> reported)
      throws InterruptedException {
    fixture.broker.shareLanesInTurns();
    fixture.broker.lateness(LATENESS);
    fixture.builder.gapStore(store).onGap(reported::add);
    return fixture.start();
  }

  @AfterEach
  void close() {
    one.close();
    other.close();
  }

  private static void does(ScriptedSubscription member, long... numbers) {
    int before = member.accepted().size();
    Numbers.deliver(member, numbers);
    // Or more: what was held may be acknowledged just now.
    Await.until("it is acknowledged", () -> member.accepted().size() >= before + numbers.length);
  }

  private static String numbers(Gap gap) {
    return gap.from() + "-" + gap.to();
  }

  private void awaitReported(List<Gap> reported, String numbers) {
    Await.until(numbers + " are reported", () -> !reported.isEmpty());
    assertEquals(List.of(numbers), reported.stream().map(ConsumerTurnsTest::numbers).toList());
  }

  /** A number that was never stored shows that nothing else was missed before it. */
  private void assertNothingElseIsMissed(
      ScriptedSubscription member, List<Gap> reported, long next) {
    does(member, next + 1);
    awaitReported(reported, next + "-" + next);
    assertEquals(1, toldByOne.size() + toldByOther.size());
  }

  @Test
  void messagesHandledByAnotherMemberAreNoGap() {
    for (long number = 1; number < 40; number += 4) {
      does(a, number, number + 1);
      does(b, number + 2, number + 3);
    }
    assertNothingElseIsMissed(a, toldByOne, 41);
  }

  @Test
  void aLossBetweenTurnsIsReportedOnce() {
    does(a, 1, 2, 3);
    does(b, 6, 7);
    awaitReported(toldByOther, "4-5");
    Await.until("the report is saved", this::isReportSaved); // the next turn repeats it until then
    does(a, 8);
    does(b, 9);
    Await.until("it is listed", () -> other.consumer().gaps().size() == 1);
    assertEquals(List.of(), toldByOne);
    assertEquals(1, toldByOther.size());
  }

  private boolean isReportSaved() {
    return savedAsMissing().stream().anyMatch(ChainState.Absent::told);
  }

  private List<ChainState.Absent> savedAsMissing() {
    return kept.read("orders", "billing").values().stream()
        .flatMap(List::stream)
        .flatMap(chain -> chain.missing().stream())
        .toList();
  }

  @Test
  void turnsThatAreShorterThanTheGraceDoNotPutTheAlarmOff() {
    does(a, 1, 2, 3);
    does(b, 6);
    long number = 7;
    while (toldByOne.isEmpty() && toldByOther.isEmpty()) {
      does(number % 2 == 0 ? a : b, number++);
    }
    assertEquals(
        "4-5", numbers(toldByOne.isEmpty() ? toldByOther.getFirst() : toldByOne.getFirst()));
  }

  /** It was frozen, and another member did what it held. */
  @Test
  void aMemberWhoseTurnIsOverSavesItsProgressAndContinues() throws InterruptedException {
    does(a, 1, 2);
    one.hold("3");
    Numbers.deliver(a, 3);
    one.awaitBegun("3");
    does(b, 3, 4);
    a.ours(delivery -> !delivery.position().equals("2"));
    one.release("3");
    other.hold("6");
    Numbers.deliver(b, 5, 6);
    other.awaitBegun("6");
    Await.until("one ended 3", () -> one.running.get() == 0);
    ConsumerFixture.turns(a, 3);
    assertEquals(List.of("1", "2"), a.accepted(), "not its to acknowledge");
    other.release("6");
    Await.until("all are done", () -> b.accepted().size() == 4);
    a.ours(_ -> true);
    assertNothingElseIsMissed(a, toldByOne, 7);
    assertEquals(0, one.broker.sendsWaiting());
  }

  @Test
  void openGapsAreShownByTheMemberWithTheLastTurn() {
    does(a, 1, 2, 3, 6);
    awaitReported(toldByOne, "4-5");
    Await.until("it is listed", () -> one.consumer().gaps().size() == 1);
    does(b, 7);
    Await.until("it is listed there", () -> other.consumer().gaps().size() == 1);
    Await.until("and here no more", () -> one.consumer().gaps().isEmpty());
    does(a, 4);
    Await.until("the other's turn is over", () -> other.consumer().gaps().isEmpty());
    Await.until("5 is left", () -> one.consumer().gaps().size() == 1);
    assertEquals("5-5", numbers(one.consumer().gaps().getFirst()));
  }

  @Test
  void anyMemberMayDismiss() {
    does(a, 1, 2, 3, 6);
    awaitReported(toldByOne, "4-5");
    Gap gap = toldByOne.getFirst();
    assertEquals(Dismissal.DISMISSED, other.consumer().dismiss(gap, "cancelled").join());
    assertEquals(Dismissal.NOT_OPEN, one.consumer().dismiss(gap, "cancelled").join());
    does(a, 7);
    Await.until("it is listed no more", () -> one.consumer().gaps().isEmpty());
  }

  /** The other member knows the gap only as suspected, since its report is not saved yet. */
  @Test
  void aDismissalIsSavedAlsoIfTheReportOfItsGapWasNot() {
    losesReports = true;
    does(a, 1, 2, 3, 6);
    awaitReported(toldByOne, "4-5");
    Gap gap = toldByOne.getFirst();
    assertEquals(Dismissal.DISMISSED, other.consumer().dismiss(gap, "cancelled").join());
    assertEquals(List.of(), savedAsMissing());
  }

  @Test
  void aDismissalIsRepeatedIfAnotherMemberClaimsTheLaneBeforeItIsSaved() {
    does(a, 1, 2, 3, 6);
    awaitReported(toldByOne, "4-5");
    Await.until("the report is saved", this::isReportSaved);
    claimedBeforeDismissalIsSaved.set(true);
    Gap gap = toldByOne.getFirst();
    assertEquals(Dismissal.DISMISSED, other.consumer().dismiss(gap, "cancelled").join());
    assertFalse(claimedBeforeDismissalIsSaved.get());
    assertEquals(List.of(), savedAsMissing());
  }

  @Test
  void aDismissalThatIsSavedWithTheNextBatchIsAnsweredAsDismissed() {
    does(a, 1, 2, 3, 6);
    awaitReported(toldByOne, "4-5");
    failsToSaveDismissal.set(true);
    var answer = one.consumer().dismiss(toldByOne.getFirst(), "cancelled");
    Await.until("its save has failed", () -> !failsToSaveDismissal.get());
    does(a, 7);
    assertEquals(Dismissal.DISMISSED, answer.join());
    assertEquals(List.of(), savedAsMissing());
  }

  @Test
  void aStoreThatFailsFailsADismissalAndNothingElse() {
    does(a, 1, 2, 3, 6);
    awaitReported(toldByOne, "4-5");
    Gap gap = toldByOne.getFirst();
    down = true;
    var failed = other.consumer().dismiss(gap, "cancelled");
    Await.until("it is answered", failed::isDone);
    assertTrue(failed.isCompletedExceptionally());
    down = false;
    assertEquals(Dismissal.DISMISSED, other.consumer().dismiss(gap, "cancelled").join());
    assertFalse(b.isClosed());
  }

  @Test
  void aGroupThatTurnsOutNotToBeInOrderIsNotLookedAtAnyMore() {
    does(a, 1, 2, 3);
    a.outOfTurn();
    does(a, 6);
    does(b, 7);
    awaitReported(toldByOther, "4-6");
    assertEquals(List.of(), toldByOne);
  }
}
