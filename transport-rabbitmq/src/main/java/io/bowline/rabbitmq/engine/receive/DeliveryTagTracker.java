// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The delivery tags of one channel. One acknowledgement can cover all tags up to a given one, so
 * accepted tags are acknowledged together, as far as the lowest unsettled tag. Confined to one
 * thread; limited by the prefetch.
 */
final class DeliveryTagTracker {
  /** The unsettled tags in ascending order, since tags increase on a channel. */
  private final Set<Long> unsettled = new LinkedHashSet<>();

  private final List<Long> tagsAwaitingAck = new ArrayList<>();

  /** Sends acknowledgements. */
  interface AckSender {
    void ack(long tag, boolean multiple) throws IOException;
  }

  /** Adds a tag, which is higher than all earlier ones. */
  void addUnsettled(long tag) {
    unsettled.add(tag);
  }

  /** Marks a tag as accepted; false if it was settled before, or is unknown. */
  boolean accept(long tag) {
    boolean ours = unsettled.remove(tag);
    if (ours) {
      tagsAwaitingAck.add(tag);
    }
    return ours;
  }

  /** Removes a tag that was rejected, and must not be acknowledged. */
  void removeRejected(long tag) {
    unsettled.remove(tag);
  }

  /** Whether every tag was accepted. */
  boolean areAllSettled() {
    return unsettled.isEmpty();
  }

  /** Whether accepted tags wait for their acknowledgement. */
  boolean hasPendingAcks() {
    return !tagsAwaitingAck.isEmpty();
  }

  /** Acknowledges all accepted tags. */
  void flushAcks(AckSender acks) throws IOException {
    if (tagsAwaitingAck.isEmpty()) {
      return;
    }
    long lowest = unsettled.isEmpty() ? Long.MAX_VALUE : unsettled.iterator().next();
    long upTo =
        tagsAwaitingAck.stream().filter(tag -> tag < lowest).mapToLong(tag -> tag).max().orElse(0);
    if (upTo > 0) {
      acks.ack(upTo, true);
    }
    for (long tag : tagsAwaitingAck) {
      if (tag > lowest) {
        acks.ack(tag, false);
      }
    }
    tagsAwaitingAck.clear();
  }
}
