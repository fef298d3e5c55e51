// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Severity;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What one broker cannot show. */
final class RocketBrokerChecksTest {
  private static final String WAITING = "brokerRole=SYNC_MASTER inSyncReplicas=2 ";
  private static final String DEFAULTS =
      "brokerRole=SYNC_MASTER inSyncReplicas=1 minInSyncReplicas=1 flushDiskType=ASYNC_FLUSH"
          + " transientStorePoolEnable=false commitLogDiskRatio=0.1 ";

  private static RocketBrokerInfo broker(int members, String... settings) {
    return broker(Fact.of("false"), members, settings);
  }

  /** Takes settings, statistics and the topic's attributes alike, as words {@code name=value}. */
  private static RocketBrokerInfo broker(Fact<String> unclean, int members, String... settings) {
    Map<String, String> values = new HashMap<>();
    for (String setting : (DEFAULTS + String.join(" ", settings)).split(" +", 0)) {
      int equals = setting.indexOf('=');
      if (equals > 0) {
        values.put(setting.substring(0, equals), setting.substring(equals + 1));
      }
    }
    Properties properties = new Properties();
    properties.putAll(values);
    return new RocketBrokerInfo(
        "broker-a",
        members,
        properties,
        values,
        unclean,
        "FIFO",
        values.getOrDefault("cleanup.policy", "DELETE"));
  }

  private static Finding finding(String check, RocketTopicBrokers brokers) {
    List<Finding> findings = new RocketBrokerChecks("t", Fact.of(brokers)).checkAll();
    return new TopicAudit("t", Durability.UNVERIFIED, findings).finding(check);
  }

  private static Finding finding(String check, RocketBrokerInfo... brokers) {
    return finding(check, new RocketTopicBrokers(List.of(brokers), List.of()));
  }

  private static Status status(String check, RocketBrokerInfo... brokers) {
    return finding(check, brokers).status();
  }

  private static final RocketBrokerInfo BY_ROLE =
      broker(2, "brokerRole=SYNC_MASTER", "inSyncReplicas=2", "flushDiskType=ASYNC_FLUSH");
  private static final RocketBrokerInfo BY_CONTROLLER =
      broker(
          3,
          "enableControllerMode=true",
          "allAckInSyncStateSet=true",
          "minInSyncReplicas=2",
          "flushDiskType=SYNC_FLUSH");

  @Test
  void replicationWithAControllerPassesButWarnsOfAChangeOfTheMaster() {
    Finding withController = finding("replication", BY_ROLE, BY_CONTROLLER);
    assertEquals(Status.PASS, withController.status());
    assertTrue(withController.meaning().contains("Stop the senders"), withController::toString);
    assertEquals(
        "Two brokers have a confirmed message.", finding("replication", BY_ROLE).meaning());
  }

  @Test
  void aReplicaIsWaitedForByRoleOrByController() {
    assertEquals(Status.PASS, status("replication", BY_ROLE, BY_CONTROLLER));
    assertEquals(
        Durability.REPLICATED, RocketBrokerChecks.durability(List.of(BY_ROLE, BY_CONTROLLER)));
    assertEquals(Durability.REPLICATED_SYNC, RocketBrokerChecks.durability(List.of(BY_CONTROLLER)));
  }

  @Test
  void aSyncMasterByDefaultWaitsForNoReplica() {
    assertEquals(
        Status.FAIL,
        status("replication", broker(2, "brokerRole=SYNC_MASTER", "inSyncReplicas=1")));
    assertEquals(
        Status.FAIL,
        status("replication", broker(3, "enableControllerMode=true", "minInSyncReplicas=2")));
  }

  @Test
  void aBufferInTheBrokersMemoryIsFound() {
    RocketBrokerInfo buffer =
        broker(1, "transientStorePoolEnable=true", "flushDiskType=ASYNC_FLUSH");
    assertEquals(Status.FAIL, status("transient-store-pool", BY_ROLE, buffer));
    assertEquals(Status.PASS, status("transient-store-pool", BY_ROLE));
    assertEquals(Durability.UNVERIFIED, RocketBrokerChecks.durability(List.of(buffer)));
  }

