// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import io.bowline.rocketmq.engine.broker.Brokers;
import io.bowline.rocketmq.engine.broker.GroupPositions;
import io.bowline.rocketmq.engine.broker.GroupSetup;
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
final class FirstPositions {
  /** How long another member may take to store its next position. */
  private static final Duration OTHER_MEMBER_TIMEOUT = Duration.ofSeconds(3);

  private final DefaultMQAdminExt admin;
  private final String topic;
  private final String group;

  private record Start(String master, MessageQueue queue, long offset) {}

  FirstPositions(DefaultMQAdminExt admin, String topic, String group) {
    this.admin = admin;
    this.topic = topic;
    this.group = group;
  }

  /**
   * Stores the group's start positions. Returns false if it already has a position in any queue.
   */
  boolean storeStartIfNewGroup(Collection<BrokerData> brokers, Optional<Instant> startTime)
      throws Exception {
    List<Start> starts = findStarts(brokers, startTime);
    // The positions are checked after the offsets were read. These then precede the start of
    // every other member, so overwriting its positions skips nothing.
    int stored = countStored(starts);
    if (stored > 0) {
      awaitOtherMembers(starts, stored);
      return false;
    }
    List<String> headless = Brokers.namesWithoutMaster(brokers);
    if (!headless.isEmpty()) {
      throw new TransportException(
          Verdict.UNKNOWN,
          "The start of group %s in topic %s cannot be stored, since brokers %s have no master: start again when they are back"
              .formatted(group, topic, headless));
    }
    new GroupSetup(admin, group).ensureGroup(Brokers.mastersOfSameClusters(admin, brokers));
    for (Start start : starts) {
      if (!isStored(start)) {
        admin.updateConsumeOffset(start.master, group, start.queue, start.offset);
      }
    }
    return true;
  }

  private List<Start> findStarts(Collection<BrokerData> brokers, Optional<Instant> startTime)
      throws Exception {
    List<Start> starts = new ArrayList<>();
    for (String master : Brokers.availableMasters(brokers)) {
      for (Map.Entry<MessageQueue, TopicOffset> each :
          admin.examineTopicStats(master, topic).getOffsetTable().entrySet()) {
        TopicOffset range = each.getValue();
        long offset = range.getMaxOffset();
        if (startTime.isPresent()
            && range.getLastUpdateTimestamp() >= startTime.get().toEpochMilli()) {
          long found =
              Brokers.internalApi(admin)
                  .searchOffset(
                      master,
                      each.getKey(),
                      startTime.get().toEpochMilli(),
                      Brokers.REQUEST_TIMEOUT_MILLIS);
          offset = Math.max(range.getMinOffset(), Math.min(found, offset));
        }
        starts.add(new Start(master, each.getKey(), Math.max(0, offset)));
      }
    }
    return starts;
  }

  /**
   * Waits while another member is storing the group's start positions, one queue at a time. A queue
   * that is read without a position would start at its oldest message, as a newly added queue must.
   */
  private void awaitOtherMembers(List<Start> starts, int initialStoredCount) throws Exception {
    int stored = initialStoredCount;
    long since = System.nanoTime();
    while (stored < starts.size() && System.nanoTime() - since < OTHER_MEMBER_TIMEOUT.toNanos()) {
      RocketClient.pauseBeforeRetry();
      int now = countStored(starts);
      since = now > stored ? System.nanoTime() : since;
      stored = now;
    }
  }

  private int countStored(List<Start> starts) throws Exception {
    int stored = 0;
    for (Start start : starts) {
      stored += isStored(start) ? 1 : 0;
    }
    return stored;
  }

  private boolean isStored(Start start) throws Exception {
    return new GroupPositions(admin, start.master).fetchPosition(group, start.queue).isPresent();
  }
}
