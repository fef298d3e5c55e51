// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.gaps;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.Unprocessable;
import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.message.LaneNumber;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a group has completed, kept in a store before it is acknowledged. */
class ConsumerGapStoreTest {
  private static final GapStore.GroupLane PLACE = new GapStore.GroupLane("orders", "billing", 0);
  private final ConsumerFixture fixture = new ConsumerFixture();
  private final Watched store = new Watched();
  private final List<Gap> gaps = new CopyOnWriteArrayList<>();

  /** Keeps in memory what it is given, if it is allowed to. */
  private static final class Watched implements GapStore {
    final InMemoryGapStore kept = new InMemoryGapStore();
    final AtomicInteger refusedClaims = new AtomicInteger();
    final AtomicInteger refusedSaves = new AtomicInteger();
    volatile BooleanSupplier claims = () -> true;
    volatile BooleanSupplier saves = () -> true;
    final AtomicInteger refusedReads = new AtomicInteger();
    volatile boolean reads = true;
    final AtomicInteger findsToRefuse = new AtomicInteger();
    volatile long watermark;

    @Override
    public Optional<ChainState> find(Gap.Chain chain) {
      if (findsToRefuse.getAndDecrement() > 0) {
        throw new IllegalStateException("the store is down");
      }
      return kept.find(chain);
    }

    @Override
    public Claim claim(GroupLane lane) {
      if (!claims.getAsBoolean()) {
        refusedClaims.incrementAndGet();
        throw new IllegalStateException("the store is down");
      }
      return kept.claim(lane);
    }

    @Override
    public Map<Integer, List<ChainState>> read(String topic, String group) {
      if (!reads) {
        refusedReads.incrementAndGet();
        throw new IllegalStateException("the store is down");
      }
      return kept.read(topic, group);
    }

    @Override
    public boolean save(Claim claim, List<ChainState> changed) {
      if (!saves.getAsBoolean()) {
        refusedSaves.incrementAndGet();
        throw new IllegalStateException("the store is down");
      }
      boolean saved = kept.save(claim, changed);
      changed.forEach(chain -> watermark = chain.extent().watermark());
      return saved;
    }
  }

  /** Something of the lane was kept, so that a chain which was not is new. */
  ConsumerGapStoreTest() {
    assertTrue(store.kept.save(store.kept.claim(PLACE), List.of(atFirstNumber("kept", 1))));
    fixture.builder.gapStore(store).onGap(gaps::add);
  }

