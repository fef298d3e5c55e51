// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.consumer.engine.gap.GapView.Asked;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.engine.Threads;
import io.bowline.engine.UserText;
import io.bowline.gap.Dismissal;
import io.bowline.gap.Gap;
import io.bowline.gap.Gap.State;
import io.bowline.gap.GapStore;
import io.bowline.gap.engine.GapDetector;
import io.bowline.gap.engine.GapNews;
import io.bowline.gap.engine.StoredGaps;
import io.bowline.machine.Machine;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.retry.SteadyClock;
import io.bowline.transport.Delivery;
import io.bowline.transport.Loss;
import io.bowline.transport.LossFacts;
import io.bowline.transport.Subscription;
import io.bowline.transport.engine.Capabilities;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Checks the numbers and digests of the messages of one subscription: passes arrivals to the {@link
 * GapDetector}, reports what it finds, and saves what was processed before it is acknowledged.
 * Confined to the polling thread.
 */
public final class GapTracker {
  private static final Logger log = LoggerFactory.getLogger(GapTracker.class);

  /** How often producers that stopped without being closed are searched: every second. */
  private static final long SILENCE_CHECK_NANOS = Duration.ofSeconds(1).toNanos();

  /** How often to check whether lanes with open gaps have moved to another member: 1 s. */
  private static final long CHECK_INTERVAL_MILLIS = 1_000;

  /** How often the store is asked for dismissals while a gap is open: every 10 s. */
  private static final long DISMISSALS_NANOS = Duration.ofSeconds(10).toNanos();

  private final GapSettings settings;
  private final SteadyClock clock;
  private final Machine machine;
  private final ExecutorService saver;
  private final GapView view;
  private final HeldMessages held;
  private final GapReporter reporter;
  private final BrokerLosses losses;
  private final ArrivalChecks checks;
  private final @Nullable GapStoreClaims claims;

  /** Assigned lanes that are not claimed in the store yet. */
  private final Set<Integer> fresh = new HashSet<>();

  private final Set<Integer> ours = new HashSet<>();
  private final List<UnsavedDismissal> onceSaved = new ArrayList<>();
  private @Nullable RotatingLanes turns;
  private GapDetector detector;
  private LossesAwaitingNumbers awaited;
  private List<InFlightMessage> completed = new ArrayList<>();

  /** The processed messages that a save in the background covers. */
  private List<InFlightMessage> beingSaved = List.of();

  private BooleanSupplier compacts = () -> false;
  private boolean compactionLogged;
  private boolean detects;
  private boolean saves;
  private long now;
  private long silenceCheckedAt;
  private long ownersCheckedAt;
  private long dismissalsDue;

  /** A dismissal that is answered once it is saved under this claim of its lane. */
  private record UnsavedDismissal(Asked asked, GapStore.@Nullable Claim claim) {}

  public GapTracker(
      ConsumerGaps gaps, HeldMessages held, Machine machine, BooleanSupplier storeIsSilent) {
    this.machine = machine;
    this.saver =
        machine.pool(
            1,
            Threads.daemons("bowline-gaps-" + gaps.settings.group()),
            (save, closed) -> save.run());
    this.settings = gaps.settings;
    this.clock = gaps.clock;
    this.view = gaps.view;
    this.losses = gaps.losses;
    this.held = held;
    this.reporter = gaps.reporter;
    this.checks = new ArrivalChecks(settings.topic(), gaps.meters);
    this.detector = new GapDetector(settings.topic(), settings.group(), GapDetector.DEFAULT_GRACE);
    this.awaited = new LossesAwaitingNumbers(losses, 0);
    GapStore store = settings.store();
    this.claims =
        store == null
            ? null
            : new GapStoreClaims(store, settings.topic(), settings.group(), clock, storeIsSilent);
  }

