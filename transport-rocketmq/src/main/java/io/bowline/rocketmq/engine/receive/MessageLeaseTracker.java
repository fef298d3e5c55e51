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
final class MessageLeaseTracker<T> {
  private static final long NEVER = Long.MAX_VALUE;

  /** The most renewals in flight: more would use up their time limit in the proxy's queue. */
  static final int MAX_RENEWALS_IN_FLIGHT = 1_000;

  /** When a renewal that had to wait is considered again. */
  private static final long POSTPONED_RENEWAL_DELAY_NANOS = 50_000_000;

  private final long leaseNanos;
  private final long renewalIntervalNanos;
  private final IdentityHashMap<T, Lease> leases = new IdentityHashMap<>();
  private long nextRenewalNanos = NEVER;
  private long nextExpiryCheckNanos = Long.MIN_VALUE;

  private static final class Lease {
    private long startNanos;
    private boolean renewing;
    private boolean renewalFailed;
  }

  MessageLeaseTracker(Duration leaseTime) {
    this.leaseNanos = leaseTime.toNanos();
    renewalIntervalNanos = renewalInterval(leaseTime).toNanos();
  }

  /** The time from one renewal to the next. */
  static Duration renewalInterval(Duration leaseTime) {
    return leaseTime.dividedBy(3);
  }

  /** Starts a lease, or restarts it with a new handle, which replaces the old one. */
  void startLease(T message, long now) {
    Lease lease = new Lease();
    lease.startNanos = now;
    leases.put(message, lease);
    nextRenewalNanos = Math.min(nextRenewalNanos, now + renewalIntervalNanos);
  }

  /** Whether the message is certainly still invisible to others. */
  boolean isValid(T message, long now) {
    Lease lease = leases.get(message);
    return lease != null && !lease.renewalFailed && now - lease.startNanos < leaseNanos;
  }

  /** Whether a renewal is in flight, whose answer contains a new handle. */
  boolean isRenewing(T message) {
    Lease lease = leases.get(message);
    return lease != null && lease.renewing;
  }

  /** Returns the leases to renew now, oldest first, and marks them as being renewed. */
  List<T> beginDueRenewals(long now) {
    if (now < nextRenewalNanos) {
      return List.of();
    }
    List<Map.Entry<T, Lease>> due = new ArrayList<>();
    int free = MAX_RENEWALS_IN_FLIGHT;
    nextRenewalNanos = NEVER;
    for (Map.Entry<T, Lease> each : leases.entrySet()) {
      Lease lease = each.getValue();
      if (lease.renewing) {
        free--;
      } else if (!lease.renewalFailed && now - lease.startNanos < leaseNanos) {
        if (now - lease.startNanos >= renewalIntervalNanos) {
          due.add(Map.entry(each.getKey(), lease));
        } else {
          nextRenewalNanos = Math.min(nextRenewalNanos, lease.startNanos + renewalIntervalNanos);
        }
      }
    }
    due.sort(Comparator.comparingLong(each -> each.getValue().startNanos - now));
    if (due.size() > free) {
      due = due.subList(0, free);
      nextRenewalNanos = Math.min(nextRenewalNanos, now + POSTPONED_RENEWAL_DELAY_NANOS);
    }
    due.forEach(each -> each.getValue().renewing = true);
    return due.stream().map(Map.Entry::getKey).toList();
  }

  /** The time until the next renewal, in nanoseconds; 0 if one is due. */
  long nanosUntilNextRenewal(long now) {
    return nextRenewalNanos == NEVER ? NEVER : Math.max(0, nextRenewalNanos - now);
  }

  /** A renewal that was requested at this time succeeded. Ignored if the lease has ended. */
  void onRenewed(T message, long requestedAtNanos) {
    Lease lease = leases.get(message);
    if (lease != null && lease.renewing) {
      lease.renewing = false;
      lease.startNanos = requestedAtNanos;
      nextRenewalNanos = Math.min(nextRenewalNanos, requestedAtNanos + renewalIntervalNanos);
    }
  }

  /** A renewal that was due was not requested or may be repeated; it is due again in a moment. */
  void postponeRenewal(T message, long now) {
    Lease lease = leases.get(message);
    if (lease != null) {
      lease.renewing = false;
      nextRenewalNanos = Math.min(nextRenewalNanos, now + POSTPONED_RENEWAL_DELAY_NANOS);
    }
  }

  /** A renewal failed, so the lease is given up. */
  void onRenewalFailed(T message) {
    Lease lease = leases.get(message);
    if (lease != null) {
      lease.renewing = false;
      lease.renewalFailed = true;
      nextExpiryCheckNanos = Long.MIN_VALUE;
    }
  }

  /**
   * Returns leases that failed or expired, each once. An expired one may be returned up to a tenth
   * of its length late; {@link #isValid} is exact.
   */
  List<T> removeExpiredOrFailed(long now) {
    if (now < nextExpiryCheckNanos) {
      return List.of();
    }
    nextExpiryCheckNanos = now + leaseNanos / 10;
    List<T> lost = new ArrayList<>();
    leases.forEach((held, lease) -> {
      if (lease.renewalFailed || now - lease.startNanos >= leaseNanos) {
        lost.add(held);
      }
    });
    lost.forEach(leases::remove);
    return lost;
  }

  /** Ends a lease, because the message was settled. */
  void endLease(T message) {
    leases.remove(message);
  }
}