  private static ChainState atFirstNumber(String source, long epoch) {
    ChainState.Extent extent = new ChainState.Extent(1, 1, true);
    return new ChainState(
        source, epoch, extent, List.of(), List.of(), List.of(), List.of(), ChainState.Counts.NONE);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private static void deliver(ScriptedSubscription member, long... numbers) {
    for (long number : numbers) {
      LaneNumber lane = LaneNumber.of(0, number);
      Stamp stamp = new Stamp("id-" + number, "shop", 1, null, lane, Stamp.NO_DIGEST);
      Map<String, String> headers = Map.of(StampCodec.HEADER, StampCodec.write(stamp));
      member.deliver(0, null, Long.toString(number), headers);
    }
  }

  @Test
  void progressIsSavedBeforeItIsAcknowledged() throws InterruptedException {
    List<String> acknowledgedUnsaved = new CopyOnWriteArrayList<>();
    ScriptedSubscription member = fixture.start();
    member.ours(delivery -> {
      long number = Long.parseLong(delivery.position()) + 1;
      if (number > store.watermark) {
        acknowledgedUnsaved.add(delivery.position());
      }
      return true;
    });
    for (int number = 1; number <= 5; number++) {
      deliver(member, number);
      int done = number;
      Await.until("it is acknowledged", () -> member.accepted().size() == done);
    }
    assertEquals(List.of(), acknowledgedUnsaved);
    assertEquals(5, store.watermark);
  }

  /** Of 1,200 messages, the second is held, and the save of the first waits for this answer. */
  private ScriptedSubscription beginSavingABacklog(CompletableFuture<Boolean> answer)
      throws InterruptedException {
    CompletableFuture<Void> asked = new CompletableFuture<>();
    store.saves =
        () -> {
          asked.complete(null);
          return answer.join();
        };
    fixture.builder.concurrency(1_000); // which reads 2,000 messages ahead
    fixture.hold("1");
    fixture.hold("2");
    ScriptedSubscription member = fixture.start();
    Numbers.deliver(member, LongStream.rangeClosed(1, 1_200).toArray());
    Await.until("the backlog has arrived", () -> member.handedOut() == 1_200);
    fixture.release("1");
    Await.until("a save has begun", asked::isDone);
    return member;
  }

  @Test
  void aBacklogIsPolledWhileItsProgressIsBeingSaved() throws InterruptedException {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    ScriptedSubscription member = beginSavingABacklog(answer);
    try {
      member.deliver("other", "later");

      fixture.awaitBegun("later");
      assertEquals(List.of(), member.accepted());
    } finally {
      answer.complete(true);
      fixture.release("2");
    }
    Await.until("all are acknowledged", () -> member.accepted().size() == 1_201);
    assertEquals(1_200, store.watermark);
  }

  /** Otherwise the lane's next owner would handle the messages of that save again. */
  @Test
  void aRevocationWaitsForASaveInTheBackgroundAndAcknowledgesItsMessages()
      throws InterruptedException {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    ScriptedSubscription member = beginSavingABacklog(answer);
    CompletableFuture<Thread> revoking = new CompletableFuture<>();
    List<String> acknowledged = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> revoked =
        member.inPoll(() -> {
          fixture.release("2");
          fixture.awaitBegun("1200");
          revoking.complete(Thread.currentThread());
          member.listener().revoking(Set.of(0, 1));
          acknowledged.addAll(member.accepted());
        });
    try {
      Await.until(
          "the revocation waits",
          () -> revoking.isDone() && revoking.join().getState() != Thread.State.RUNNABLE);
    } finally {
      answer.complete(true);
    }
    revoked.join();
    assertEquals(1_200, acknowledged.size());
  }

  @Test
  void aFullConsumerRestsWhileTheStoreFails() throws InterruptedException {
    store.saves = () -> false;
    fixture.builder.concurrency(1_000).maxInMemory(1_100);
    ScriptedSubscription member = fixture.start();
    Numbers.deliver(member, LongStream.rangeClosed(1, 1_200).toArray());
    fixture.awaitBegun("1000"); // the last room is not used if it is too small for a batch
    int refused = store.refusedSaves.get();
    Await.until("it was tried again", () -> store.refusedSaves.get() > refused);

    long began = System.nanoTime();
    int before = member.polls();
    Await.until("it was tried once more", () -> store.refusedSaves.get() > refused + 1);
    int polls = member.polls() - before;

    long millis = (System.nanoTime() - began) / 1_000_000;
    assertTrue(polls <= 10 + 2 * millis, polls + " polls in " + millis + " ms");
    assertEquals(List.of(), member.accepted());
    store.saves = () -> true;
    Await.until("all are acknowledged", () -> member.accepted().size() == 1_200);
  }

  @Test
  void anOldRunThatCannotBeLoadedIsCheckedOnceItCan() throws InterruptedException {
    List<ChainState> runs = new ArrayList<>();
    for (int epoch = 1; epoch <= 200; epoch++) {
      runs.add(atFirstNumber("shop", epoch));
    }
    assertTrue(store.kept.save(store.kept.claim(PLACE), runs));
    store.findsToRefuse.set(1);
    ScriptedSubscription member = fixture.start();
    deliver(member, 3);

    ScriptedSubscription next = fixture.broker.nextSubscription();
    assertEquals(List.of(), fixture.begun);
    deliver(next, 3);

    awaitAccepted(next, "3");
    Await.until("the gap is reported", () -> !gaps.isEmpty());
    assertEquals("2-2", gaps.getFirst().from() + "-" + gaps.getFirst().to());
  }

  @Test
  void whileTheStoreFailsNothingIsAcknowledgedAndAllIsAfterwards() throws InterruptedException {
    store.saves = () -> false;
    ScriptedSubscription member = fixture.start();
    deliver(member, 1, 2);
    fixture.awaitBegun("2");
    Await.until("it was tried again", () -> store.refusedSaves.get() >= 2);
    assertEquals(List.of(), member.accepted());
    store.saves = () -> true;
    Await.until("both are acknowledged", () -> member.accepted().size() == 2);
  }

  /** Its messages are handled, and can still be acknowledged if a last save succeeds. */
  @Test
  void aClosingConsumerDoesNotReturnALaneEarlyWhoseProgressIsUnsaved() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    member.deliver(1, "a", "saved", Map.of());
    awaitAccepted(member, "saved");
    store.saves = () -> false;
    deliver(member, 1);
    fixture.awaitBegun("1");
    Await.until("a save has failed", () -> store.refusedSaves.get() > 0);

    fixture.consumer().close(Await.limit());

    assertEquals(Set.of(1), member.abandonedLanes(), "lane 0 has the unsaved message");
  }

  @Test
  void aLaneThatCannotBeClaimedIsNotWorkedOnUntilItCan() throws InterruptedException {
    store.claims = () -> store.refusedClaims.get() > 0;
    ScriptedSubscription member = fixture.start();
    deliver(member, 1);
    ScriptedSubscription next = fixture.broker.nextSubscription();
    assertEquals(List.of(), fixture.begun);
    deliver(next, 1);
    awaitAccepted(next, "1");
  }

