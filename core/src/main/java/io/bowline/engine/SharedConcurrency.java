// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * A limit on the running calls of several consumers together. No thread waits here: a consumer that
 * gets no permit is woken when one is offered to it, and consumers take turns. Thread-safe.
 *
 * <p>A consumer may not use its offer, for example because it was paused meanwhile. So an offer
 * expires after {@link #OFFERED_FOR}, and consumers that wait must ask again at that interval.
 */
public final class SharedConcurrency {
  /** How long a permit is kept for the consumer whose turn it is. */
  public static final Duration OFFERED_FOR = Duration.ofMillis(100);

  private final LongSupplier nanos;
  private final Set<Share> waiting = new LinkedHashSet<>();

  /** The permits that are reserved for woken consumers, the oldest offer first. */
  private final Deque<Offer> offers = new ArrayDeque<>();

  /** Permits that are neither held nor offered. */
  private int free;

  private record Offer(Share to, long until) {}

  public SharedConcurrency(int calls, LongSupplier nanos) {
    this.free = calls;
    this.nanos = nanos;
  }

  /**
   * Adds a consumer.
   *
   * @param wake called under a lock, so it must only schedule the consumer's next request
   */
  public Share join(Runnable wake) {
    return new Share(wake);
  }

  private void passOn(long now) {
    Iterator<Share> first = waiting.iterator();
    if (!first.hasNext()) {
      free++;
      return;
    }
    Share next = first.next();
    first.remove();
    offers.add(new Offer(next, now + OFFERED_FOR.toNanos()));
    next.offered++;
    next.wake.run();
  }

  private void expireOffers(long now) {
    while (!offers.isEmpty() && now - offers.element().until >= 0) {
      offers.remove().to.offered--;
      passOn(now);
    }
  }

  /** One consumer's access to the shared permits. */
  public final class Share {
    private final Runnable wake;
    private int offered;
    private int held;

    private Share(Runnable wake) {
      this.wake = wake;
    }

    /** How many calls this consumer could start now. */
    public int available() {
      synchronized (SharedConcurrency.this) {
        expireOffers(nanos.getAsLong());
        return offered + free;
      }
    }

    /** Takes a permit; if there is none, returns false and {@linkplain #await awaits} one. */
    public boolean take() {
      synchronized (SharedConcurrency.this) {
        if (offered == 0 && available() == 0) {
          waiting.add(this);
          return false;
        }
        if (offered > 0) {
          takeOffer();
        } else {
          free--;
        }
        held++;
        return true;
      }
    }

    private void takeOffer() {
      offers.remove(offers.stream().filter(offer -> offer.to == this).findFirst().orElseThrow());
      offered--;
    }

    /**
     * Asks that the consumer be woken when a further permit is available.
     *
     * @param counted how many of the {@link #available} permits the consumer is about to take
     */
    public void await(int counted) {
      synchronized (SharedConcurrency.this) {
        if (offered + free > counted) {
          wake.run();
        } else {
          waiting.add(this);
        }
      }
    }

    /** Returns a permit. */
    public void release() {
      synchronized (SharedConcurrency.this) {
        if (held > 0) {
          held--;
          passOn(nanos.getAsLong());
        }
      }
    }

    /** The consumer has stopped: returns the permits of the calls that it has abandoned. */
    public void leave() {
      synchronized (SharedConcurrency.this) {
        waiting.remove(this);
        while (held > 0) {
          release();
        }
      }
    }
  }
}
