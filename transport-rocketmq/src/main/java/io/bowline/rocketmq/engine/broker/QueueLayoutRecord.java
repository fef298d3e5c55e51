// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import io.bowline.rocketmq.engine.connect.QueueLayout;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.rocketmq.common.constant.PermName;
import org.apache.rocketmq.remoting.protocol.ResponseCode;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.remoting.protocol.route.QueueData;
import org.apache.rocketmq.remoting.protocol.route.TopicRouteData;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/**
 * The {@link QueueLayout} of a topic at the name servers. They forget a master as soon as it stops,
 * so only a stored layout shows a new process that one is missing.
 */
public final class QueueLayoutRecord {
  static final String NAME_SERVER_KV_NAMESPACE = "BOWLINE_QUEUES";

  private QueueLayoutRecord() {}

  public static QueueLayout read(DefaultMQAdminExt admin, String topic) throws Exception {
    return QueueLayout.parse(NameServerRecords.read(admin, NAME_SERVER_KV_NAMESPACE, topic));
  }

  public static void write(DefaultMQAdminExt admin, String topic, QueueLayout layout)
      throws Exception {
    NameServerRecords.write(
        admin,
        NAME_SERVER_KV_NAMESPACE,
        topic,
        layout.queuesByMaster().isEmpty() ? "none" : layout.toString());
  }

  /** The writable queues of the masters that are registered now; empty for an unknown topic. */
  public static Optional<QueueLayout> fetchLiveWritableLayout(DefaultMQAdminExt admin, String topic)
      throws Exception {
    return RocketBrokerLookup.lookUpOptional(
            ResponseCode.TOPIC_NOT_EXIST,
            () ->
                RocketBrokerLookup.internalApi(admin)
                    .getTopicRouteInfoFromNameServer(
                        topic, RocketBrokerLookup.REQUEST_TIMEOUT_MILLIS, false))
        .map(QueueLayoutRecord::toWritableLayout);
  }

  private static QueueLayout toWritableLayout(TopicRouteData route) {
    Map<String, Integer> queues = new HashMap<>();
    for (QueueData each : route.getQueueDatas()) {
      if (PermName.isWriteable(each.getPerm()) && each.getWriteQueueNums() > 0) {
        queues.put(each.getBrokerName(), each.getWriteQueueNums());
      }
    }
    RocketBrokerLookup.namesWithoutMaster(route.getBrokerDatas()).forEach(queues::remove);
    return new QueueLayout(queues, false);
  }

  /**
   * Returns these brokers of a topic, for a count or a listing that must be complete.
   *
   * @throws TransportException UNKNOWN if a recorded one is missing
   */
  public static Collection<BrokerData> requireAllRecordedBrokers(
      DefaultMQAdminExt admin, String topic, Collection<BrokerData> brokers) throws Exception {
    List<String> absent =
        read(admin, topic)
            .mastersMissingFrom(brokers.stream().map(BrokerData::getBrokerName).toList());
    if (!absent.isEmpty()) {
      throw new TransportException(
          Verdict.UNKNOWN,
          ("The messages of topic %s on the masters %s cannot be read: retry when they are back. If"
                  + " they were removed for good, run mqadmin deleteKvConfig -s %s -k %s")
              .formatted(topic, absent, NAME_SERVER_KV_NAMESPACE, topic));
    }
    return brokers;
  }
}