  /** Starts to detect gaps, as far as the subscription allows that. */
  public void begin(Subscription subscription) {
    LossFacts facts = Capabilities.lossFacts(subscription);
    detector = new GapDetector(settings.topic(), settings.group(), facts.maxLateness(), claims);
    awaited = new LossesAwaitingNumbers(losses, facts.maxLateness().toMillis());
    compacts = facts::isCompacted;
    if (facts.isFiltered()) {
      logFilter();
      return;
    }
    boolean inTurns = !subscription.holdsLanesAlone() && facts.deliversInTurns();
    if (inTurns && claims != null) {
      turns = new RotatingLanes(subscription, detector, claims, held);
    }
    detects = subscription.holdsLanesAlone() || turns != null;
    saves = detects && claims != null;
    if (!detects && (settings.listener() != null || claims != null)) {
      log.warn(
          "Group {} of {}: lost messages are NOT detected, since this broker shares a lane among"
              + " members, and numbers that another member received would look missing{}",
          settings.group(),
          settings.topic(),
          inTurns ? ". They are with a gapStore that all members use" : "");
    }
  }

  private void logFilter() {
    boolean wanted = settings.listener() != null || claims != null;
    log.atLevel(wanted ? Level.WARN : Level.INFO)
        .log(
            "Group {} of {}: lost messages are NOT detected by their numbers, since the broker {}",
            settings.group(),
            settings.topic(),
            wanted
                ? "has left out other tags for earlier members. Detection begins when the group"
                    + " is started without a backlog and without other members"
                : "leaves out other tags. With onGap or a gapStore, the consumer filters instead");
  }

  /** Whether processed messages are saved before they are acknowledged. */
  public boolean saves() {
    return saves;
  }

  /** Whether a failure of the gap store has kept this member from claiming a lane. */
  public boolean couldNotClaim() {
    return claims != null && claims.unanswered != null;
  }

  /**
   * Repeats the claim that has failed, unless its lane has moved on, and returns whether it failed
   * again.
   */
  public boolean stillCannotClaim() {
    Integer lane = claims == null ? null : claims.unanswered;
    try {
      if (claims != null && lane != null && (turns != null || ours.contains(lane))) {
        var unused = claims.take(lane);
      }
      return false;
    } catch (RuntimeException failure) {
      log.debug("Lane {} of {} still cannot be claimed", lane, settings.topic(), failure);
      return true;
    }
  }

  public void assigned(Set<Integer> lanes) {
    ours.addAll(lanes);
    fresh.addAll(lanes);
    losses.assigned();
  }

  /** The transport has learned of a loss. */
  public void missed(Loss loss) {
    Gap gap = losses.add(loss);
    if (gap == null) {
      return;
    }
    boolean held = turns != null || ours.contains(loss.lane());
    if (detects && held && loss.cause() == Gap.Cause.RETENTION && loss.messages() > 0) {
      awaited.add(gap);
    } else {
      losses.publish(gap);
    }
  }

  /** The messages of a poll are about to be added. */
  public void arriving() {
    now = clock.millis();
    if (turns != null && !turns.arriving()) {
      turns = null;
      detects = false;
      log.warn(
          "Group {} of {}: lost messages are NOT detected any more, since the broker does not"
              + " deliver this group in order",
          settings.group(),
          settings.topic());
    }
  }

  /** A message of this batch has arrived. */
  public void arrived(Delivery delivery, Received message, List<Delivery> batch) {
    checks.arrived(message);
    if (!detects) {
      return;
    }
    int lane = delivery.lane();
    taken(lane, batch);
    checks.saw(detector.arrived(lane, message, delivery.attempt() > 1, now), message);
  }

  public void arrived(Delivery delivery, Watermark mark, List<Delivery> batch) {
    if (detects) {
      taken(delivery.lane(), batch);
      detector.marked(delivery.lane(), mark, delivery.attempt() > 1, now);
    }
  }

  /** The consumer has received everything that the broker had of these lanes. */
  public void caughtUp(IntPredicate lanes) {
    long asked = clock.nanos();
    // If members take turns, messages that do not arrive here may go to another one.
    if (!detects || turns != null || asked - silenceCheckedAt < SILENCE_CHECK_NANOS) {
      return;
    }
    silenceCheckedAt = asked;
    Set<Integer> read = new HashSet<>();
    ours.stream().filter(lanes::test).forEach(read::add);
    detector.silent(clock.millis(), read::contains).forEach(reporter::report);
  }

