// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import io.bowline.rocketmq.engine.broker.BrokerGroupClient;
import io.bowline.rocketmq.engine.broker.OrderedGroupSetup;
import io.bowline.rocketmq.engine.broker.RocketBrokerLookup;
import io.bowline.rocketmq.engine.connect.RocketClient;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.admin.TopicOffset;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/** Stores the start of a new group in each queue of a topic. Uses RocketMQ's own names. */
final class StartPositionWriter {
  /** How long another member may take to store its next position. */
  private static final Duration OTHER_MEMBER_TIMEOUT = Duration.ofSeconds(3);

  private final DefaultMQAdminExt admin;
  private final String topic;
  private final String group;

  private record QueueStartPosition(String master, MessageQueue queue, long offset) {}

  StartPositionWriter(DefaultMQAdminExt admin, String topic, String group) {
    this.admin = admin;
    this.topic = topic;
    this.group = group;
  }

  /**
   * Stores the group's start positions. Returns false if it already has a position in any queue.
   */
  boolean storeStartIfNewGroup(Collection<BrokerData> brokers, Optional<Instant> startTime)
      throws Exception {
    List<QueueStartPosition> starts = findStarts(brokers, startTime);
    // The positions are checked after the offsets were read. These then precede the start of
    // every other member, so overwriting its positions skips nothing.
    int stored = countStored(starts);
    if (stored > 0) {
      awaitOtherMembers(starts, stored);
      return false;
    }
    List<String> headless = RocketBrokerLookup.namesWithoutMaster(brokers);
    if (!headless.isEmpty()) {
      throw new TransportException(
          Verdict.UNKNOWN,
          "The start of group %s in topic %s cannot be stored, since brokers %s have no master: start again when they are back"
              .formatted(group, topic, headless));
    }
    new OrderedGroupSetup(admin, group)
        .ensureGroup(RocketBrokerLookup.mastersOfSameClusters(admin, brokers));
    for (QueueStartPosition start : starts) {
      if (!isStored(start)) {
        admin.updateConsumeOffset(start.master, group, start.queue, start.offset);
      }
    }
    return true;
  }

  private List<QueueStartPosition> findStarts(
      Collection<BrokerData> brokers, Optional<Instant> startTime) throws Exception {
    List<QueueStartPosition> starts = new ArrayList<>();
    for (String master : RocketBrokerLookup.availableMasters(brokers)) {
      for (Map.Entry<MessageQueue, TopicOffset> each :
          admin.examineTopicStats(master, topic).getOffsetTable().entrySet()) {
        TopicOffset range = each.getValue();
        long offset = range.getMaxOffset();
        if (startTime.isPresent()
            && range.getLastUpdateTimestamp() >= startTime.get().toEpochMilli()) {
          long found =
              RocketBrokerLookup.internalApi(admin)
                  .searchOffset(
                      master,
                      each.getKey(),
                      startTime.get().toEpochMilli(),
                      RocketBrokerLookup.REQUEST_TIMEOUT_MILLIS);
          offset = Math.max(range.getMinOffset(), Math.min(found, offset));
        }
        starts.add(new QueueStartPosition(master, each.getKey(), Math.max(0, offset)));
      }
    }
    return starts;
  }

  /**
   * Waits while another member is storing the group's start positions, one queue at a time. A queue
   * that is read without a position would start at its oldest message, as a newly added queue must.
   */
  private void awaitOtherMembers(List<QueueStartPosition> starts, int initialStoredCount)
      throws Exception {
    int stored = initialStoredCount;
    long since = System.nanoTime();
    while (stored < starts.size() && System.nanoTime() - since < OTHER_MEMBER_TIMEOUT.toNanos()) {
      RocketClient.pauseBeforeRetry();
      int now = countStored(starts);
      since = now > stored ? System.nanoTime() : since;
      stored = now;
    }
  }

  private int countStored(List<QueueStartPosition> starts) throws Exception {
    int stored = 0;
    for (QueueStartPosition start : starts) {
      stored += isStored(start) ? 1 : 0;
    }
    return stored;
  }

  private boolean isStored(QueueStartPosition start) throws Exception {
    return new BrokerGroupClient(admin, start.master).fetchPosition(group, start.queue).isPresent();
  }
}