  @Test
  void aLossAroundARestartIsReported() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    deliver(member, 1, 2, 3);
    Await.until("all are acknowledged", () -> member.accepted().size() == 3);
    fixture.consumer().close();
    ScriptedSubscription next = fixture.start();
    deliver(next, 6);
    Await.until("the gap is reported", () -> !gaps.isEmpty());
    assertEquals("4-5", gaps.getFirst().from() + "-" + gaps.getFirst().to());
  }

  @Test
  void aDeadLetterIsNotSavedAsProcessed() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    fixture.fail("2", new Unprocessable("no such customer"));
    ScriptedSubscription member = fixture.start();
    deliver(member, 1, 2, 3);

    fixture.broker.nextSend().confirm();

    Await.until("all are acknowledged", () -> member.accepted().size() == 3);
    assertEquals(
        List.of(new Range(2, 2)),
        store.kept.read("orders", "billing").values().stream()
            .flatMap(List::stream)
            .flatMap(chain -> chain.counts().setAside().stream())
            .toList());
  }

  @Test
  void aLaneLostAndWonBackGoesOnWhereItWas() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    deliver(member, 1, 2, 3);
    Await.until("all are acknowledged", () -> member.accepted().size() == 3);
    member.inPoll(() -> member.listener().lost(Set.of(0, 1))).join();
    member.inPoll(() -> member.listener().assigned(Set.of(0, 1))).join();
    deliver(member, 5);
    Await.until("the gap is reported", () -> !gaps.isEmpty());
    assertEquals(4, gaps.getFirst().from());
  }

  @Test
  void aMemberWhoseClaimIsOverAcknowledgesNothingMore() throws InterruptedException {
    fixture.hold("2");
    ScriptedSubscription member = fixture.start();
    deliver(member, 1);
    awaitAccepted(member, "1");
    deliver(member, 2);
    fixture.awaitBegun("2");
    // As a real subscription does, which still takes acknowledgements then.
    member.whileClosing(() -> member.listener().revoking(Set.of(0, 1)));
    GapStore.Claim newer = store.kept.claim(PLACE);
    assertTrue(newer.number() > 1);
    fixture.release("2");
    ScriptedSubscription next = fixture.broker.nextSubscription();
    assertEquals(List.of("1"), member.accepted());
    deliver(next, 2);
    awaitAccepted(next, "2");
  }

  @Test
  void aGapThatWasDismissedInTheStoreIsClosedByTheMemberThatHasItsLane()
      throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    deliver(member, 1, 2, 5);
    Await.until(
        "the gap is saved",
        () ->
            store.gaps("orders", "billing").stream().anyMatch(gap -> gap.state() == Gap.State.GAP));
    fixture.consumer().close();
    GapStore.Claim owner = store.claim(PLACE);
    Gap gap = store.gaps("orders", "billing").getFirst();
    assertTrue(store.dismiss(gap, "operator", "accepted"));
    assertFalse(store.dismiss(gap, "operator", "again"));
    assertTrue(store.save(owner, List.of()), "the owner keeps its claim");
    deliver(fixture.start(), 6);
    Await.until(
        "the member has saved it as closed",
        () ->
            store.read("orders", "billing").values().stream()
                .flatMap(List::stream)
                .allMatch(chain -> chain.missing().isEmpty()));
  }

  /** As with a database that has become read-only: it answers, but refuses claims. */
  @Test
  void aFailedClaimIsRepeatedWithoutReturningMessagesToTheBroker() throws InterruptedException {
    store.claims = () -> false;
    ScriptedSubscription member = fixture.start();
    deliver(member, 1);
    Await.until("it has claimed again", () -> store.refusedClaims.get() >= 3 || member.isClosed());
    assertFalse(member.isClosed());
    assertTrue(fixture.consumer().health().reason().contains("cannot use its gap store"));

    store.claims = () -> true;
    ScriptedSubscription next = fixture.broker.nextSubscription();
    deliver(next, 1);
    awaitAccepted(next, "1");
  }

  /** Probes are a second apart, and a member gives up its store after at most 25 of them. */
  @Test
  @Tag("long")
  void anOutageDoesNotReturnARedeliveredMessageToABrokerThatCountsDeliveries()
      throws InterruptedException {
    fixture.broker.shareLanesInTurns();
    store.claims = () -> false;
    store.reads = false;
    ScriptedSubscription member = fixture.start();
    member.redeliver("a", "a1", 0);
    Await.until(
        "the store counts as lost", () -> store.refusedReads.get() >= 40 || member.isClosed());
    assertFalse(member.isClosed());

    store.claims = () -> true;
    store.reads = true;
    Await.until("it starts anew", member::isClosed);
  }
}
