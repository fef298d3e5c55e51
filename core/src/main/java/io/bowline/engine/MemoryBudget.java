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
 * <p>What stalled members hold cannot be taken back, so each member also has a floor. It is an
 * equal part of a quarter of the heap, or of an eighth among caches, and at least a 256th.
 * Thread-safe.
 */
public final class MemoryBudget {
  /** About what the objects of a held message take, besides its content. */
  public static final int MESSAGE_OVERHEAD_BYTES = 512;

  private static final Logger log = LoggerFactory.getLogger(MemoryBudget.class);

  private static final int PART_OF_HEAP = 3;

  private static final int FLOORS_PART_OF_HEAP = 4;
  private static final int CACHE_FLOORS_PART_OF_HEAP = 8;
  private static final int LEAST_PART_OF_HEAP = 256;

  /** Floors that leave the application less than this part of the heap cause a warning. */
  private static final int APPLICATION_PART_OF_HEAP = 4;

  private final long heap;
  private final Set<Share> members = new CopyOnWriteArraySet<>();
  private boolean warned;

  private enum Kind {
    FIXED,
    MESSAGES,
    CACHE
  }

  /** A budget in the heap of this process. */
  public MemoryBudget() {
    this(Runtime.getRuntime().maxMemory());
  }

  /** A budget in a heap of this many bytes. */
  public MemoryBudget(long heap) {
    this.heap = heap;
  }

  /** The memory that one consumer, producer or relay may hold. */
  public final class Share implements AutoCloseable {
    private volatile long least;
    private final long most;
    private final Kind kind;
    private long overhead;
    private volatile LongSupplier held = () -> 0;

    private Share(long most, Kind kind) {
      this.least = kind == Kind.FIXED ? most : Math.min(most, heap / LEAST_PART_OF_HEAP);
      this.most = most;
      this.kind = kind;
    }

    /**
     * The current limit of this share. Computing it reads all other shares, so do not call it for
     * each message.
     */
    public long bytes() {
      if (least == most) {
        return most;
      }
      long free = heap / PART_OF_HEAP;
      for (Share other : members) {
        free -= other == this ? 0 : other.held.getAsLong();
      }
      return Math.max(least, Math.min(most, free / 2));
    }

    /** The limit of this share when the other members have used up the budget. */
    public long least() {
      return least;
    }

    /** The limit of this share while the other members are idle. */
    public long most() {
      return most;
    }

    /**
     * Counts what this member holds against the others, until it is closed.
     *
     * @param heldBytes called by any thread; it must not wait, and may be slightly out of date
     */
    public void count(LongSupplier heldBytes) {
      count(heldBytes, 0);
    }

    /** Counts a member that needs so many bytes beyond its floor while it is busy. */
    public void count(LongSupplier heldBytes, long overheadBytes) {
      if (kind != Kind.FIXED) {
        held = heldBytes;
        overhead = overheadBytes;
        members.add(this);
        divideFloors();
        warnIfHeapIsTooSmall();
      }
    }

    @Override
    public void close() {
      members.remove(this);
      divideFloors();
    }
  }

  /** A limit that the user has set. It neither changes nor counts against the budget. */
  public Share fixed(long bytes) {
    return new Share(bytes, Kind.FIXED);
  }

  /** A share of at most this many bytes, and of at most the heap divided by {@code partOfHeap}. */
  public Share share(long bytes, int partOfHeap) {
    return new Share(Math.min(bytes, heap / partOfHeap), Kind.MESSAGES);
  }

  /** A {@link #share} with the lower floor, for what a member can work without. */
  public Share cacheShare(long bytes, int partOfHeap) {
    return new Share(Math.min(bytes, heap / partOfHeap), Kind.CACHE);
  }

  private synchronized void divideFloors() {
    divideFloors(Kind.MESSAGES, heap / FLOORS_PART_OF_HEAP);
    divideFloors(Kind.CACHE, heap / CACHE_FLOORS_PART_OF_HEAP);
  }

  /** Members with a small maximum leave the rest of their equal parts to the others. */
  private void divideFloors(Kind kind, long bytes) {
    List<Share> smallestFirst =
        members.stream()
            .filter(member -> member.kind == kind)
            .sorted(Comparator.comparingLong(Share::most))
            .toList();
    long left = bytes;
    int sharers = smallestFirst.size();
    for (Share member : smallestFirst) {
      member.least = Math.min(member.most, Math.max(heap / LEAST_PART_OF_HEAP, left / sharers--));
      left -= member.least;
    }
  }

  private synchronized void warnIfHeapIsTooSmall() {
    long needed = members.stream().mapToLong(member -> member.least + member.overhead).sum();
    if (needed > heap - heap / APPLICATION_PART_OF_HEAP && !warned) {
      warned = true;
      log.warn(
          "The consumers, producers and relays opened so far can need {} MiB if all are busy at"
              + " once, of a heap of {} MiB, so a backlog can end in an OutOfMemoryError. Run"
              + " fewer consumers in this process, or give them a lower maxInMemory, and on Kafka a"
              + " lower fetch.max.bytes. Logged once",
          needed >> 20,
          heap >> 20);
    }
  }
}
