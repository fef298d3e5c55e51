// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.audit;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Fault;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.audit.Finding.Status;
import io.bowline.rocketmq.engine.broker.FifoTopicConfig;
import io.bowline.transport.engine.UnknownValues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Findings about the brokers of a topic. Pure. */
public final class RocketBrokerChecks {
  private static final int MIN_SAFE_RETENTION_HOURS = 24;

  /** Restarting only the master would elect a replica that still has the old setting. */
  private static final String IN_BROKER_CONF_ADVICE =
      " in the broker.conf of the master, and of each replica that can be elected; then restart"
          + " them one at a time";

  /** A master and two replicas: two have each confirmed message, and one may be down. */
  private static final int RECOMMENDED_MEMBERS = 3;

  private static final Comparator<Finding> WORST_FIRST =
      Comparator.comparingInt(
          one -> List.of(Status.FAIL, Status.UNVERIFIABLE, Status.PASS).indexOf(one.status()));
  private static final List<String> RETENTION_SETTINGS =
      List.of(
          "fileReservedTime",
          "cleanFileForciblyEnable",
          "diskSpaceCleanForciblyRatio",
          "diskSpaceWarningLevelRatio");
  private static final List<String> REPLICATION_SETTINGS =
      List.of(
          "brokerRole",
          "inSyncReplicas",
          "minInSyncReplicas",
          "allAckInSyncStateSet",
          "enableControllerMode",
          "enableDLegerCommitLog",
          "dLegerPeers",
          "duplicationEnable",
          "enableAutoInSyncReplicas",
          "enableSlaveActingMaster");

  private final String findingLocation;
  private final Fact<List<RocketBrokerInfo>> brokers;
  private final Fact<List<String>> absentMasters;

  public RocketBrokerChecks(String topic, Fact<RocketTopicBrokers> brokers) {
    this.findingLocation = "the brokers of topic " + topic;
    this.brokers = brokers.then(all -> Fact.of(all.present()));
    this.absentMasters = brokers.then(all -> Fact.of(all.absentMasters()));
  }

  /** The durability of a topic's weakest broker. */
  static Durability durability(List<RocketBrokerInfo> brokers) {
    if (brokers.isEmpty()
        || brokers.stream().anyMatch(RocketBrokerInfo::confirmsFromProcessMemory)) {
      return Durability.UNVERIFIED;
    }
    boolean flushed = brokers.stream().allMatch(RocketBrokerInfo::flushesSynchronously);
    if (brokers.stream().anyMatch(RocketBrokerChecks::provablyKeepsOneCopy)) {
      return flushed ? Durability.LOCAL_SYNC : Durability.LOCAL;
    }
    if (!unknownValues(brokers, REPLICATION_SETTINGS).isEmpty()) {
      return Durability.UNVERIFIED;
    }
    return flushed ? Durability.REPLICATED_SYNC : Durability.REPLICATED;
  }

  private static boolean provablyKeepsOneCopy(RocketBrokerInfo broker) {
    return broker.provablyHas(RocketBrokerInfo::confirmsAlone, REPLICATION_SETTINGS);
  }

  public List<Finding> checkAll() {
    return List.of(
        checkReplication(),
        checkSpareReplica(),
        checkTransientStorePool(),
        checkAutoInSyncReplicas(),
        checkUncleanElection(),
        checkMasters(),
        checkSyncFlush(),
        checkPropertyCrc(),
        checkRetention(),
        checkAutoCreateTopics(),
        checkAutoCreateGroups(),
        checkMessageType());
  }

  /** The shortest retention among the brokers. */
  static Fact<Duration> retentionOf(List<RocketBrokerInfo> brokers) {
    if (!unknownValues(brokers, List.of("fileReservedTime")).isEmpty()) {
      return Fact.unknown("fileReservedTime is not known", "ask the operator of the broker");
    }
    return Fact.of(
        Duration.ofHours(
            brokers.stream()
                .mapToInt(one -> one.intSetting("fileReservedTime", 0))
                .min()
                .orElse(0)));
  }

  private static List<String> unknownValues(List<RocketBrokerInfo> brokers, List<String> settings) {
    return brokers.stream().flatMap(one -> one.unknownValues(settings).stream()).toList();
  }

  /** Checks for a fault that depends on these settings. */
  private Finding checkNoBrokerHas(
      Check check, List<String> settings, String passText, Fault<RocketBrokerInfo> fault) {
    Fault<RocketBrokerInfo> proven =
        new Fault<>(
            one -> one.provablyHas(fault.which(), settings),
            fault.read(),
            fault.meaning(),
            fault.remedy());
    return UnknownValues.applyTo(
        proven.judge(check, brokers, RocketBrokerChecks::formatNames, passText),
        unknownValues(brokers.value().orElse(List.of()), settings));
  }

