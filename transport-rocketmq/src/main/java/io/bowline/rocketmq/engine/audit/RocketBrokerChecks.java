// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.audit;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Fault;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.rocketmq.engine.broker.FifoTopicConfig;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/** Findings about the brokers of a topic. Pure. */
public final class RocketBrokerChecks {
  private static final int MIN_SAFE_RETENTION_HOURS = 24;
  private static final String IN_BROKER_CONF_ADVICE = " in broker.conf, then restart it";

  private final String findingLocation;
  private final Fact<List<RocketBrokerInfo>> brokers;

  public RocketBrokerChecks(String topic, Fact<List<RocketBrokerInfo>> brokers) {
    this.findingLocation = "the brokers of topic " + topic;
    this.brokers = brokers;
  }

  /** The durability of a topic's weakest broker. */
  static Durability durability(List<RocketBrokerInfo> brokers) {
    if (brokers.isEmpty()
        || brokers.stream().anyMatch(RocketBrokerChecks::confirmsFromProcessMemory)) {
      return Durability.UNVERIFIED;
    }
    boolean flushed = brokers.stream().allMatch(RocketBrokerInfo::flushesSynchronously);
    if (brokers.stream().allMatch(RocketBrokerInfo::replicatesSynchronously)) {
      return flushed ? Durability.REPLICATED_SYNC : Durability.REPLICATED;
    }
    return flushed ? Durability.LOCAL_SYNC : Durability.LOCAL;
  }

  public List<Finding> checkAll() {
    return List.of(
        checkReplication(),
        checkTransientStorePool(),
        checkAutoInSyncReplicas(),
        checkUncleanElection(),
        checkSyncFlush(),
        checkPropertyCrc(),
        checkRetention(),
        checkAutoCreateTopics(),
        checkAutoCreateGroups(),
        checkMessageType());
  }

  /** The shortest retention among the brokers. */
  static Duration retentionOf(List<RocketBrokerInfo> brokers) {
    return Duration.ofHours(
        brokers.stream().mapToInt(one -> one.intSetting("fileReservedTime")).min().orElse(0));
  }

  private Finding checkNoBrokerHas(Check check, String passText, Fault<RocketBrokerInfo> fault) {
    return fault.judge(check, brokers, RocketBrokerChecks::formatNames, passText);
  }

  private static String formatNames(List<RocketBrokerInfo> brokers) {
    return brokers.stream().map(RocketBrokerInfo::name).collect(Collectors.joining(", "));
  }

  private Finding checkReplication() {
    return checkNoBrokerHas(
        Check.critical("replication", findingLocation),
        "Two brokers have a confirmed message.",
        new Fault<>(
            one -> !one.replicatesSynchronously(),
            "no replica, or the broker does not wait for it",
            "There is one copy of a confirmed message: it is lost with the broker's disk.",
            "a replica, and brokerRole=SYNC_MASTER with inSyncReplicas=2; or a controller, with"
                + " allAckInSyncStateSet=true and minInSyncReplicas=2"
                + IN_BROKER_CONF_ADVICE));
  }

  private static boolean confirmsFromProcessMemory(RocketBrokerInfo broker) {
    return broker.isTrue("transientStorePoolEnable") && !broker.flushesSynchronously();
  }

  private Finding checkTransientStorePool() {
    return checkNoBrokerHas(
        Check.critical("transient-store-pool", findingLocation),
        "Confirmed messages survive a crash of the broker's process.",
        new Fault<>(
            RocketBrokerChecks::confirmsFromProcessMemory,
            "transientStorePoolEnable with ASYNC_FLUSH",
            "Confirmed messages are in the broker's memory, and are lost if it crashes.",
            "transientStorePoolEnable=false" + IN_BROKER_CONF_ADVICE));
  }

  private Finding checkAutoInSyncReplicas() {
    return checkNoBrokerHas(
        Check.critical("auto-in-sync-replicas", findingLocation),
        "A confirm means the same when replicas are down.",
        new Fault<>(
            one ->
                one.isTrue("enableAutoInSyncReplicas") && one.intSetting("minInSyncReplicas") < 2,
            "enableAutoInSyncReplicas with minInSyncReplicas below 2",
            "While replicas lag, a message is confirmed that only the master has.",
            "minInSyncReplicas=2" + IN_BROKER_CONF_ADVICE));
  }

