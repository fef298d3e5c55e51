// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import java.time.Duration;

/**
 * The memory limits for records that a subscription has fetched but not yet delivered. Kafka's
 * client fixes its fetch size when it is created, so that size fits the subscription's guaranteed
 * memory. The other limits grow with the memory that is available now. Confined to the polling
 * thread.
 */
public final class ReadAheadLimits {
  /**
   * The size of one fetch on a large heap, of which the other read-ahead limits are multiples. The
   * client's own {@code fetch.max.bytes} is 50 MiB for each broker.
   */
  public static final int FETCH_BYTES = 4 << 20;

  /** The default of {@code fetch.max.wait.ms}: a lane that is resumed may wait so long. */
  public static final Duration FETCH_WAIT = Duration.ofMillis(350);

  private static final int MIN_PARTITION_BYTES = 128 << 10;

  /** The client's default of {@code max.partition.fetch.bytes}. */
  private static final int MAX_PARTITION_BYTES = 1 << 20;

  /**
   * A subscription's read-ahead memory is divided into this many equal units, and each memory limit
   * is a multiple of one unit.
   */
  private static final int TOTAL_BUDGET_UNITS = 8;

  private final int laneCount;
  private final long fetchBytes;
  private final boolean hasInterceptors;
  private final boolean canShrinkBelowFetchSize;
  private long budgetUnitBytes;

  /**
   * @param laneCount of the topic when it was subscribed
   * @param fetchBytes the unit of requests, and normally the smallest unit of the other bounds
   * @param hasInterceptors whether interceptors of the client see the records of each poll
   * @param isFetchSizeRaised whether the user has asked for larger requests
   */
  ReadAheadLimits(
      int laneCount, long fetchBytes, boolean hasInterceptors, boolean isFetchSizeRaised) {
    this.canShrinkBelowFetchSize = !hasInterceptors && !isFetchSizeRaised;
    this.laneCount = laneCount;
    this.fetchBytes = fetchBytes;
    this.hasInterceptors = hasInterceptors;
    this.budgetUnitBytes = fetchBytes;
  }

  /**
   * Creates the read-ahead limits for a subscription that is guaranteed the given bytes of memory.
   */
  public static ReadAheadLimits forGuaranteedBytes(long bytes, int lanes) {
    return new ReadAheadLimits(lanes, Math.min(FETCH_BYTES, bytes), false, false);
  }

  /**
   * Adapts the read-ahead limits to the memory that the subscription may use now.
   *
   * @param isDrainingSlowly whether records are consumed so slowly that fetching them twice delays
   *     nothing. Otherwise room for whole fetch responses is kept, even beyond the budget.
   */
  public void resize(long budgetBytes, boolean isDrainingSlowly) {
    budgetUnitBytes =
        Math.max(
            isDrainingSlowly && canShrinkBelowFetchSize ? 1 : fetchBytes,
            budgetBytes / TOTAL_BUDGET_UNITS);
  }

  public int laneCount() {
    return laneCount;
  }

  long fetchBytes() {
    return fetchBytes;
  }

  /**
   * The default of {@code max.partition.fetch.bytes}: twice the fetch size, divided among the
   * lanes, and kept between 128 KiB and 1 MiB.
   */
  int maxPartitionFetchBytes() {
    return (int)
        Math.max(MIN_PARTITION_BYTES, Math.min(MAX_PARTITION_BYTES, 2 * fetchBytes / laneCount));
  }

  /**
   * The default of {@code fetch.max.bytes}. It is twice the fetch size if all lanes together cannot
   * return more than that, which halves the round trips. On a small heap it stays at the fetch
   * size, since a larger response kept for a paused lane would have to be dropped at once.
   */
  public int maxResponseBytes() {
    boolean large =
        fetchBytes >= FETCH_BYTES && (long) laneCount * maxPartitionFetchBytes() <= 2 * fetchBytes;
    return (int) (large ? 2 * fetchBytes : fetchBytes);
  }

  /**
   * The memory that the lanes with fetched records share equally. A lane is paused at its share.
   */
  public long bytesSharedByLanes() {
    return budgetUnitBytes;
  }

  /**
   * The memory limit for fetched records: one poll of the client can take a lane beyond its share.
   */
  public long maxFetchedBytes() {
    return 3 * budgetUnitBytes;
  }

  /**
   * The limit for the record values of one poll. There is none with an interceptor, which must see
   * each value whole.
   */
  public long maxPollBytes() {
    return hasInterceptors ? Long.MAX_VALUE : maxFetchedBytes();
  }

  /**
   * How many records of 1 MiB fit into the read-ahead memory. This bounds a poll that keeps every
   * value.
   */
  int maxLargeRecordsPerPoll() {
    return (int) Math.max(1, (TOTAL_BUDGET_UNITS * fetchBytes) >> 20);
  }

  /**
   * The memory limit for fetch responses that Kafka's client buffers for paused lanes, not counting
   * the response that caused the pause. Negative if even that response does not fit.
   */
  public long maxClientBufferBytes() {
    return 3 * budgetUnitBytes < fetchBytes ? -1 : 3 * budgetUnitBytes;
  }
}