  private static String formatNames(List<RocketBrokerInfo> brokers) {
    return brokers.stream().map(RocketBrokerInfo::name).collect(Collectors.joining(", "));
  }

  /** Joins the different remedies of the brokers that have a fault. */
  private String formatRemedies(
      Predicate<RocketBrokerInfo> fault, Function<RocketBrokerInfo, String> remedy) {
    return brokers.value().orElse(List.of()).stream()
        .filter(fault)
        .map(remedy)
        .distinct()
        .collect(Collectors.joining("; "));
  }

  private Finding checkReplication() {
    Predicate<RocketBrokerInfo> fault = RocketBrokerInfo::confirmsAlone;
    return checkNoBrokerHas(
        Check.critical("replication", findingLocation),
        REPLICATION_SETTINGS,
        "Two brokers have a confirmed message." + masterChangeCaveat(),
        new Fault<>(
            fault,
            "no replica, or the broker does not wait for it",
            "There is one copy of a confirmed message: it is lost with the broker's disk.",
            formatRemedies(fault, RocketBrokerChecks::replicationRemedy)));
  }

  /**
   * The old master shrinks its set of replicas in sync when they disconnect, despite its minimum.
   */
  private String masterChangeCaveat() {
    return brokers.value().orElse(List.of()).stream().anyMatch(RocketBrokerInfo::hasController)
        ? " But when an operator changes the master, RocketMQ 5.4.0 to 5.5.1 can confirm a message"
            + " that the new master lacks. Stop the senders for such a change, and use a gap"
            + " store and kept messages."
        : "";
  }

  private static String replicationRemedy(RocketBrokerInfo broker) {
    if (broker.usesDLedger()) {
      return "run three brokers in the DLedger group, and name them all in dLegerPeers";
    }
    return replicasAdvice(broker)
        + (broker.isTrue("duplicationEnable") ? "duplicationEnable=false, " : "")
        + (broker.hasController()
            ? "allAckInSyncStateSet=true"
            : "brokerRole=SYNC_MASTER, inSyncReplicas=2")
        + " and minInSyncReplicas=2"
        + IN_BROKER_CONF_ADVICE
        + controllerAdvice(broker);
  }

  /** What must follow, so that a replica can take the master's place. */
  private static String controllerAdvice(RocketBrokerInfo broker) {
    return broker.hasController()
        ? ""
        : ". For failover, give each member allAckInSyncStateSet=true and minInSyncReplicas=2 in"
            + " the same way, and only then add a controller";
  }

  /** What must precede a setting that makes the master wait for a replica. */
  private static String replicasAdvice(RocketBrokerInfo broker) {
    return broker.masterAndReplicaCount() < RECOMMENDED_MEMBERS
        ? "give the master two replicas, so that sends continue while one is down. Then set "
        : "";
  }

  /** Checks that a broker which waits for replicas still confirms while one member is down. */
  private Finding checkSpareReplica() {
    Check check = Check.warning("min-insync-below-replicas", findingLocation);
    Predicate<RocketBrokerInfo> fault =
        one -> one.needsEveryReplica() || one.replicatesWithoutFailover();
    return checkNoBrokerHas(
        check,
        REPLICATION_SETTINGS,
        "Waiting for replicas stops no sends while one broker is down.",
        new Fault<>(
            fault,
            "the master has no replica to spare, or none that can take its place",
            "No send to it is confirmed while the master is down, or a replica that it needs is"
                + " missing.",
            formatRemedies(fault, RocketBrokerChecks::spareReplicaRemedy)));
  }

  /** The settings come first, or a controller could elect a replica that was not waited for. */
  private static String spareReplicaRemedy(RocketBrokerInfo broker) {
    if (broker.usesDLedger()) {
      return replicationRemedy(broker) + "; start those that are down";
    }
    return "start the replicas that are down. Make sure of allAckInSyncStateSet=true and"
        + " minInSyncReplicas=2 in the broker.conf of the master and of each replica, and"
        + " restart those that change. Only then give the master two replicas"
        + (broker.hasController() ? "" : " and a controller");
  }

