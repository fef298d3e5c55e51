// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import static io.bowline.rocketmq.engine.broker.RocketBrokerLookup.REQUEST_TIMEOUT_MILLIS;
import static io.bowline.rocketmq.engine.broker.RocketBrokerLookup.internalApi;

import io.bowline.rocketmq.engine.message.MessagePosition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.impl.CommunicationMode;
import org.apache.rocketmq.client.impl.consumer.PullResultExt;
import org.apache.rocketmq.common.MixAll;
import org.apache.rocketmq.common.filter.ExpressionType;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.common.sysflag.PullSysFlag;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.RequestCode;
import org.apache.rocketmq.remoting.protocol.ResponseCode;
import org.apache.rocketmq.remoting.protocol.body.LockBatchRequestBody;
import org.apache.rocketmq.remoting.protocol.body.UnlockBatchRequestBody;
import org.apache.rocketmq.remoting.protocol.header.PeekMessageRequestHeader;
import org.apache.rocketmq.remoting.protocol.header.PopMessageResponseHeader;
import org.apache.rocketmq.remoting.protocol.header.PullMessageRequestHeader;
import org.apache.rocketmq.remoting.protocol.header.UpdateConsumerOffsetRequestHeader;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.remoting.protocol.route.QueueData;
import org.apache.rocketmq.remoting.protocol.route.TopicRouteData;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.jspecify.annotations.Nullable;

/**
 * Reads, commits and locks one queue for a group, usually a queue of retries or dead letters. It
 * uses the broker's own port, as classic consumers do: a proxy acknowledges such messages in the
 * wrong topic. For a retry topic, every request but {@link #peekPopRetries} needs only the
 * permission Sub on the group.
 *
 * @param master the address of the queue's broker
 */