  private void taken(int lane, List<Delivery> batch) {
    awaited.arrived(lane, now);
    if (turns != null) {
      turns.arrived(lane, batch, completed, now);
    } else if (saves) {
      claimed(lane);
    }
  }

  private void claimed(int lane) {
    if (claims != null && claims.of(lane) == null) {
      GapStore.Claim claim = claims.take(lane);
      detector.restore(lane, claim.chains(), clock.millis());
      if (claim.number() > 1) {
        detector.ownerSavedToo(lane);
      }
    }
  }

  /**
   * Reports gaps, and changes of reported ones.
   *
   * @throws IllegalStateException if another member has claimed a lane that the broker still
   *     assigns to this one: the consumer must join the group again
   */
  public void report() {
    failIfRefused();
    losses.attend();
    if (detects && saves && turns == null && !fresh.isEmpty()) {
      fresh.forEach(this::claimed); // shows open gaps of idle lanes too
      fresh.clear();
    }
    long moment = clock.millis();
    if (compacts.getAsBoolean()) {
      logCompaction();
      detector.expectNothing(moment);
    }
    List<GapNews> news = detector.news(moment);
    awaited.decide(detector, moment);
    for (GapNews one : news) {
      if (turns == null
          || !(one instanceof GapNews.Found found)
          || turns.isOurs(found.gap().lane(), completed, moment)) {
        reporter.report(one);
      }
    }
    if (turns != null
        && !view.gaps().isEmpty()
        && moment - ownersCheckedAt >= CHECK_INTERVAL_MILLIS) {
      ownersCheckedAt = moment;
      checkOwners(turns);
    }
    reporter.show(detector, moment);
  }

  private void logCompaction() {
    if (!compactionLogged) {
      compactionLogged = true;
      log.atLevel(settings.listener() != null || claims != null ? Level.WARN : Level.INFO)
          .log(
              "Group {} of {}: lost messages are NOT detected by their numbers, since the topic is"
                  + " compacted, and messages that later ones have replaced would look missing",
              settings.group(),
              settings.topic());
    }
  }

  private void failIfRefused() {
    Integer refused = claims == null ? null : claims.refused();
    if (refused != null && turns == null) {
      throw new IllegalStateException(
          "Lane "
              + refused
              + " of "
              + settings.topic()
              + " was claimed by another member of group "
              + settings.group()
              + " while this one held it: nothing more of it is acknowledged here");
    }
  }

  private void checkOwners(RotatingLanes taken) {
    for (Gap gap : view.gaps()) {
      taken.isOurs(gap.lane(), completed, ownersCheckedAt);
    }
  }

  /** A message was processed, and is acknowledged after that is saved. */
  public void completed(InFlightMessage inFlight) {
    int lane = inFlight.lane.lane;
    if (turns != null) {
      turns.completes(inFlight, completed, clock.millis());
    }
    detector.completed(lane, inFlight.message, inFlight.isSetAside());
    completed.add(inFlight);
  }

  /** Whether more processed messages should be collected, so that they share one save. */
  public boolean collects() {
    return claims != null && turns == null && claims.rests();
  }

  /**
   * Returns the messages that a save in the background has covered, if one has ended.
   *
   * @param waits whether to wait for a running one
   */
  public List<InFlightMessage> savedInBackground(boolean waits) {
    if (claims == null || beingSaved.isEmpty() || (!waits && claims.isSaving())) {
      return List.of();
    }
    List<InFlightMessage> covered = beingSaved;
    beingSaved = List.of();
    if (claims.save()) {
      return covered;
    }
    completed.addAll(0, covered);
    return List.of();
  }

  /**
   * Lets another thread save the changes. Returns whether a thread is now saving these or earlier
   * changes.
   */
  public boolean saveInBackground() {
    if (beingSaved.isEmpty()
        && claims != null
        && turns == null
        && onceSaved.isEmpty()
        && !completed.isEmpty()) {
      claims.changed(detector.takeChanged());
      if (claims.saveInBackground(machine, saver)) {
        beingSaved = completed;
        completed = new ArrayList<>();
      }
    }
    return !beingSaved.isEmpty();
  }

