// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.rabbitmq.RabbitTopics.Topic;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TagFilter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Binds the queue of a group to a foreign direct exchange by the tags of a member's filter, since
 * messages of other clients arrive there only by their own keys.
 *
 * <p>Bindings never narrow what a queue gets, and consumers filter: a message that no queue takes
 * is returned, so a filter at the broker would fail its producer.
 */
final class TagBindings {
  private static final Logger log = LoggerFactory.getLogger(TagBindings.class);

  private TagBindings() {}

  /** Adds the bindings that this member needs. */
  static void add(RabbitTopics topics, Topic topic, SubscriptionSpec spec, QueueKind kind) {
    TagFilter filter = spec.tags();
    if (filter.passesAll() || topic.ours() || topic.lanes() != 1 || topic.queue() != null) {
      return;
    }
    String exchange = spec.topic();
    String queue = RabbitNames.queue(exchange, spec.group(), 0);
    ExchangeType type = topics.findType(exchange);
    if (kind.single() && (type == ExchangeType.DIRECT || type == ExchangeType.UNREAD)) {
      String what = "bind queue " + queue + " to exchange " + exchange;
      topics.ask(
          what,
          channels -> {
            for (String tag : filter.patterns()) {
              channels.run(what, on -> on.queueBind(queue, exchange, tag));
            }
            return true;
          });
    }
    if (type == ExchangeType.DIRECT && !filter.isExact()) {
      log.warn(
          "Queue {} gets no messages of other clients by the wildcards in {}, since exchange {} is"
              + " direct: name each of their routing keys as a tag",
          queue,
          filter,
          exchange);
    }
  }
}
