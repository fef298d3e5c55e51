// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.audit.Fact;
import java.util.List;

/** What the admin of a broker with queues can say beyond their ready messages. */
public interface QueueInspection {
  /**
   * The broker's last report of a queue, which may be some seconds old.
   *
   * @param isInService whether it has a leader; one that has none counts as empty in a backlog
   * @param messages the ready and the held ones; negative if that is not reported
   * @param held those that members have not acknowledged; negative if that is not reported
   */
  record QueueReport(boolean isInService, long messages, long held) {}

  /** The reports of a group's queues, by lane. */
  Fact<List<QueueReport>> reportQueues(String topic, String group);

  /** Whether a group's queue is an existing one or is bound by tags, so that it gets only some. */
  boolean isFilteredByBindings(String topic, String group);
}
