// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import io.bowline.inbox.engine.DeliveryHistory;
import io.bowline.inbox.engine.HandlerBacklog;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Names the messages that follow a call, among those that no other member can be handling.
 * Thread-safe.
 */
public record BacklogForecast(KeyScheduler scheduler, ReadyKeyDispatcher readyKeys) {
  /**
   * Null unless messages wait, and this member alone can have the message of the running call.
   *
   * @param soleOwnership for how long the member must have had its lanes
   */
  public @Nullable HandlerBacklog findBehind(
      KeyQueue queue, InFlightMessage running, Duration soleOwnership) {
    SoleOwnership ownership = running.deliverySource.ownership();
    return (readyKeys.hasWaitingQueue() || queue.lengthAtLastTake > 1)
            && ownership != null
            && ownership.hasLasted(soleOwnership)
            && running.lane.isOpen()
            && running.callStartAndEndCount() == 1
            && isFirstDelivery(running)
        ? (min, max, interval) -> announceNext(queue, min, max, interval)
        : null;
  }

  /** A copy of a message without a key may be in any lane, and so with any member. */
  private static boolean isFirstDelivery(InFlightMessage one) {
    return one.history() == DeliveryHistory.FIRST
        && one.delivery.orderKey() != null
        && !one.message.headers().containsKey(DeadLetterHeaders.REPLAY_FOR)
        && !one.message.headers().containsKey(DeadLetterHeaders.REPLAY_RUN);
  }

  private List<Received> announceNext(KeyQueue own, int min, int max, Duration interval) {
    List<KeyQueue> next = new ArrayList<>(List.of(own));
    next.addAll(readyKeys.peekNextQueues(max));
    int share = Math.max(1, max / next.size());
    long now = System.nanoTime();
    List<InFlightMessage> found = new ArrayList<>();
    for (KeyQueue queue : next) {
      for (InFlightMessage one : scheduler.peekFirstMessages(queue, share, Long.MAX_VALUE)) {
        if (one.callStartAndEndCount() == 0
            && (one.announcedNanos == 0 || now - one.announcedNanos > interval.toNanos())
            && isFirstDelivery(one)) {
          found.add(one);
        }
      }
    }
    if (found.size() < min) {
      return List.of();
    }
    found.forEach(one -> one.announcedNanos = now);
    return found.stream().map(one -> one.message).toList();
  }
}
