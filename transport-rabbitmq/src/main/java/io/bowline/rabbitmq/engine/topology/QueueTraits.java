// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import io.bowline.rabbitmq.engine.connect.RabbitVersion;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * What the declaration of a queue reveals, and what follows from it for a consumer. Policies are
 * not visible here. Pure.
 *
 * @param singleActiveConsumer whether it is known to have a single active consumer
 * @param deadLetterRoute empty unless it is known to have a dead-letter exchange
 * @param temporary whether it is known to be deleted when it has no consumer
 * @param declaredDeliveryLimit its argument {@code x-delivery-limit}
 * @param replicas how many it was declared with; it has at most one on each node
 */
public record QueueTraits(
    QueueType type,
    boolean singleActiveConsumer,
    Optional<DeadLetterRoute> deadLetterRoute,
    boolean temporary,
    OptionalLong declaredDeliveryLimit,
    int replicas) {
  /** A queue whose arguments cannot be read. */
  static final QueueTraits UNKNOWN =
      new QueueTraits(QueueType.UNKNOWN, false, Optional.empty(), false, OptionalLong.empty(), 1);

  /**
   * The lowest delivery limit at which a consumer may safely leave its queue during an outage.
   * Leaving and joining again can cost a message several deliveries.
   */
  private static final int MIN_SAFE_DELIVERY_LIMIT = 10;

  static final String REPLICAS_ARGUMENT = "x-quorum-initial-group-size";

  private static final Pattern DEAD_LETTER_ARGUMENT =
      Pattern.compile("inequivalent arg 'x-dead-letter-(exchange|routing-key)'");

  private static final int DEFAULT_REPLICAS = 3;
  private static final RabbitVersion V4 = new RabbitVersion(4, 0, 0);
  private static final RabbitVersion V4_3 = new RabbitVersion(4, 3, 0);

  /** The delivery limit of quorum queues from RabbitMQ 4.0 on. */
  private static final long DEFAULT_DELIVERY_LIMIT = 20;

  enum QueueType {
    QUORUM,
    CLASSIC,
    STREAM,
    UNKNOWN
  }

  /** When a consumer can be replaced by another one of its channel, without losing the queue. */
  public enum ConsumerReplacementRule {
    /** The consumer can always be replaced, since the queue delivers to all of its consumers. */
    ALWAYS,
    /** A higher priority puts the new consumer ahead of the waiting ones. */
    BY_PRIORITY,
    /**
     * The consumer can be replaced only while the group has no other member, since the queue
     * activates the consumer that has waited longest.
     */
    IF_ALONE,
    NEVER
  }

  public static QueueTraits of(Map<String, Object> arguments) {
    QueueType type =
        switch (String.valueOf(arguments.getOrDefault("x-queue-type", "classic"))) {
          case "quorum" -> QueueType.QUORUM;
          case "classic" -> QueueType.CLASSIC;
          case "stream" -> QueueType.STREAM;
          default -> QueueType.UNKNOWN;
        };
    return new QueueTraits(
        type,
        Boolean.TRUE.equals(arguments.get("x-single-active-consumer")),
        DeadLetterRoute.of(arguments),
        arguments.containsKey(QueueArgumentReader.AUTO_DELETE)
            || arguments.containsKey("x-expires"),
        arguments.get("x-delivery-limit") instanceof Number limit
            ? OptionalLong.of(limit.longValue())
            : OptionalLong.empty(),
        arguments.get(REPLICAS_ARGUMENT) instanceof Number count
            ? count.intValue()
            : type == QueueType.QUORUM ? DEFAULT_REPLICAS : 1);
  }

  /**
   * Derives a queue's kind from the broker's refusal to declare it, which shows at most that it has
   * a dead-letter exchange. The refusal is cut at 255 bytes, but names the differing argument
   * first, and a dead-letter routing key implies such an exchange.
   */
  static QueueTraits ofRefusal(String answer) {
    return DEAD_LETTER_ARGUMENT.matcher(answer).find()
        ? new QueueTraits(
            QueueType.UNKNOWN,
            false,
            Optional.of(DeadLetterRoute.UNREADABLE),
            false,
            OptionalLong.empty(),
            1)
        : UNKNOWN;
  }

  public ConsumerReplacementRule consumerReplacement(RabbitVersion server) {
    if (type != QueueType.QUORUM && type != QueueType.CLASSIC) {
      return ConsumerReplacementRule.NEVER; // a new consumer of a stream skips messages
    }
    if (!singleActiveConsumer) {
      return ConsumerReplacementRule.ALWAYS;
    }
    return type == QueueType.QUORUM && server.compareTo(V4) >= 0
        ? ConsumerReplacementRule.BY_PRIORITY
        : ConsumerReplacementRule.IF_ALONE;
  }

  /** Whether the queue may count the deliveries of a message, and limit them. */
  public boolean mayCountDeliveries() {
    return type == QueueType.QUORUM || type == QueueType.UNKNOWN;
  }

  /** Whether the queue's declaration lets it keep messages that consumers return in an outage. */
  public boolean keepsMessagesWithoutConsumers(RabbitVersion server) {
    long limit = deliveryLimit(server);
    return type != QueueType.UNKNOWN
        && !temporary
        && (limit < 0 || limit >= MIN_SAFE_DELIVERY_LIMIT);
  }

  /**
   * Whether redeliveries must be sorted, because the queue's order is guaranteed and requeued
   * messages can come back out of order.
   */
  public boolean needsRedeliverySorting() {
    return singleActiveConsumer && mayCountDeliveries();
  }

  /**
   * The header that a counting queue writes at every redelivery. It leaves other headers as the
   * publisher wrote them.
   */
  public static String deliveryCountHeader(RabbitVersion server) {
    return server.compareTo(V4_3) >= 0
        ? RabbitMessageConverter.ACQUIRED_COUNT_HEADER
        : RabbitMessageConverter.DELIVERY_COUNT_HEADER;
  }

  /**
   * Whether only its deletion makes the queue cancel a consumer. From 4.3 on a timeout does too.
   */
  public boolean cancelsConsumerOnlyIfDeleted(RabbitVersion server) {
    return type == QueueType.QUORUM && server.compareTo(V4_3) < 0;
  }

  /**
   * How often a message may be returned unless a policy says otherwise; negative for no limit.
   * Before RabbitMQ 4.0, the first return exceeds a declared limit that is negative.
   */
  public long deliveryLimit(RabbitVersion server) {
    if (declaredDeliveryLimit.orElse(0) < 0 && server.major() == 3) {
      return 0;
    }
    boolean byDefault = type == QueueType.QUORUM && server.compareTo(V4) >= 0;
    return declaredDeliveryLimit.orElse(byDefault ? DEFAULT_DELIVERY_LIMIT : -1);
  }
}
