// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.audit.Finding;

/**
 * The findings about queues beside a topic's own, such as its dead-letter queues. A finding has no
 * field for that, so its location is written and recognised here. Pure.
 */
public final class SideQueueFindings {
  private static final String QUEUES_OF = " queues of ";

  private SideQueueFindings() {}

  /** The location of such a finding, as in "other queues of topic orders". */
  public static String locationOf(String kindOfQueues, String topicLocation) {
    return kindOfQueues + QUEUES_OF + topicLocation;
  }

  public static boolean isAboutSideQueue(Finding finding, String topic) {
    return finding.check().where().endsWith(locationOf("", "topic " + topic));
  }
}
