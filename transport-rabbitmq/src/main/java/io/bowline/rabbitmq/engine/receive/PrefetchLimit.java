// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import io.bowline.engine.MemoryBudget;
import io.bowline.transport.engine.ReadAheadMemoryBudget;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many messages the broker may send ahead for each lane. AMQP only counts messages, so
 * the number depends on the sizes observed in that lane: each has an equal share of the
 * subscription's memory, or one message if that is more. Messages beyond the share wait in {@link
 * PrefetchSpillFiles}. Only without those is their lane stopped, which repeats messages.
 * Thread-safe.
 */
final class PrefetchLimit {
  /** The most memory that any member has for prefetched messages. */
  static final long MAX_BYTES = ReadAheadMemoryBudget.MAX_BYTES_PER_SUBSCRIPTION;

  /**
   * A message counts as at least this many bytes, since its objects take about that much memory.
   */
  static final int MIN_COUNTED_MESSAGE_BYTES = 1 << 10;

  /**
   * The first prefetch of all lanes together: a message for each handler of a consumer with default
   * settings.
   */
  private static final int INITIAL_TOTAL_PREFETCH = 16;

  /** The usual prefetch of all lanes together, which applies before any size is known. */
  private static final int USUAL_TOTAL_PREFETCH = 20_000;

  private final int usualPrefetch;
  private final int maxPrefetch;
  private final MemoryBudget.MemoryQuota memory;
  private final List<LanePrefetchLimit> lanes;
  private final PrefetchSpillFiles files;
  private @Nullable DeadLetterPrefetchLimit letterLimit;
  private volatile long memoryLimitBytes;
  private volatile long totalWaitingBytes;

  /**
   * @param usualPrefetch the most messages of a lane whose handlers have enough work
   * @param maxPrefetch the most messages of a lane that needs more to find other keys
   */
  PrefetchLimit(
      int usualPrefetch,
      int maxPrefetch,
      int lanes,
      MemoryBudget.MemoryQuota memory,
      PrefetchSpillFiles files) {
    this.files = files;
    this.usualPrefetch = Math.min(usualPrefetch, Math.max(1, USUAL_TOTAL_PREFETCH / lanes));
    this.maxPrefetch = maxPrefetch;
    this.memory = memory;
    this.memoryLimitBytes = memory.currentLimitBytes();
    this.lanes = IntStream.range(0, lanes).mapToObj(LanePrefetchLimit::new).toList();
  }

  /** Reads the subscription's current memory limit again from the shared memory budget. */
  void refreshMemoryLimit() {
    memoryLimitBytes = memory.currentLimitBytes();
  }

  /** The bytes of the messages that wait in memory for a poll. */
  long waitingBytes() {
    return totalWaitingBytes;
  }

  private long bytesPerLane() {
    return memoryLimitBytes / lanes.size();
  }

  /**
   * Whether the prefetched messages in memory exceed twice the subscription's current memory limit,
   * or its absolute maximum.
   */
  private boolean exceedsHardMemoryLimit() {
    return totalWaitingBytes > Math.min(2 * memoryLimitBytes, memory.maxBytes());
  }

  PrefetchSpillFiles spillFiles() {
    return files;
  }

  LanePrefetchLimit lane(int lane) {
    return lanes.get(lane);
  }

  /** Applies further limits, to queues of dead letters. Call it before any lane is consumed. */
  void useDeadLetterLimit(DeadLetterPrefetchLimit deadLetterLimit) {
    letterLimit = deadLetterLimit;
  }

  /**
   * Returns the action that stops the lane which is furthest above its share of memory; null if no
   * such lane can be stopped.
   */
  private @Nullable Runnable stopActionOfFullestLane() {
    Runnable stop = null;
    long bytes = bytesPerLane();
    for (LanePrefetchLimit lane : lanes) {
      if (lane.stopAction != null && lane.waitingBytes > bytes) {
        stop = lane.stopAction;
        bytes = lane.waitingBytes;
      }
    }
    return stop;
  }

  /**
   * One lane's share of the prefetch memory. The observed message sizes are kept when the lane gets
   * another channel.
   */
  final class LanePrefetchLimit {
    private volatile long largestRecentMessageBytes = MIN_COUNTED_MESSAGE_BYTES;
    private volatile long waitingBytes;
    private @Nullable Runnable stopAction;
    private final int laneNumber;

    private LanePrefetchLimit(int laneNumber) {
      this.laneNumber = laneNumber;
    }

    /** Whether this member reads all dead letters in a dry run, with temporary files. */
    boolean isDryRunWithSpillFiles() {
      return letterLimit != null && letterLimit.isDryRunWithSpillFiles();
    }

    /** How many more dead letters a dry run may request; not positive at its limit. */
    int dryRunLettersToRequest(boolean spillsToDisk) {
      return letterLimit == null
          ? 0
          : Math.min(
              letterLimit.nextPrefetchStep(laneNumber, spillsToDisk),
              letterLimit.remainingLettersForDryRun(laneNumber));
    }

    /**
     * How many more requeued dead letters to fetch for sorting; 0 if {@link
     * #maxCollectedRedeliveries} applies instead.
     *
     * @param mustRequeueAll whether this member must requeue the letters, which keeps their order
     *     only if it has fetched all of them
     */
    int requeuedLettersToRequest(boolean mustRequeueAll) {
      return letterLimit != null && (mustRequeueAll || letterLimit.collectsAllRedeliveries())
          ? letterLimit.nextPrefetchStep(laneNumber, true)
          : 0;
    }