  private Finding checkTransientStorePool() {
    return checkNoBrokerHas(
        Check.critical("transient-store-pool", findingLocation),
        List.of("transientStorePoolEnable", "flushDiskType", "enableDLegerCommitLog"),
        "Confirmed messages survive a crash of the broker's process.",
        new Fault<>(
            RocketBrokerInfo::confirmsFromProcessMemory,
            "transientStorePoolEnable with ASYNC_FLUSH",
            "Confirmed messages are in the broker's memory, and are lost if it crashes.",
            "transientStorePoolEnable=false" + IN_BROKER_CONF_ADVICE));
  }

  private Finding checkAutoInSyncReplicas() {
    Predicate<RocketBrokerInfo> fault =
        one -> one.lowersInSyncReplicas() && one.intSetting("minInSyncReplicas", 1) < 2;
    return checkNoBrokerHas(
        Check.critical("auto-in-sync-replicas", findingLocation),
        List.of(
            "enableAutoInSyncReplicas",
            "enableSlaveActingMaster",
            "minInSyncReplicas",
            "enableControllerMode",
            "enableDLegerCommitLog"),
        "enableAutoInSyncReplicas does not let the master confirm alone.",
        new Fault<>(
            fault,
            "enableAutoInSyncReplicas with minInSyncReplicas below 2",
            "While replicas lag, a message is confirmed that only the master has.",
            formatRemedies(
                fault,
                one ->
                    replicasAdvice(one)
                        + "minInSyncReplicas=2"
                        + IN_BROKER_CONF_ADVICE
                        + controllerAdvice(one))));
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
            .filter(one -> one.uncleanElection().value().orElse("").equals("true"))
            .toList();
    if (!unclean.isEmpty()) {
      return check.fail(
          "enableElectUncleanMaster on a controller of " + formatNames(unclean),
          "A lagging replica can become master: confirmed messages that it lacks are lost.",
          "mqadmin updateControllerConfig -a <each controller> -k enableElectUncleanMaster -v"
              + " false, and make sure that no controller's configuration file turns it on again");
    }
    List<RocketBrokerInfo> waitingForSome =
        topicBrokers.stream()
            .filter(one ->
                one.provablyHas(
                    RocketBrokerInfo::mayElectReplicaNotWaitedFor, REPLICATION_SETTINGS))
            .toList();
    if (!waitingForSome.isEmpty()) {
      return check.fail(
          "a controller, more members than inSyncReplicas, and no allAckInSyncStateSet: "
              + formatNames(waitingForSome),
          "A replica that was not waited for can become master: confirmed messages that it lacks"
              + " are lost.",
          "allAckInSyncStateSet=true and minInSyncReplicas=2" + IN_BROKER_CONF_ADVICE);
    }
    for (RocketBrokerInfo one : topicBrokers) {
      if (one.uncleanElection().value().isEmpty()) {
        return check.unverifiable(one.uncleanElection().why(), one.uncleanElection().remedy());
      }
    }
    Finding passed =
        check.pass(
            "no controller, or enableElectUncleanMaster=false",
            "No controller elects a replica that it knows to be out of sync.");
    List<String> unknown = new ArrayList<>(unknownValues(topicBrokers, REPLICATION_SETTINGS));
    for (RocketBrokerInfo one : topicBrokers) {
      String value = one.uncleanElection().value().orElseThrow();
      if (!value.equals("false")) {
        unknown.add(one.describe("enableElectUncleanMaster", value));
      }
    }
    return UnknownValues.applyTo(passed, unknown);
  }

  /** Only a warning, since a service must be able to start while one of several masters is away. */
  private Finding checkMasters() {
    Check check = Check.warning("masters", findingLocation);
    return absentMasters.judge(
        check,
        absent ->
            absent.isEmpty()
                ? check.pass("no recorded master is absent", "The report covers all known masters.")
                : check.fail(
                    "absent, and not audited: " + String.join(", ", absent),
                    "Their messages cannot be read, and may have no other copy.",
                    "start them with their own disks. If they were removed for good, delete the"
                        + " topic's record: mqadmin deleteKvConfig -s BOWLINE_QUEUES -k <topic>"));
  }

  private Finding checkSyncFlush() {
    Predicate<RocketBrokerInfo> fault = one -> !one.flushesSynchronously();
    return checkNoBrokerHas(
        Check.warning("flush", findingLocation),
        List.of("flushDiskType", "enableDLegerCommitLog"),
        "Confirmed messages are on the master's disk.",
        new Fault<>(
            fault,
            "flushDiskType is not SYNC_FLUSH, or DLedger ignores it",
            "A power failure loses the messages of the last few hundred milliseconds.",
            formatRemedies(
                fault,
                one ->
                    one.usesDLedger()
                        ? "give the brokers separate power supplies, or replace DLedger by a"
                            + " controller"
                        : "flushDiskType=SYNC_FLUSH" + IN_BROKER_CONF_ADVICE)));
  }

