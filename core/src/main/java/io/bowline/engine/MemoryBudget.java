// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.LongSupplier;

/**
 * The memory that the consumers, producers and relays of one connection share: a third of the heap.
 * Each member may use half of what the others leave free, up to its own maximum, and always a 256th
 * of the heap. Only what the others hold counts, so idle members and the order of their starts
 * change nothing. Thread-safe.
 */
public final class MemoryBudget {
  /** About what the objects of a held message take, besides its content. */
  public static final int MESSAGE_OVERHEAD_BYTES = 512;

  private static final int PART_OF_HEAP = 3;

  /** What stalled members hold cannot be taken back, so this keeps the healthy ones working. */
  private static final int LEAST_PART_OF_HEAP = 256;

  private final long heap;
  private final Set<Share> members = new CopyOnWriteArraySet<>();

  /** A budget in the heap of this process. */
  public MemoryBudget() {
    this(Runtime.getRuntime().maxMemory());
  }

  /** A budget in a heap of this many bytes. */
  public MemoryBudget(long heap) {
    this.heap = heap;
  }

  /** What one member may hold. */
  public final class Share implements AutoCloseable {
    private final long least;
    private final long most;
    private final boolean fixed;
    private volatile LongSupplier held = () -> 0;

    private Share(long least, long most, boolean fixed) {
      this.least = least;
      this.most = most;
      this.fixed = fixed;
    }

    /** The limit now. It asks all other members, so a caller does not ask for each message. */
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

    /** The limit when the others have taken everything. */
    public long least() {
      return least;
    }

    /** The limit while the others are idle. */
    public long most() {
      return most;
    }

    /**
     * Counts what this member holds against the others, until it is closed.
     *
     * @param heldBytes called by any thread; it must not wait, and may be slightly out of date
     */
    public void count(LongSupplier heldBytes) {
      if (!fixed) {
        held = heldBytes;
        members.add(this);
      }
    }

    @Override
    public void close() {
      members.remove(this);
    }
  }

  /** A limit that the user has set. It neither changes nor counts against the budget. */
  public Share fixed(long bytes) {
    return new Share(bytes, bytes, true);
  }

  /** A share of at most this many bytes, and of at most one of so many parts of the heap. */
  public Share share(long bytes, int partOfHeap) {
    long most = Math.min(bytes, heap / partOfHeap);
    return new Share(Math.min(most, heap / LEAST_PART_OF_HEAP), most, false);
  }
}
