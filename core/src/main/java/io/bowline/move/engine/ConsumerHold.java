// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.retry.SteadyClock;
import io.bowline.transport.Connected;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Decides whether a consumer may be a member of its group. It may not while its topic is on another
 * broker. During a move it leaves once it has nothing to do, because RabbitMQ counts all messages
 * of a group only while that has no member.
 *
 * <p>After the start, the store is asked on a thread of its own. If it fails, the last answer stays
 * valid. Confined to the polling thread, except {@link #reason} and {@link #isOnHold}.
 */
public final class ConsumerHold {
  private static final Logger log = LoggerFactory.getLogger(ConsumerHold.class);

  /**
   * A drained consumer rejoins its group after this many checks in a row found a backlog. The move
   * removes watermarks sooner than that.
   */
  private static final int COUNTS_TO_RETURN = 3;

  /** The checks of this process's consumers whose only store is an inbox or a version guard. */
  private static final Set<PlacementCheck> INBOXES = ConcurrentHashMap.newKeySet();

  private enum Action {
    WORK,
    LEAVE_WHEN_IDLE,
    LEAVE
  }

  private record Answer(Action action, Optional<String> reason) {}

  private static final Answer FREE = new Answer(Action.WORK, Optional.empty());
  private static final Answer UNKNOWN =
      new Answer(
          Action.LEAVE,
          Optional.of("it waits until its store answers on which broker its topic is"));

  private final @Nullable PlacementCheck check;
  private final Connected broker;
  private final SubscriptionSpec spec;
  private final SteadyClock clock;
  private final boolean hasLaneState;
  private volatile boolean asking;
  private boolean sawChange;
  private int countsAboveZero = COUNTS_TO_RETURN;
  private volatile long checkAt;
  private volatile Answer answer = FREE;

  /**
   * @param ofLanes the placements of a retry store or a gap store, which can serve only one broker
   * @param ofHandler the placements of an inbox, which may serve several brokers on purpose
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

  /**
   * Whether the consumer must not join yet; waits for the broker and the store.
   *
   * @throws TransportException if the broker cannot be reached
   */
  public boolean holdsAtStart() {
    if (check != null) {
      check.identify();
      if (!hasLaneState) {
        INBOXES.add(check);
      }
      update(check);
    }
    return holds(true);
  }

  /**
   * Whether the consumer must be out of its group. Does not wait.
   *
   * @param idle whether it has no message in memory
   */
  public boolean holds(boolean idle) {
    PlacementCheck by = check;
    if (by != null && !asking && isDue(by)) {
      asking = true;
      broker.machine().start(() -> update(by), "bowline-placement-" + spec.group());
    }
    Action action = answer.action;
    return action == Action.LEAVE || (idle && action == Action.LEAVE_WHEN_IDLE);
  }

  private boolean isDue(PlacementCheck by) {
    if (!sawChange && by.clusterHasChanged()) {
      sawChange = true;
      return true;
    }
    return clock.nanos() - checkAt >= 0;
  }

  /** The consumer has ended, or has failed to start. */
  public void close() {
    if (check != null) {
      INBOXES.remove(check);
    }
  }

  /**
   * What the consumer's health reports about a move or another broker; empty if there is neither.
   */
  public Optional<String> reason() {
    return answer.reason;
  }

  /** Whether the consumer is out of its group because of a move or another broker. */
  public boolean isOnHold() {
    Answer now = answer;
    return now.action != Action.WORK && !now.equals(UNKNOWN);
  }

  private void update(PlacementCheck by) {
    boolean usual = false;
    try {
      Answer next = by.place(spec.topic()).map(placed -> decide(by, placed)).orElse(FREE);
      if (next.reason.isPresent() && !next.reason.equals(answer.reason)) {
        log.warn("Consumer {} of {}: {}", spec.group(), spec.topic(), next.reason.get());
      }
      answer = next;
      usual = next.reason.isEmpty();
    } catch (RuntimeException failure) {
      failed(by, failure);
    } finally {
      checkAt = clock.nanos() + PlacementCheck.pauseNanos(usual);
      asking = false;
    }
  }

  /**
   * Warns only until the store has answered once. After that, other users of the store or the
   * broker report their failures.
   */
  private void failed(PlacementCheck by, RuntimeException failure) {
    boolean unknown = !by.hasRead();
    log.atLevel(unknown && !answer.equals(UNKNOWN) ? Level.WARN : Level.DEBUG)
        .setCause(failure)
        .log(
            "The broker of group {} of {} cannot be checked; it is retried",
            spec.group(),
            spec.topic());
    if (unknown || answer.equals(UNKNOWN)) {
      answer = unknown ? UNKNOWN : FREE;
    }
  }

  private Answer decide(PlacementCheck by, Placement placed) {
    by.answerRollCall(placed);
    if (by.isElsewhere(placed)) {
      return elsewhere(by, placed);
    }
    return placed.state() == Placement.State.MOVING
        ? new Answer(
            isDrained() ? Action.LEAVE_WHEN_IDLE : Action.WORK, Optional.of(by.explain(placed)))
        : FREE;
  }

  /** A process that also reads the recorded broker strands nothing, and reads both on purpose. */
  private Answer elsewhere(PlacementCheck by, Placement placed) {
    boolean mayReadBoth = !hasLaneState && placed.other() == null;
    String why =
        by.explain(placed)
            + (mayReadBoth
                ? ". If the group is to read both brokers, use --keep-both instead"
                : "");
    return mayReadBoth
            && !by.clusterHasChanged()
            && INBOXES.stream().anyMatch(one -> one.serves(by, placed))
        ? new Answer(
            Action.WORK, Optional.of("this process reads two brokers, in no common order: " + why))
        : new Answer(Action.LEAVE, Optional.of("it waits, because " + why));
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
