// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import java.time.Duration;

/**
 * The memory that a subscription uses for records that it has not handed out.
 *
 * @param lanes of the topic when it was subscribed
 * @param fetchBytes the unit of all bounds: 4 MiB, less on a small heap, or a larger {@code
 *     fetch.max.bytes} of the user
 * @param intercepted whether interceptors of the client see the records of each poll
 */
public record ReadAhead(int lanes, long fetchBytes, boolean intercepted) {
  /**
   * The unit on a large heap. The client's own {@code fetch.max.bytes} is 50 MiB for each broker.
   */
  public static final int FETCH_BYTES = 4 << 20;

  /** The default of {@code fetch.max.wait.ms}: a lane that is resumed may wait so long. */
  public static final Duration FETCH_WAIT = Duration.ofMillis(350);

  private static final int LEAST_PARTITION_BYTES = 128 << 10;

  /** The client's default. */
  private static final int MOST_PARTITION_BYTES = 1 << 20;

  public ReadAhead(int lanes, long fetchBytes) {
    this(lanes, fetchBytes, false);
  }

  /** The bounds within this much memory, which is eight units. */
  public static ReadAhead within(long bytes, int lanes) {
    return new ReadAhead(lanes, bytes / 8);
  }

  /** The default of {@code max.partition.fetch.bytes}: all lanes together get two units. */
  int partitionBytes() {
    return (int)
        Math.max(LEAST_PARTITION_BYTES, Math.min(MOST_PARTITION_BYTES, 2 * fetchBytes / lanes));
  }

  /**
   * The default of {@code fetch.max.bytes}. If the lanes cannot exceed two units however many
   * brokers lead them, one broker may return that much, which halves the round trips.
   */
  int responseBytes() {
    return (int) ((long) lanes * partitionBytes() <= 2 * fetchBytes ? 2 * fetchBytes : fetchBytes);
  }

  /** The lanes with fetched records share this equally, and are paused at their share. */
  public long sharedBytes() {
    return fetchBytes;
  }

  /** The most for fetched records: one poll of the client can take a lane beyond its share. */
  public long mostBytes() {
    return 3 * fetchBytes;
  }

  /** The most for the values of one poll. An interceptor must see each value whole. */
  public long pollBytes() {
    return intercepted ? Long.MAX_VALUE : mostBytes();
  }

  /** How many records of 1 MiB fit into eight units. It bounds a poll that leaves nothing out. */
  int largeRecords() {
    return (int) Math.max(1, 8 * fetchBytes >> 20);
  }

  /** The most for responses that the client keeps for paused lanes. */
  public long clientBytes() {
    return 3 * fetchBytes;
  }
}
