// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.startup;

import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.gap.GapStore;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether other groups have had no effect that a new group could repeat, as when services
 * start on a new topic. An empty inbox does not show that, since it may be purged. A gap store
 * keeps its newest progress for ever, but only that of numbered messages. So the broker must also
 * have no message of the topic.
 */
final class UnusedTopicCheck {
  private static final Logger log = LoggerFactory.getLogger(UnusedTopicCheck.class);

  private final Connected broker;
  private final ConsumerSettings settings;
  private final String topic;
  private final boolean keepsMessagesOnlyInQueuesOfGroups;

  UnusedTopicCheck(
      Connected broker, ConsumerSettings settings, boolean keepsMessagesOnlyInQueuesOfGroups) {
    this.broker = broker;
    this.settings = settings;
    this.topic = settings.topic();
    this.keepsMessagesOnlyInQueuesOfGroups = keepsMessagesOnlyInQueuesOfGroups;
  }

  /**
   * False in doubt. The queues of the new group must exist, on a broker that has such queues.
   *
   * @throws RuntimeException if the gap store or the broker did not answer
   */
  boolean isUnusedBy(List<String> otherGroups) {
    return otherGroups.stream().noneMatch(this::mayHaveMadeProgress)
        && otherGroups.stream().noneMatch(this::mayHaveMessagesAtBroker)
        && !mayHaveProcessedMessages();
  }

  private boolean mayHaveMadeProgress(String group) {
    GapStore store = settings.arrival().gaps().store();
    return store == null || !store.read(topic, group).values().stream().allMatch(List::isEmpty);
  }

  private boolean mayHaveMessagesAtBroker(String otherGroup) {
    BrokerAdmin admin = broker.transport().admin();
    try {
      if (keepsMessagesOnlyInQueuesOfGroups) {
        return admin.backlog(topic, otherGroup).messages() > 0
            || admin.backlog(topic, settings.group()).messages() > 0;
      }
      return admin
          .browse(topic)
          .or(() -> admin.browse(topic, otherGroup))
          .map(UnusedTopicCheck::retainsMessages)
          .orElse(true);
    } catch (TransportException failure) {
      if (failure.verdict() != Verdict.REFUSED) {
        throw failure;
      }
      log.debug("The broker does not show group {} of {}", otherGroup, topic, failure);
      return true;
    }
  }

  private static boolean retainsMessages(BacklogCursor opened) {
    try (BacklogCursor cursor = opened) {
      cursor.rewind(null);
      return cursor.size() > 0;
    }
  }

  /** A search that fails is not repeated, since the inbox may be too large for it. */
  private boolean mayHaveProcessedMessages() {
    try {
      return settings
          .invocation()
          .handlerStores()
          .placements()
          .map(store -> store.inspector().hasProcessedMessagesOf(topic))
          .orElse(true);
    } catch (RuntimeException failure) {
      log.info("The inbox does not show whether topic {} is unused", topic, failure);
      return true;
    }
  }
}
