// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import java.time.Duration;

/**
 * The memory that a subscription uses for records that it has not handed out.
 *
 * @param lanes of the topic when it was subscribed
 * @param fetchBytes the unit of all bounds: {@code fetch.max.bytes}
 */
public record ReadAhead(int lanes, long fetchBytes) {
  /** The default of {@code fetch.max.bytes}; the client's own is 50 MiB for each broker. */
  public static final int FETCH_BYTES = 4 << 20;

  /** The default of {@code fetch.max.wait.ms}: a lane that is resumed may wait so long. */
  public static final Duration FETCH_WAIT = Duration.ofMillis(350);

  private static final int LEAST_PARTITION_BYTES = 128 << 10;

  /** The client's default. */
  private static final int MOST_PARTITION_BYTES = 1 << 20;

  /** The default of {@code max.partition.fetch.bytes}: all lanes fit into two responses. */
  static int partitionBytes(int lanes) {
    return Math.max(LEAST_PARTITION_BYTES, Math.min(MOST_PARTITION_BYTES, 2 * FETCH_BYTES / lanes));
  }

  /** The lanes with fetched records share this equally, and are paused at their share. */
  public long sharedBytes() {
    return fetchBytes;
  }

  /** The most for fetched records: one poll of the client can take a lane beyond its share. */
  public long mostBytes() {
    return 3 * fetchBytes;
  }

  /** The most for responses that the client keeps for paused lanes. */
  public long clientBytes() {
    return 3 * fetchBytes;
  }
}
