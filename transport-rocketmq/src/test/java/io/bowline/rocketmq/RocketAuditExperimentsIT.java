// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static io.bowline.rocketmq.ClassicRocket.unchecked;
import static io.bowline.rocketmq.RocketBrokerGroup.parseSettings;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.bowline.audit.Durability;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import io.bowline.rocketmq.RocketBrokerGroup.Member;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.FreePorts;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketSetup;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;

/**
 * The audit's verdicts, each compared with what real brokers do. A row asks the audit and provokes
 * the harm. Where the check fails, it applies the report's remedy and repeats both. After a remedy
 * for replication, it also stops single brokers.
 */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RocketAuditExperimentsIT {
  private static final int MESSAGES = 20;

  /** Enough for the messages to fill more than one of the small files. */
  private static final int LARGE = 60_000;

  /** How long a harm that must not occur is awaited. */
  private static final Duration OBSERVATION = Duration.ofSeconds(8);

  /** A broker deletes no file for this time after its start. No setting shortens it. */
  private static final Duration FIRST_CLEANING_DELAY = Duration.ofMinutes(1);

  /** What each row starts with, so that it does not depend on earlier rows. */
  private static final String DEFAULTS =
      "inSyncReplicas=1 minInSyncReplicas=1 allAckInSyncStateSet=false duplicationEnable=false"
          + " enableAutoInSyncReplicas=false enableSlaveActingMaster=false fileReservedTime=72 ";

  /** A broker applies all other settings while it runs, which saves restarts in a row's set-up. */
  private static final List<String> READ_AT_START =
      List.of("duplicationEnable", "enableSlaveActingMaster", "transientStorePoolEnable");

  private static final String AVAILABILITY = "min-insync-below-replicas";
  private static final String WAITING = "brokerRole=SYNC_MASTER inSyncReplicas=2";
  private static final String REPLICA = "brokerId=1 brokerRole=SLAVE";
  private static final String AUTOMATIC = WAITING + " enableAutoInSyncReplicas=true";
  private static final Pattern CONTROLLER_COMMAND =
      Pattern.compile("updateControllerConfig -a <each controller> -k (\\w+) -v (\\w+)");
  private static final String BY_FILE_AND_RESTART =
      " in the broker.conf of the master, and of each replica that can be elected; then restart"
          + " them one at a time";

  private final LocalRocket server =
      LocalRocket.startNew(LocalRocketSetup.plain().cluster().controller());
  private final Operator operator = new Operator(server.address());
  private final String controlledMember =
      "brokerId=-1 enableControllerMode=true haMaxTimeSlaveNotCatchup=4000"
          + " haSendHeartbeatInterval=500 checkSyncStateSetPeriod=500 slaveTimeout=1000"
          + " controllerHeartBeatTimeoutMills=60000 controllerAddr="
          + server.controller();

  private interface Experiment {
    /** Provokes a harm, and returns whether it occurred within this time. */
    boolean harms(RocketBrokerGroup group, Duration limit);
  }

  @AfterAll
  void stop() {
    operator.close();
    server.close();
  }

  @TestFactory
  Stream<DynamicTest> withFixedRoles() {
    // A replica counts as lagging after one large message.
    RocketBrokerGroup group = startGroup("fixed", "haMaxGapNotInSync=10000 slaveTimeout=1000");
    Experiment freeze = this::confirmsOneCopy;
    return Stream.of(
            harmful(group, "replication", "brokerRole=ASYNC_MASTER", freeze), // has no replica yet
            harmful(group, "replication", "brokerRole=ASYNC_MASTER inSyncReplicas=2", freeze),
            harmful(group, "replication", "brokerRole=SYNC_MASTER", freeze),
            harmless(group, WAITING, freeze),
            harmless(group, AUTOMATIC, freeze),
            harmful(
                group,
                "auto-in-sync-replicas",
                AUTOMATIC + " enableSlaveActingMaster=true",
                freeze))
        .onClose(group::close);
  }

  @TestFactory
  Stream<DynamicTest> withAController() {
    RocketBrokerGroup group = startGroup("controlled", controlledMember, controlledMember);
    String all = "allAckInSyncStateSet=true ";
    Experiment freeze = this::confirmsOneCopy;
    return Stream.of(
            harmless(group, all + "minInSyncReplicas=2", freeze),
            harmless(group, "inSyncReplicas=2", freeze),
            dynamicTest(
                "unclean-election: enableElectUncleanMaster=true",
                () -> {
                  configureController("enableElectUncleanMaster", "true");
                  compareAndRemedy(group, "unclean-election", all, this::electsLaggingReplica);
                }),
            harmful(group, "replication", "allAckInSyncStateSet=false", freeze), // adds a replica
            harmful(group, "replication", all + "inSyncReplicas=2", freeze))
        .onClose(group::close);
  }

  @TestFactory
  Stream<DynamicTest> withOneBroker() {
    String everyHour =
        IntStream.range(0, 24).mapToObj(Integer::toString).collect(Collectors.joining(";"));
    // The pool is written to its file after an hour instead of 200 ms, so the kill needs no luck.
    RocketBrokerGroup group =
        startGroup(
            "single",
            "flushDiskType=ASYNC_FLUSH transientStorePoolEnable=true"
                + " commitCommitLogThoroughInterval=3600000 commitCommitLogLeastPages=1000"
                + " mappedFileSizeCommitLog=1048576 cleanResourceInterval=200 deleteWhen="
                + everyHour);
    return Stream.of(
            harmful(
                group,
                "transient-store-pool",
                "transientStorePoolEnable=true",
                (broker, _) -> losesInACrash(broker)),
            harmful(group, "retention", "fileReservedTime=0", this::deletesUnread),
            dynamicTest(
                "retention: a disk above its limit",
                () -> {
                  double use = Double.parseDouble(group.masterStatistic("commitLogDiskRatio"));
                  assumeTrue(use > 0.3, "the broker's lowest limit is 30 % of the disk");
                  compareAndRemedy(
                      group, "retention", "diskSpaceCleanForciblyRatio=30", this::deletesUnread);
                }),
            dynamicTest("masters: one of two is dead", () -> compareAndRemedyDeadMaster(group)))
        .onClose(group::close);
  }

  /** Has brokers of its own, since a store that was written in this mode differs from others. */
  @Test
  void duplicationTurnsReplicationOff() throws Exception {
    String settings = WAITING + " duplicationEnable=true";
    try (RocketBrokerGroup group = startGroup("duplicating", settings, REPLICA)) {
      compareAndRemedy(group, "replication", settings, this::confirmsOneCopy);
    }
  }

  @Test
  void aControllerElectsAReplicaThatWasNotWaitedFor() throws Exception {
    String member =
        "brokerId=-1 enableControllerMode=true haSendHeartbeatInterval=500"
            + " checkSyncStateSetPeriod=500 slaveTimeout=1000"
            + " controllerHeartBeatTimeoutMills=60000 controllerAddr="
            + server.controller();
    try (RocketBrokerGroup group = startGroup("three", member, member, member)) {
      compareAndRemedy(group, "unclean-election", "inSyncReplicas=2", this::electsFrozenReplica);
    }
  }

  @Test
  void dLedgerConfirmsNothingWithoutAMajority() {
    String peers =
        "n0-127.0.0.1:%d;n1-127.0.0.1:%d;n2-127.0.0.1:%d".formatted(FreePorts.take(3).toArray());
    String member =
        "enableDLegerCommitLog=true dLegerGroup=ledger dLegerPeers=" + peers + " dLegerSelfId=n";
    try (RocketBrokerGroup group = startGroup("ledger", member + 0, member + 1, member + 2)) {
      TopicAudit audit = group.audit();
      assertEquals(List.of(), audit.critical());
      assertEquals(Durability.REPLICATED, audit.durability());
      assertEquals(Status.FAIL, audit.finding("flush").status());
      assertFalse(confirmsOneCopy(group, OBSERVATION));
    }
  }

  private RocketBrokerGroup startGroup(String name, String... settingsOfMembers) {
    RocketBrokerGroup group = new RocketBrokerGroup(server, operator.tools, name);
    Stream.of(settingsOfMembers).forEach(group::startMember);
    group.ensureTopic();
    return group;
  }

  private DynamicTest harmful(
      RocketBrokerGroup group, String check, String settings, Experiment experiment) {
    return dynamicTest(
        check + ": " + settings, () -> compareAndRemedy(group, check, settings, experiment));
  }

  private DynamicTest harmless(RocketBrokerGroup group, String settings, Experiment experiment) {
    return dynamicTest(
        "two copies: " + settings,
        () -> {
          configure(group, DEFAULTS + settings);
          TopicAudit audit = group.audit();
          assertEquals(
              List.of(audit.finding(AVAILABILITY)),
              audit.findings().stream().filter(one -> !one.isFine()).toList());
          assertEquals(Durability.REPLICATED_SYNC, audit.durability());
          assertFalse(experiment.harms(group, OBSERVATION));
          if (group.size() == 2) {
            assertPairStopsWithoutItsReplica(group);
          }
        });
  }

  private void compareAndRemedy(
      RocketBrokerGroup group, String check, String settings, Experiment experiment)
      throws Exception {
    configure(group, DEFAULTS + settings);
    Finding finding = group.audit().finding(check);
    assertEquals(Status.FAIL, finding.status(), finding::toString);
    assertTrue(experiment.harms(group, Patience.limit()), "no harm, although " + finding);

    applyRemedy(group, finding.remedy());
    Finding remedied = group.audit().finding(check);
    assertEquals(Status.PASS, remedied.status(), remedied::toString);
    assertFalse(experiment.harms(group, OBSERVATION), "harm after " + finding.remedy());
    if (finding.remedy().contains("minInSyncReplicas=2")) {
      assertSendsContinueUnlessWarned(group);
    }
  }

  /** Stops the master, or a replica where the report warns that the master has no failover. */
  private void assertSendsContinueUnlessWarned(RocketBrokerGroup group) {
    awaitAllInSync(group);
    Finding finding = group.audit().finding(AVAILABILITY);
    if (group.hasController()) {
      assertEquals(Status.PASS, finding.status(), finding::toString);
      group.awaitTopicOnAllMembers();
      runWithout(group, group.master(), group::awaitConfirm);
    } else {
      assertTrue(finding.meaning().contains("while the master is down"), finding::toString);
      runWithout(group, group.replicas().getFirst(), group::awaitConfirm);
    }
  }

  private void assertPairStopsWithoutItsReplica(RocketBrokerGroup group) {
    runWithout(
        group,
        group.replicas().getFirst(),
        () -> {
          assertEquals(List.of(), group.audit().critical());
          assertFalse(Patience.holdsWithin(OBSERVATION, () -> group.send(1)));
        });
  }

  private void runWithout(RocketBrokerGroup group, Member member, Runnable assertions) {
    group.kill(member);
    try {
      assertions.run();
    } finally {
      member.process().start();
      awaitAllInSync(group);
    }
  }

  private void awaitAllInSync(RocketBrokerGroup group) {
    group.awaitAllMembers();
    if (group.hasController()) {
      awaitInSyncCount(group, group.size());
    }
  }

  /** Does what a remedy says, and fails if it is worded in another way. */
  private void applyRemedy(RocketBrokerGroup group, String advice) throws Exception {
    // Failover has experiments of its own.
    String remedy = advice.replaceFirst("\\. For failover, .*", "");
    Matcher command = CONTROLLER_COMMAND.matcher(remedy);
    if (command.find()) {
      // The controller's file does not have the setting, so it needs no change.
      configureController(command.group(1), command.group(2));
      return;
    }
    assertTrue(remedy.endsWith(BY_FILE_AND_RESTART), remedy);
    while (remedy.startsWith("give the master two replicas") && group.size() < 3) {
      group.startMember(
          group.hasController() ? controlledMember : REPLICA + " brokerId=" + group.size());
      awaitAllInSync(group);
    }
    List<Member> members = group.possibleMasters();
    for (Member member : members) {
      group.restart(member, parseSettings(remedy));
      if (group.hasController()) {
        group.ensureTopic(); // a replica copies the definitions of topics only every few seconds
        awaitInSyncCount(group, members.size());
      }
    }
  }

  private static void configure(RocketBrokerGroup group, String text) throws Exception {
    group.awaitAllMembers();
    Map<String, String> settings = parseSettings(text);
    Properties before = group.masterSettings();
    for (Member member : group.possibleMasters()) {
      group.configure(member, settings);
    }
    if (READ_AT_START.stream()
        .anyMatch(name ->
            settings.containsKey(name) && !before.getProperty(name).equals(settings.get(name)))) {
      group.killAndRestartMaster();
    }
  }

  private void configureController(String name, String value) throws Exception {
    Properties changed = new Properties();
    changed.setProperty(name, value);
    operator.tools.updateControllerConfig(changed, List.of(server.controller()));
  }

  private boolean confirmsOneCopy(RocketBrokerGroup group, Duration limit) {
    boolean controlled = group.hasController();
    awaitAllInSync(group);
    group.awaitConfirm();
    List<Member> replicas = group.replicas();
    replicas.forEach(replica -> replica.process().pause());
    try {
      if (controlled) {
        awaitInSyncCount(group, 1);
      }
      return Patience.holdsWithin(limit, () -> group.send(LARGE));
    } finally {
      replicas.forEach(replica -> replica.process().resume());
    }
  }

  /** Waits until the controller counts this many members as in sync. */
  private void awaitInSyncCount(RocketBrokerGroup group, int count) {
    Patience.until(
        count + " members are in sync",
        () ->
            unchecked(() ->
                    operator.tools.getInSyncStateData(server.controller(), List.of(group.name)))
                .getReplicasInfoTable()
                .values()
                .stream()
                .anyMatch(info -> info.getInSyncReplicas().size() == count));
  }

  private boolean electsLaggingReplica(RocketBrokerGroup group, Duration limit) {
    awaitInSyncCount(group, 2);
    group.awaitTopicOnAllMembers();
    Member master = group.master();
    Member replica = group.replicas().getFirst();
    group.kill(replica);
    awaitInSyncCount(group, 1);
    long end = sendConfirmed(group, 1);
    group.kill(master);
    replica.process().start();
    Patience.holdsWithin(limit, () -> group.findMaster().isPresent());
    master.process().start();
    group.awaitAllMembers();
    awaitInSyncCount(group, 2);
    return group.endOffset() < end;
  }

  /** All three members crash and keep their disks. The one that was frozen returns first. */
  private boolean electsFrozenReplica(RocketBrokerGroup group, Duration limit) {
    awaitInSyncCount(group, 3);
    group.awaitConfirm();
    Member master = group.master();
    Member frozen = group.replicas().get(0);
    Member acknowledging = group.replicas().get(1);
    frozen.process().pause();
    long end = sendConfirmed(group, 1);
    group.kill(acknowledging);
    group.kill(master);
    group.kill(frozen);
    frozen.process().start();
    Patience.holdsWithin(limit, () -> group.findMaster().isPresent());
    master.process().start();
    acknowledging.process().start();
    group.ensureTopic(); // a replica copies the definitions of topics only every few seconds
    awaitInSyncCount(group, 3);
    return group.endOffset() < end;
  }

  /** The pool hides messages from the index, so the end of the queue is computed. */
  private static boolean losesInACrash(RocketBrokerGroup group) {
    long before = group.endOffset();
    sendConfirmed(group, 1);
    group.killAndRestartMaster();
    return group.endOffset() <= before + MESSAGES;
  }

  private boolean deletesUnread(RocketBrokerGroup group, Duration limit) {
    long first = sendConfirmed(group, LARGE) - MESSAGES;
    return Patience.holdsWithin(
        limit.plus(FIRST_CLEANING_DELAY), () -> group.firstOffset() > first);
  }

  /** Returns the end of the queue after these messages. */
  private static long sendConfirmed(RocketBrokerGroup group, int bytes) {
    group.awaitConfirm();
    for (int i = 0; i < MESSAGES; i++) {
      assertTrue(group.send(bytes));
    }
    return group.endOffset();
  }

  private void compareAndRemedyDeadMaster(RocketBrokerGroup first) {
    String topic = "spread";
    try (RocketBrokerGroup second = new RocketBrokerGroup(server, operator.tools, "second")) {
      second.startMember("brokerClusterName=" + first.name);
      second.awaitAllMembers();
      first.transport.admin().ensure(TopicSpec.of(topic).lanes(MESSAGES));
      IntStream.range(0, MESSAGES).forEach(lane -> assertTrue(first.send(topic, lane, 1)));
      Patience.until("all are readable", () -> countReadable(topic) == MESSAGES);

      Member dead = second.master();
      second.kill(dead);
      Finding finding = first.transport.admin().audit(topic).finding("masters");
      assertEquals(Status.FAIL, finding.status(), finding::toString);
      assertTrue(countReadable(topic) < MESSAGES);

      assertTrue(finding.remedy().startsWith("start them with their own disks"));
      dead.process().start();
      second.awaitAllMembers();
      assertEquals(Status.PASS, first.transport.admin().audit(topic).finding("masters").status());
      assertEquals(MESSAGES, countReadable(topic));
    }
  }

  private long countReadable(String topic) {
    return unchecked(() -> operator.tools.examineTopicStats(topic))
        .getOffsetTable()
        .values()
        .stream()
        .mapToLong(queue -> queue.getMaxOffset() - queue.getMinOffset())
        .sum();
  }
}
