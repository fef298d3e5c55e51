// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.audit.AuditMode;
import io.bowline.audit.Audited;
import io.bowline.audit.Durability;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import io.bowline.rocketmq.Operator;
import io.bowline.rocketmq.engine.broker.RocketBrokerLookup;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketSetup;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.Provisioning.Part.State;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.TopicAuditor;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Each finding that one broker can yield: with a setting that yields it, and with one that does
 * not.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RocketAuditIT {
  /** Without early deletion, no finding depends on how full the disk of this machine is. */
  private final LocalRocket server =
      LocalRocket.startNew(LocalRocketSetup.plain().broker("cleanFileForciblyEnable", "false"));

  private final Bowline bowline = Patience.connect(server.address());
  private final Operator operator = new Operator(server.address());
  private final String topic = name();

  RocketAuditIT() {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(2));
  }

  private static String name() {
    return "audited-" + UUID.randomUUID();
  }

  @AfterAll
  void end() {
    operator.close();
    bowline.close();
    server.close();
  }

  private TopicAudit audit() {
    return bowline.audit(topic).topics().getFirst();
  }

  private static Status status(TopicAudit audit, String check) {
    return audit.finding(check).status();
  }

  @Test
  void oneBrokerAloneHasOneCopyOnItsDisk() {
    TopicAudit audit = audit();
    assertEquals(Durability.LOCAL_SYNC, audit.durability());
    assertEquals(Status.FAIL, status(audit, "replication"));
    assertEquals(1, audit.findings(Status.FAIL).size(), audit::toString);
    assertEquals(List.of(), audit.findings(Status.UNVERIFIABLE));
  }

  @ParameterizedTest
  @CsvSource({
    "flushDiskType, ASYNC_FLUSH, flush, LOCAL",
    "enabledAppendPropCRC, false, property-crc, LOCAL_SYNC",
    "forceVerifyPropCRC, false, property-crc, LOCAL_SYNC",
    "fileReservedTime, 1, retention, LOCAL_SYNC",
    "autoCreateTopicEnable, true, auto-create-topics, LOCAL_SYNC",
    "autoCreateSubscriptionGroup, true, auto-create-groups, LOCAL_SYNC",
    "checkCRCOnRecover, false, property-crc, LOCAL_SYNC"
  })
  void aSettingThatBreaksAPromiseIsFound(
      String setting, String value, String check, Durability durability) throws Exception {
    String before = operator.setting(setting);
    operator.set(setting, value);
    try {
      TopicAudit audit = audit();
      assertEquals(Status.FAIL, status(audit, check), audit::toString);
      assertEquals(durability, audit.durability());
      assertEquals(2, audit.findings(Status.FAIL).size(), audit::toString);
    } finally {
      operator.set(setting, before);
    }
    assertEquals(Status.PASS, status(audit(), check));
  }

  @Test
  void aRecordedMasterThatIsAbsentIsNamed() throws Exception {
    String spread = name();
    bowline.admin().ensure(TopicSpec.of(spread).lanes(2));
    operator.tools.createAndUpdateKvConfig("BOWLINE_QUEUES", spread, "broker-b:8");
    TopicAudit audit = bowline.audit(spread).topics().getFirst();
    assertEquals("absent, and not audited: broker-b", audit.finding("masters").read());
  }

  @Test
  void aTopicWithoutOrderIsFound() throws Exception {
    String loose = name();
    TopicConfig config = new TopicConfig(loose);
    config.setAttributes(Map.of("+message.type", "NORMAL"));
    operator.tools.createAndUpdateTopicConfig(operator.master, config);
    TopicAudit audit = bowline.audit(loose).topics().getFirst();
    assertEquals(Status.FAIL, status(audit, "message-type"));
  }

  @Test
  void aGroupThatDiffersIsReportedWithBothSidesAndLeft() throws Exception {
    SubscriptionGroupConfig loose = new SubscriptionGroupConfig();
    loose.setGroupName(name());
    operator.tools.createAndUpdateSubscriptionGroupConfig(operator.master, loose);
    TopicSpec spec = TopicSpec.of(topic).lanes(2).groups(loose.getGroupName());
    Part part = bowline.admin().ensure(spec).parts(Part.State.DIFFERENT).getFirst();
    assertEquals("group %s at %s".formatted(loose.getGroupName(), operator.master), part.what());
    assertEquals("consumeMessageOrderly false, retryMaxTimes 16", part.found());
    Audited use = Audited.topic(topic).groups(loose.getGroupName());
    TopicAudit audit = bowline.audit(List.of(use)).topics().getFirst();
    assertEquals(Status.FAIL, status(audit, "group-settings"));
    assertFalse(
        operator
            .tools
            .examineSubscriptionGroupConfig(operator.master, loose.getGroupName())
            .isConsumeMessageOrderly());
  }

  @Test
  void theTopicsAndGroupsOfAServiceAreAudited() {
    String mine = name();
    bowline.admin().ensure(TopicSpec.of(mine).lanes(1).groups("mine").deadLetters(mine + "-dead"));
    Audited use = Audited.topic(mine).groups("mine").deadLetters(mine + "-dead");
    TopicAudit audit = bowline.audit(List.of(use)).topics().getFirst();
    for (String check :
        List.of(
            "group", "group-settings", "backlog-age", "dead-letters", "dead-letter-retention")) {
      assertEquals(Status.PASS, status(audit, check), audit::toString);
    }
    TopicAudit other = bowline.audit(List.of(use.groups("nobodys"))).topics().getFirst();
    assertEquals(Status.FAIL, status(other, "group"));
  }

  @Test
  void theTopicsThatBowlineMadeAreListed() throws Exception {
    String somebodys = name();
    operator.tools.createAndUpdateTopicConfig(operator.master, new TopicConfig(somebodys));
    List<String> topics = bowline.admin().topics();
    assertTrue(topics.contains(topic), topics::toString);
    assertFalse(topics.contains(somebodys), topics::toString);
  }

  @Test
  void withoutANameServerNothingIsVerified() {
    try (Bowline alone = Patience.connect(server.address().replaceAll("[?].*", ""))) {
      TopicAudit audit = alone.audit(topic).topics().getFirst();
      assertEquals(audit.findings().size(), audit.findings(Status.UNVERIFIABLE).size());
      assertEquals(Durability.UNVERIFIED, audit.durability());
      assertFalse(audit.isFine());
      assertTrue(audit.findings().getFirst().remedy().contains("namesrv="));
    }
  }

  @Test
  void aTopicThatIsNotThereIsRefused() {
    TransportException refused =
        assertThrows(TransportException.class, () -> bowline.audit(name()));
    assertEquals(Verdict.REFUSED, refused.verdict());
  }

  @Test
  void withWarnNoRefusedRequestEndsTheAudit() throws Exception {
    String mine = name();
    List<Audited> uses = List.of(Audited.topic(mine).groups("mine").deadLetters(mine + "-dead"));
    try (Bowline service = Patience.connect(server.address())) {
      service
          .admin()
          .ensure(TopicSpec.of(mine).lanes(1).groups("mine").deadLetters(mine + "-dead"));
      AtomicInteger untilRefusal = new AtomicInteger();
      addHook(service, new RequestSpoiler(Thread.currentThread(), untilRefusal));
      int refused = 0;
      int reported = 0;
      do {
        untilRefusal.set(++refused);
        reported += service.audit(AuditMode.WARN, uses).findings(Status.UNVERIFIABLE).size();
      } while (untilRefusal.get() <= 0);
      assertTrue(refused > 10 && reported > 0, refused + " refused, " + reported + " reported");
    }
  }

  @Test
  void anAuditOfSeveralTopicsAsksLessAndFindsTheSame() throws Exception {
    try (Bowline service = Patience.connect(server.address())) {
      List<Audited> uses = new ArrayList<>(List.of(Audited.topic(name())));
      for (String mine : List.of(name(), name())) {
        service.admin().ensure(TopicSpec.of(mine).lanes(1).groups("mine").deadLetters(topic));
        uses.add(Audited.topic(mine).groups("mine").deadLetters(topic));
      }
      AtomicInteger countdown = new AtomicInteger();
      addHook(service, new RequestSpoiler(Thread.currentThread(), countdown)); // never reaches 0
      List<TopicAudit> together = service.audit(AuditMode.WARN, uses).topics();
      int requests = -countdown.getAndSet(0);
      List<TopicAudit> alone =
          uses.stream()
              .map(use -> TopicAuditor.auditDespiteFailures(service.admin(), use))
              .toList();
      assertTrue(requests < -countdown.get() * 0.7, requests + " and " + -countdown.get());
      assertEquals(statusesOf(alone), statusesOf(together));
      assertEquals(Status.UNVERIFIABLE, status(together.getFirst(), "settings"));
      assertEquals(Status.PASS, status(together.get(2), "group-settings"));
    }
  }

  /** Leaves out what was read, since the use of the disk changes. */
  private static List<String> statusesOf(List<TopicAudit> audits) {
    return audits.stream()
        .flatMap(audit -> audit.findings().stream())
        .map(finding -> finding.check() + " " + finding.status())
        .toList();
  }

  @Test
  void aBatchReadsAgainWhatItHasCreated() {
    TopicSpec spec = TopicSpec.of(name()).lanes(3).groups("mine");
    BrokerAdmin batch =
        BatchingAdmin.openBatchIfOffered(bowline.admin(), List.of(Audited.topic(spec.topic())));
    assertEquals(2, batch.plan(spec).parts(State.MISSING).size());
    batch.ensure(spec);
    assertEquals(bowline.admin().plan(spec), batch.plan(spec));
    assertEquals(List.of(), batch.plan(spec).parts(State.MISSING));
  }

  private static void addHook(Bowline service, RPCHook hook) throws ReflectiveOperationException {
    Object tools = field(field(field(service.admin(), "this$0"), "admin"), "admin");
    RocketBrokerLookup.internalApi((DefaultMQAdminExt) tools)
        .getRemotingClient()
        .registerRPCHook(hook);
  }

  /** Gives one request of a call a code that the server refuses as unsupported. */
  private record RequestSpoiler(Thread caller, AtomicInteger untilRefusal) implements RPCHook {
    @Override
    public void doBeforeRequest(String address, RemotingCommand request) {
      Thread sender = Thread.currentThread();
      boolean isOfCall = sender.equals(caller) || sender.getName().startsWith("bowline-request");
      if (isOfCall && untilRefusal.decrementAndGet() == 0) {
        request.setCode(Short.MAX_VALUE);
      }
    }

    @Override
    public void doAfterResponse(String address, RemotingCommand request, RemotingCommand answer) {}
  }

  private static Object field(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }
}
