// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.rocketmq.engine.broker.GroupQueueClient.MessagePage;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.HashSet;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import org.apache.rocketmq.common.MQVersion;
import org.apache.rocketmq.common.MixAll;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.RequestCode;
import org.apache.rocketmq.remoting.protocol.ResponseCode;

/**
 * Reads a group's queues without changing what the group receives. A broker with {@value
 * #POP_STORE_SETTING} delivers from where the group has last pulled: up to 5.3.3 to all groups,
 * later only to unordered ones (apache/rocketmq#9695). So queues are read under the name for tools.
 * A user without that permission reads as the group, where that is known to be harmless. Confined
 * to one thread.
 */
public final class QueueBrowser {
  private static final String POP_STORE_SETTING = "popConsumerKVServiceEnable";

  private final boolean groupIsOrdered;

  /** The masters that are read as the group. They would log each refused request. */
  private final Set<String> mastersReadAsGroup = new HashSet<>();

  public QueueBrowser(boolean groupIsOrdered) {
    this.groupIsOrdered = groupIsOrdered;
  }

  /**
   * Reads messages from an offset on.
   *
   * @throws TransportException REFUSED if the user could only read by moving the group
   */
  public MessagePage read(GroupQueueClient queue, long offset, int maxMessages) throws Exception {
    if (!mastersReadAsGroup.contains(queue.master())) {
      Optional<MessagePage> page = queue.readAsTool(offset, maxMessages);
      if (page.isPresent()) {
        return page.get();
      }
      if (mayPullMoveGroup(queue)) {
        throw new TransportException(
            Verdict.REFUSED,
            ("Queue %s is not read: the broker at %s refuses the group %s, and with %s a read as"
                    + " group %s would make that group skip messages. Grant Sub on the topic and on"
                    + " Group:%3$s")
                .formatted(
                    queue,
                    queue.master(),
                    MixAll.TOOLS_CONSUMER_GROUP,
                    POP_STORE_SETTING,
                    queue.group()));
      }
      mastersReadAsGroup.add(queue.master());
    }
    return queue.read(offset, maxMessages);
  }

  /**
   * Asks for the broker's settings. The answer has the broker's version, even if it is a refusal.
   */
  @SuppressWarnings("EnumOrdinal") // RocketMQ's protocol numbers its versions so
  private boolean mayPullMoveGroup(GroupQueueClient queue) throws Exception {
    RemotingCommand answer =
        RocketBrokerLookup.internalApi(queue.admin())
            .getRemotingClient()
            .invokeSync(
                queue.master(),
                RemotingCommand.createRequestCommand(RequestCode.GET_BROKER_CONFIG, null),
                RocketBrokerLookup.REQUEST_TIMEOUT_MILLIS);
    if (groupIsOrdered && answer.getVersion() > MQVersion.Version.V5_3_3.ordinal()) {
      return false;
    }
    if (answer.getCode() != ResponseCode.SUCCESS || answer.getBody() == null) {
      return true;
    }
    Properties settings = MixAll.string2Properties(new String(answer.getBody(), UTF_8));
    return settings == null || Boolean.parseBoolean(settings.getProperty(POP_STORE_SETTING));
  }
}
