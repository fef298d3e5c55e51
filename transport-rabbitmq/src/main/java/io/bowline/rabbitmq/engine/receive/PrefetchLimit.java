// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import io.bowline.engine.MemoryBudget;
import io.bowline.transport.engine.ReadAheadMemory;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many messages the broker may send ahead for each lane. AMQP only counts messages, so
 * the number depends on the sizes observed in that lane: each has an equal share of the
 * subscription's memory, or one message if that is more. Messages beyond the share wait in {@link
 * SpillFiles}. Only without those is their lane stopped, which repeats messages. Thread-safe.
 */
final class PrefetchLimit {
  /** The most memory that any member has for prefetched messages. */
  static final long MOST_BYTES = ReadAheadMemory.MOST_BYTES;

  /** What a smaller message counts as, since its objects take about that much memory. */
  static final int SMALLEST = 1 << 10;

  /**
   * The first prefetch of all lanes together: a message for each handler of a consumer with default
   * settings.
   */
  private static final int FIRST = 16;

  /** The usual prefetch of all lanes together, which applies before any size is known. */
  private static final int USUAL_TOTAL = 20_000;

  private final int usual;
  private final int most;
  private final MemoryBudget.Share memory;
  private final List<Lane> lanes;
  private final SpillFiles files;
  private @Nullable LetterLimit letters;
  private volatile long mostBytes;
  private volatile long waiting;

  /**
   * @param usual the most messages of a lane whose handlers have enough work
   * @param most the most messages of a lane that needs more to find other keys
   */
  PrefetchLimit(int usual, int most, int lanes, MemoryBudget.Share memory, SpillFiles files) {
    this.files = files;
    this.usual = Math.min(usual, Math.max(1, USUAL_TOTAL / lanes));
    this.most = most;
    this.memory = memory;
    this.mostBytes = memory.bytes();
    this.lanes = IntStream.range(0, lanes).mapToObj(Lane::new).toList();
  }

  /** Follows the subscription's share of the memory. */
  void resize() {
    mostBytes = memory.bytes();
  }

  /** The bytes of the messages that wait in memory for a poll. */
  long waitingBytes() {
    return waiting;
  }

  private long share() {
    return mostBytes / lanes.size();
  }

  /** Whether the waiting messages take more than the other members leave free, or the maximum. */
  private boolean isOverfull() {
    return waiting > Math.min(2 * mostBytes, memory.most());
  }

  SpillFiles files() {
    return files;
  }

  Lane lane(int lane) {
    return lanes.get(lane);
  }

  /** Applies further limits, to queues of dead letters. Call it before any lane is consumed. */
  void widen(LetterLimit wider) {
    letters = wider;
  }

  /** How to stop the lane that is furthest above its share; null if none can be. */
  private @Nullable Runnable furthestAbove() {
    Runnable stop = null;
    long bytes = share();
    for (Lane lane : lanes) {
      if (lane.stop != null && lane.waiting > bytes) {
        stop = lane.stop;
        bytes = lane.waiting;
      }
    }
    return stop;
  }

  /** The share of one lane. It keeps the observed sizes when the lane gets another channel. */
  final class Lane {
    private volatile long largest = SMALLEST;
    private volatile long waiting;
    private @Nullable Runnable stop;
    private final int number;

    private Lane(int number) {
      this.number = number;
    }

    /** Whether this member reads all dead letters in a dry run, with temporary files. */
    boolean looks() {
      return letters != null && letters.looks();
    }

    /** How many more dead letters a dry run may request; not positive at its limit. */
    int lookingStep(boolean spills) {
      return letters == null ? 0 : Math.min(letters.step(number, spills), letters.left(number));
    }

    /**
     * How many more returned letters to request; 0 if {@link #mostCollected} applies.
     *
     * @param returns whether this member must return them, which keeps the order only of all
     */
    int collectingStep(boolean returns) {
      return letters != null && (returns || letters.collectsAll()) ? letters.step(number, true) : 0;
    }

