// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.BuiltinExchangeType;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.engine.connect.Channels;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.RabbitTopics.Topic;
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
 * wants; consumers filter the rest. So only a new queue can do without {@link GroupQueues#ALL}.
 * AMQP cannot list bindings: an exchange, which is deleted with the queue, marks such a queue.
 */
public final class TagBindings {
  private static final Logger log = LoggerFactory.getLogger(TagBindings.class);

  /** The key by which replays of earlier versions reach a queue that is not bound for their tag. */
  private static final String REPLAYS = "bowline.replay.for.one.group";

  private final RabbitTopics topics;
  private final boolean routesByTag;
  private final boolean byLanes;
  private final String exchange;
  private final TagFilter filter;
  private final ExchangeType type;
  private final String queue;
  private final String marker;

  public TagBindings(
      RabbitTopics topics, Topic topic, String group, String exchange, TagFilter filter) {
    RabbitNames.check(exchange, group);
    this.topics = topics;
    this.routesByTag = !topic.ours() && topic.lanes() == 1 && topic.queue() == null;
    this.byLanes = !topic.ours() && topic.lanes() > 1;
    this.exchange = exchange;
    this.filter = filter;
    this.type = routesByTag && !filter.passesAll() ? topics.findType(exchange) : ExchangeType.OTHER;
    this.queue = RabbitNames.queue(exchange, group, 0);
    this.marker = RabbitNames.filtered(exchange, group);
  }

  /** Whether the patterns alone route all that this member needs. */
  private boolean patternsSuffice() {
    return filter.atBroker()
        && (type == ExchangeType.TOPIC || (type == ExchangeType.DIRECT && filter.isExact()));
  }

  /**
   * Marks a new queue as bound by tags. Call it before the queue is created, so that each member
   * that finds the queue finds its mark.
   *
   * @return whether the queue is missing, and is to be bound by tags only
   */
  public boolean markIfNew() {
    return patternsSuffice() && topics.ask("look for queue " + queue, this::markIfNew);
  }

  private boolean markIfNew(Channels channels) {
    boolean missing = channels.isDeleted(queue);
    if (missing) {
      channels.run(
          "declare exchange " + marker,
          on -> on.exchangeDeclare(marker, BuiltinExchangeType.FANOUT, true, true, true, Map.of()));
    }
    return missing;
  }

  /** Adds the bindings that this member needs; returns whether the queue may lack other tags. */
  public boolean extend(QueueKind kind) {
    if (byLanes && !filter.passesAll()) {
      log.warn(
          "Queue {} gets no messages of other clients by {}, since the address gives exchange {}"
              + " several lanes: bind their routing keys yourself, or use one lane",
          queue,
          filter,
          exchange);
    }
    return routesByTag && topics.ask("bind queue " + queue, channels -> extend(channels, kind));
  }

  private boolean extend(Channels channels, QueueKind kind) {
    boolean marked = isMarked(channels);
    // On a direct exchange, messages of other clients arrive only by their own keys.
    boolean mayBeDirect = type == ExchangeType.DIRECT || type == ExchangeType.UNREAD;
    if (marked || (mayBeDirect && kind.single())) {
      filter.patterns().forEach(pattern -> bind(channels, exchange, pattern));
    }
    if (type == ExchangeType.DIRECT && !filter.isExact()) {
      log.warn(
          "Queue {} gets no messages of other clients by the wildcards in {}, since exchange {} is"
              + " direct: name each of their routing keys as a tag",
          queue,
          filter,
          exchange);
    }
    if (!marked || !holdMarker(channels)) {
      return false;
    }
    if (patternsSuffice()) {
      bind(channels, exchange, REPLAYS);
      return true;
    }
    bind(channels, exchange, RabbitNames.routingKey(0));
    bind(channels, exchange, GroupQueues.ALL);
    log.warn(
        "Queue {} was bound by tags, and is now bound by '#' too, since this member needs all"
            + " messages. If exchange {} is a topic exchange, it returns none from now on, and"
            + " gives none to its alternate exchange",
        queue,
        exchange);
    return !unmarkIfIdle(channels);
  }

  /** Makes the marker last as long as the queue; false if another member has just deleted it. */
  private boolean holdMarker(Channels channels) {
    try {
      bind(channels, marker, "");
      return true;
    } catch (TransportException failure) {
      if (isMarked(channels)) {
        throw failure;
      }
      return false;
    }
  }

  /**
   * Deletes the marker of a queue without messages and consumers, in which nothing is left that the
   * earlier bindings selected.
   */
  private boolean unmarkIfIdle(Channels channels) {
    boolean[] idle = {false};
    channels.run(
        "delete exchange " + marker,
        on -> {
          AMQP.Queue.DeclareOk seen = on.queueDeclarePassive(queue);
          idle[0] = seen.getMessageCount() == 0 && seen.getConsumerCount() == 0;
          if (idle[0]) {
            on.exchangeDelete(marker);
          }
        });
    return idle[0];
  }

  /**
   * Whether the marker exchange exists. A user who may not look for it has not created it either.
   */
  private boolean isMarked(Channels channels) {
    try {
      channels.attempt(on -> on.exchangeDeclarePassive(marker));
      return true;
    } catch (IOException | ShutdownSignalException e) {
      int code = RabbitVerdicts.code(e).orElse(0);
      if (code != AMQP.NOT_FOUND && code != AMQP.ACCESS_REFUSED) {
        throw RabbitVerdicts.asking("look for exchange " + marker, e);
      }
      return false;
    }
  }

  private void bind(Channels channels, String to, String key) {
    channels.run("bind queue " + queue + " to exchange " + to, on -> on.queueBind(queue, to, key));
  }
}
