// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.Durations;
import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.transport.Growth.State;
import io.bowline.transport.engine.TopicGrowthMarkerWriter;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Plans and runs the steps that give one topic more lanes; {@code
 * docs/internals/decisions/growing.md} has the reasons.
 */
final class TopicGrowthRunner {
  private static final Logger log = LoggerFactory.getLogger(BrokerAdmin.class);
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(1);

  /**
   * The longest wait for the broker to confirm the final seals and fences, the records that make
   * consumers of new lanes wait for the older messages of their keys.
   */
  private static final Duration SEAL_TIMEOUT = Duration.ofMinutes(1);

  private final Growable broker;
  private final String topic;

  TopicGrowthRunner(Growable broker, String topic) {
    this.broker = broker;
    this.topic = topic;
  }

  /** The growth that would be begun or continued; DONE if the topic has these lanes. */
  Growth plan(int targetLanes) {
    int now = broker.lanes(topic);
    // A growth cannot be finished if lanes were added by hand beyond its target.
    Optional<Growth> last = broker.growth(topic).filter(growth -> growth.to() >= now);
    Growth planned;
    if (last.isPresent() && last.get().to() == targetLanes) {
      planned = last.get();
    } else if (last.isPresent() && last.get().state() != State.DONE) {
      throw growthUnderWayError(last.get(), targetLanes);
    } else {
      planned = planNewGrowth(last.map(Growth::to).orElse(now), targetLanes);
    }
    if (planned.state() != State.DONE) {
      broker.check(topic, planned);
    }
    return planned;
  }

  private Growth planNewGrowth(int currentLanes, int targetLanes) {
    if (targetLanes == currentLanes) {
      return new Growth(currentLanes, currentLanes, State.DONE);
    }
    String why;
    if (targetLanes < currentLanes) {
      why = "it has " + currentLanes + ", and lanes cannot be removed";
    } else if (targetLanes > TopicSpec.MAX_LANES) {
      why = "a topic has at most " + TopicSpec.MAX_LANES;
    } else if (targetLanes % currentLanes != 0) {
      why = "that is no multiple of its " + currentLanes + ", so keys would move between old lanes";
    } else {
      return new Growth(currentLanes, targetLanes, State.PLANNED);
    }
    throw refusedGrowthError(targetLanes, why + ". " + suggestLaneCount(currentLanes, targetLanes));
  }

  private static String suggestLaneCount(int currentLanes, int requestedLanes) {
    long most = TopicSpec.MAX_LANES / currentLanes;
    long factor = Math.min(most, Math.max(2, Math.round((double) requestedLanes / currentLanes)));
    return most < 2
        ? "No number works for this topic: use another one"
        : "The nearest number that works is " + factor * currentLanes;
  }

  private TransportException growthUnderWayError(Growth other, int lanes) {
    return refusedGrowthError(
        lanes,
        "its growth from %d to %d is under way (%s). Wait for it, or finish it by growing to %d"
            .formatted(other.from(), other.to(), other.state(), other.to()));
  }

  private TransportException refusedGrowthError(int lanes, String why) {
    return new TransportException(
        Verdict.REFUSED, "Topic %s cannot grow to %d lanes: %s".formatted(topic, lanes, why));
  }

  /**
   * Runs the remaining steps of a topic's growth to more lanes, and waits for producers to move.
   */
  Growth runRemainingSteps(
      Growth planned, Duration settleTime, BiConsumer<Growth, Duration> progress) {
    Growth growth = planned;
    if (growth.state() == State.PLANNED) {
      progress.accept(growth, settleTime);
      growth = storeNextState(growth);
      growth = storeNextState(growth.withState(State.MOVING));
    }
    if (growth.state() == State.MOVING) {
      waitForProducersToMove(growth, settleTime, progress);
      new TopicGrowthMarkerWriter(broker, Machine.REAL)
          .writeFinalSealsAndFences(topic, growth, SEAL_TIMEOUT);
      growth = storeNextState(growth.withState(State.DONE));
    }
    progress.accept(growth, Duration.ZERO);
    return growth;
  }

  /**
   * Stores the next state of the topic's growth, unless another process has stored a later one, as
   * may happen while this one is suspended for long.
   */
  private Growth storeNextState(Growth next) {
    Growth stored = broker.growth(topic).filter(last -> last.to() > next.from()).orElse(next);
    if (stored.to() != next.to()) {
      throw growthUnderWayError(stored, next.to());
    }
    if (stored.state().compareTo(next.state()) > 0) {
      return stored;
    }
    broker.advance(topic, next);
    log.info("Topic {} grows from {} to {} lanes: {}", topic, next.from(), next.to(), next.state());
    return next;
  }

  private void waitForProducersToMove(
      Growth growth, Duration settleTime, BiConsumer<Growth, Duration> progress) {
    Clock clock = Machine.REAL.newClock();
    Instant start = clock.instant();
    try {
      Duration left = settleTime;
      do {
        progress.accept(growth, left);
        Threads.pause(Machine.REAL, Durations.min(left, PROGRESS_INTERVAL));
        left = settleTime.minus(Duration.between(start, clock.instant()));
      } while (!left.isNegative());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new TransportException(
          Verdict.UNKNOWN,
          "The growth of topic %s to %d lanes was interrupted. No harm is done: repeat it"
              .formatted(topic, growth.to()),
          interrupted);
    }
  }
}
