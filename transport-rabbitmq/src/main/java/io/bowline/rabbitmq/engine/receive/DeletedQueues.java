// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import io.bowline.gap.Gap;
import io.bowline.rabbitmq.engine.receive.ConsumeChannel.ConsumeTarget;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Loss;
import java.util.HashSet;
import java.util.Set;

/** Reports each deletion of a consumed queue once. Confined to the polling thread. */
final class DeletedQueues {
  private final ConsumeTarget target;
  private final LaneListener listener;
  private final Set<Integer> reported = new HashSet<>();

  DeletedQueues(ConsumeTarget target, LaneListener listener) {
    this.target = target;
    this.listener = listener;
  }

  void found(Set<Integer> lanes) {
    for (int lane : lanes) {
      if (reported.add(lane)) {
        String detail =
            ("Queue %s was deleted with its messages, and the group does not receive what was sent"
                    + " until it exists again. Send those messages again")
                .formatted(target.queue(lane));
        listener.missed(new Loss(lane, Gap.Cause.DELETION, System.currentTimeMillis(), 0, detail));
      }
    }
  }

  /** All queues exist, so the next missing one is a new loss. */
  void consumedAgain() {
    reported.clear();
  }
}