    /**
     * Whether the lane holds dead letters, whose content is dropped instead of stopping the lane.
     */
    boolean hasDeadLetters() {
      return letterLimit != null;
    }

    boolean settlesLetters() {
      return letterLimit != null && letterLimit.settlesLetters();
    }

    /** Whether another message of this size is within the limit of all lanes together. */
    boolean fitsTotalLimit(int bytes) {
      return PrefetchLimit.this.totalWaitingBytes + bytes <= memoryLimitBytes;
    }

    /** No more redeliveries can be collected, although the queue has further messages. */
    void onRedeliveryCollectionIncomplete(int count, String queue) {
      if (letterLimit != null) {
        letterLimit.warnOfPossibleReordering(count, queue);
      }
    }

    /**
     * The most unsettled messages of this lane, including those that wait for a retry. The memory
     * that other subscriptions use lowers this limit only if temporary files cannot take the
     * excess.
     */
    int maxUnsettled() {
      return messagesFittingIn(files.hasRoom() ? memory.maxBytes() / lanes.size() : bytesPerLane());
    }

    private int messagesFittingIn(long bytes) {
      return (int) Math.max(1, Math.min(maxPrefetch, bytes / largestRecentMessageBytes));
    }

    /**
     * The most unsettled messages of the given size that a lane can have on any member, however
     * large that member's heap is.
     */
    private int maxUnsettledOfSize(long messageBytes) {
      return (int) Math.max(1, Math.min(maxPrefetch, MAX_BYTES / lanes.size() / messageBytes));
    }

    /** The largest prefetch while the handlers have enough work. */
    int usualPrefetch() {
      return Math.min(usualPrefetch, messagesFittingIn(bytesPerLane()));
    }

    /**
     * The prefetch of a lane that cannot change it.
     *
     * @param sortsRedeliveries whether it must collect all that another member returns, whatever
     *     the sizes
     */
    int fixedPrefetch(boolean sortsRedeliveries) {
      if (!files.hasRoom()) {
        return usualPrefetch();
      }
      // A fixed prefetch ignores how much memory other subscriptions use at this moment, since
      // it stays in force much longer.
      long fitting =
          sortsRedeliveries
              ? maxUnsettledOfSize(MIN_COUNTED_MESSAGE_BYTES)
              : memory.maxBytes() / lanes.size() / largestRecentMessageBytes;
      return (int) Math.max(1, Math.min(usualPrefetch, Math.min(maxPrefetch, fitting)));
    }

    /** The first prefetch of a lane that can change it. */
    int initialPrefetch() {
      return Math.min(usualPrefetch(), Math.max(2, INITIAL_TOTAL_PREFETCH / lanes.size()));
    }

    /**
     * The most redeliveries to collect, since only all of them together can be sorted. A member
     * that changes its prefetch holds up to twice the limit, and may return that many.
     */
    int maxCollectedRedeliveries() {
      if (files.hasRoom()) {
        return 2 * maxUnsettledOfSize(MIN_COUNTED_MESSAGE_BYTES);
      }
      return PrefetchLimit.this.totalWaitingBytes < MAX_BYTES / 2
          ? 2 * maxUnsettledOfSize(largestRecentMessageBytes)
          : maxUnsettledOfSize(largestRecentMessageBytes);
    }

    /**
     * Whether another message of this size fits into the lane's share of memory. It always does if
     * no other message waits.
     */
    boolean fitsLaneMemoryLimit(int bytes) {
      long held = waitingBytes;
      return held == 0 || held + bytes <= bytesPerLane();
    }

    /** Records the size of a message. Called by one thread at a time. */
    void recordSize(int bytes) {
      if (letterLimit != null) {
        letterLimit.onArrived(laneNumber, bytes);
      }
      long before = largestRecentMessageBytes;
      largestRecentMessageBytes =
          Math.max(Math.max(MIN_COUNTED_MESSAGE_BYTES, bytes), before - before / 64);
    }

    /** Registers the action that stops this lane, which holds more than its share of the memory. */
    void setStopAction(Runnable action) {
      synchronized (PrefetchLimit.this) {
        stopAction = action;
      }
    }

    /**
     * Adds a message that waits in memory for a poll.
     *
     * @return what the caller must run to stop a lane, this or another, whose messages are larger
     *     than expected; null while all waiting ones are within the limit
     */
    @Nullable Runnable onArrived(int bytes) {
      synchronized (PrefetchLimit.this) {
        addWaitingBytes(bytes);
        recordSize(bytes);
        return exceedsHardMemoryLimit() ? stopActionOfFullestLane() : null;
      }
    }

    /** Subtracts polled messages from the bytes that wait in memory. */
    void onPolled(long bytes) {
      synchronized (PrefetchLimit.this) {
        addWaitingBytes(-bytes);
      }
    }

    /** Forgets the waiting messages of a lane whose channel has ended. */
    void onChannelEnded() {
      if (letterLimit != null) {
        letterLimit.onChannelEnded(laneNumber);
      }
      synchronized (PrefetchLimit.this) {
        addWaitingBytes(-waitingBytes);
        stopAction = null;
      }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // written with the lock held
    private void addWaitingBytes(long bytes) {
      waitingBytes += bytes;
      PrefetchLimit.this.totalWaitingBytes += bytes;
    }
  }
}
