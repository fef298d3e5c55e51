// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.retry.SteadyClock;
import io.bowline.transport.Connected;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a consumer may be a member of its group. It may not while its topic is on another
 * broker. During a move it leaves once it has nothing to do, because RabbitMQ counts all messages
 * of a group only while that has no member.
 *
 * <p>The store is asked on a thread of its own. If it fails, the last answer stays valid. Confined
 * to the polling thread, except {@link #reason}.
 */
public final class ConsumerHold {
  private static final Logger log = LoggerFactory.getLogger(ConsumerHold.class);

  /** How long a start waits for the first answer. */
  private static final Duration FIRST_ANSWER = Duration.ofSeconds(10);

  /** A drained member returns after so many counts above 0; the move removes watermarks sooner. */
  private static final int COUNTS_TO_RETURN = 3;

  private enum Action {
    WORK,
    LEAVE_WHEN_IDLE,
    LEAVE
  }

  private record Answer(Action action, Optional<String> reason) {}

  private static final Answer FREE = new Answer(Action.WORK, Optional.empty());

  private final @Nullable PlacementCheck check;
  private final Connected broker;
  private final SubscriptionSpec spec;
  private final SteadyClock clock;
  private final boolean hasLaneState;
  private CountDownLatch answered = new CountDownLatch(0);
  private int countsAboveZero = COUNTS_TO_RETURN;
  private volatile long checkAt;
  private volatile Answer answer = FREE;

  /**
   * @param ofLanes those of a retry store or a gap store, which can serve only one broker
   * @param ofHandler those of an inbox, which may serve several on purpose
   */
  public ConsumerHold(
      Connected broker,
      SubscriptionSpec spec,
      Optional<PlacementStore> ofLanes,
      Optional<PlacementStore> ofHandler,
      Set<String> letterTopics) {
    Placement.Owner owner = Placement.Owner.group(spec.group(), spec.topic());
    this.check = PlacementCheck.of(broker, ofLanes.or(() -> ofHandler), owner, letterTopics);
    this.broker = broker;
    this.spec = spec;
    this.clock = broker.machine().clock();
    this.hasLaneState = ofLanes.isPresent();
  }

  /** Whether the consumer must not join yet; waits for the store. */
  public boolean holdsAtStart() {
    if (check != null) {
      ask(check);
      try {
        var unused = broker.machine().await(answered, FIRST_ANSWER);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
    return holds(true);
  }

  /**
   * Whether the consumer must be out of its group. Does not wait.
   *
   * @param idle whether it has no message in memory
   */
  public boolean holds(boolean idle) {
    if (check != null && answered.getCount() == 0 && clock.nanos() - checkAt >= 0) {
      ask(check);
    }
    Action action = answer.action;
    return action == Action.LEAVE || (idle && action == Action.LEAVE_WHEN_IDLE);
  }

  /** For the consumer's health. */
  public Optional<String> reason() {
    return answer.reason;
  }

  private void ask(PlacementCheck by) {
    CountDownLatch done = new CountDownLatch(1);
    answered = done;
    broker.machine().start(() -> update(by, done), "bowline-placement-" + spec.group());
  }

  private void update(PlacementCheck by, CountDownLatch done) {
    boolean usual = false;
    try {
      Answer next = by.place(spec.topic()).map(placed -> decide(by, placed)).orElse(FREE);
      if (next.reason.isPresent() && !next.reason.equals(answer.reason)) {
        log.warn("Consumer {} of {}: {}", spec.group(), spec.topic(), next.reason.get());
      }
      answer = next;
      usual = next.reason.isEmpty();
    } catch (RuntimeException failure) { // the other users of the store or the broker report it
      log.debug(
          "The broker of group {} of {} was not checked", spec.group(), spec.topic(), failure);
    } finally {
      checkAt = clock.nanos() + PlacementCheck.pauseNanos(usual);
      done.countDown();
    }
  }

  private Answer decide(PlacementCheck by, Placement placed) {
    if (by.isElsewhere(placed)) {
      return hasLaneState || placed.other() != null
          ? new Answer(Action.LEAVE, Optional.of("it waits, because " + by.explain(placed)))
          : new Answer(
              Action.WORK,
              Optional.of(by.explain(placed) + ". If the group is to read both, add --keep-both"));
    }
    return placed.state() == Placement.State.MOVING
        ? new Answer(
            isDrained() ? Action.LEAVE_WHEN_IDLE : Action.WORK, Optional.of(by.explain(placed)))
        : FREE;
  }

  private boolean isDrained() {
    try {
      long left = broker.transport().admin().backlog(spec.topic(), spec.group()).messages();
      countsAboveZero = left == 0 ? 0 : countsAboveZero + 1;
      return countsAboveZero < COUNTS_TO_RETURN;
    } catch (TransportException uncounted) {
      return false;
    }
  }
}
