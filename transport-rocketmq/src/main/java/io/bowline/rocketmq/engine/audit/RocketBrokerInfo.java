// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.audit;

import io.bowline.audit.Fact;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A broker of a topic, as its master reports it, and what its settings make it do. Immutable.
 *
 * @param name the name that the master shares with its replicas
 * @param masterAndReplicaCount how many of them the name server knows at present
 * @param statistics the master's runtime statistics; empty if it does not report them
 * @param uncleanElection the least safe {@code enableElectUncleanMaster} of its controllers
 * @param topicType the message type of the topic on this broker
 * @param topicCleanupPolicy the attribute {@code cleanup.policy} of the topic on this broker
 */
public record RocketBrokerInfo(
    String name,
    int masterAndReplicaCount,
    Properties settings,
    Map<String, String> statistics,
    Fact<String> uncleanElection,
    String topicType,
    String topicCleanupPolicy) {

  private static final String NUMBER = "-?\\d{1,9}";
  private static final String DLEDGER_PEER = "[^-;]+-[^;]+";

  /** Every broker has these settings, so one that lacks them hides them. Others came later. */
  private static final Set<String> UNIVERSAL_SETTINGS =
      Set.of(
          "brokerRole",
          "inSyncReplicas",
          "minInSyncReplicas",
          "flushDiskType",
          "transientStorePoolEnable",
          "fileReservedTime",
          "autoCreateTopicEnable",
          "autoCreateSubscriptionGroup");

  /** DLedger ignores the broker's own limits for the disk. */
  private static final int DLEDGER_EARLY_DELETION_PERCENT = 85;

  boolean isTrue(String setting) {
    return Boolean.parseBoolean(value(setting));
  }

  /** Whether the broker reports that a setting is off, whose default is on. */
  boolean isFalse(String setting) {
    return value(setting).equalsIgnoreCase("false");
  }

  private String value(String setting) {
    return settings.getProperty(setting, "").trim();
  }

  /** The value of a numeric setting, or the fallback if the broker reports no number. */
  int intSetting(String setting, int fallback) {
    return value(setting).matches(NUMBER) ? Integer.parseInt(value(setting)) : fallback;
  }

  /** Describes those of these settings that are hidden, or whose value the audit does not know. */
  List<String> unknownValues(List<String> names) {
    return names.stream()
        .filter(this::isUnknown)
        .map(setting -> describe(setting, value(setting)))
        .toList();
  }

  /** Names a setting of this broker with its value, which is empty if it is hidden. */
  String describe(String setting, String value) {
    return setting + (value.isEmpty() ? "" : "=" + value) + " of " + name;
  }

  private boolean isUnknown(String setting) {
    return settings.containsKey(setting)
        ? !value(setting).matches(knownValues(setting))
        : UNIVERSAL_SETTINGS.contains(setting);
  }

  /** Whether the broker has a fault whatever the unknown values of these settings mean. */
  boolean provablyHas(Predicate<RocketBrokerInfo> fault, List<String> names) {
    return interpretations(names).allMatch(fault);
  }

  /** This broker with each combination of extremes in place of these settings' unknown values. */
  Stream<RocketBrokerInfo> interpretations(List<String> names) {
    return names.stream()
        .filter(this::isUnknown)
        .findFirst()
        .map(setting ->
            extremesOf(setting).flatMap(value -> with(setting, value).interpretations(names)))
        .orElseGet(() -> Stream.of(this));
  }

  private Stream<String> extremesOf(String setting) {
    return switch (setting) {
      case "brokerRole" -> Stream.of("ASYNC_MASTER", "SYNC_MASTER");
      case "flushDiskType" -> Stream.of("ASYNC_FLUSH", "SYNC_FLUSH");
      case "dLegerPeers" -> Stream.of("n0-a", "n0-a;n1-b;n2-c");
      default ->
          knownValues(setting).equals(NUMBER) ? Stream.of("1", "100") : Stream.of("false", "true");
    };
  }

  private RocketBrokerInfo with(String setting, String value) {
    Properties changed = new Properties();
    changed.putAll(settings);
    changed.setProperty(setting, value);
    return new RocketBrokerInfo(
        name,
        masterAndReplicaCount,
        changed,
        statistics,
        uncleanElection,
        topicType,
        topicCleanupPolicy);
  }

  private String knownValues(String setting) {
    return switch (setting) {
      case "brokerRole" -> "ASYNC_MASTER|SYNC_MASTER|SLAVE";
      case "flushDiskType" -> "ASYNC_FLUSH|SYNC_FLUSH";
      case "dLegerPeers" -> usesDLedger() ? DLEDGER_PEER + "(;" + DLEDGER_PEER + ")*;?" : ".*";
      case "inSyncReplicas",
          "minInSyncReplicas",
          "fileReservedTime",
          "diskSpaceCleanForciblyRatio",
          "diskSpaceWarningLevelRatio" ->
          NUMBER;
      default -> "(?i)true|false";
    };
  }

  /** Whether DLedger stores and replicates the messages, instead of the broker's commit log. */
  boolean usesDLedger() {
    return isTrue("enableDLegerCommitLog");
  }

  boolean hasController() {
    return isTrue("enableControllerMode");
  }

  /**
   * Whether the master can confirm a message that no replica has. One that waits for an absent
   * replica confirms nothing.
   */
  boolean confirmsAlone() {
    return fewestConfirmedCopies() < 2;
  }

  /** Whether the master waits for replicas, and has none to spare at present. */
  boolean needsEveryReplica() {
    return !confirmsAlone() && fewestConfirmedCopies() >= masterAndReplicaCount;
  }

  /** Whether the master waits for replicas, of which none can take its place. */
  boolean replicatesWithoutFailover() {
    return !confirmsAlone() && !hasController() && !usesDLedger();
  }

  /**
   * The copies of a confirmed message when all replicas lag, as {@code CommitLog.asyncPutMessage}
   * of RocketMQ 5.1 to 5.5 decides it.
   */
  int fewestConfirmedCopies() {
    if (usesDLedger()) {
      return value("dLegerPeers").split(";", 0).length / 2 + 1;
    }
    // A controller makes each master a SYNC_MASTER. A deposed one is a SLAVE, and confirms nothing.
    String role = value("brokerRole");
    boolean waits = hasController() ? !role.equals("ASYNC_MASTER") : role.equals("SYNC_MASTER");
    if (!waits || isTrue("duplicationEnable")) {
      return 1;
    }
    int inSyncReplicas = intSetting("inSyncReplicas", 1);
    boolean waitsForThoseInSync =
        (hasController() && isTrue("allAckInSyncStateSet")) || lowersInSyncReplicas();
    return waitsForThoseInSync ? intSetting("minInSyncReplicas", inSyncReplicas) : inSyncReplicas;
  }

  /**
   * Whether a controller can elect a replica for which the master did not wait. A replica counts as
   * in sync while it lags for some seconds, and the controller compares only the offsets of the
   * last heartbeats.
   */
  boolean mayElectReplicaNotWaitedFor() {
    return hasController()
        && !isTrue("allAckInSyncStateSet")
        && !confirmsAlone()
        && fewestConfirmedCopies() < masterAndReplicaCount;
  }

  /** Whether {@code enableAutoInSyncReplicas} is on, in the only mode in which it has an effect. */
  boolean lowersInSyncReplicas() {
    return isTrue("enableAutoInSyncReplicas")
        && isTrue("enableSlaveActingMaster")
        && !hasController()
        && !usesDLedger();
  }

  /** DLedger flushes in the background, whatever {@code flushDiskType} says. */
  boolean flushesSynchronously() {
    return value("flushDiskType").equals("SYNC_FLUSH") && !usesDLedger();
  }

  boolean confirmsFromProcessMemory() {
    return isTrue("transientStorePoolEnable") && !flushesSynchronously() && !usesDLedger();
  }

  /**
   * Whether the broker writes and verifies a checksum of properties. A broker before 5.2 cannot,
   * but reports the settings if its file has them.
   */
  boolean verifiesPropertyCrc() {
    return isTrue("enabledAppendPropCRC")
        && isTrue("forceVerifyPropCRC")
        && !isFalse("checkCRCOnRecover")
        && !usesDLedger()
        && !statistics.getOrDefault("brokerVersionDesc", "").matches("V5_[01]_.*");
  }

  /** The use of the fuller of the disks for messages and for queues; empty if it is unknown. */
  OptionalInt diskUsePercent() {
    return Stream.of("commitLogDiskRatio", "consumeQueueDiskRatio")
        .map(name -> statistics.getOrDefault(name, ""))
        .filter(ratio -> ratio.matches("\\d\\.\\d+"))
        .mapToInt(ratio -> (int) Math.round(Double.parseDouble(ratio) * 100))
        .max();
  }

  /** Whether the broker deletes messages before their time once its disk is too full. */
  boolean mayDeleteEarly() {
    return !isFalse("cleanFileForciblyEnable");
  }

  /** The use of the disk above which that happens. The broker keeps each limit within bounds. */
  int earlyDeletionPercent() {
    return usesDLedger()
        ? DLEDGER_EARLY_DELETION_PERCENT
        : Math.min(
            boundedPercent("diskSpaceCleanForciblyRatio", 30, 85),
            boundedPercent("diskSpaceWarningLevelRatio", 35, 90));
  }

  private int boundedPercent(String setting, int least, int most) {
    return Math.max(least, Math.min(most, intSetting(setting, most)));
  }
}