  /**
   * Saves all changes, once no save runs in the background; returns the messages that may now be
   * acknowledged.
   */
  public List<InFlightMessage> saved() {
    if (claims != null) {
      claims.changed(detector.takeChanged());
      if (!claims.save()) {
        if (turns != null) {
          turns.refused(completed, clock.millis());
        }
        return List.of();
      }
    }
    List<Asked> dropped = answerSavedDismissals();
    if (turns != null) {
      turns.saved();
    }
    dropped.forEach(view::repeat);
    if (completed.isEmpty()) {
      return List.of();
    }
    List<InFlightMessage> saved = completed;
    completed = new ArrayList<>();
    return saved;
  }

  /** Carries out dismissals that other threads have requested, or that are in the store. */
  public void attend() {
    if (saves && !view.gaps().isEmpty() && clock.nanos() >= dismissalsDue) {
      dismissalsDue = clock.nanos() + DISMISSALS_NANOS;
      dismissStored();
    }
    for (Asked asked = view.next(); asked != null; asked = view.next()) {
      try {
        dismiss(asked);
      } catch (RuntimeException failure) { // the store failed: nothing has changed
        asked.failed(failure);
      }
    }
  }

  private void dismissStored() {
    GapStore store = settings.store();
    List<Gap> open =
        view.gaps().stream()
            .filter(gap -> gap.state() == State.GAP && gap.cause() == Gap.Cause.UNKNOWN)
            .toList();
    if (store == null || open.isEmpty()) {
      return;
    }
    try {
      open.stream()
          .filter(StoredGaps.dismissed(store, settings.topic(), settings.group()))
          .forEach(
              gap -> dismiss(new Asked(gap, "see the log of changes", new CompletableFuture<>())));
    } catch (RuntimeException failure) {
      log.debug("The dismissals of group {} cannot be read now", settings.group(), failure);
    }
  }

  private void dismiss(Asked asked) {
    if (asked.gap().cause() != Gap.Cause.UNKNOWN) {
      asked.became(losses.dismiss(asked.gap(), asked.reason()));
      return;
    }
    int lane = asked.gap().lane();
    if (!detects || (turns == null && !ours.contains(lane))) {
      asked.became(Dismissal.NOT_HELD);
      return;
    }
    if (turns != null) {
      turns.wanted(lane, completed, clock.millis());
    } else if (saves) {
      claimed(lane);
    }
    detector.load(asked.gap(), clock.millis());
    if (!detector.explain(asked.gap(), State.DISMISSED)) {
      asked.became(asked.repeated() ? Dismissal.DISMISSED : Dismissal.NOT_OPEN);
      return;
    }
    log.info("Gap dismissed: {}. Reason: {}", asked.gap(), UserText.escaped(asked.reason()));
    detector.news(clock.millis()).forEach(reporter::report);
    if (saves && claims != null) {
      onceSaved.add(new UnsavedDismissal(asked, claims.of(lane)));
    } else {
      asked.became(Dismissal.DISMISSED);
    }
  }

  /**
   * Answers the dismissals that a save has covered. Returns the others, whose lane has been claimed
   * again since, so that their change may have been dropped.
   */
  private List<Asked> answerSavedDismissals() {
    if (claims == null || onceSaved.isEmpty()) {
      return List.of();
    }
    List<Asked> dropped = new ArrayList<>();
    for (UnsavedDismissal one : onceSaved) {
      if (Objects.equals(one.claim, claims.of(one.asked.gap().lane()))) {
        one.asked.became(Dismissal.DISMISSED);
      } else {
        dropped.add(one.asked);
      }
    }
    onceSaved.clear();
    return dropped;
  }

  /** Stops tracking, because the subscription has given up all its lanes. */
  public void end() {
    saver.shutdown();
    detects = false;
    awaited.publish(lane -> true);
    onceSaved.forEach(one -> one.asked.became(Dismissal.NOT_HELD));
    onceSaved.clear();
    reporter.showNothing();
  }

  /** Drops the state of lanes that were revoked or lost. */
  public void forget(Set<Integer> lanes) {
    awaited.publish(lanes::contains);
    ours.removeAll(lanes);
    fresh.removeAll(lanes);
    detector.forget(lanes);
    if (claims != null) {
      claims.forget(lanes);
    }
  }
}
