// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.flow;

import java.util.concurrent.atomic.AtomicLong;

/** What one lane holds of the {@link SendWindow}, as a {@link PackedMessageLoad}. Thread-safe. */
public final class LaneWindowUsage {
  private final int lane;

  /** How many lanes its topic has. */
  volatile int topicLaneCount;

  final MessageLoadCounter usedLoad = new MessageLoadCounter();

  /** What all lanes of the topic hold of the window's reserve. */
  final AtomicLong topicLoadInReserve;

  private LaneWindowUsage(int lane, int topicLaneCount, AtomicLong topicLoadInReserve) {
    this.lane = lane;
    this.topicLaneCount = topicLaneCount;
    this.topicLoadInReserve = topicLoadInReserve;
  }

  /**
   * Creates the window usage of lane 0 of a new topic, which has one lane until {@link
   * #setTopicLaneCount}.
   */
  public static LaneWindowUsage ofFirstLane() {
    return new LaneWindowUsage(0, 1, new AtomicLong());
  }

  /** Creates the window usage of another lane of the same topic. */
  public LaneWindowUsage ofLane(int otherLane) {
    return new LaneWindowUsage(otherLane, topicLaneCount, topicLoadInReserve);
  }

  public void setTopicLaneCount(int count) {
    topicLaneCount = count;
  }

  public boolean isEmpty() {
    return usedLoad.get() == 0;
  }

  /** Describes what the lane holds, for the message of a rejection. */
  public String describe() {
    long load = usedLoad.get();
    return "lane %s of this topic holds %s messages and %s bytes"
        .formatted(lane, PackedMessageLoad.messages(load), PackedMessageLoad.bytes(load));
  }
}
