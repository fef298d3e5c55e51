// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The memory that the consumers, producers and relays of one connection share: a third of the heap.
 * Each member may use half of what the others leave free, up to its own maximum. Only what the
 * others hold counts, so idle members and the order of their starts do not lower that.
 *
 * <p>What stalled members hold cannot be taken back, so each member also has a guaranteed minimum.
 * It comes on top of the third: a 256th of the heap, or for those that hold messages an equal part
 * of an eighth if that is more. Thread-safe.
 */
public final class MemoryBudget {
  /** About what the objects of a held message take, besides its content. */
  public static final int MESSAGE_OVERHEAD_BYTES = 512;

  private static final Logger log = LoggerFactory.getLogger(MemoryBudget.class);

  private static final int BUDGET_HEAP_DIVISOR = 3;

  private static final int GUARANTEES_HEAP_DIVISOR = 8;
  private static final int MIN_GUARANTEE_HEAP_DIVISOR = 256;

  /** A warning is logged if the application may be left less than a quarter of the heap. */
  private static final int APPLICATION_HEAP_DIVISOR = 4;

  private final long heapBytes;
  private final Set<MemoryQuota> trackedQuotas = new CopyOnWriteArraySet<>();
  private boolean warnedOfSmallHeap;

  private enum QuotaKind {
    FIXED,
    MESSAGES,
    CACHE
  }

  /** A budget in the heap of this process. */
  public MemoryBudget() {
    this(Runtime.getRuntime().maxMemory());
  }

  /** A budget in a heap of this many bytes. */
  public MemoryBudget(long heapBytes) {
    this.heapBytes = heapBytes;
  }

  /** The memory that one consumer, producer or relay may hold. */
  public final class MemoryQuota implements AutoCloseable {
    private volatile long guaranteedBytes;
    private final long maxBytes;
    private final QuotaKind kind;
    private long busyOverheadBytes;
    private volatile LongSupplier usedBytes = () -> 0;

    private MemoryQuota(long maxBytes, QuotaKind kind) {
      this.guaranteedBytes =
          kind == QuotaKind.FIXED
              ? maxBytes
              : Math.min(maxBytes, heapBytes / MIN_GUARANTEE_HEAP_DIVISOR);
      this.maxBytes = maxBytes;
      this.kind = kind;
    }

    /**
     * The current memory limit of this quota. Computing it reads all other quotas, so do not call
     * it for each message.
     */
    public long currentLimitBytes() {
      if (guaranteedBytes == maxBytes) {
        return maxBytes;
      }
      long free = heapBytes / BUDGET_HEAP_DIVISOR;
      for (MemoryQuota other : trackedQuotas) {
        free -= other == this ? 0 : other.usedBytes.getAsLong();
      }
      return Math.max(guaranteedBytes, Math.min(maxBytes, free / 2));
    }

    /**
     * The memory limit of this consumer, producer or relay when the others have used up the budget.
     */
    public long guaranteedBytes() {
      return guaranteedBytes;
    }

    /** The memory limit of this consumer, producer or relay while the others are idle. */
    public long maxBytes() {
      return maxBytes;
    }

    /**
     * Counts the memory that this quota's owner holds against the shared budget, until the quota is
     * closed.
     *
     * @param bufferedBytes called by any thread; it must not wait, and may be slightly out of date
     */
    public void trackUsage(LongSupplier bufferedBytes) {
      trackUsage(bufferedBytes, 0);
    }

    /**
     * Counts this quota's memory against the budget. While busy, its owner needs {@code
     * overheadBytes} beyond its guaranteed minimum.
     */
    public void trackUsage(LongSupplier bufferedBytes, long overheadBytes) {
      if (kind != QuotaKind.FIXED) {
        usedBytes = bufferedBytes;
        busyOverheadBytes = overheadBytes;
        trackedQuotas.add(this);
        distributeGuaranteedBytes();
        warnIfHeapIsTooSmall();
      }
    }

    @Override
    public void close() {
      trackedQuotas.remove(this);
      distributeGuaranteedBytes();
    }
  }

  /** A limit that the user has set. It neither changes nor counts against the budget. */
  public MemoryQuota fixedQuota(long bytes) {
    return new MemoryQuota(bytes, QuotaKind.FIXED);
  }

  /**
   * Creates a memory limit for messages of at most {@code maxBytes}, and at most the heap divided
   * by {@code heapDivisor}.
   */
  public MemoryQuota newMessageQuota(long maxBytes, int heapDivisor) {
    return new MemoryQuota(Math.min(maxBytes, heapBytes / heapDivisor), QuotaKind.MESSAGES);
  }

  /**
   * Like {@link #newMessageQuota}, but with a lower guaranteed minimum, since its owner can work
   * without a cache.
   */
  public MemoryQuota newCacheQuota(long maxBytes, int heapDivisor) {
    return new MemoryQuota(Math.min(maxBytes, heapBytes / heapDivisor), QuotaKind.CACHE);
  }

  /** Gives equal parts to the quotas for messages. What exceeds a maximum goes to the others. */
  private synchronized void distributeGuaranteedBytes() {
    List<MemoryQuota> smallestFirst =
        trackedQuotas.stream()
            .filter(member -> member.kind == QuotaKind.MESSAGES)
            .sorted(Comparator.comparingLong(MemoryQuota::maxBytes))
            .toList();
    long left = heapBytes / GUARANTEES_HEAP_DIVISOR;
    int sharers = smallestFirst.size();
    for (MemoryQuota member : smallestFirst) {
      member.guaranteedBytes =
          Math.min(
              member.maxBytes, Math.max(heapBytes / MIN_GUARANTEE_HEAP_DIVISOR, left / sharers--));
      left -= member.guaranteedBytes;
    }
  }

  private synchronized void warnIfHeapIsTooSmall() {
    long needed =
        heapBytes / BUDGET_HEAP_DIVISOR
            + trackedQuotas.stream()
                .mapToLong(member -> member.guaranteedBytes + member.busyOverheadBytes)
                .sum();
    if (needed > heapBytes - heapBytes / APPLICATION_HEAP_DIVISOR && !warnedOfSmallHeap) {
      warnedOfSmallHeap = true;
      log.warn(
          "The consumers, producers and relays opened so far can need {} MiB if all are busy at"
              + " once, of a heap of {} MiB, so a backlog can end in an OutOfMemoryError. Run"
              + " fewer consumers in this process, or give them a lower maxInMemory, and on Kafka a"
              + " lower fetch.max.bytes. Logged once",
          needed >> 20,
          heapBytes >> 20);
    }
  }
}
