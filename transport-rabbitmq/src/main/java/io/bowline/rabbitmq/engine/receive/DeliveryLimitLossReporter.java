// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import io.bowline.audit.Fact;
import io.bowline.engine.Threads;
import io.bowline.gap.Gap;
import io.bowline.rabbitmq.engine.receive.ConsumeChannel.ConsumeTarget;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Loss;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the messages that a queue drops at its delivery limit when a channel of this member
 * returns them. The broker does not report that. It is known from a {@link RequeueLossCheck}, or
 * from their delivery counts and the limit: that of the management API if it answers, otherwise
 * that of the declaration. Confined to the polling thread.
 */
final class DeliveryLimitLossReporter {
  private static final Logger log = LoggerFactory.getLogger(DeliveryLimitLossReporter.class);

  /**
   * At most this many sets of requeued messages wait for the management API to report their queue's
   * delivery limit. Further sets are checked against the limit in the queue's declaration.
   */
  private static final int MAX_REQUEUES_AWAITING_LIMITS = 4_096;

  private final ConsumeTarget target;
  private final Supplier<Fact<List<RabbitQueueInfo>>> queueFactsLookup;
  private final LaneListener listener;
  private final Deque<RequeuedMessages> requeuesAwaitingLimits = new ArrayDeque<>();
  private CompletableFuture<List<RabbitQueueInfo>> fetchedQueueFacts =
      CompletableFuture.completedFuture(List.of());
  private long lastIncidentId;

  /**
   * The unsettled messages of a lane at the end of its channel.
   *
   * @param messagesByFailureCount their number for each count of failed deliveries
   * @param declaredLimit the delivery limit without policies; negative for none
   */
  record RequeuedMessages(
      int lane, Map<Integer, Integer> messagesByFailureCount, long declaredLimit) {
    long messageCount() {
      return messagesByFailureCount.values().stream().mapToLong(Integer::longValue).sum();
    }

    /**
     * Counts the requeued messages that the given delivery limit drops. Returns 0 if a message was
     * already requeued more often, which proves that the limit does not apply.
     */
    long countDroppedBy(long limit) {
      boolean applies =
          limit >= 0 && messagesByFailureCount.keySet().stream().allMatch(count -> count <= limit);
      return applies && limit <= Integer.MAX_VALUE
          ? messagesByFailureCount.getOrDefault((int) limit, 0)
          : 0;
    }
  }

  DeliveryLimitLossReporter(
      ConsumeTarget target,
      Supplier<Fact<List<RabbitQueueInfo>>> queueFactsLookup,
      LaneListener listener) {
    this.target = target;
    this.queueFactsLookup = queueFactsLookup;
    this.listener = listener;
  }

  /**
   * Checks whether the queues dropped messages that an ended channel has returned.
   *
   * @param missingCountsByLane by lane, how many messages a {@link RequeueLossCheck} found missing
   */
  void onChannelEnded(List<RequeuedMessages> lanes, Map<Integer, Long> missingCountsByLane) {
    for (RequeuedMessages lane : lanes) {
      long counted = Math.min(lane.messageCount(), missingCountsByLane.getOrDefault(lane.lane, 0L));
      if (counted > 0) {
        reportLoss(lane.lane, counted, "they are missing in the queue");
      } else if (lane.messagesByFailureCount.keySet().stream().anyMatch(count -> count > 0)
          && requeuesAwaitingLimits.size() < MAX_REQUEUES_AWAITING_LIMITS) {
        fetchLimitsInBackground();
        requeuesAwaitingLimits.add(lane);
      } else {
        reportIfDropped(lane, List.of());
      }
    }
  }

  /**
   * The limits are fetched in the background, since the management API may be as unreachable as the
   * broker.
   */
  private void fetchLimitsInBackground() {
    if (requeuesAwaitingLimits.isEmpty()) {
      fetchedQueueFacts =
          CompletableFuture.supplyAsync(
                  () -> queueFactsLookup.get().value().orElse(List.of()),
                  task -> Threads.runInBackground("bowline-rabbitmq-limits", task))
              .exceptionally(this::onLookupFailed);
    }
  }

  private List<RabbitQueueInfo> onLookupFailed(Throwable failure) {
    log.debug("The delivery limits of topic {} cannot be read", target.topic(), failure);
    return List.of();
  }

  /** Reports the dropped messages, if the management API has answered by now. */
  void reportDropsIfLimitsFetched() {
    if (!requeuesAwaitingLimits.isEmpty() && fetchedQueueFacts.isDone()) {
      awaitLimitsAndReportDrops();
    }
  }

  /** Reports all remaining dropped messages; waits for the management API, within its timeouts. */
  void awaitLimitsAndReportDrops() {
    while (!requeuesAwaitingLimits.isEmpty()) {
      reportIfDropped(requeuesAwaitingLimits.remove(), fetchedQueueFacts.join());
    }
  }

  /**
   * Returns a queue's delivery limit as the management API reports it, or else the limit in the
   * queue's declaration.
   */
  static long effectiveLimit(String queue, List<RabbitQueueInfo> queues, long declaredLimit) {
    if (declaredLimit == 0) {
      return 0; // no policy raises a limit, and the API reports a negative one as it was declared
    }
    return queues.stream()
        .filter(one -> one.name().equals(queue) && one.isQuorum())
        .flatMap(one -> one.effectiveSetting("delivery-limit").stream())
        .filter(Number.class::isInstance)
        .map(number -> ((Number) number).longValue())
        .findAny()
        .orElse(declaredLimit);
  }

  private void reportIfDropped(RequeuedMessages lane, List<RabbitQueueInfo> queues) {
    long limit = effectiveLimit(target.queue(lane.lane), queues, lane.declaredLimit);
    long dropped = lane.countDroppedBy(limit);
    if (dropped > 0) {
      String unless = queues.isEmpty() ? ", unless a policy changes it" : "";
      reportLoss(lane.lane, dropped, "the limit is " + limit + unless);
    }
  }

  private void reportLoss(int lane, long messages, String evidence) {
    lastIncidentId = Math.max(lastIncidentId + 1, System.currentTimeMillis());
    String detail =
        ("%d unfinished messages were returned to queue %s once more than its delivery limit allows"
                + " (%s). Take them from its dead-letter exchange if it has one, or send them"
                + " again, and raise the limit")
            .formatted(messages, target.queue(lane), evidence);
    listener.missed(new Loss(lane, Gap.Cause.DELIVERY_LIMIT, lastIncidentId, messages, detail));
  }
}
