// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.startup;

import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.reconcile.SelfCheckScheduler;
import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.transport.TagFilter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs one line when a consumer starts, with its topic, group and delivery guarantees. */
public final class ConsumerStartLogger {
  private static final Logger log = LoggerFactory.getLogger(ReliableConsumer.class);

  private ConsumerStartLogger() {}

  public static void logConsumerStarted(ConsumerSettings settings, boolean locksQueues) {
    TagFilter tags = settings.subscription().tags();
    log.info(
        "Consumer {} of {} started{}: at-least-once delivery{}, order {}, concurrency {}, {}{}{}",
        settings.group(),
        settings.topic(),
        tags.passesAll() ? "" : ", for the tags " + tags,
        settings.invocation().handlerStores().hasEffectsOnce() ? " with effects once" : "",
        describeOrdering(settings),
        describeConcurrency(settings),
        describeDeadLetters(settings),
        describeMissingGapStore(settings, locksQueues),
        SelfCheckScheduler.reasonForNone(settings)
            .map(why -> ", no reconciliation (" + why + ")")
            .orElse(""));
  }

  private static String describeMissingGapStore(ConsumerSettings settings, boolean locksQueues) {
    return settings
        .arrival()
        .gaps()
        .storeChoice()
        .reasonForNone()
        .map(reason ->
            ", no gap store (%s)%s"
                .formatted(
                    reason, locksQueues ? ", so no detection of lost numbers on this broker" : ""))
        .orElse("");
  }

  public static void logStoresReplaced(String topic, String group) {
    log.info(
        "The stores of group {} of {} belong to a real broker, so this test keeps retries and gaps"
            + " in memory",
        group,
        topic);
  }

  private static String describeConcurrency(ConsumerSettings settings) {
    return settings.invocation().handlerStores().routing() == null
        ? String.valueOf(settings.admission().concurrency())
        : settings.admission().concurrency() + " for each database";
  }

  private static String describeDeadLetters(ConsumerSettings settings) {
    if (settings.disposition().deadLetterTopic() != null) {
      return "dead letters to " + settings.disposition().deadLetterTopic();
    }
    return settings.disposition().failureClasses().hasDeadLetterRoutePredicate()
        ? "dead letters to the dead-letter exchange of its queue, if that has one"
        : "no dead-letter topic";
  }

  private static String describeOrdering(ConsumerSettings settings) {
    return switch (settings.scheduling().ordering()) {
      case PER_KEY -> "per key";
      case PER_LANE_AS_RECEIVED -> "per lane as received";
      case PER_LANE -> "per lane";
    };
  }
}
