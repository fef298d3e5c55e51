// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.flow;

import java.util.concurrent.atomic.AtomicLong;

/** What one lane holds of the {@link SendWindow}, as a {@link Load}. Thread-safe. */
public final class WindowShare {
  private final int lane;

  /** How many lanes its topic has. */
  volatile int lanes;

  final LoadCounter held = new LoadCounter();

  /** What all lanes of the topic hold of the window's reserve. */
  final AtomicLong reservedByTopic;

  private WindowShare(int lane, int lanes, AtomicLong reservedByTopic) {
    this.lane = lane;
    this.lanes = lanes;
    this.reservedByTopic = reservedByTopic;
  }

  public static WindowShare[] ofTopic(int lanes) {
    AtomicLong reserved = new AtomicLong();
    WindowShare[] shares = new WindowShare[lanes];
    for (int lane = 0; lane < lanes; lane++) {
      shares[lane] = new WindowShare(lane, lanes, reserved);
    }
    return shares;
  }

  /** The share of another lane of this topic. */
  public WindowShare ofLane(int other) {
    return new WindowShare(other, lanes, reservedByTopic);
  }

  public void topicHas(int count) {
    lanes = count;
  }

  public boolean isEmpty() {
    return held.get() == 0;
  }

  /** For the message of a rejection. */
  public String describe() {
    long load = held.get();
    return "lane %s of this topic holds %s messages and %s bytes"
        .formatted(lane, Load.messages(load), Load.bytes(load));
  }
}
