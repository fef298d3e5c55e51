// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.transport.Subscription;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides how many bytes each subscription of a transport may read ahead of its polls: an equal
 * part of an eighth of the heap, as of its start. It keeps that amount, since clients fix the size
 * of their requests when they are created. Thread-safe.
 */
public final class ReadAheadMemory {
  /** The most for one subscription: 32 MiB. */
  public static final long MOST_BYTES = 32L << 20;

  /** The least, however many subscriptions there are: 1 MiB. */
  private static final long LEAST_BYTES = 1 << 20;

  private static final int PART_OF_HEAP = 8;

  private final long bytes;
  private final Set<Subscription> open = ConcurrentHashMap.newKeySet();

  /** For the heap of this process. */
  public ReadAheadMemory() {
    this(Runtime.getRuntime().maxMemory());
  }

  ReadAheadMemory(long heap) {
    this.bytes = heap / PART_OF_HEAP;
  }

  /** The amount for a subscription that starts now. The first leaves room for a second. */
  public long forNext() {
    return Math.max(LEAST_BYTES, Math.min(MOST_BYTES, bytes / Math.max(2, open.size() + 1)));
  }

  /** Counts a subscription until it is closed, and returns it. */
  public Subscription counted(ReleasingSubscription subscription) {
    open.add(subscription);
    subscription.whenClosed(() -> open.remove(subscription));
    return subscription;
  }
}
