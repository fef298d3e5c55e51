// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.audit.Fact;
import java.util.List;
import java.util.Set;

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

  /** A member of a group in this process. */
  interface Member {
    /**
     * The lanes whose queues had no ready message during this call, and of which only this member
     * could hold one, and held none. Takes about a second. Any thread may call it.
     */
    Set<Integer> findEmptyLanes();
  }

  /** The members of a group that this connection has opened. */
  List<Member> ownMembers(String topic, String group);

  /** The reports of a group's queues, by lane. */
  Fact<List<QueueReport>> reportQueues(String topic, String group);

  /** Whether a group's queue is an existing one or is bound by tags, so that it gets only some. */
  boolean isFilteredByBindings(String topic, String group);
}