  private Finding checkPropertyCrc() {
    return checkNoBrokerHas(
        Check.notice("property-crc", findingLocation),
        List.of("enabledAppendPropCRC", "forceVerifyPropCRC", "checkCRCOnRecover"),
        "A message that the broker was storing when it crashed is discarded.",
        new Fault<>(
            one -> !one.verifiesPropertyCrc(),
            "enabledAppendPropCRC, forceVerifyPropCRC or checkCRCOnRecover is not in effect",
            "A message that the broker was storing when it crashed can be delivered without its key"
                + " and headers.",
            "on a new broker of 5.2 or later without DLedger, set all three to true in broker.conf."
                + " A broker that has messages without a CRC deletes them with"
                + " forceVerifyPropCRC"));
  }

  private Finding checkRetention() {
    Check check = Check.warning("retention", findingLocation);
    return brokers.judge(
        check,
        all ->
            all.stream()
                .map(one -> judgeRetention(check, one))
                .min(WORST_FIRST)
                .orElseGet(() -> check.unverifiable("no broker is known", "repeat the audit")));
  }

  private static Finding judgeRetention(Check check, RocketBrokerInfo broker) {
    List<String> unknown = new ArrayList<>(broker.unknownValues(RETENTION_SETTINGS));
    if (!broker.topicCleanupPolicy().matches("DELETE|COMPACTION")) {
      unknown.add(broker.describe("cleanup.policy", broker.topicCleanupPolicy()));
    }
    Finding atBest =
        broker
            .interpretations(RETENTION_SETTINGS)
            .map(one -> judgeKnownRetention(check, one))
            .max(WORST_FIRST)
            .orElseThrow();
    return UnknownValues.applyTo(atBest, unknown);
  }

  private static Finding judgeKnownRetention(Check check, RocketBrokerInfo broker) {
    if (broker.intSetting("fileReservedTime", 0) < MIN_SAFE_RETENTION_HOURS) {
      return check.fail(
          "fileReservedTime is less than %d h: %s"
              .formatted(MIN_SAFE_RETENTION_HOURS, broker.name()),
          "Messages that a group has not read by then are deleted.",
          "fileReservedTime=72" + IN_BROKER_CONF_ADVICE);
    }
    if (broker.topicCleanupPolicy().equals("COMPACTION")) {
      return check.fail(
          "the topic has cleanup.policy COMPACTION: " + broker.name(),
          "Compaction deletes messages even if they are unread.",
          "use a topic with cleanup.policy DELETE");
    }
    return judgeDiskUse(check, broker);
  }

  private static Finding judgeDiskUse(Check check, RocketBrokerInfo broker) {
    if (!broker.mayDeleteEarly()) {
      return check.pass(
          "cleanFileForciblyEnable=false", "A group can stop for a day without losing messages.");
    }
    String keepMessages =
        "let a full broker refuse sends instead: cleanFileForciblyEnable=false"
            + IN_BROKER_CONF_ADVICE;
    int limit = broker.earlyDeletionPercent();
    OptionalInt use = broker.diskUsePercent();
    if (use.isPresent() && use.getAsInt() > limit) {
      return check.fail(
          "the disk of %s is %d %% full".formatted(broker.name(), use.getAsInt()),
          "Above %d %%, the broker deletes its oldest messages, read or not.".formatted(limit),
          "enlarge the disk, or " + keepMessages);
    }
    // Brokers that share a disk also delete by the use of their share, which they do not report.
    if (use.isEmpty() || broker.intSetting("replicasPerDiskPartition", 1) > 1) {
      return check.unverifiable(
          broker.name() + " does not report how much of its disk space it uses",
          "monitor the disk, or " + keepMessages);
    }
    return check.pass(
        "fileReservedTime is a day or more, and no disk is too full",
        "A group can stop for a day without losing messages, unless a disk gets more than %d %% full."
            .formatted(limit));
  }

  private Finding checkAutoCreateTopics() {
    return checkNoBrokerHas(
        Check.warning("auto-create-topics", findingLocation),
        List.of("autoCreateTopicEnable"),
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
        List.of("autoCreateSubscriptionGroup"),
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
        List.of(),
        "The topic keeps the order of a key for ordered groups.",
        new Fault<>(
            one -> !one.topicType().equals("FIFO"),
            "message.type is not FIFO",
            "Messages of a key can be delivered in any order.",
            FifoTopicConfig.CONVERSION_ADVICE));
  }
}