  private Finding checkUncleanElection() {
    Check check = Check.critical("unclean-election", findingLocation);
    return brokers.judge(check, all -> judgeUncleanElection(check, all));
  }

  /**
   * A controller that is known to allow unclean elections is reported rather than one whose setting
   * cannot be verified.
   */
  private static Finding judgeUncleanElection(Check check, List<RocketBrokerInfo> topicBrokers) {
    List<RocketBrokerInfo> unclean =
        topicBrokers.stream()
            .filter(one -> one.allowsUncleanElection().value().orElse(false))
            .toList();
    if (!unclean.isEmpty()) {
      return check.fail(
          "enableElectUncleanMaster on a controller of " + formatNames(unclean),
          "A lagging replica can become master: confirmed messages that it lacks are lost.",
          "mqadmin updateControllerConfig -k enableElectUncleanMaster -v false, on each controller,"
              + " and in its configuration file");
    }
    for (RocketBrokerInfo one : topicBrokers) {
      if (one.allowsUncleanElection().value().isEmpty()) {
        return check.unverifiable(
            one.allowsUncleanElection().why(), one.allowsUncleanElection().remedy());
      }
    }
    return check.pass(
        "no controller, or enableElectUncleanMaster=false",
        "A lagging replica cannot become master.");
  }

  private Finding checkSyncFlush() {
    return checkNoBrokerHas(
        Check.warning("flush", findingLocation),
        "Confirmed messages are on disk.",
        new Fault<>(
            one -> !one.flushesSynchronously(),
            "flushDiskType is not SYNC_FLUSH",
            "A power failure loses the messages of the last few hundred milliseconds.",
            "flushDiskType=SYNC_FLUSH" + IN_BROKER_CONF_ADVICE));
  }

  private Finding checkPropertyCrc() {
    return checkNoBrokerHas(
        Check.notice("property-crc", findingLocation),
        "A message that the broker was storing when it crashed is discarded.",
        new Fault<>(
            one -> !one.isTrue("enabledAppendPropCRC") || !one.isTrue("forceVerifyPropCRC"),
            "enabledAppendPropCRC or forceVerifyPropCRC is not true",
            "A message that the broker was storing when it crashed can be delivered without its key"
                + " and headers.",
            "on a new broker, enabledAppendPropCRC=true and forceVerifyPropCRC=true in broker.conf."
                + " A broker that has messages without a CRC deletes them with"
                + " forceVerifyPropCRC"));
  }

  private Finding checkRetention() {
    return checkNoBrokerHas(
        Check.warning("retention", findingLocation),
        "A group can stop for a day without losing messages.",
        new Fault<>(
            one -> one.intSetting("fileReservedTime") < MIN_SAFE_RETENTION_HOURS,
            "fileReservedTime is less than " + MIN_SAFE_RETENTION_HOURS + " h",
            "Messages that a group has not read by then are deleted.",
            "fileReservedTime=72" + IN_BROKER_CONF_ADVICE));
  }

  private Finding checkAutoCreateTopics() {
    return checkNoBrokerHas(
        Check.warning("auto-create-topics", findingLocation),
        "A send to a topic that does not exist is rejected.",
        new Fault<>(
            one -> one.isTrue("autoCreateTopicEnable"),
            "autoCreateTopicEnable",
            "A mistyped name creates a topic without consumers and without order.",
            "autoCreateTopicEnable=false" + IN_BROKER_CONF_ADVICE));
  }

  private Finding checkAutoCreateGroups() {
    return checkNoBrokerHas(
        Check.warning("auto-create-groups", findingLocation),
        "A consumer of a group that does not exist is rejected.",
        new Fault<>(
            one -> one.isTrue("autoCreateSubscriptionGroup"),
            "autoCreateSubscriptionGroup",
            "Groups created this way keep no order, and skip existing messages.",
            "autoCreateSubscriptionGroup=false" + IN_BROKER_CONF_ADVICE));
  }

  private Finding checkMessageType() {
    return checkNoBrokerHas(
        Check.warning("message-type", findingLocation),
        "Messages of a key are delivered in order.",
        new Fault<>(
            one -> !one.topicType().equals("FIFO"),
            "message.type is not FIFO",
            "Messages of a key can be delivered in any order.",
            FifoTopicConfig.CONVERSION_ADVICE));
  }
}
