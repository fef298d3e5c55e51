// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.names.QueueMapping;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A queue of the {@link QueueMapping}, which is never created, bound or changed. Immutable. */
public record UserNamedQueue(String name) {
  private static final Logger log = LoggerFactory.getLogger(UserNamedQueue.class);

  public boolean isDeleted(AmqpChannels channels) {
    return channels.isQueueDeleted(name);
  }

  /**
   * Checks that the queue exists, and returns that as a part of a topic.
   *
   * @throws TransportException REFUSED if it does not
   */
  public Part requireExists(AmqpChannels channels) {
    if (isDeleted(channels)) {
      throw new TransportException(
          Verdict.REFUSED,
          "Queue '%s' does not exist. Bowline does not create it: check the name and the virtual host, or declare it"
              .formatted(name));
    }
    return Part.compared("queue " + name, "exists", "exists");
  }

  /** Logs which guarantees do not hold for the messages that are sent to this queue. */
  void logSendingLimitations(String topic) {
    log.info(
        "Topic {} is the existing queue {}, used as it is through the default exchange. Not"
            + " promised there: more than one group; gap detection by numbers; that confirmed"
            + " messages survive a restart unless it is durable, or the loss of a node unless it is"
            + " a quorum queue",
        topic,
        name);
  }

  /**
   * Reads the queue's kind for a consumer, and logs which guarantees do not hold.
   *
   * @throws TransportException REFUSED if it is missing or a stream
   */
  public QueueTraits inspectForConsumer(AmqpChannels channels, String topic, String group) {
    requireExists(channels);
    Map<String, Object> declared = Map.of();
    QueueTraits kind;
    try {
      declared = QueueArgumentReader.declareAndReadArguments(channels, name, Map.of());
      kind = QueueTraits.of(declared);
    } catch (IOException | ShutdownSignalException refused) {
      kind = kindFromRefusal(refused);
    }
    if (kind.type() == QueueTraits.QueueType.STREAM) {
      throw new TransportException(
          Verdict.REFUSED,
          "Queue '%s' is a stream, which keeps no position for group '%s': name a classic or quorum queue"
              .formatted(name, group));
    }
    log.info(
        "Group {} of topic {} consumes the existing queue {} as it is. Not promised there: {}",
        group,
        topic,
        name,
        String.join("; ", missingGuarantees(kind, declared)));
    return kind;
  }

  /**
   * The kind of a queue whose arguments cannot be read: the user lacks the configure permission, or
   * the broker's answer does not name a whole difference.
   */
  private QueueTraits kindFromRefusal(Exception refused) {
    int code = RabbitErrorClassifier.replyCode(refused).orElse(0);
    if (code != AMQP.ACCESS_REFUSED && code != AMQP.PRECONDITION_FAILED) {
      throw RabbitErrorClassifier.requestFailure("read the arguments of queue " + name, refused);
    }
    return QueueTraits.ofRefusal(RabbitErrorClassifier.describe(refused));
  }

  private static List<String> missingGuarantees(
      QueueTraits kind, Map<String, Object> queueArguments) {
    List<String> missing = new ArrayList<>();
    missing.add("gap detection by numbers");
    missing.add("order of messages without the header " + RabbitMessageConverter.KEY_HEADER);
    if (kind.type() == QueueTraits.QueueType.UNKNOWN) {
      missing.add("order across consumers, unless it has a single active consumer");
      missing.add("delivery counts above 2 and replication, unless it is a quorum queue");
      missing.add("redelivery beyond a quorum queue's delivery limit");
      missing.add(
          "survival of a restart, unless it is durable. Reading these needs the configure right,"
              + " and names that are short enough for the broker's answers");
      return missing;
    }
    if (!kind.singleActiveConsumer()) {
      missing.add("order across consumers, since it has no single active consumer");
    }
    missing.add(
        kind.mayCountDeliveries()
            ? "redelivery beyond its delivery limit"
            : "delivery counts above 2 and replication, since it is a classic queue");
    if (queueArguments.containsKey(QueueArgumentReader.DURABLE)) {
      missing.add("survival of a restart, since it is not durable");
    }
    if (queueArguments.containsKey(QueueArgumentReader.AUTO_DELETE)) {
      missing.add("survival of a reconnect, since it is deleted with its last consumer");
    }
    if (queueArguments.keySet().stream()
        .anyMatch(one -> one.matches("x-(message-ttl|expires|max-length.*)"))) {
      missing.add("messages beyond its limit of time or length");
    }
    return missing;
  }
}
