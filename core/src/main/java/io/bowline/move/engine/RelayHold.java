// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.retry.SteadyClock;
import io.bowline.transport.Connected;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a relay may send. It may not while a topic of its outbox is being moved, or once
 * it has met a message whose topic is on another broker. The whole relay then waits, because its
 * lanes mix all topics, and a relay on the right broker needs them. Thread-safe.
 */
public final class RelayHold {
  private static final Logger log = LoggerFactory.getLogger(RelayHold.class);

  private final @Nullable PlacementCheck check;
  private final String outbox;
  private final SteadyClock clock;
  private final Set<String> topics = ConcurrentHashMap.newKeySet();
  private volatile long checkAt;
  private volatile Optional<String> reason = Optional.empty();

  public RelayHold(Connected broker, Optional<PlacementStore> store, String outbox) {
    this.check = PlacementCheck.of(broker, store, Placement.Owner.outbox(outbox), Set.of());
    this.outbox = outbox;
    this.clock = broker.machine().clock();
    this.checkAt = clock.nanos();
  }

  /**
   * Must return before the first message of a topic is sent. Waits for the store and the broker.
   *
   * @throws RuntimeException if the topic may not be sent to this broker now
   */
  public void admit(String topic) {
    if (check != null) {
      Optional<Placement> placed = check.place(topic);
      topics.add(topic);
      Optional<String> refusal = firstReason(check, placed.stream());
      if (refusal.isPresent()) {
        checkAt = clock.nanos();
        throw new IllegalStateException(refusal.get());
      }
    }
  }

  /**
   * Whether the relay must wait. Asks the store at intervals, and never waits for the broker.
   *
   * @param fresh whether the store must be asked now
   */
  public boolean holds(boolean fresh) {
    if (check != null
        && ((check.clusterHasChanged() && reason.isEmpty())
            || fresh
            || clock.nanos() - checkAt >= 0)) {
      Optional<String> now = firstReason(check, check.read().stream());
      if (!now.equals(reason)) {
        now.ifPresentOrElse(
            why -> log.warn("Outbox {}: {}", outbox, why),
            () -> log.info("The relay of outbox {} sends again", outbox));
      }
      reason = now;
      checkAt = clock.nanos() + PlacementCheck.pauseNanos(now.isEmpty());
    }
    return reason.isPresent();
  }

  private Optional<String> firstReason(PlacementCheck by, Stream<Placement> placements) {
    return placements
        .filter(
            one ->
                one.state() == Placement.State.MOVING
                    || (topics.contains(one.topic()) && by.isElsewhere(one)))
        .min(Comparator.comparing(Placement::topic))
        .map(one -> "The relay sends nothing, because " + by.explain(one));
  }

  /** Why it waits, as of the last check. */
  public Optional<String> reason() {
    return reason;
  }
}
