// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enables ordered delivery for a group on all brokers of a cluster, also on those without its
 * topic: a proxy reads the group's settings from any of them, and a broker that does not know the
 * group creates it without order.
 */
public final class OrderedGroupSetup {
  private static final Logger log = LoggerFactory.getLogger(OrderedGroupSetup.class);

  /**
   * A {@code retryMaxTimes} that is never reached: Bowline decides when to stop retrying, and
   * writes a confirmed dead letter.
   */
  public static final int UNREACHABLE_RETRY_LIMIT = 1_000_000;

  /**
   * Warns that a group's waiting retries are no longer delivered once it is ordered: see {@link
   * GroupRetryTopics}.
   */
  public static final String WAITING_RETRIES_WARNING =
      "The broker then no longer delivers the group's waiting retries, and only consumers of this"
          + " version of Bowline with namesrv fetch them: keep one running for each topic of the"
          + " group";

  private final DefaultMQAdminExt admin;
  private final String group;

  public OrderedGroupSetup(DefaultMQAdminExt admin, String group) {
    this.admin = admin;
    this.group = group;
  }

  /**
   * Creates the group, or corrects it if a broker created it automatically. A group without order
   * stays as it is.
   *
   * @return by broker, the settings that differ from Bowline's
   */
  public Map<String, SubscriptionGroupConfig> ensureGroup(Collection<String> masters)
      throws Exception {
    Map<String, @Nullable SubscriptionGroupConfig> found = new LinkedHashMap<>();
    for (String master : masters) {
      found.put(master, new BrokerGroupClient(admin, master).fetchGroupConfig(group));
    }
    List<SubscriptionGroupConfig> existing =
        found.values().stream().filter(Objects::nonNull).toList();
    boolean inOrder = existing.stream().anyMatch(SubscriptionGroupConfig::isConsumeMessageOrderly);
    Map<String, SubscriptionGroupConfig> differing = new LinkedHashMap<>();
    for (Map.Entry<String, @Nullable SubscriptionGroupConfig> each : found.entrySet()) {
      SubscriptionGroupConfig config = each.getValue();
      if (config == null && !inOrder && !existing.isEmpty()) {
        // The unordered settings are copied: if the group were ordered on this broker, the next
        // member would change it on the others too.
        admin.createAndUpdateSubscriptionGroupConfig(each.getKey(), existing.getFirst());
        differing.put(each.getKey(), existing.getFirst());
      } else if (config == null) {
        createOrderedGroup(each.getKey(), inOrder);
      } else if (inOrder && !config.isConsumeMessageOrderly()) {
        correctToOrdered(each.getKey(), config);
      } else if (!isOrderedWithoutRetryLimit(config)) {
        differing.put(each.getKey(), config);
      }
    }
    return differing;
  }

  /** Whether a group's delivery is ordered, and never drops messages. */
  public static boolean isOrderedWithoutRetryLimit(SubscriptionGroupConfig config) {
    return config.isConsumeMessageOrderly() && config.getRetryMaxTimes() >= UNREACHABLE_RETRY_LIMIT;
  }

  private void createOrderedGroup(String broker, boolean existsElsewhere) throws Exception {
    SubscriptionGroupConfig config = new SubscriptionGroupConfig();
    config.setGroupName(group);
    storeAsOrdered(broker, config);
    if (!existsElsewhere) {
      log.info(
          "Group {} is new at {}, and by default starts with the oldest message. If it should not"
              + " be new, check its name",
          group,
          broker);
    }
  }

  private void correctToOrdered(String broker, SubscriptionGroupConfig config) throws Exception {
    storeAsOrdered(broker, config);
    log.warn(
        "Group {} is ordered, but was not on broker {}, which had created it automatically"
            + " (autoCreateSubscriptionGroup): corrected. Until now messages of a key may have been"
            + " processed out of order. {}",
        group,
        broker,
        WAITING_RETRIES_WARNING);
  }

  private void storeAsOrdered(String broker, SubscriptionGroupConfig config) throws Exception {
    config.setConsumeMessageOrderly(true);
    config.setRetryMaxTimes(UNREACHABLE_RETRY_LIMIT);
    admin.createAndUpdateSubscriptionGroupConfig(broker, config);
  }
}