public record GroupQueueClient(
    DefaultMQAdminExt admin, String master, MessageQueue queue, String group) {
  /**
   * A peek asks for more messages than a broker gives of one queue, 32 by default, so that a
   * backlog in the topic itself leaves room for the retries.
   */
  private static final int PEEK_BATCH_SIZE = 1_024;

  /**
   * Messages from an offset on, whose bodies may be compressed.
   *
   * @param firstOffset the offset of the oldest message of the queue
   * @param endOffset the offset after its newest
   */
  public record MessagePage(List<MessageExt> messages, long firstOffset, long endOffset) {
    /** A page without messages, and with nothing before or after this offset. */
    public static MessagePage emptyAt(long offset) {
      return new MessagePage(List.of(), offset, offset);
    }
  }

  /** The queues of a topic at the brokers that have a master; none if there is no such topic. */
  public static List<GroupQueueClient> findAll(DefaultMQAdminExt admin, String topic, String group)
      throws Exception {
    // Unlike the admin's method, this one logs no warning for a missing topic.
    TopicRouteData route =
        RocketBrokerLookup.lookUpOptional(
                ResponseCode.TOPIC_NOT_EXIST,
                () ->
                    internalApi(admin)
                        .getTopicRouteInfoFromNameServer(topic, REQUEST_TIMEOUT_MILLIS, false))
            .orElse(null);
    if (route == null) {
      return List.of();
    }
    List<GroupQueueClient> all = new ArrayList<>();
    for (BrokerData broker : route.getBrokerDatas()) {
      String name = broker.getBrokerName();
      String master = broker.getBrokerAddrs().get(MixAll.MASTER_ID);
      int queues =
          route.getQueueDatas().stream()
              .filter(each -> each.getBrokerName().equals(name))
              .mapToInt(QueueData::getReadQueueNums)
              .sum();
      for (int number = 0; master != null && number < queues; number++) {
        all.add(new GroupQueueClient(admin, master, new MessageQueue(topic, name, number), group));
      }
    }
    return all;
  }

  /** The offset of the group's next message; empty if the group has never started here. */
  public OptionalLong fetchPosition() throws Exception {
    return new BrokerGroupClient(admin, master).fetchPosition(group, queue);
  }

  /**
   * Reads as the group, without waiting for messages. The group's position stays, but the broker
   * notes how far the group has pulled, and may deliver from there. So a queue that proxies deliver
   * is read by a {@link QueueBrowser}.
   */
  public MessagePage read(long offset, int maxMessages) throws Exception {
    return readAs(group, offset, maxMessages);
  }

  /**
   * Reads under the name that each broker has for tools, which affects no group.
   *
   * @return empty if the broker refuses that name
   */
  public Optional<MessagePage> readAsTool(long offset, int maxMessages) throws Exception {
    try {
      return Optional.of(readAs(MixAll.TOOLS_CONSUMER_GROUP, offset, maxMessages));
    } catch (MQBrokerException e) {
      if (e.getResponseCode() != ResponseCode.SUBSCRIPTION_GROUP_NOT_EXIST) {
        RocketBrokerLookup.rethrowUnlessForbidden(e);
      }
      return Optional.empty();
    }
  }

  private MessagePage readAs(String reader, long offset, int maxMessages) throws Exception {
    PullMessageRequestHeader request = new PullMessageRequestHeader();
    request.setConsumerGroup(reader);
    request.setTopic(queue.getTopic());
    request.setQueueId(queue.getQueueId());
    request.setQueueOffset(offset);
    request.setMaxMsgNums(maxMessages);
    request.setMaxMsgBytes(Integer.MAX_VALUE); // the broker's own limit applies
    request.setSysFlag(PullSysFlag.buildSysFlag(false, false, true, false));
    request.setCommitOffset(0L);
    request.setSuspendTimeoutMillis(0L);
    request.setSubscription("*");
    request.setSubVersion(0L);
    request.setExpressionType(ExpressionType.TAG);
    PullResultExt answer =
        (PullResultExt)
            internalApi(admin)
                .pullMessage(master, request, REQUEST_TIMEOUT_MILLIS, CommunicationMode.SYNC, null);
    return new MessagePage(
        decodeMessages(answer.getMessageBinary()), answer.getMinOffset(), answer.getMaxOffset());
  }

  /**
   * Reads the group's next messages in a queue of a pop retry topic, without changing its position.
   * The broker adds them to its answer about the topic itself, so the request needs Sub on that
   * topic too. It leaves out the messages that proxies have in flight.
   *
   * @param topic the topic whose retries this queue holds
   * @param position the group's position
   * @return a page that begins with its first message, and whose end may be too high. A page
   *     without messages begins at the position, and ends later only if the broker has counted
   *     messages and found none at all
   */
  public MessagePage peekPopRetries(String topic, long position, int maxMessages) throws Exception {
    PeekMessageRequestHeader request = new PeekMessageRequestHeader();
    request.setConsumerGroup(group);
    request.setTopic(topic);
    request.setQueueId(0);
    request.setMaxMsgNums(PEEK_BATCH_SIZE);
    RemotingCommand answer =
        internalApi(admin)
            .getRemotingClient()
            .invokeSync(
                master,
                RemotingCommand.createRequestCommand(RequestCode.PEEK_MESSAGE, request),
                REQUEST_TIMEOUT_MILLIS);
    if (answer.getCode() != ResponseCode.SUCCESS
        && answer.getCode() != ResponseCode.PULL_NOT_FOUND) {
      throw new MQBrokerException(answer.getCode(), answer.getRemark(), master);
    }
    List<MessageExt> messages =
        decodeMessages(answer.getBody()).stream()
            .filter(this::isFromThisQueue)
            .limit(maxMessages)
            .toList();
    long left = answer.decodeCommandCustomHeader(PopMessageResponseHeader.class).getRestNum();
    if (messages.isEmpty()) {
      long unreadable = answer.getCode() == ResponseCode.PULL_NOT_FOUND ? Math.max(0, left) : 0;
      return new MessagePage(messages, position, position + unreadable);
    }
    long first = messages.getFirst().getQueueOffset();
    return new MessagePage(messages, first, first + Math.max(left, messages.size()));
  }

  private boolean isFromThisQueue(MessageExt message) {
    return message.getTopic().equals(queue.getTopic())
        && message.getQueueId() == queue.getQueueId();
  }

  private static List<MessageExt> decodeMessages(byte @Nullable [] bytes) {
    return bytes == null
        ? List.of()
        : MessageDecoder.decodesBatch(ByteBuffer.wrap(bytes), true, false, true);
  }

  /** Sets the group's position. */
  public void commit(long nextOffset) throws Exception {
    UpdateConsumerOffsetRequestHeader request = new UpdateConsumerOffsetRequestHeader();
    request.setConsumerGroup(group);
    request.setTopic(queue.getTopic());
    request.setQueueId(queue.getQueueId());
    request.setCommitOffset(nextOffset);
    internalApi(admin).updateConsumerOffset(master, request, REQUEST_TIMEOUT_MILLIS);
  }

  /**
   * Takes or renews the broker's lock on this queue for one member of the group, for 60 s by
   * default. Returns false if another member holds the lock.
   */
  public boolean tryLock(String member) throws Exception {
    LockBatchRequestBody request = new LockBatchRequestBody();
    request.setConsumerGroup(group);
    request.setClientId(member);
    request.getMqSet().add(queue);
    return internalApi(admin).lockBatchMQ(master, request, REQUEST_TIMEOUT_MILLIS).contains(queue);
  }

  public void unlock(String member) throws Exception {
    UnlockBatchRequestBody request = new UnlockBatchRequestBody();
    request.setConsumerGroup(group);
    request.setClientId(member);
    request.getMqSet().add(queue);
    internalApi(admin).unlockBatchMQ(master, request, REQUEST_TIMEOUT_MILLIS, false);
  }

  /** Topic, broker and queue, as in a {@link MessagePosition}. */
  @Override
  public String toString() {
    return queue.getTopic() + "/" + queue.getBrokerName() + "/" + queue.getQueueId();
  }
}
