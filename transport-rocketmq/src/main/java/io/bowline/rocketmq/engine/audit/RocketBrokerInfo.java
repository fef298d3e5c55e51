// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.audit;

import io.bowline.audit.Fact;
import java.util.Properties;

/**
 * A broker of a topic, as its master reports it. Immutable.
 *
 * @param name the name that the master shares with its replicas
 * @param masterAndReplicaCount how many of them the name server knows at present
 * @param allowsUncleanElection whether a lagging replica may become its master
 * @param topicType the message type of the topic on this broker
 */
public record RocketBrokerInfo(
    String name,
    int masterAndReplicaCount,
    Properties settings,
    Fact<Boolean> allowsUncleanElection,
    String topicType) {

  boolean isTrue(String setting) {
    return Boolean.parseBoolean(settings.getProperty(setting, "false"));
  }

  boolean hasSetting(String setting, String value) {
    return settings.getProperty(setting, "").equals(value);
  }

  /** The value of a numeric setting; 0 if the broker does not report it. */
  int intSetting(String setting) {
    String value = settings.getProperty(setting, "0").trim();
    return value.matches("-?\\d{1,9}") ? Integer.parseInt(value) : 0;
  }

  /**
   * Whether the broker has a replica, and confirms a message only once both the master and a
   * replica have it.
   */
  boolean replicatesSynchronously() {
    boolean byRole = hasSetting("brokerRole", "SYNC_MASTER") && intSetting("inSyncReplicas") > 1;
    boolean byController =
        isTrue("enableControllerMode")
            && isTrue("allAckInSyncStateSet")
            && intSetting("minInSyncReplicas") > 1;
    return masterAndReplicaCount > 1 && (byRole || byController);
  }

  boolean flushesSynchronously() {
    return hasSetting("flushDiskType", "SYNC_FLUSH");
  }
}
