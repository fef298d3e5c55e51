// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import java.util.List;
import java.util.Optional;

/**
 * Implemented by the admin of a broker that copies each message to the groups when it is sent.
 * There a group can exist, and have a backlog, without receiving new messages.
 */
public interface GroupRoutingCheck {
  /**
   * Returns a finding of this check unless the topic routes its messages to a group, which must
   * exist. Changes nothing.
   */
  Optional<Finding> findRoutingProblem(Finding.Check check, String topic, String group);

  /** Audits a topic for a service with these groups, so that the queues of others only warn. */
  TopicAudit auditForGroups(String topic, List<String> groups);
}
