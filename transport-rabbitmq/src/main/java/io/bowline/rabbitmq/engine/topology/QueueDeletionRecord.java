// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import com.rabbitmq.client.BuiltinExchangeType;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.transport.TransportException;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records at the broker that a queue of dead letters was deleted. Such a queue has no consumer that
 * would notice, and a later reader of the letters finds only the new queue. One exchange outlives
 * the queues and shows that they existed; another shows a deletion until a replay has reported it.
 * A user without the permission for these exchanges records nothing. Thread-safe.
 */
public final class QueueDeletionRecord {
  private static final Logger log = LoggerFactory.getLogger(QueueDeletionRecord.class);

  private final RabbitTopicLookup topics;
  private final String existedMarkerExchange;
  private final String deletedMarkerExchange;
  private final String firstLaneQueue;

  /**
   * @param replayGroup the group of the replay
   */
  public QueueDeletionRecord(RabbitTopicLookup topics, String topic, String replayGroup) {
    this.topics = topics;
    this.existedMarkerExchange = RabbitNames.replayExistedMarkerExchange(topic, replayGroup);
    this.deletedMarkerExchange = RabbitNames.replayDeletedMarkerExchange(topic, replayGroup);
    this.firstLaneQueue = RabbitNames.queue(topic, replayGroup, 0);
  }

  /** Records that the replay's queues have existed. Call it when all of them do. */
  void recordQueuesExisted() {
    declareMarkerExchange(existedMarkerExchange, false);
  }

  boolean haveQueuesExisted() {
    return markerExists(existedMarkerExchange);
  }

  /**
   * Records a deletion. Call it before the queues are created again, so that a crash cannot hide
   * the deletion.
   */
  void recordQueuesDeleted() {
    declareMarkerExchange(deletedMarkerExchange, true);
  }

  /**
   * Binds the exchange that records the deletion to the new queue, so that the broker deletes it
   * together with that queue.
   */
  void bindDeletedMarkerToQueue() {
    runIfPermitted(
        "bind exchange " + deletedMarkerExchange,
        on -> on.queueBind(firstLaneQueue, deletedMarkerExchange, ""));
  }

  public boolean showsDeletion() {
    return markerExists(deletedMarkerExchange);
  }

  public void clear() {
    runIfPermitted(
        "delete exchange " + deletedMarkerExchange, on -> on.exchangeDelete(deletedMarkerExchange));
  }

  private void declareMarkerExchange(String name, boolean autoDelete) {
    runIfPermitted(
        "declare exchange " + name,
        on ->
            on.exchangeDeclare(name, BuiltinExchangeType.FANOUT, true, autoDelete, true, Map.of()));
  }

  private boolean markerExists(String name) {
    try {
      return topics.withChannel(
          "look for exchange " + name, channels -> topics.exchangeExists(channels, name));
    } catch (TransportException failure) {
      rethrowUnlessForbidden(failure);
      return false;
    }
  }

  private void runIfPermitted(String operation, AmqpChannels.ChannelRequest request) {
    try {
      topics.runRequest(operation, request);
    } catch (TransportException failure) {
      rethrowUnlessForbidden(failure);
    }
  }

  private void rethrowUnlessForbidden(TransportException failure) {
    if (!RabbitErrorClassifier.isForbidden(failure)) {
      throw failure;
    }
    log.debug("This user cannot keep the record of deletions of {}", firstLaneQueue, failure);
  }
}
