// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.framework;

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
 * expires after {@link #PERMIT_OFFER_TIMEOUT}, and consumers that wait must ask again at that
 * interval.
 */
public final class SharedConcurrency {
  /**
   * How long a free permit to call a handler stays reserved for the waiting consumer that was woken
   * to take it.
   */
  public static final Duration PERMIT_OFFER_TIMEOUT = Duration.ofMillis(100);

  private final LongSupplier nanoClock;
  private final Set<ConsumerPermits> waitingConsumers = new LinkedHashSet<>();

  /** The permits that are reserved for woken consumers, the oldest offer first. */
  private final Deque<PermitOffer> permitOffers = new ArrayDeque<>();

  /** Permits that are neither held nor offered; negative while calls exceed a lowered limit. */
  private int freePermits;

  private int limit;

  private record PermitOffer(ConsumerPermits recipient, long deadlineNanos) {}

  public SharedConcurrency(int maxConcurrentCalls, LongSupplier nanoClock) {
    this.freePermits = maxConcurrentCalls;
    this.limit = maxConcurrentCalls;
    this.nanoClock = nanoClock;
  }

  /**
   * Adds a consumer.
   *
   * @param wake called under a lock, so it must only schedule the consumer's next request
   */
  public ConsumerPermits addConsumer(Runnable wake) {
    return new ConsumerPermits(wake);
  }

  public synchronized int limit() {
    return limit;
  }

  /** Changes the limit. Calls that run keep their permits. */
  public synchronized void setLimit(int maxConcurrentCalls) {
    freePermits += maxConcurrentCalls - limit;
    limit = maxConcurrentCalls;
    while (freePermits < 0 && !permitOffers.isEmpty()) {
      permitOffers.removeLast().recipient.offeredPermits--;
      freePermits++;
    }
    while (freePermits > 0 && !waitingConsumers.isEmpty()) {
      freePermits--;
      offerPermitToNextWaiter(nanoClock.getAsLong());
    }
  }

  private void offerPermitToNextWaiter(long nowNanos) {
    Iterator<ConsumerPermits> first = waitingConsumers.iterator();
    if (freePermits < 0 || !first.hasNext()) {
      freePermits++;
      return;
    }
    ConsumerPermits next = first.next();
    first.remove();
    permitOffers.add(new PermitOffer(next, nowNanos + PERMIT_OFFER_TIMEOUT.toNanos()));
    next.offeredPermits++;
    next.wakeConsumer.run();
  }

  private void expireOffers(long nowNanos) {
    while (!permitOffers.isEmpty() && nowNanos - permitOffers.element().deadlineNanos >= 0) {
      permitOffers.remove().recipient.offeredPermits--;
      offerPermitToNextWaiter(nowNanos);
    }
  }

  /** One consumer's access to the shared permits. */
  public final class ConsumerPermits {
    private final Runnable wakeConsumer;
    private int offeredPermits;
    private int takenPermits;

    private ConsumerPermits(Runnable wakeConsumer) {
      this.wakeConsumer = wakeConsumer;
    }

    /** How many calls this consumer could start now. */
    public int availablePermits() {
      synchronized (SharedConcurrency.this) {
        expireOffers(nanoClock.getAsLong());
        return offeredPermits + Math.max(0, freePermits);
      }
    }

    /**
     * Takes a permit; if there is none, returns false and {@linkplain #wakeWhenPermitAvailable
     * awaits} one.
     */
    public boolean tryAcquire() {
      synchronized (SharedConcurrency.this) {
        if (offeredPermits == 0 && availablePermits() == 0) {
          waitingConsumers.add(this);
          return false;
        }
        if (offeredPermits > 0) {
          takeOfferedPermit();
        } else {
          freePermits--;
        }
        takenPermits++;
        return true;
      }
    }

    private void takeOfferedPermit() {
      permitOffers.remove(
          permitOffers.stream().filter(offer -> offer.recipient == this).findFirst().orElseThrow());
      offeredPermits--;
    }

    /**
     * Asks that the consumer be woken when a further permit is available.
     *
     * @param permitsAboutToBeTaken how many of the {@link #availablePermits} permits the consumer
     *     is about to take
     */
    public void wakeWhenPermitAvailable(int permitsAboutToBeTaken) {
      synchronized (SharedConcurrency.this) {
        if (offeredPermits + freePermits > permitsAboutToBeTaken) {
          wakeConsumer.run();
        } else {
          waitingConsumers.add(this);
        }
      }
    }

    /** Returns a permit. */
    public void release() {
      synchronized (SharedConcurrency.this) {
        if (takenPermits > 0) {
          takenPermits--;
          offerPermitToNextWaiter(nanoClock.getAsLong());
        }
      }
    }

    /** The consumer has stopped: returns the permits of the calls that it has abandoned. */
    public void releaseAllAndLeave() {
      synchronized (SharedConcurrency.this) {
        waitingConsumers.remove(this);
        while (takenPermits > 0) {
          release();
        }
      }
    }
  }
}
