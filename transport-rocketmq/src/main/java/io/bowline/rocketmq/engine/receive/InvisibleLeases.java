// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.receive;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks which received messages are still invisible to other members, and when each has to be
 * renewed. Pure: the caller passes the time in nanoseconds. For one thread.
 *
 * <p>A lease is renewed after a third of its time, with one renewal in flight. After a failed
 * renewal it is given up, because the lost answer may have had a new handle, and an old handle
 * settles nothing.
 *
 * @param <T> the held objects, compared by identity
 */
final class InvisibleLeases<T> {
  private static final long NEVER = Long.MAX_VALUE;

  /** The most renewals in flight: more would use up their time limit in the proxy's queue. */
  static final int MOST_RENEWING = 1_000;

  /** When a renewal that had to wait is considered again. */
  private static final long AGAIN_NANOS = 50_000_000;

  private final long span;
  private final long renewAfter;
  private final IdentityHashMap<T, Lease> leases = new IdentityHashMap<>();
  private long nextDue = NEVER;
  private long nextLook = Long.MIN_VALUE;

  private static final class Lease {
    private long since;
    private boolean renewing;
    private boolean failed;
  }

  InvisibleLeases(Duration span) {
    this.span = span.toNanos();
    renewAfter = renewAfter(span).toNanos();
  }

  /** The time from one renewal to the next. */
  static Duration renewAfter(Duration span) {
    return span.dividedBy(3);
  }

  /** Starts a lease, or restarts it with a new handle, which replaces the old one. */
  void granted(T held, long now) {
    Lease lease = new Lease();
    lease.since = now;
    leases.put(held, lease);
    nextDue = Math.min(nextDue, now + renewAfter);
  }

  /** Whether the message is certainly still invisible to others. */
  boolean valid(T held, long now) {
    Lease lease = leases.get(held);
    return lease != null && !lease.failed && now - lease.since < span;
  }

  /** Whether a renewal is in flight, whose answer contains a new handle. */
  boolean renewing(T held) {
    Lease lease = leases.get(held);
    return lease != null && lease.renewing;
  }

  /** Returns the leases to renew now, oldest first, and marks them as being renewed. */
  List<T> due(long now) {
    if (now < nextDue) {
      return List.of();
    }
    List<Map.Entry<T, Lease>> due = new ArrayList<>();
    int free = MOST_RENEWING;
    nextDue = NEVER;
    for (Map.Entry<T, Lease> each : leases.entrySet()) {
      Lease lease = each.getValue();
      if (lease.renewing) {
        free--;
      } else if (!lease.failed && now - lease.since < span) {
        if (now - lease.since >= renewAfter) {
          due.add(Map.entry(each.getKey(), lease));
        } else {
          nextDue = Math.min(nextDue, lease.since + renewAfter);
        }
      }
    }
    due.sort(Comparator.comparingLong(each -> each.getValue().since - now));
    if (due.size() > free) {
      due = due.subList(0, free);
      nextDue = Math.min(nextDue, now + AGAIN_NANOS);
    }
    due.forEach(each -> each.getValue().renewing = true);
    return due.stream().map(Map.Entry::getKey).toList();
  }

  /** The time until the next renewal, in nanoseconds; 0 if one is due. */
  long untilDue(long now) {
    return nextDue == NEVER ? NEVER : Math.max(0, nextDue - now);
  }

  /** A renewal that was requested at this time succeeded. Ignored if the lease has ended. */
  void renewed(T held, long asked) {
    Lease lease = leases.get(held);
    if (lease != null && lease.renewing) {
      lease.renewing = false;
      lease.since = asked;
      nextDue = Math.min(nextDue, asked + renewAfter);
    }
  }

  /** A renewal that was due was not requested or may be repeated; it is due again in a moment. */
  void postponed(T held, long now) {
    Lease lease = leases.get(held);
    if (lease != null) {
      lease.renewing = false;
      nextDue = Math.min(nextDue, now + AGAIN_NANOS);
    }
  }

  /** A renewal failed, so the lease is given up. */
  void failed(T held) {
    Lease lease = leases.get(held);
    if (lease != null) {
      lease.renewing = false;
      lease.failed = true;
      nextLook = Long.MIN_VALUE;
    }
  }

  /**
   * Returns leases that failed or expired, each once. An expired one may be returned up to a tenth
   * of its length late; {@link #valid} is exact.
   */
  List<T> lost(long now) {
    if (now < nextLook) {
      return List.of();
    }
    nextLook = now + span / 10;
    List<T> lost = new ArrayList<>();
    leases.forEach(
        (held, lease) -> {
          if (lease.failed || now - lease.since >= span) {
            lost.add(held);
          }
        });
    lost.forEach(leases::remove);
    return lost;
  }

  /** Ends a lease, because the message was settled. */
  void ended(T held) {
    leases.remove(held);
  }
}
