// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.Names;
import java.time.Duration;
import java.util.Objects;

/**
 * What a member of a group reads.
 *
 * @param topic the topic; it must exist
 * @param group the group that shares the messages; a new group starts with the oldest retained
 *     message, unless {@link GroupStarting#start} was called
 * @param maxUnsettled the most unsettled deliveries of this member: a hint for prefetching; {@link
 *     Subscription#poll} is never asked for more
 * @param maxSpan how far a lane may be read beyond its oldest unsettled message, on brokers that
 *     keep one position for each lane and may redeliver everything after it when a member crashes.
 *     At the limit the lane is paused, and others continue. No effect on brokers that acknowledge
 *     each message by itself
 * @param commitInterval how long an accepted message may wait for its commit, on the same brokers.
 *     What was not committed is redelivered after a crash. No effect on brokers that acknowledge
 *     each message by itself
 * @param tags what this member wants; a transport may deliver other tags too
 */
public record SubscriptionSpec(
    String topic,
    String group,
    int maxUnsettled,
    int maxSpan,
    Duration commitInterval,
    TagFilter tags) {
  /** The default {@link #maxSpan}: 100,000 messages. */
  public static final int DEFAULT_MAX_SPAN = 100_000;

  /** The default {@link #commitInterval}: 10 ms. */
  public static final Duration DEFAULT_COMMIT_INTERVAL = Duration.ofMillis(10);

  /** A spec with {@link #DEFAULT_MAX_SPAN} and {@link #DEFAULT_COMMIT_INTERVAL}. */
  public SubscriptionSpec(String topic, String group, int maxUnsettled) {
    this(topic, group, maxUnsettled, DEFAULT_MAX_SPAN, DEFAULT_COMMIT_INTERVAL, TagFilter.ALL);
  }

  /**
   * Validates the names and limits.
   *
   * @throws IllegalArgumentException if topic or group is blank, a bound is less than 1, or the
   *     interval is negative
   */
  public SubscriptionSpec {
    Names.required("topic", topic);
    Names.required("group", group);
    Objects.requireNonNull(tags, "tags");
    if (maxUnsettled < 1) {
      throw new IllegalArgumentException(
          "maxUnsettled must be at least 1, but it was " + maxUnsettled);
    }
    if (maxSpan < 1) {
      throw new IllegalArgumentException("maxSpan must be at least 1, but it was " + maxSpan);
    }
    if (commitInterval.isNegative()) {
      throw new IllegalArgumentException(
          "commitInterval must be at least 0, but it was " + commitInterval);
    }
  }
}
