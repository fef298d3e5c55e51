// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.BuiltinExchangeType;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup.TopicLayout;
import io.bowline.transport.TagFilter;
import io.bowline.transport.TransportException;
import java.io.IOException;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Binds the queue of a group to a foreign exchange by the patterns of a member's filter. Other
 * exchanges, and those with several lanes, route by lane. An instance serves one subscription.
 *
 * <p>Bindings are only added, so that no member, rollback or race takes away what another member
 * wants; consumers filter the rest. So only a new queue can do without {@link
 * GroupQueueProvisioner#MATCH_ALL_KEY}. AMQP cannot list bindings: an exchange, which is deleted
 * with the queue, marks such a queue.
 */
public final class TagFilterBinder {
  private static final Logger log = LoggerFactory.getLogger(TagFilterBinder.class);

  private final RabbitTopicLookup topics;
  private final boolean routesByTag;
  private final boolean routesByLane;
  private final String exchange;
  private final TagFilter filter;
  private final ExchangeType type;
  private final String queue;
  private final String tagBoundMarkerExchange;

  public TagFilterBinder(
      RabbitTopicLookup topics,
      TopicLayout topic,
      String group,
      String exchange,
      TagFilter filter) {
    RabbitNames.requireValidNames(exchange, group);
    this.topics = topics;
    this.routesByTag = !topic.createdByBowline() && topic.lanes() == 1 && topic.queue() == null;
    this.routesByLane = !topic.createdByBowline() && topic.lanes() > 1;
    this.exchange = exchange;
    this.filter = filter;
    this.type =
        routesByTag && !filter.passesAll() ? topics.loadExchangeType(exchange) : ExchangeType.OTHER;
    this.queue = RabbitNames.queue(exchange, group, 0);
    this.tagBoundMarkerExchange = RabbitNames.tagFilterMarkerExchange(exchange, group);
  }

  /**
   * Whether binding the queue by the filter's tag patterns alone delivers all messages that this
   * member needs.
   */
  private boolean canBindByTagsOnly() {
    return filter.atBroker()
        && (type == ExchangeType.TOPIC || (type == ExchangeType.DIRECT && filter.isExact()));
  }

  /**
   * Declares a marker exchange, whose existence shows that the queue is bound only by tags. Call it
   * before the queue is created, so that each member that finds the queue finds the marker too.
   *
   * @return whether the queue is missing, and is to be bound by tags only
   */
  public boolean markQueueTagBoundIfMissing() {
    return canBindByTagsOnly()
        && topics.withChannel("look for queue " + queue, this::markQueueTagBoundIfMissing);
  }

  private boolean markQueueTagBoundIfMissing(AmqpChannels channels) {
    boolean missing = channels.isQueueDeleted(queue);
    if (missing) {
      channels.runRequest(
          "declare exchange " + tagBoundMarkerExchange,
          on ->
              on.exchangeDeclare(
                  tagBoundMarkerExchange, BuiltinExchangeType.FANOUT, true, true, true, Map.of()));
    }
    return missing;
  }

  /** Adds the bindings that this member needs; returns whether the queue may lack other tags. */
  public boolean addBindings(QueueTraits kind) {
    if (routesByLane && !filter.passesAll()) {
      log.warn(
          "Queue {} gets no messages of other clients by {}, since the address gives exchange {}"
              + " several lanes: bind their routing keys yourself, or use one lane",
          queue,
          filter,
          exchange);
    }
    return routesByTag
        && topics.withChannel("bind queue " + queue, channels -> addBindings(channels, kind));
  }

  private boolean addBindings(AmqpChannels channels, QueueTraits kind) {
    boolean marked = markerExchangeExists(channels);
    // On a direct exchange, messages of other clients arrive only by their own keys.
    boolean mayBeDirect = type == ExchangeType.DIRECT || type == ExchangeType.UNREAD;
    if (marked || (mayBeDirect && kind.singleActiveConsumer())) {
      filter.patterns().forEach(pattern -> bindQueue(channels, exchange, pattern));
    }
    if (type == ExchangeType.DIRECT && !filter.isExact()) {
      log.warn(
          "Queue {} gets no messages of other clients by the wildcards in {}, since exchange {} is"
              + " direct: name each of their routing keys as a tag",
          queue,
          filter,
          exchange);
    }
    if (!marked || !tryBindMarkerExchange(channels)) {
      return false;
    }
    if (canBindByTagsOnly()) {
      return true;
    }
    bindQueue(channels, exchange, RabbitNames.routingKey(0));
    bindQueue(channels, exchange, GroupQueueProvisioner.MATCH_ALL_KEY);
    log.warn(
        "Queue {} was bound by tags, and is now bound by '#' too, since this member needs all"
            + " messages. If exchange {} is a topic exchange, it returns none from now on, and"
            + " gives none to its alternate exchange",
        queue,
        exchange);
    return !deleteMarkerIfQueueIdle(channels);
  }

  /**
   * Binds the queue to the exchange that marks it as filtered by tags, so that the broker deletes
   * both together. Returns false if another member has just deleted that exchange.
   */
  private boolean tryBindMarkerExchange(AmqpChannels channels) {
    try {
      bindQueue(channels, tagBoundMarkerExchange, "");
      return true;
    } catch (TransportException failure) {
      if (markerExchangeExists(channels)) {
        throw failure;
      }
      return false;
    }
  }

  /**
   * Deletes the exchange that marks the queue as filtered by tags, if the queue has no messages and
   * no consumers, so that no filtered backlog is left. Returns whether it was deleted.
   */
  private boolean deleteMarkerIfQueueIdle(AmqpChannels channels) {
    boolean[] idle = {false};
    channels.runRequest(
        "delete exchange " + tagBoundMarkerExchange,
        on -> {
          AMQP.Queue.DeclareOk seen = on.queueDeclarePassive(queue);
          idle[0] = seen.getMessageCount() == 0 && seen.getConsumerCount() == 0;
          if (idle[0]) {
            on.exchangeDelete(tagBoundMarkerExchange);
          }
        });
    return idle[0];
  }

  /**
   * Whether the exchange exists that marks the queue as filtered by tags. False if the user may not
   * look for it, since that user cannot have created it either.
   */
  private boolean markerExchangeExists(AmqpChannels channels) {
    try {
      channels.runRequestWithRawErrors(on -> on.exchangeDeclarePassive(tagBoundMarkerExchange));
      return true;
    } catch (IOException | ShutdownSignalException e) {
      int code = RabbitErrorClassifier.replyCode(e).orElse(0);
      if (code != AMQP.NOT_FOUND && code != AMQP.ACCESS_REFUSED) {
        throw RabbitErrorClassifier.requestFailure(
            "look for exchange " + tagBoundMarkerExchange, e);
      }
      return false;
    }
  }

  private void bindQueue(AmqpChannels channels, String exchangeName, String key) {
    channels.runRequest(
        "bind queue " + queue + " to exchange " + exchangeName,
        on -> on.queueBind(queue, exchangeName, key));
  }
}
