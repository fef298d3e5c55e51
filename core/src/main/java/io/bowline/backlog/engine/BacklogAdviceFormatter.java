// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog.engine;

import io.bowline.backlog.BacklogAdvice.Limit;
import io.bowline.engine.Durations;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;

/** Puts into words the advice on how to drain a backlog. Pure. */
final class BacklogAdviceFormatter {
  private final Team groupCapacity;
  private final Duration drainWithin;
  private final BacklogRates.Rates rates;
  private final String brokerWithholdingReason;
  private final ScalingConstraints constraints;

  BacklogAdviceFormatter(
      Team groupCapacity,
      Duration drainWithin,
      BacklogRates.Rates rates,
      String brokerWithholdingReason,
      ScalingConstraints constraints) {
    this.constraints = constraints;
    this.brokerWithholdingReason = brokerWithholdingReason;
    this.groupCapacity = groupCapacity;
    this.drainWithin = drainWithin;
    this.rates = rates;
  }

  String describe(Limit limit, OptionalInt workers, OptionalInt members, OptionalInt lanes) {
    if (limit == Limit.UNKNOWN) {
      return "It was not measured for long enough to say what would help: the log says so later.";
    }
    if (Double.isNaN(rates.growth())) {
      return describeWhyMessagesAreHeldBack();
    }
    return String.format(
            Locale.ROOT,
            "This member acknowledges %.1f messages a second, and the backlog %s by %.1f. ",
            rates.served(),
            rates.growth() > 0 ? "grows" : "shrinks",
            Math.abs(rates.growth()))
        + switch (limit) {
          case NONE -> "It drains within " + Durations.format(drainWithin) + " as it goes.";
          case WORKERS ->
              "All workers are busy. "
                  + describeScalingOptions(workers, members, lanes)
                  + describeSharedTransactions();
          case LANES ->
              "Workers wait for messages. " + describeScalingOptions(workers, members, lanes);
          case KEYS -> describeKeyBottleneck() + describeSharedTransactions();
          case HELD_BACK -> describeWhyMessagesAreHeldBack();
          case STANDSTILL ->
              rates.held() == 0
                  ? "This member gets no messages. Other members may have all the work;"
                      + " otherwise see health()."
                      + describeMemberCeiling()
                  : "Nothing is acknowledged, so more workers or members would not help: see"
                      + " health().";
          case UNKNOWN -> "";
        };
  }

  private String describeScalingOptions(
      OptionalInt workers, OptionalInt members, OptionalInt lanes) {
    List<String> ways = new ArrayList<>();
    workers.ifPresent(more -> ways.add(describeMoreWorkers(more)));
    members.ifPresent(more -> {
      if (more > 0
          && lanes.isEmpty()
          && more + 1 < constraints.maxBusyMembers().orElse(Integer.MAX_VALUE)) {
        ways.add(describeMoreMembers(more));
      }
    });
    String now =
        ways.isEmpty()
            ? "Members alone cannot drain it within " + Durations.format(drainWithin) + "."
            : "To drain it within "
                + Durations.format(drainWithin)
                + " takes "
                + String.join(", or ", ways)
                + ".";
    return now
        + describeNeededConnections(workers)
        + describeMemberCeiling()
        + (lanes.isEmpty() ? "" : describeLaneShortage(members.orElse(0), lanes.getAsInt()));
  }

  private String describeNeededConnections(OptionalInt workers) {
    if (workers.isEmpty() || !constraints.callsHoldConnections()) {
      return "";
    }
    String needed =
        groupCapacity.members() == 0
            ? "%d more connections over all members".formatted(workers.getAsInt())
            : "%d connections in each member"
                .formatted(concurrencyOfEachMember(workers.getAsInt()));
    return " Each worker holds a database connection, so that concurrency needs "
        + needed
        + (constraints.busyDatabases() > 1 && groupCapacity.members() > 0
            ? " to each database"
            : "")
        + ", besides those of the application. Keep it below the size of the pool: workers that"
        + " wait for a connection look busy, and block the application's own requests.";
  }

  private String describeSharedTransactions() {
    return constraints.couldShareTransactions()
        ? " If the listener is quick and changes only its database, let messages share a"
            + " transaction: messages-per-transaction=16. After a failure the others are handled"
            + " again, so it must send no mail and make no remote call."
        : "";
  }

  private String describeMemberCeiling() {
    return constraints.maxBusyMembers().isEmpty()
        ? ""
        : " More members help up to at most %d in all, since each of the topic's queues serves one member at a time."
            .formatted(constraints.maxBusyMembers().getAsInt());
  }

  private long concurrencyOfEachMember(int additionalWorkers) {
    return groupCapacity.concurrency()
        + (long)
            Math.ceil(
                (double) additionalWorkers / groupCapacity.members() / constraints.busyDatabases());
  }

  private String describeLaneShortage(int moreMembers, int neededLanes) {
    return " It would take %s members, but the topic has %s lanes, and no more members get work."
            .formatted(neededLanes, groupCapacity.lanes())
        + (moreMembers > 0 ? " " + describeMoreMembers(moreMembers) + ", batches" : " Batches")
        + " and shedding help now. More lanes do not drain what is stored, so add them"
        + " only after the backlog"
        + describeHowToAddLanes(neededLanes);
  }

  private String describeHowToAddLanes(int neededLanes) {
    int factor =
        Math.min(
            (neededLanes - 1) / groupCapacity.lanes() + 1,
            TopicSpec.MAX_LANES / groupCapacity.lanes());
    return constraints.growableTopic().isEmpty() || factor < 2
        ? ", by bowline move --lanes or with a new topic."
        : ": bowline grow ADDRESS %s --lanes %s"
            .formatted(constraints.growableTopic().get(), factor * groupCapacity.lanes());
  }

  private String describeMoreWorkers(int additionalWorkers) {
    if (groupCapacity.members() == 0) {
      return additionalWorkers + " more workers over all members (concurrency)";
    }
    long each = concurrencyOfEachMember(additionalWorkers);
    return "concurrency %d instead of %d".formatted(each, groupCapacity.concurrency())
        + (groupCapacity.members() == 1
            ? ""
            : " in each of " + groupCapacity.members() + " members");
  }

  private static String describeMoreMembers(int count) {
    return count + (count == 1 ? " more member" : " more members");
  }

  private String describeKeyBottleneck() {
    return String.format(
        Locale.ROOT,
        "Messages wait behind earlier ones of their keys: there are %.0f in memory with %.0f keys,"
            + " and %.0f %% of them have the same key. More workers, members or lanes do not help:"
            + " make the handler faster, or split the key.",
        rates.held(),
        rates.lines(),
        100 * rates.ofOneKey());
  }

  private String describeWhyMessagesAreHeldBack() {
    if (!brokerWithholdingReason.isEmpty()) {
      return "The broker holds messages back: " + brokerWithholdingReason + ".";
    }
    if (!groupCapacity.heldBack().isEmpty()) {
      return "No handler is called: " + groupCapacity.heldBack() + ".";
    }
    return rates.served() >= BacklogAdvisor.SATURATION_THRESHOLD * groupCapacity.perSecond()
        ? "The rate limit of " + groupCapacity.perSecond() + " a second holds messages back."
        : "Messages wait in memory while few handlers are running: for a retry, if they failed.";
  }
}