  @Test
  void uncleanElectionIsWorseThanAnUnreachableController() {
    RocketBrokerInfo unclean = broker(Fact.of("true"), 3);
    RocketBrokerInfo unknown = broker(Fact.unknown("it is away", "wait"), 3);
    assertEquals(Status.PASS, status("unclean-election", BY_ROLE, BY_CONTROLLER));
    assertEquals(Status.UNVERIFIABLE, status("unclean-election", BY_ROLE, unknown));
    assertEquals(Status.FAIL, status("unclean-election", BY_ROLE, unknown, unclean));
  }

  @ParameterizedTest
  @CsvSource({
    "enableControllerMode=true allAckInSyncStateSet=true minInSyncReplicas=1, FAIL, PASS",
    "enableControllerMode=true allAckInSyncStateSet=false minInSyncReplicas=1, PASS, PASS",
    "enableControllerMode=true brokerRole=ASYNC_MASTER, FAIL, PASS",
    "enableControllerMode=false allAckInSyncStateSet=true minInSyncReplicas=1, PASS, PASS",
    "duplicationEnable=true, FAIL, PASS",
    "enableAutoInSyncReplicas=true minInSyncReplicas=1, PASS, PASS",
    "enableAutoInSyncReplicas=true enableSlaveActingMaster=true minInSyncReplicas=1, FAIL, FAIL",
    "enableAutoInSyncReplicas=true enableSlaveActingMaster=true minInSyncReplicas=2, PASS, PASS",
    "enableDLegerCommitLog=true dLegerPeers=n0-a:1, FAIL, PASS",
    "enableDLegerCommitLog=true dLegerPeers=n0-a-0:1;n1-a-1:1;n2-a-2:1 inSyncReplicas=1, PASS, PASS"
  })
  void otherSettingsDecideWhetherInSyncReplicasCounts(
      String settings, Status replication, Status auto) {
    RocketBrokerInfo broker = broker(3, WAITING + settings);
    assertEquals(replication, status("replication", broker));
    assertEquals(auto, status("auto-in-sync-replicas", broker));
    assertEquals(
        replication == Status.PASS ? Durability.REPLICATED : Durability.LOCAL,
        RocketBrokerChecks.durability(List.of(broker)));
  }

  @ParameterizedTest
  @CsvSource({
    "3, enableControllerMode=true, FAIL",
    "2, enableControllerMode=true, PASS",
    "3, enableControllerMode=true inSyncReplicas=3, PASS",
    "3, enableControllerMode=true allAckInSyncStateSet=true minInSyncReplicas=2, PASS",
    "3, enableControllerMode=false, PASS"
  })
  void aControllerMustNotElectAReplicaThatWasNotWaitedFor(
      int members, String settings, Status expected) {
    assertEquals(expected, status("unclean-election", broker(members, WAITING + settings)));
  }

  @Test
  void dLedgerIgnoresTheSettingsOfTheCommitLog() {
    String group = "enableDLegerCommitLog=true dLegerPeers=n0-a:1;n1-b:1;n2-c:1";
    RocketBrokerInfo flushing = broker(3, group, "flushDiskType=SYNC_FLUSH");
    assertEquals(Status.FAIL, status("flush", flushing));
    assertEquals(Durability.REPLICATED, RocketBrokerChecks.durability(List.of(flushing)));
    assertEquals(
        Status.PASS,
        status("transient-store-pool", broker(3, group, "transientStorePoolEnable=true")));
  }

