// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.audit;

import io.bowline.audit.Fact;
import java.util.Properties;

/**
 * A broker of a topic, as its master reports it. Immutable.
 *
 * @param name the name that the master shares with its replicas
 * @param members how many of them the name server knows at present
 * @param electsUnclean whether a lagging replica may become its master
 * @param topicType the message type of the topic on this broker
 */
public record BrokerFacts(
    String name, int members, Properties settings, Fact<Boolean> electsUnclean, String topicType) {

  boolean isTrue(String setting) {
    return Boolean.parseBoolean(settings.getProperty(setting, "false"));
  }

  boolean is(String setting, String value) {
    return settings.getProperty(setting, "").equals(value);
  }

  /** The value of a numeric setting; 0 if the broker does not report it. */
  int number(String setting) {
    String value = settings.getProperty(setting, "0").trim();
    return value.matches("-?\\d{1,9}") ? Integer.parseInt(value) : 0;
  }

  /**
   * Whether the broker only confirms messages that two members have, and there is a second member.
   */
  boolean replicates() {
    boolean byRole = is("brokerRole", "SYNC_MASTER") && number("inSyncReplicas") > 1;
    boolean byController =
        isTrue("enableControllerMode")
            && isTrue("allAckInSyncStateSet")
            && number("minInSyncReplicas") > 1;
    return members > 1 && (byRole || byController);
  }

  boolean flushes() {
    return is("flushDiskType", "SYNC_FLUSH");
  }
}
