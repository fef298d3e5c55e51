// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import com.rabbitmq.client.BuiltinExchangeType;
import io.bowline.rabbitmq.engine.connect.Channels;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts;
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
public final class DeletionRecord {
  private static final Logger log = LoggerFactory.getLogger(DeletionRecord.class);

  private final RabbitTopics topics;
  private final String existedMarker;
  private final String deletedMarker;
  private final String firstQueue;

  /**
   * @param reader the group of the replay
   */
  public DeletionRecord(RabbitTopics topics, String topic, String reader) {
    this.topics = topics;
    this.existedMarker = RabbitNames.replayExistedMarker(topic, reader);
    this.deletedMarker = RabbitNames.replayDeletedMarker(topic, reader);
    this.firstQueue = RabbitNames.queue(topic, reader, 0);
  }

  /** Records that the replay's queues have existed. Call it when all of them do. */
  void markExisting() {
    declareMarker(existedMarker, false);
  }

  boolean haveQueuesExisted() {
    return markerExists(existedMarker);
  }

  /**
   * Records a deletion. Call it before the queues are created again, so that a crash cannot hide
   * the deletion.
   */
  void markDeleted() {
    declareMarker(deletedMarker, true);
  }

  /** Lets the broker delete the mark with the new queue. */
  void bindToQueue() {
    runIfPermitted(
        "bind exchange " + deletedMarker, on -> on.queueBind(firstQueue, deletedMarker, ""));
  }

  public boolean showsDeletion() {
    return markerExists(deletedMarker);
  }

  public void clear() {
    runIfPermitted("delete exchange " + deletedMarker, on -> on.exchangeDelete(deletedMarker));
  }

  private void declareMarker(String name, boolean autoDelete) {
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

  private void runIfPermitted(String what, Channels.Question request) {
    try {
      topics.runRequest(what, request);
    } catch (TransportException failure) {
      rethrowUnlessForbidden(failure);
    }
  }

  private void rethrowUnlessForbidden(TransportException failure) {
    if (!RabbitVerdicts.isForbidden(failure)) {
      throw failure;
    }
    log.debug("This user cannot keep the record of deletions of {}", firstQueue, failure);
  }
}
