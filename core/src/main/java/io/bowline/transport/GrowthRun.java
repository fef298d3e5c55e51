// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.Durations;
import io.bowline.engine.Threads;
import io.bowline.machine.Machine;
import io.bowline.transport.Growth.State;
import io.bowline.transport.engine.Seals;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The steps by which one topic grows; {@code docs/internals/decisions/growing.md} has the reasons.
 */
final class GrowthRun {
  private static final Logger log = LoggerFactory.getLogger(BrokerAdmin.class);
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(1);

  /** The longest wait for the final seals and fences. */
  private static final Duration SEAL_TIMEOUT = Duration.ofMinutes(1);

  private final Growable broker;
  private final String topic;

  GrowthRun(Growable broker, String topic) {
    this.broker = broker;
    this.topic = topic;
  }

  /** The growth that would be begun or continued; DONE if the topic has these lanes. */
  Growth plan(int lanes) {
    int now = broker.lanes(topic);
    // A growth cannot be finished if lanes were added by hand beyond its target.
    Optional<Growth> last = broker.growth(topic).filter(growth -> growth.to() >= now);
    Growth planned;
    if (last.isPresent() && last.get().to() == lanes) {
      planned = last.get();
    } else if (last.isPresent() && last.get().state() != State.DONE) {
      throw growthUnderWayError(last.get(), lanes);
    } else {
      planned = planNewGrowth(last.map(Growth::to).orElse(now), lanes);
    }
    if (planned.state() != State.DONE) {
      broker.check(topic, planned);
    }
    return planned;
  }

  private Growth planNewGrowth(int from, int lanes) {
    if (lanes == from) {
      return new Growth(from, from, State.DONE);
    }
    String why;
    if (lanes < from) {
      why = "it has " + from + ", and lanes cannot be removed";
    } else if (lanes > TopicSpec.MAX_LANES) {
      why = "a topic has at most " + TopicSpec.MAX_LANES;
    } else if (lanes % from != 0) {
      why = "that is no multiple of its " + from + ", so keys would move between old lanes";
    } else {
      return new Growth(from, lanes, State.PLANNED);
    }
    throw refusedGrowthError(lanes, why + ". " + suggestLaneCount(from, lanes));
  }

  private static String suggestLaneCount(int from, int lanes) {
    long most = TopicSpec.MAX_LANES / from;
    long factor = Math.min(most, Math.max(2, Math.round((double) lanes / from)));
    return most < 2
        ? "No number works for this topic: use another one"
        : "The nearest number that works is " + factor * from;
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

  /** Runs the steps that are left. */
  Growth finish(Growth planned, Duration settle, BiConsumer<Growth, Duration> progress) {
    Growth growth = planned;
    if (growth.state() == State.PLANNED) {
      progress.accept(growth, settle);
      growth = advanceState(growth);
      growth = advanceState(growth.withState(State.MOVING));
    }
    if (growth.state() == State.MOVING) {
      awaitSettleTime(growth, settle, progress);
      new Seals(broker, Machine.REAL).writeFinal(topic, growth, SEAL_TIMEOUT);
      growth = advanceState(growth.withState(State.DONE));
    }
    progress.accept(growth, Duration.ZERO);
    return growth;
  }

  /**
   * Stores the next state, but never an earlier one than another run has stored, as a run that was
   * suspended for long would.
   */
  private Growth advanceState(Growth next) {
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

  private void awaitSettleTime(
      Growth growth, Duration time, BiConsumer<Growth, Duration> progress) {
    Clock clock = Machine.REAL.clock();
    Instant start = clock.instant();
    try {
      Duration left = time;
      do {
        progress.accept(growth, left);
        Threads.pause(Machine.REAL, Durations.min(left, PROGRESS_INTERVAL));
        left = time.minus(Duration.between(start, clock.instant()));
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
