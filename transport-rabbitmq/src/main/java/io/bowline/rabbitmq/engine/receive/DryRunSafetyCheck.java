// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import io.bowline.audit.Fact;
import io.bowline.rabbitmq.engine.connect.RabbitVersion;
import io.bowline.rabbitmq.engine.receive.ConsumeChannel.ConsumeTarget;
import io.bowline.rabbitmq.engine.topology.GroupQueueProvisioner;
import io.bowline.rabbitmq.engine.topology.QueueTraits;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether a member may fetch dead letters only to return them, which counts against the delivery
 * limit of their queue. Immutable.
 *
 * @param refusal why it may not, or null
 * @param mayDropReturned whether the limit is low or unknown
 */
record DryRunSafetyCheck(@Nullable String refusal, boolean mayDropReturned) {
  private static final Logger log = LoggerFactory.getLogger(DryRunSafetyCheck.class);

  static final DryRunSafetyCheck PASSED = new DryRunSafetyCheck(null, false);

  /**
   * Checks whether a dry run could exceed the delivery limit of a replay group's dead-letter
   * queues. Other groups always pass. Waits for the management API.
   */
  static DryRunSafetyCheck of(
      ConsumeTarget target,
      RabbitVersion server,
      Supplier<Fact<List<RabbitQueueInfo>>> queueFactsLookup) {
    if (!target.isReplayGroup()) {
      return PASSED;
    }
    List<RabbitQueueInfo> queues = fetchQueues(queueFactsLookup);
    boolean isLimitUnknown = false;
    for (int lane = 0; lane < target.lanes(); lane++) {
      QueueTraits kind = target.queues().get(lane);
      String queue = target.queue(lane);
      boolean shown = queues.stream().anyMatch(one -> one.name().equals(queue));
      long limit =
          DeliveryLimitLossReporter.effectiveLimit(queue, queues, kind.deliveryLimit(server));
      if (limit >= 0 && limit < GroupQueueProvisioner.UNREACHABLE_DELIVERY_LIMIT) {
        return new DryRunSafetyCheck(formatRefusal(queue, limit, shown), true);
      }
      isLimitUnknown |= kind.mayCountDeliveries() && !shown;
    }
    return new DryRunSafetyCheck(null, isLimitUnknown);
  }

  static List<RabbitQueueInfo> fetchQueues(Supplier<Fact<List<RabbitQueueInfo>>> queueFactsLookup) {
    try {
      return queueFactsLookup.get().value().orElse(List.of());
    } catch (RuntimeException unreadable) {
      log.debug("The delivery limits cannot be read", unreadable);
      return List.of();
    }
  }

  private static String formatRefusal(String queue, long limit, boolean listedByManagementApi) {
    return ("Queue %s has a delivery limit of %d, so its dead letters were not fetched: each look"
            + " at them counts as a delivery, and the broker drops them at the limit. Raise the"
            + " limit of that queue to %d, or replay them without a dry run%s")
        .formatted(
            queue,
            limit,
            GroupQueueProvisioner.UNREACHABLE_DELIVERY_LIMIT,
            listedByManagementApi
                ? ""
                : ". Bowline sees a policy only with ?management= in the address");
  }

  void throwIfRefused() {
    if (refusal != null) {
      throw new TransportException(Verdict.REFUSED, refusal);
    }
  }
}
