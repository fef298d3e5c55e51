// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Divides a quarter of the heap among the consumers, producers and relays of one connection that
 * have no limit of their own. Each gets what it wants, or an equal part of what the more modest
 * ones leave. A share depends only on which members are open, and not on what they hold. So no
 * member waits for another, and a busy one cannot take the room of a quiet one. Thread-safe.
 */
public final class MemoryBudget {
  private static final int PART_OF_HEAP = 4;

  /** The least that a member gets, however many there are: 256 KiB. */
  private static final long SMALLEST_SHARE = 256 << 10;

  private final long heap;
  private final List<Share> members = new ArrayList<>();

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
    private final long wanted;
    private volatile long bytes;

    private Share(long wanted) {
      this.wanted = wanted;
      this.bytes = wanted;
    }

    /** The current limit, which changes when members open and close. */
    public long bytes() {
      return bytes;
    }

    /** Leaves the share to the other members. */
    @Override
    public void close() {
      leave(this);
    }
  }

  /** A limit that the user has set. It neither changes nor counts against the budget. */
  public Share fixed(long bytes) {
    return new Share(bytes);
  }

  /** Adds a member that wants this many bytes, but at most one of so many parts of the heap. */
  public synchronized Share join(long bytes, int partOfHeap) {
    Share share = new Share(Math.min(bytes, heap / partOfHeap));
    members.add(share);
    members.sort(Comparator.comparingLong(member -> member.wanted));
    divide();
    return share;
  }

  private synchronized void leave(Share share) {
    if (members.remove(share)) {
      divide();
    }
  }

  private void divide() {
    long left = heap / PART_OF_HEAP;
    int others = members.size();
    for (Share member : members) {
      long bytes = Math.min(member.wanted, left / others--);
      member.bytes = Math.max(SMALLEST_SHARE, bytes);
      left -= bytes;
    }
  }
}
