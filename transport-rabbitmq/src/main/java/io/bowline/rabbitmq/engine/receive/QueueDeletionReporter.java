// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import io.bowline.gap.Gap;
import io.bowline.rabbitmq.engine.receive.ConsumeChannel.ConsumeTarget;
import io.bowline.rabbitmq.engine.topology.QueueDeletionRecord;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Loss;
import io.bowline.transport.TransportException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports each deletion of a consumed queue once. Confined to the polling thread. */
final class QueueDeletionReporter {
  private static final Logger log = LoggerFactory.getLogger(QueueDeletionReporter.class);

  private final ConsumeTarget target;
  private final LaneListener listener;
  private final Set<Integer> reportedLanes = new HashSet<>();

  private final Optional<QueueDeletionRecord> earlierDeletion;
  private boolean earlierDeletionReported;

  /**
   * @param earlierDeletion present if the queues were deleted and created again before this member
   *     joined
   */
  QueueDeletionReporter(
      ConsumeTarget target, Optional<QueueDeletionRecord> earlierDeletion, LaneListener listener) {
    this.earlierDeletion = earlierDeletion;
    this.target = target;
    this.listener = listener;
  }

  void reportDeleted(Set<Integer> lanes) {
    for (int lane : lanes) {
      if (reportedLanes.add(lane)) {
        String detail =
            ("Queue %s was deleted with its messages, and the group does not receive what was sent"
                    + " until it exists again. Send those messages again")
                .formatted(target.queue(lane));
        listener.missed(new Loss(lane, Gap.Cause.DELETION, System.currentTimeMillis(), 0, detail));
      }
    }
  }

  void reportEarlierDeletion() {
    if (earlierDeletion.isPresent() && !earlierDeletionReported) {
      earlierDeletionReported = true;
      String detail =
          ("A queue of group %s on topic %s was deleted, with any dead letters that it held, and"
                  + " was created again. Check for a policy with 'expires'. The next replay or"
                  + " discard reports this for the last time")
              .formatted(target.group(), target.topic());
      listener.missed(new Loss(0, Gap.Cause.DELETION, System.currentTimeMillis(), 0, detail));
    }
  }

  /**
   * Removes the broker's record of an earlier queue deletion once this member has reported it, so
   * that later members do not report it again.
   */
  void clearEarlierDeletion() {
    try {
      earlierDeletion.filter(_ -> earlierDeletionReported).ifPresent(QueueDeletionRecord::clear);
    } catch (TransportException failure) {
      log.debug("The deletion of {} will be reported again", target.queue(0), failure);
    }
  }

  /**
   * Forgets the reported deletions once all queues are consumed again, so that the next missing
   * queue is reported as a new loss.
   */
  void onAllQueuesConsumed() {
    reportedLanes.clear();
  }
}
