// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog.engine;

import io.bowline.backlog.BacklogAdvice;
import io.bowline.backlog.BacklogAdvice.Limit;
import io.bowline.backlog.BacklogView;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Computes what would drain a backlog in time. For a higher throughput, the number of workers or
 * members must grow in proportion, by Little's law (messages being handled = rate × time of a
 * message). Gives no number if something else limits the throughput. Pure.
 */
public final class BacklogAdvisor {
  /**
   * Handlers or a rate limit count as saturated when at least this fraction of their capacity is
   * used on average.
   */
  public static final double SATURATION_THRESHOLD = 0.75;

  /**
   * The average number of messages in memory for each key from which messages are assumed to wait
   * for others of their key.
   */
  static final double KEY_BOTTLENECK_MESSAGES_PER_KEY = 2;

  /** The highest number of additional workers or members that is ever advised. */
  static final int MAX_ADVISED_COUNT = 1_000_000;

  private final long backlogMessages;
  private final BacklogRates.Rates rates;
  private final Team groupCapacity;
  private final Duration drainWithin;
  private final String brokerWithholdingReason;
  private final ScalingConstraints constraints;

  private BacklogAdvisor(
      long backlogMessages,
      BacklogRates.Rates rates,
      Team groupCapacity,
      Duration drainWithin,
      String brokerWithholdingReason,
      ScalingConstraints constraints) {
    this.constraints = constraints;
    this.backlogMessages = backlogMessages;
    this.rates = rates;
    this.groupCapacity = groupCapacity;
    this.drainWithin = drainWithin;
    this.brokerWithholdingReason = brokerWithholdingReason;
  }

  /** Advice for a backlog of this size; its limit is UNKNOWN if the size is unknown. */
  public static BacklogAdvice advise(
      BacklogView view,
      BacklogRates.Rates rates,
      Team team,
      Duration drainWithin,
      ScalingConstraints constraints) {
    if (!view.isKnown()) {
      BacklogRates.Rates unseen = new BacklogRates.Rates(Double.NaN, rates.served(), 0, 0, 0, 0);
      return new BacklogAdvisor(0, unseen, team, drainWithin, "", constraints).computeAdvice();
    }
    return new BacklogAdvisor(
            view.messages().orElse(0), rates, team, drainWithin, view.heldBack(), constraints)
        .computeAdvice();
  }

  private BacklogAdvice computeAdvice() {
    Limit limit = findBottleneck();
    OptionalInt workers =
        limit == Limit.WORKERS ? OptionalInt.of(additionalWorkersNeeded()) : OptionalInt.empty();
    OptionalInt members = OptionalInt.empty();
    OptionalInt lanes = OptionalInt.empty();
    if (limit == Limit.WORKERS || limit == Limit.LANES) {
      int more = roundUpCapped(throughputShortfallPerSecond() / rates.served());
      int free =
          groupCapacity.lanes() == 0
              ? more
              : Math.max(0, groupCapacity.lanes() - groupCapacity.members());
      int othersWithWork = constraints.maxBusyMembers().orElse(Integer.MAX_VALUE) - 1;
      members = OptionalInt.of(Math.min(Math.min(more, free), othersWithWork));
      lanes = more > free ? OptionalInt.of(groupCapacity.members() + more) : OptionalInt.empty();
    }
    double served = rates.served() * Math.max(1, groupCapacity.members());
    return new BacklogAdvice(
        Math.max(0, rates.growth() + served),
        served,
        estimateDrainTime(),
        limit,
        workers,
        members,
        lanes,
        new BacklogAdviceFormatter(
                groupCapacity, drainWithin, rates, brokerWithholdingReason, constraints)
            .describe(limit, workers, members, lanes));
  }

  private Limit findBottleneck() {
    if (Double.isNaN(rates.growth()) || Double.isNaN(rates.served())) {
      return groupCapacity.heldBack().isEmpty() ? Limit.UNKNOWN : Limit.HELD_BACK;
    }
    if (throughputShortfallPerSecond() <= 0) {
      return Limit.NONE;
    }
    if (!brokerWithholdingReason.isEmpty()
        || !groupCapacity.heldBack().isEmpty()
        || rates.served() >= SATURATION_THRESHOLD * groupCapacity.perSecond()) {
      return Limit.HELD_BACK;
    }
    if (rates.served() <= 0) {
      return Limit.STANDSTILL;
    }
    if (Double.isNaN(rates.atWork())) {
      return Limit.UNKNOWN;
    }
    return findBottleneckOfRunningHandlers();
  }

  private Limit findBottleneckOfRunningHandlers() {
    double busy = SATURATION_THRESHOLD * workerCount();
    if (rates.atWork() >= busy) {
      return Limit.WORKERS;
    }
    boolean crowded =
        rates.held() >= KEY_BOTTLENECK_MESSAGES_PER_KEY * rates.lines() && rates.held() >= busy;
    if (crowded && rates.lines() < busy) {
      return Limit.KEYS;
    }
    return rates.lines() >= busy && rates.held() >= workerCount() && rates.atWork() > 0
        ? findBottleneckOfWaitingMessages()
        : Limit.LANES;
  }

  /**
   * Finds what limits the throughput when many messages could be handled concurrently, but few are.
   * Either something holds the messages back, or handlers are too fast to be seen and the lanes are
   * the limit.
   */
  private Limit findBottleneckOfWaitingMessages() {
    return rates.atWork() < workerCount() / 4.0
            && rates.held() > KEY_BOTTLENECK_MESSAGES_PER_KEY * workerCount()
        ? Limit.HELD_BACK
        : Limit.LANES;
  }

  /** How many more messages a second the whole group has to handle. */
  private double throughputShortfallPerSecond() {
    double seconds = drainWithin.getSeconds() + 1e-9 * drainWithin.getNano();
    return rates.growth() + backlogMessages / seconds;
  }

  private double workerCount() {
    return (double) groupCapacity.concurrency() * constraints.busyDatabases();
  }

  private int additionalWorkersNeeded() {
    return roundUpCapped(throughputShortfallPerSecond() * rates.atWork() / rates.served());
  }

  private static int roundUpCapped(double value) {
    return (int) Math.min(MAX_ADVISED_COUNT, Math.ceil(value));
  }

  private Optional<Duration> estimateDrainTime() {
    if (backlogMessages == 0 && !Double.isNaN(rates.growth())) {
      return Optional.of(Duration.ZERO);
    }
    return rates.growth() < 0
        ? Optional.of(Duration.ofSeconds((long) Math.ceil(backlogMessages / -rates.growth())))
        : Optional.empty();
  }
}