    /**
     * Whether the lane holds dead letters, whose content is dropped instead of stopping the lane.
     */
    boolean hasLetters() {
      return letters != null;
    }

    boolean settlesLetters() {
      return letters != null && letters.settles();
    }

    /** Whether another message of this size is within the limit of all lanes together. */
    boolean fitsInAll(int bytes) {
      return PrefetchLimit.this.waiting + bytes <= mostBytes;
    }

    /** No more redeliveries can be collected, although the queue has further messages. */
    void collectedOnly(int count, String queue) {
      if (letters != null) {
        letters.warnOfOrder(count, queue);
      }
    }

    /**
     * The most unsettled messages. They include those that wait in the consumer for a retry, so
     * what other members hold lowers this only if files cannot take an excess.
     */
    int most() {
      return countFitting(files.hasRoom() ? memory.most() / lanes.size() : share());
    }

    private int countFitting(long bytes) {
      return (int) Math.max(1, Math.min(most, bytes / largest));
    }

    /** The most unsettled messages of this size that any member has, whatever its heap. */
    private int mostOf(long bytes) {
      return (int) Math.max(1, Math.min(most, MOST_BYTES / lanes.size() / bytes));
    }

    /** The largest prefetch while the handlers have enough work. */
    int usual() {
      return Math.min(usual, countFitting(share()));
    }

    /**
     * The prefetch of a lane that cannot change it.
     *
     * @param sorts whether it must collect all that another member returns, whatever the sizes
     */
    int fixed(boolean sorts) {
      if (!files.hasRoom()) {
        return usual();
      }
      // A fixed prefetch ignores how much memory the other members hold at this moment, since
      // it lasts longer.
      long fitting = sorts ? mostOf(SMALLEST) : memory.most() / lanes.size() / largest;
      return (int) Math.max(1, Math.min(usual, Math.min(most, fitting)));
    }

    /** The first prefetch of a lane that can change it. */
    int first() {
      return Math.min(usual(), Math.max(2, FIRST / lanes.size()));
    }

    /**
     * The most redeliveries to collect, since only all of them together can be sorted. A member
     * that changes its prefetch holds up to twice the limit, and may return that many.
     */
    int mostCollected() {
      if (files.hasRoom()) {
        return 2 * mostOf(SMALLEST);
      }
      return PrefetchLimit.this.waiting < MOST_BYTES / 2 ? 2 * mostOf(largest) : mostOf(largest);
    }

    /** Whether another message of this size is within the share, or the only one. */
    boolean fits(int bytes) {
      long held = waiting;
      return held == 0 || held + bytes <= share();
    }

    /** Records the size of a message. Called by one thread at a time. */
    void observed(int bytes) {
      if (letters != null) {
        letters.arrived(number, bytes);
      }
      long before = largest;
      largest = Math.max(Math.max(SMALLEST, bytes), before - before / 64);
    }

    /** Registers the action that stops this lane, which holds more than its share of the memory. */
    void stoppedBy(Runnable action) {
      synchronized (PrefetchLimit.this) {
        stop = action;
      }
    }

    /**
     * Adds a message that waits in memory for a poll.
     *
     * @return what the caller must run to stop a lane, this or another, whose messages are larger
     *     than expected; null while all waiting ones are within the limit
     */
    @Nullable Runnable arrived(int bytes) {
      synchronized (PrefetchLimit.this) {
        add(bytes);
        observed(bytes);
        return isOverfull() ? furthestAbove() : null;
      }
    }

    /** Subtracts polled messages from the bytes that wait in memory. */
    void taken(long bytes) {
      synchronized (PrefetchLimit.this) {
        add(-bytes);
      }
    }

    /** Forgets the waiting messages of a lane whose channel has ended. */
    void ended() {
      if (letters != null) {
        letters.ended(number);
      }
      synchronized (PrefetchLimit.this) {
        add(-waiting);
        stop = null;
      }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // written with the lock held
    private void add(long bytes) {
      waiting += bytes;
      PrefetchLimit.this.waiting += bytes;
    }
  }
}
