// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.receive;

import io.bowline.engine.MemoryBudget;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/**
 * Decides how many more messages a member may receive. A receive cannot name a queue or a lane, so
 * a member reads past the messages of stalled lanes, as far as it can keep and renew them.
 *
 * @param maxUnsettled the most messages to hold, besides those that wait in stalled lanes
 * @param maxReadAheadMessages the most messages that wait for a poll, besides those of stalled
 *     lanes
 * @param maxLeases the most messages to hold in all
 * @param memory nothing is received while the messages that wait for a poll take this much
 */
public record RocketReceiveLimits(
    int maxUnsettled, int maxReadAheadMessages, int maxLeases, MemoryBudget.MemoryQuota memory) {
  /**
   * Lease renewals are limited, since each is a request, and in an unordered group two writes of
   * the broker.
   */
  private static final int MAX_LEASE_RENEWALS_PER_SECOND = 400;

  private static final int LOWEST_LEASE_LIMIT = 1_000;
  private static final int HIGHEST_LEASE_LIMIT = 32_000;

  /** The limits of a member with this lease and this many open receives. */
  public static RocketReceiveLimits of(
      int maxUnsettled,
      Duration invisibleTime,
      int maxOpenReceives,
      MemoryBudget.MemoryQuota memory) {
    long renewable =
        MAX_LEASE_RENEWALS_PER_SECOND
            * MessageLeaseTracker.renewalInterval(invisibleTime).toMillis()
            / 1_000;
    int maxLeases = Math.clamp(renewable, LOWEST_LEASE_LIMIT, HIGHEST_LEASE_LIMIT);
    return new RocketReceiveLimits(
        maxUnsettled,
        2 * maxOpenReceives * RocketSettings.MAX_MESSAGES_PER_RECEIVE,
        maxLeases,
        memory);
  }

  /**
   * How many more messages may be received.
   *
   * @param unsettled all messages that are held and not accepted
   * @param waiting those of them that wait for a poll
   * @param messagesInStalledLanes how many of the waiting ones are in stalled lanes
   */
  int remainingCapacity(
      int unsettled, UndeliveredMessageBuffer waiting, int messagesInStalledLanes) {
    if (waiting.bytes() >= memory.currentLimitBytes()) {
      return 0;
    }
    int wanted = Math.min(maxUnsettled - unsettled, maxReadAheadMessages - waiting.size());
    return (int)
        Math.max(0, Math.min(maxLeases - unsettled, (long) wanted + messagesInStalledLanes));
  }

  /** The limit that keeps all lanes from receiving, as a clause; empty if there is none. */
  Optional<String> describeReachedLimit(int unsettled, UndeliveredMessageBuffer waiting) {
    if (unsettled >= maxLeases) {
      return Optional.of(
          String.format(
              Locale.ROOT,
              "this member holds the %,d RocketMQ leases that it can renew, and receives nothing"
                  + " for any lane",
              maxLeases));
    }
    long mostBytes = memory.currentLimitBytes();
    if (waiting.bytes() >= mostBytes) {
      return Optional.of(
          "this member keeps %d MiB for lanes without room, and receives nothing for any lane"
              .formatted(Math.max(1, mostBytes >> 20)));
    }
    return Optional.empty();
  }
}