  @ParameterizedTest
  @CsvSource({
    "commitLogDiskRatio=0.85, PASS",
    "commitLogDiskRatio=0.94, FAIL",
    "commitLogDiskRatio=0.1 consumeQueueDiskRatio=0.86, FAIL",
    "commitLogDiskRatio=0.94 diskSpaceCleanForciblyRatio=99 diskSpaceWarningLevelRatio=99, FAIL",
    "commitLogDiskRatio=0.94 cleanFileForciblyEnable=false, PASS",
    "commitLogDiskRatio=0.51 diskSpaceCleanForciblyRatio=50, FAIL",
    "commitLogDiskRatio=0.51 diskSpaceWarningLevelRatio=50, FAIL",
    "commitLogDiskRatio=0.3 diskSpaceCleanForciblyRatio=1, PASS",
    "commitLogDiskRatio=0.51 diskSpaceCleanForciblyRatio=50 enableDLegerCommitLog=true, PASS",
    "commitLogDiskRatio=0.1 cleanup.policy=COMPACTION, FAIL",
    "commitLogDiskRatio=0.1 cleanup.policy=ARCHIVE, UNVERIFIABLE",
    "commitLogDiskRatio=0.1 replicasPerDiskPartition=2, UNVERIFIABLE",
    "commitLogDiskRatio=-1.0, UNVERIFIABLE"
  })
  void retentionHoldsOnlyWhileNothingDeletesEarlier(String state, Status expected) {
    RocketBrokerInfo roomy = broker(1, "fileReservedTime=72 commitLogDiskRatio=0.1");
    assertEquals(expected, status("retention", roomy, broker(1, "fileReservedTime=72", state)));
  }

  @ParameterizedTest
  @CsvSource({
    "brokerVersionDesc=V5_2_0, PASS",
    "brokerVersionDesc=V5_1_4, FAIL",
    "checkCRCOnRecover=false, FAIL",
    "enableDLegerCommitLog=true, FAIL"
  })
  void theChecksumOfPropertiesCountsOnlyWhereItIsVerified(String state, Status expected) {
    RocketBrokerInfo broker = broker(1, "enabledAppendPropCRC=true forceVerifyPropCRC=true", state);
    assertEquals(expected, status("property-crc", broker));
  }

  @Test
  void anAbsentMasterIsNamedAndStopsNoService() {
    Finding absent =
        finding("masters", new RocketTopicBrokers(List.of(BY_ROLE), List.of("broker-b")));
    assertEquals(Status.FAIL, absent.status());
    assertEquals(Severity.WARNING, absent.check().severity());
    assertEquals("absent, and not audited: broker-b", absent.read());
    assertEquals(Status.PASS, status("masters", BY_ROLE));
  }

  @ParameterizedTest
  @CsvSource({
    "replication, brokerRole=QUORUM_MASTER",
    "replication, enableControllerMode=true brokerRole=QUORUM_MASTER",
    "replication, enableControllerMode=true allAckInSyncStateSet=true minInSyncReplicas=most",
    "replication, duplicationEnable=auto",
    "transient-store-pool, transientStorePoolEnable=auto",
    "auto-in-sync-replicas, enableAutoInSyncReplicas=auto",
    "flush, flushDiskType=DIRECT",
    "retention, fileReservedTime=3d",
    "auto-create-topics, autoCreateTopicEnable=some",
    "auto-create-groups, autoCreateSubscriptionGroup=some"
  })
  void anUnknownValueIsUnverifiable(String check, String settings) {
    Finding finding = finding(check, broker(2, WAITING + settings));
    assertEquals(Status.UNVERIFIABLE, finding.status());
    assertEquals(Severity.WARNING, finding.check().severity());
    assertEquals(
        "the audit does not know %s of broker-a".formatted(settings.replaceAll(".* ", "")),
        finding.read());
  }

  @Test
  void anUnknownValueOfAControllerStopsNoService() {
    Finding finding = finding("unclean-election", broker(Fact.of("auto"), 3));
    assertEquals(Status.UNVERIFIABLE, finding.status());
    assertEquals(Severity.WARNING, finding.check().severity());
  }

