// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.gaps;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.engine.gap.GapMeters;
import io.bowline.consumer.engine.gap.GapProgressSaver;
import io.bowline.consumer.engine.gap.GapSettings;
import io.bowline.consumer.engine.gap.GapStoreChoice;
import io.bowline.consumer.engine.gap.LostCommitGuard;
import io.bowline.consumer.engine.gap.RotatingLaneGapTracker;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Counts;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.Gap;
import io.bowline.gap.Gap.State;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.gap.engine.DueGaps;
import io.bowline.gap.engine.GapDetector;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.message.LaneNumber;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import io.bowline.telemetry.engine.MeterSet;
import io.bowline.transport.Delivery;
import io.bowline.transport.LossFacts;
import io.bowline.transport.ScriptedSubscription.Written;
import io.bowline.transport.Subscription;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * One lane of a broker that hands out a batch at a time, three members that take turns in it, and
 * what befalls them by chance: leases that end untold, members that crash, a position that somebody
 * moves on. Numbers that nobody was handed are lost.
 */
final class TurnsModel {
  private static final Duration GRACE = Duration.ofMillis(50);
  private static final int BATCH = 5;

  private final Random random;
  private final boolean loses;
  private final GapStore store = new InMemoryGapStore();
  private final List<Member> members = new ArrayList<>();
  private final Set<Long> acknowledged = new TreeSet<>();
  private final Set<Long> lost = new TreeSet<>();
  private final Set<Long> reported = new TreeSet<>();
  private final StringBuilder trace = new StringBuilder();
  private final SteadyClock clock;
  private long now = 1_000;

  /** The next number that nobody was handed. */
  private long next = 1;

  /** Who was handed the last batch, while its lease lasts. */
  private @Nullable Member holder;

  private final class Member {
    final ConsumerMessageBuffer held = new ConsumerMessageBuffer();
    final GapProgressSaver claims =
        new GapProgressSaver(
            new GapSettings(
                "orders", "billing", null, GapStoreChoice.named(store, HandlerStores.of(store))),
            clock,
            () -> false,
            new LostCommitGuard(
                new GapSettings(
                    "orders",
                    "billing",
                    null,
                    GapStoreChoice.named(store, HandlerStores.of(store))),
                () -> false,
                new GapMeters(new MeterSet(null), Tags.empty())));
    final GapDetector detector = new GapDetector("orders", "billing", GRACE, claims);
    final RotatingLaneGapTracker turns =
        new RotatingLaneGapTracker(new InTurns(), detector, claims, held);
    List<InFlightMessage> completed = new ArrayList<>();

    void takes(long from, long to) {
      turns.beginBatch();
      for (long number = from; number <= to; number++) {
        Written delivery = delivery(number);
        Received message = delivery.asReceived();
        turns.onMessageArrived(0, List.of(delivery), completed, now);
        var seen = detector.onMessageArrived(0, message, false, now);
        assert seen != null;
        held.addArrived(new InFlightMessage(delivery, held.getOrCreateLane(0), message, _ -> {}));
      }
    }

    void does() {
      List<InFlightMessage> open = new ArrayList<>();
      for (InFlightMessage inFlight = held.getOrCreateLane(0).oldest();
          inFlight != null;
          inFlight = inFlight.nextInLane) {
        if (!completed.contains(inFlight)) {
          open.add(inFlight);
        }
      }
      if (!open.isEmpty()) {
        InFlightMessage done = open.get(random.nextInt(open.size()));
        trace.append(" does ").append(number(done));
        turns.onMessageProcessed(done, completed, now);
        detector.markCompleted(0, done.message, false);
        completed.add(done);
      }
    }

    /** As the polling thread does it. */
    void saves() {
      claims.addUnsavedStates(detector.takeChangedStates());
      if (!claims.trySaveAllLanes()) {
        turns.onSavesRefused(completed, now);
        return;
      }
      turns.releaseTemporaryClaims();
      List<InFlightMessage> saved = completed;
      completed = new ArrayList<>();
      for (InFlightMessage inFlight : saved) {
        if (holder == this) {
          acknowledged.add(number(inFlight));
        }
        held.removeSettled(inFlight);
      }
    }

    void report() {
      for (Gap gap : DueGaps.take(detector, now)) {
        if (gap.state() == State.GAP && turns.verifyOwnership(0, completed, now)) {
          trace.append(" reported ").append(gap.from()).append("-").append(gap.to());
          LongStream.rangeClosed(gap.from(), gap.to()).forEach(reported::add);
        }
      }
    }
  }

