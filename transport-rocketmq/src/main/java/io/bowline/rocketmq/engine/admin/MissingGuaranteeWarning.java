// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import io.bowline.rocketmq.engine.broker.NormalTopicTracker;
import io.bowline.rocketmq.engine.broker.OrderedGroupSetup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;

/** Describes which guarantees do not hold for a topic or group that Bowline did not create. */
final class MissingGuaranteeWarning {
  private MissingGuaranteeWarning() {}

  /**
   * One line for the log; empty if all promises hold.
   *
   * @param isNormalTopic whether the topic has the type NORMAL
   * @param differingConfigsByBroker by broker, the settings of the group where they are not
   *     Bowline's
   */
  static Optional<String> describe(
      String topic,
      boolean isNormalTopic,
      String group,
      Map<String, SubscriptionGroupConfig> differingConfigsByBroker) {
    List<String> parts = new ArrayList<>();
    if (isNormalTopic) {
      parts.add("The topic has message.type NORMAL: " + NormalTopicTracker.NO_ORDER_EXPLANATION);
    }
    if (!differingConfigsByBroker.isEmpty()) {
      parts.add(describeGroup(group, differingConfigsByBroker));
    }
    return parts.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "Topic %s and group %s are used as they are. %s"
                .formatted(topic, group, String.join(". ", parts)));
  }

  private static String describeGroup(
      String group, Map<String, SubscriptionGroupConfig> differingConfigsByBroker) {
    boolean orderly =
        differingConfigsByBroker.values().stream()
            .allMatch(SubscriptionGroupConfig::isConsumeMessageOrderly);
    long retries =
        differingConfigsByBroker.values().stream()
            .mapToLong(SubscriptionGroupConfig::getRetryMaxTimes)
            .min()
            .orElseThrow();
    return ("%sAfter %d deliveries the broker moves a message to its own dead letters (%%DLQ%%)."
            + " To change the group, run mqadmin updateSubGroup -g %s -o true -r %d with -b %s%s")
        .formatted(
            orderly
                ? ""
                : "The group is not orderly: messages of a key or a queue can be processed out of"
                    + " order, and there is no gap detection by numbers. ",
            retries + 1,
            group,
            OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT,
            String.join(", then with -b ", differingConfigsByBroker.keySet()),
            orderly ? "" : ". " + OrderedGroupSetup.WAITING_RETRIES_WARNING);
  }
}