  @ParameterizedTest
  @CsvSource({
    "replication, brokerRole=ASYNC_MASTER inSyncReplicas=most",
    "replication, brokerRole=QUORUM_MASTER inSyncReplicas=1",
    "flush, enableDLegerCommitLog=auto",
    "retention, fileReservedTime=1 cleanFileForciblyEnable=auto",
    "retention, fileReservedTime=3d commitLogDiskRatio=0.99"
  })
  void anUnknownValueHidesNoFailureThatKnownValuesProve(String check, String settings) {
    assertEquals(Status.FAIL, status(check, broker(3, settings)));
  }

  @Test
  void aBrokerThatHidesItsSettingsStopsNoServiceAndHidesNoOthersFailure() {
    RocketBrokerInfo hiding =
        new RocketBrokerInfo(
            "hiding", 3, new Properties(), Map.of(), Fact.of(""), "FIFO", "DELETE");
    TopicAudit audit =
        RocketAudit.auditTopic("t", () -> new RocketTopicBrokers(List.of(hiding), List.of()));
    assertEquals(List.of(), audit.critical());
    assertEquals(Status.UNVERIFIABLE, audit.finding("replication").status());
    assertEquals(Durability.UNVERIFIED, audit.durability());
    assertTrue(audit.retention().value().isEmpty());
    assertEquals(Status.FAIL, status("replication", hiding, broker(1)));
  }

  @ParameterizedTest
  @CsvSource({
    "1, enableControllerMode=true allAckInSyncStateSet=true minInSyncReplicas=2, FAIL",
    "2, enableControllerMode=true allAckInSyncStateSet=true minInSyncReplicas=2, FAIL",
    "3, enableControllerMode=true allAckInSyncStateSet=true minInSyncReplicas=2, PASS",
    "3, enableControllerMode=true inSyncReplicas=3, FAIL",
    "1, inSyncReplicas=2, FAIL",
    "3, inSyncReplicas=2, FAIL",
    "2, enableDLegerCommitLog=true dLegerPeers=n0-a:1;n1-b:1, FAIL",
    "3, enableDLegerCommitLog=true dLegerPeers=n0-a:1;n1-b:1;n2-c:1, PASS"
  })
  void aGroupThatStopsWithOneMemberWarnsAndKeepsTwoCopies(
      int members, String settings, Status expected) {
    RocketBrokerInfo broker = broker(members, settings);
    Finding finding = finding("min-insync-below-replicas", broker);
    assertEquals(expected, finding.status());
    assertEquals(Severity.WARNING, finding.check().severity());
    assertEquals(Status.PASS, status("replication", broker));
  }

  @Test
  void aRemedyThatMakesAPairWaitAsksForTwoReplicas() {
    RocketBrokerInfo pair = broker(2, "enableAutoInSyncReplicas=true enableSlaveActingMaster=true");
    for (String check : List.of("replication", "auto-in-sync-replicas")) {
      assertTrue(finding(check, pair).remedy().startsWith("give the master two replicas"), check);
    }
  }

  @ParameterizedTest
  @CsvSource({"2, enableControllerMode=true", "3, enableControllerMode=false"})
  void theRemedyForAvailabilityLosesNoSafety(int members, String mode) {
    String remedy = finding("min-insync-below-replicas", broker(members, WAITING, mode)).remedy();
    RocketBrokerInfo remedied = broker(3, WAITING, "enableControllerMode=true", remedy);
    for (String check : List.of("replication", "unclean-election", "min-insync-below-replicas")) {
      assertEquals(Status.PASS, status(check, remedied), check);
    }
  }

  @Test
  void theRemedyForAPairLeavesNoWarning() {
    String remedy = finding("replication", broker(2)).remedy();
    RocketBrokerInfo remedied =
        broker(
            3,
            remedy.replace(",", ""),
            "enableControllerMode=" + remedy.contains("add a controller"));
    for (String check : List.of("replication", "unclean-election", "min-insync-below-replicas")) {
      assertEquals(Status.PASS, status(check, remedied), check);
    }
  }
}