  /** It keeps turns, and is asked for nothing else. */
  private static final class InTurns implements Subscription, LossFacts {
    @Override
    public List<Delivery> poll(int max, Duration timeout) {
      return List.of();
    }

    @Override
    public boolean accept(Delivery delivery) {
      return true;
    }

    @Override
    public boolean holdsLanesAlone() {
      return false;
    }

    @Override
    public boolean deliversInTurns() {
      return true;
    }

    @Override
    public void close() {}
  }

  TurnsModel(Random random, boolean loses) {
    this.random = random;
    this.loses = loses;
    this.clock = new SteadyClock(Instant.ofEpochMilli(0), () -> now * 1_000_000);
    Numbers.know(store);
    if (random.nextBoolean()) {
      addHistory();
    }
    for (int i = 0; i < 3; i++) {
      members.add(new Member());
    }
  }

  /** With many earlier runs, members claim only a part of the lane. */
  private void addHistory() {
    Extent one = new Extent(1, 1, true);
    List<ChainState> runs =
        LongStream.range(0, 120)
            .mapToObj(epoch ->
                new ChainState(
                    "job", epoch, one, List.of(), List.of(), List.of(), List.of(), Counts.NONE))
            .toList();
    assertTrue(store.save(store.claim(new GapStore.GroupLane("orders", "billing", 0)), runs));
  }

  private static Written delivery(long number) {
    LaneNumber lane = LaneNumber.of(0, number);
    Stamp stamp = new Stamp("id-" + number, "shop", 1, null, lane, Stamp.NO_DIGEST);
    return new Written(
        0, "k", Map.of(StampCodec.HEADER, StampCodec.write(stamp)), new byte[0], "" + number);
  }

  private static long number(InFlightMessage inFlight) {
    return Long.parseLong(inFlight.delivery.position());
  }

  private long firstOpen() {
    for (long number = 1; number < next; number++) {
      if (!acknowledged.contains(number) && !lost.contains(number)) {
        return number;
      }
    }
    return next;
  }

  /** A batch, from the first that is not acknowledged on, if none is out. */
  private void handOut(Member member) {
    long from = firstOpen();
    if (holder != null && from < next) {
      return;
    }
    long to = from;
    while (to - from < BATCH - 1 && !lost.contains(to + 1) && random.nextInt(4) > 0) {
      to++;
    }
    trace.append(" | ").append(members.indexOf(member)).append(" takes ").append(from + "-" + to);
    holder = member;
    next = Math.max(next, to + 1);
    member.takes(from, to);
  }

  private void skip() {
    if (loses && next > 1 && firstOpen() == next) { // the first one seen is a baseline
      long last = next + random.nextInt(3);
      trace.append(" | skipped ").append(next + "-" + last);
      for (; next <= last; next++) {
        lost.add(next);
      }
    }
  }

  private void crash(int which) {
    trace.append(" | crash ").append(which);
    if (holder == members.get(which)) {
      holder = null;
    }
    members.set(which, new Member());
  }

  private void step() {
    now += random.nextInt(10);
    int which = random.nextInt(members.size());
    Member member = members.get(which);
    switch (random.nextInt(24)) {
      case 0 -> holder = null; // its lease is over, untold
      case 1 -> crash(which);
      case 2 -> skip();
      case 3, 4, 5, 6 -> handOut(member);
      case 7, 8 -> member.report();
      case 9, 10, 11, 12, 13 -> member.saves();
      default -> member.does();
    }
  }

  /** So many steps by chance, and then until all is done and reported. */
  void play(int steps) {
    for (int i = 0; i < steps; i++) {
      step();
    }
    end();
    long last = next + BATCH;
    while (firstOpen() < last) {
      handOut(members.get(random.nextInt(members.size())));
      end();
    }
    now += GRACE.toMillis() + 1;
    members.forEach(Member::report);
  }

  /** Everybody ends what they have; the leases of what cannot be acknowledged are over. */
  private void end() {
    for (int i = 0; i < 20; i++) {
      for (Member member : members) {
        member.does();
        member.saves();
        member.saves();
      }
    }
    if (firstOpen() < next) {
      holder = null;
    }
  }

  /** Lost and not reported, or reported and not lost. */
  Set<Long> wrong() {
    Set<Long> wrong = new TreeSet<>(lost);
    wrong.removeAll(reported);
    Set<Long> falsely = new TreeSet<>(reported);
    falsely.removeAll(lost);
    for (Iterator<Long> each = falsely.iterator(); each.hasNext(); ) {
      wrong.add(-each.next());
    }
    return wrong;
  }

  int losses() {
    return lost.size();
  }

  String trace() {
    return trace.toString();
  }
}
