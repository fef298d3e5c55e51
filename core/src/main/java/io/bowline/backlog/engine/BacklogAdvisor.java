// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog.engine;

import io.bowline.backlog.BacklogAdvice;
import io.bowline.backlog.BacklogAdvice.Limit;
import io.bowline.backlog.BacklogRates;
import io.bowline.backlog.BacklogView;
import io.bowline.backlog.Team;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Computes what would drain a backlog in time. For a higher throughput, the number of workers or
 * members must grow in proportion, by Little's law (messages being handled = rate × time of a
 * message). Gives no number if something else limits the throughput. Pure.
 */
public final class BacklogAdvisor {
  /** The average share of busy workers from which all count as busy. */
  static final double BUSY = 0.75;

  /**
   * The average number of messages in memory for each key from which messages are assumed to wait
   * for others of their key.
   */
  static final double CROWDED = 2;

  /** The highest number of additional workers or members that is ever advised. */
  static final int MOST = 1_000_000;

  private final long messages;
  private final BacklogRates.Rates rates;
  private final Team team;
  private final Duration drainWithin;
  private final String heldByBroker;
  private final Optional<String> growable;

  private BacklogAdvisor(
      long messages,
      BacklogRates.Rates rates,
      Team team,
      Duration drainWithin,
      String heldByBroker,
      Optional<String> growable) {
    this.growable = growable;
    this.messages = messages;
    this.rates = rates;
    this.team = team;
    this.drainWithin = drainWithin;
    this.heldByBroker = heldByBroker;
  }

  /**
   * Advice for a backlog of this size; its limit is UNKNOWN if the size is unknown.
   *
   * @param growable the topic, if it can get more lanes
   */
  public static BacklogAdvice advise(
      BacklogView view,
      BacklogRates.Rates rates,
      Team team,
      Duration drainWithin,
      Optional<String> growable) {
    if (!view.isKnown()) {
      BacklogRates.Rates unseen = new BacklogRates.Rates(Double.NaN, rates.served(), 0, 0, 0, 0);
      return new BacklogAdvisor(0, unseen, team, drainWithin, "", growable).advice();
    }
    return new BacklogAdvisor(
            view.messages().orElse(0), rates, team, drainWithin, view.heldBack(), growable)
        .advice();
  }

  private BacklogAdvice advice() {
    Limit limit = limit();
    OptionalInt workers =
        limit == Limit.WORKERS ? OptionalInt.of(moreWorkers()) : OptionalInt.empty();
    OptionalInt members = OptionalInt.empty();
    OptionalInt lanes = OptionalInt.empty();
    if (limit == Limit.WORKERS || limit == Limit.LANES) {
      int more = ceiling(missing() / rates.served());
      int free = team.lanes() == 0 ? more : Math.max(0, team.lanes() - team.members());
      members = OptionalInt.of(Math.min(more, free));
      lanes = more > free ? OptionalInt.of(team.members() + more) : OptionalInt.empty();
    }
    double served = rates.served() * Math.max(1, team.members());
    return new BacklogAdvice(
        Math.max(0, rates.growth() + served),
        served,
        drainsIn(),
        limit,
        workers,
        members,
        lanes,
        new AdviceText(team, drainWithin, rates, heldByBroker, growable)
            .of(limit, workers, members, lanes));
  }

  private Limit limit() {
    if (Double.isNaN(rates.growth()) || Double.isNaN(rates.served())) {
      return Limit.UNKNOWN;
    }
    if (missing() <= 0) {
      return Limit.NONE;
    }
    if (!heldByBroker.isEmpty()
        || !team.heldBack().isEmpty()
        || rates.served() >= BUSY * team.perSecond()) {
      return Limit.HELD_BACK;
    }
    if (rates.served() <= 0) {
      return Limit.STANDSTILL;
    }
    if (Double.isNaN(rates.atWork())) {
      return Limit.UNKNOWN;
    }
    return limitAtWork();
  }

  private Limit limitAtWork() {
    double busy = BUSY * team.concurrency();
    if (rates.atWork() >= busy) {
      return Limit.WORKERS;
    }
    boolean crowded = rates.held() >= CROWDED * rates.lines() && rates.held() >= busy;
    if (crowded && rates.lines() < busy) {
      return Limit.KEYS;
    }
    return rates.lines() >= busy && rates.held() >= team.concurrency() && rates.atWork() > 0
        ? waiting()
        : Limit.LANES;
  }

  /**
   * Many messages could be handled concurrently, but few are: they wait for something, unless
   * handlers are too fast to be seen.
   */
  private Limit waiting() {
    return rates.atWork() < team.concurrency() / 4.0 && rates.held() > CROWDED * team.concurrency()
        ? Limit.HELD_BACK
        : Limit.LANES;
  }

  /** How many more messages a second the whole group has to handle. */
  private double missing() {
    double seconds = drainWithin.getSeconds() + 1e-9 * drainWithin.getNano();
    return rates.growth() + messages / seconds;
  }

  private int moreWorkers() {
    return ceiling(missing() * rates.atWork() / rates.served());
  }

  private static int ceiling(double value) {
    return (int) Math.min(MOST, Math.ceil(value));
  }

  private Optional<Duration> drainsIn() {
    if (messages == 0 && !Double.isNaN(rates.growth())) {
      return Optional.of(Duration.ZERO);
    }
    return rates.growth() < 0
        ? Optional.of(Duration.ofSeconds((long) Math.ceil(messages / -rates.growth())))
        : Optional.empty();
  }
}
