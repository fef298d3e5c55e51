// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Delivery;
import io.bowline.transport.DryRunning;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Loss;
import io.bowline.transport.Prefetching;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Reads dead letters where the broker has no cursor: as a member of the reading group that settles
 * nothing.
 *
 * <p>If the broker counts the letters, the cursor ends when it has read them all, and a long
 * silence before that is a failure. Otherwise silence is its end.
 */
final class SubscriptionBacklogCursor implements BacklogCursor, LaneListener {
  private static final int LETTERS_PER_POLL = 8;

  private final ReplayLimits limits;
  private final DeadLetterPoller reader;
  private final DeadLetterCountdown countdown;
  private final Subscription subscription;
  private final List<Loss> losses = new ArrayList<>();
  private final Set<Integer> lanes = new HashSet<>();

  /**
   * How often this cursor has returned each dead letter, so that redeliveries after a lost lane can
   * be skipped.
   */
  private final Map<LaneAndMessageId, Integer> readCountByLetter = new HashMap<>();

  private final Map<LaneAndMessageId, Integer> expectedRedeliveries = new HashMap<>();

  private record LaneAndMessageId(int lane, String id) {}

  SubscriptionBacklogCursor(
      Transport transport,
      ReplayRequest selection,
      ReplayLimits limits,
      ReplayTimeBudget time,
      DeadLetterCountdown countdown) {
    this.limits = limits;
    this.countdown = countdown;
    this.subscription =
        transport.subscribe(
            new SubscriptionSpec(
                selection.topic(), selection.readingGroup(), limits.maxUnacknowledged()),
            this);
    this.reader = new DeadLetterPoller(subscription, time, countdown);
    try {
      subscription.capability(DryRunning.class).ifPresent(DryRunning::beginDryRun);
    } catch (RuntimeException refused) {
      subscription.close();
      throw refused;
    }
  }

  boolean mayDropUnsettled() {
    return subscription
        .capability(DryRunning.class)
        .filter(DryRunning::mayDropUnsettled)
        .isPresent();
  }

  @Override
  public long size() {
    return countdown.total();
  }

  @Override
  public List<Delivery> next(Duration wait) {
    // A subscription that prefetches limits the unacknowledged letters itself. Other
    // subscriptions may keep all of them in memory, so their number is limited here.
    Optional<Prefetching> prefetching = subscription.capability(Prefetching.class);
    int room =
        prefetching.isPresent()
            ? LETTERS_PER_POLL
            : (int)
                Math.min(
                    LETTERS_PER_POLL,
                    limits.maxUnacknowledged() - countdown.processedRecordCount());
    if (room == 0) {
      throw incompleteReadFailure("no more are read without acknowledging them");
    }
    if (countdown.isKnown()) {
      failIfCountedLettersDoNotArrive();
    }
    prefetching.ifPresent(ahead -> ahead.reportDemand(true, Set.copyOf(lanes)));
    List<Delivery> fresh = new ArrayList<>();
    for (Delivery delivery : reader.poll(room, wait)) {
      reader.recordProgress();
      LaneAndMessageId letter = new LaneAndMessageId(delivery.lane(), delivery.asReceived().id());
      if (expectedRedeliveries.getOrDefault(letter, 0) > 0) {
        expectedRedeliveries.merge(letter, -1, Integer::sum);
      } else {
        readCountByLetter.merge(letter, 1, Integer::sum);
        countdown.countProcessedRecord(delivery.lane());
        fresh.add(delivery);
      }
    }
    return fresh;
  }

  /** A lane at its limit explains a silence at once. Without one, a takeover may be under way. */
  private void failIfCountedLettersDoNotArrive() {
    if (!reader.isSilentFor(limits.quietTime())) {
      return;
    }
    Optional<String> laneLimit =
        lanes.stream()
            .map(TransportCapabilityLookup.lanePausing(subscription)::laneLimit)
            .flatMap(Optional::stream)
            .findFirst();
    if (laneLimit.isPresent()) {
      throw incompleteReadFailure(
          "a lane delivers no more without acknowledgements, as " + laneLimit.get());
    }
    if (reader.isSilentFor(limits.takeoverTimeout())) {
      throw incompleteReadFailure(
          subscription.readFailure().orElse("another reader may hold the rest"));
    }
  }

  private TransportException incompleteReadFailure(String why) {
    String of = countdown.isKnown() ? " of " + countdown.total() : "";
    return new TransportException(
        Verdict.UNKNOWN,
        "only %d%s dead letters were read: %s. A replay or discard without a dry run reads all"
            .formatted(countdown.processedRecordCount(), of, why));
  }

  @Override
  public boolean isAtEnd() {
    return countdown.isKnown()
        ? reader.hasReadAllCounted(_ -> false)
        : reader.isSilentFor(lanes.isEmpty() ? limits.arrivalTimeout() : limits.quietTime());
  }

  @Override
  public List<Loss> losses() {
    return losses;
  }

  @Override
  public void close() {
    subscription.close();
  }

  @Override
  public void assigned(Set<Integer> assignedLanes) {
    lanes.addAll(assignedLanes);
    reader.recordProgress();
  }

  @Override
  public void revoking(Set<Integer> revokedLanes) {
    lost(revokedLanes);
  }

  @Override
  public void lost(Set<Integer> lostLanes) {
    readCountByLetter.forEach((letter, times) -> {
      if (lostLanes.contains(letter.lane)) {
        expectedRedeliveries.put(letter, times);
      }
    });
  }

  @Override
  public void missed(Loss loss) {
    if (losses.size() < limits.maxUnacknowledged() && !losses.contains(loss)) {
      losses.add(loss);
    }
  }
}
