// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * What would drain a backlog in time, computed from the rates of the last minutes as one member
 * sees them. More workers are sufficient by themselves, and so are more members unless {@code
 * lanes} is given or the text names a ceiling; an option that is not given would not help or cannot
 * be computed. It assumes that the rates stay the same. Immutable.
 *
 * @param arrivals messages per second that arrive for the group; not a number if unknown. If
 *     members share lanes, it is a lower limit, since what others processed is not included
 * @param served messages per second that are acknowledged: by the group, if its number of members
 *     is known, assuming that all are like this one; otherwise by this member. Not a number if
 *     unknown
 * @param drainsIn when the backlog will be empty at these rates; empty if it does not shrink
 * @param limit what limits the throughput
 * @param moreWorkers how many more concurrent handlers are needed, over all members: {@code
 *     concurrency}
 * @param moreMembers how many more members like this one are needed; not more than the lanes allow
 * @param lanes how many lanes the topic would need for enough members, if it has fewer. {@linkplain
 *     io.bowline.transport.BrokerAdmin#grow(String, int) New lanes} help only with later messages
 * @param text the advice in words
 */
public record BacklogAdvice(
    double arrivals,
    double served,
    Optional<Duration> drainsIn,
    Limit limit,
    OptionalInt moreWorkers,
    OptionalInt moreMembers,
    OptionalInt lanes,
    String text) {

  /** What limits the throughput. */
  public enum Limit {
    /** Nothing limits the throughput: the backlog drains in time. */
    NONE,
    /** All handler threads are busy. */
    WORKERS,
    /** Handler threads wait for messages: the lanes of a member are the limit. */
    LANES,
    /**
     * Messages wait behind earlier ones of a few keys: more workers, members or lanes do not help.
     */
    KEYS,
    /**
     * The consumer is paused, a circuit is open, a rate limit is reached, or messages wait for a
     * retry.
     */
    HELD_BACK,
    /** Nothing is acknowledged at all. */
    STANDSTILL,
    /** The rates were not measured for long enough to find the limit. */
    UNKNOWN
  }
}
