// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.audit.Audited;
import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.audit.Finding.Severity;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import io.bowline.transport.Await;
import io.bowline.transport.Backlog;
import io.bowline.transport.Backlog.Quality;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

final class TopicAuditorTest {
  private static final Finding LOSES =
      Check.critical("cleanup-policy", "topic dead").fail("compact", "Bad.", "delete");
  private static final Audited BEANS = Audited.topic("beans");

  private final Broker broker = new Broker();

  /** Returns the given facts. */
  private static final class Broker implements BrokerAdmin {
    final Map<String, TopicAudit> topics = new HashMap<>();
    Optional<Backlog> left = Optional.empty();
    Verdict verdict = Verdict.REFUSED;
    Part ours = Part.compared("replicas of topic beans", "3", "1");
    Part groups = Part.compared("order of group service", "true", "true");

    @Override
    public Provisioning provide(TopicSpec topic, Provisioning.Mode mode) {
      List<Part> parts = topic.groups().isEmpty() ? List.of(ours) : List.of(ours, groups);
      return new Provisioning(topic.topic(), 3, topic.lanes() == 3 ? parts : List.of(ours));
    }

    @Override
    public TopicAudit audit(String topic) {
      return Optional.ofNullable(topics.get(topic)).orElseThrow(() -> no("no topic " + topic));
    }

    @Override
    public Backlog backlog(String topic, String group) {
      return left.orElseThrow(() -> no("no group " + group));
    }

    private TransportException no(String what) {
      return new TransportException(verdict, what);
    }

    void has(String topic, Durability durability, Duration kept, Finding... findings) {
      topics.put(topic, new TopicAudit(topic, durability, Fact.of(kept), List.of(findings)));
    }
  }

  private Finding finding(Audited use, String check) {
    return TopicAuditor.audit(broker, use).finding(check);
  }

  private Status status(Audited use, String check) {
    return finding(use, check).status();
  }

  private void beans(Duration kept) {
    broker.has("beans", Durability.REPLICATED, kept);
  }

  private static Backlog waiting(long messages) {
    return Backlog.ofAll("beans", "service", messages, Quality.EXACT);
  }

  @Test
  void undeclaredSettingsAreNotChecked() {
    beans(TopicAudit.FOR_EVER);
    assertEquals(List.of(), TopicAuditor.audit(broker, BEANS).findings());
  }

  @Test
  void aGroupThatTheBrokerDoesNotKnowIsFound() {
    beans(TopicAudit.FOR_EVER);
    Audited use = BEANS.groups("service");
    assertEquals(Status.FAIL, status(use, "group"));
    assertEquals("no group service", finding(use, "group").read());
    broker.left = Optional.of(waiting(7));
    assertEquals(Status.PASS, status(use, "group"));
    assertEquals("backlog: 7 (EXACT)", finding(use, "group").read());
  }

  @Test
  void whereNothingIsKnownAMissingGroupIsNotVerified() {
    broker.topics.put("beans", new TopicAudit("beans", Durability.UNVERIFIED, List.of()));
    assertEquals(Status.UNVERIFIABLE, status(BEANS.groups("service"), "group"));
    assertEquals(Status.UNVERIFIABLE, status(BEANS.groups("service"), "backlog-age"));
  }

  @Test
  void aBrokerThatDoesNotAnswerIsNoFinding() {
    beans(TopicAudit.FOR_EVER);
    broker.verdict = Verdict.UNKNOWN;
    assertThrows(
        TransportException.class, () -> TopicAuditor.audit(broker, BEANS.groups("service")));
    assertThrows(
        TransportException.class, () -> TopicAuditor.audit(broker, BEANS.deadLetters("dead")));
  }

  @Test
  void aGroupThatIsOtherwiseIsFoundAndNotWhatIsTheTopics() {
    beans(TopicAudit.FOR_EVER);
    Audited use = BEANS.groups("service");
    assertEquals(Status.PASS, status(use, "group-settings"));
    broker.groups = Part.compared("order of group service", "true", "false");
    assertEquals(Status.FAIL, status(use, "group-settings"));
    assertEquals(
        "DIFFERENT order of group service: wanted true, found false",
        finding(use, "group-settings").read());
    broker.groups = Part.absent(Provisioning.Mode.LOOK, "group service", "in order");
    assertEquals(Status.UNVERIFIABLE, status(use, "group-settings"));
  }

  @Test
  void backlogOlderThanHalfTheRetentionIsFound() {
    beans(Duration.ofHours(2));
    Audited use = BEANS.groups("service");
    broker.left = Optional.of(waiting(1).age(Duration.ofMinutes(61)));
    assertEquals(Status.FAIL, status(use, "backlog-age"));
    broker.left = Optional.of(waiting(1).age(Duration.ofMinutes(59)));
    assertEquals(Status.PASS, status(use, "backlog-age"));
    broker.left = Optional.of(waiting(0));
    assertEquals(Status.PASS, status(use, "backlog-age"));
    broker.left = Optional.of(waiting(1));
    assertEquals(Status.UNVERIFIABLE, status(use, "backlog-age"));
    beans(TopicAudit.FOR_EVER);
    assertEquals(Status.PASS, status(use, "backlog-age"));
  }

  @Test
  void deadLettersThatAreDeletedUnreadFailThoughTheirSourceHasTheSameSetting() {
    Finding expires = Check.critical("expires", "topic").fail("set", "Bad.", "remove it");
    broker.has("beans", Durability.REPLICATED, TopicAudit.FOR_EVER, expires);
    broker.has("dead", Durability.REPLICATED, TopicAudit.FOR_EVER, expires);

    Finding finding = finding(BEANS.deadLetters("dead"), "dead-letters");

    assertEquals(Status.FAIL, finding.status());
    assertTrue(finding.read().endsWith("expires"), finding::read);
  }

  @Test
  void deadLettersMustBeThereAndAsSafe() {
    beans(TopicAudit.FOR_EVER);
    Audited use = BEANS.deadLetters("dead");
    assertEquals("no topic dead", finding(use, "dead-letters").read());
    broker.has("dead", Durability.LOCAL_SYNC, TopicAudit.FOR_EVER);
    assertEquals(Status.FAIL, status(use, "dead-letters"));
    broker.has("dead", Durability.REPLICATED, TopicAudit.FOR_EVER, LOSES);
    assertEquals(
        "REPLICATED, its source REPLICATED; worse than its source: cleanup-policy",
        finding(use, "dead-letters").read());
    broker.has("dead", Durability.REPLICATED_SYNC, TopicAudit.FOR_EVER);
    assertEquals(Status.PASS, status(use, "dead-letters"));
    broker.has("dead", Durability.UNVERIFIED, TopicAudit.FOR_EVER);
    assertEquals(Status.UNVERIFIABLE, status(use, "dead-letters"));
  }

  @Test
  void aShorterRetentionOfDeadLettersOrParkingIsAWarning() {
    beans(Duration.ofDays(30));
    broker.has("dead", Durability.REPLICATED, Duration.ofDays(7));
    TopicAudit audit = TopicAuditor.audit(broker, BEANS.deadLetters("dead").parking("dead"));
    assertEquals(List.of(), audit.critical());
    for (String check : List.of("dead-letter-retention", "parking-retention")) {
      assertEquals(Status.FAIL, audit.finding(check).status());
      assertEquals("kept for 7 d, in its source for 30 d", audit.finding(check).read());
    }
    for (Duration enough : List.of(Duration.ofDays(30), TopicAudit.FOR_EVER)) {
      broker.has("dead", Durability.REPLICATED, enough);
      assertTrue(TopicAuditor.audit(broker, BEANS.deadLetters("dead")).isFine());
    }
  }

  @Test
  void aSizeLimitThatOnlyTheDeadLettersHaveIsAWarning() {
    Finding size = Check.warning("retention-bytes", "topic").fail("set", "Bad.", "remove it");
    beans(TopicAudit.FOR_EVER);
    broker.has("dead", Durability.REPLICATED, TopicAudit.FOR_EVER, size);
    assertEquals(Status.FAIL, status(BEANS.deadLetters("dead"), "dead-letter-retention"));
    broker.has("beans", Durability.REPLICATED, TopicAudit.FOR_EVER, size);
    assertEquals(Status.PASS, status(BEANS.deadLetters("dead"), "dead-letter-retention"));
  }

  @Test
  void anUnknownRetentionOfDeadLettersStopsNoService() {
    beans(Duration.ofDays(30));
    broker.topics.put("dead", new TopicAudit("dead", Durability.REPLICATED, List.of()));
    TopicAudit audit = TopicAuditor.audit(broker, BEANS.deadLetters("dead"));
    assertEquals(Status.UNVERIFIABLE, audit.finding("dead-letter-retention").status());
    assertEquals(List.of(), audit.critical());
  }

  @Test
  void checkThatTheSourceFailsTooIsNoWeakness() {
    broker.has("beans", Durability.LOCAL, TopicAudit.FOR_EVER, LOSES);
    broker.has("dead", Durability.LOCAL, TopicAudit.FOR_EVER, LOSES);
    assertEquals(Status.PASS, status(BEANS.parking("dead"), "parking"));
  }

  @Test
  void theWindowMustLastForAsLongAsMessagesMayCome() {
    beans(Duration.ofDays(7));
    assertEquals(Status.FAIL, status(BEANS.dedupeWindow(Duration.ofDays(6)), "dedupe-window"));
    assertEquals(Status.PASS, status(BEANS.dedupeWindow(Duration.ofDays(7)), "dedupe-window"));
    beans(TopicAudit.FOR_EVER);
    Finding always = finding(BEANS.dedupeWindow(Duration.ofDays(7)), "dedupe-window");
    assertEquals(Severity.NOTICE, always.check().severity());
    assertEquals(Status.FAIL, always.status());
  }

  @Test
  void anOutboxKeepsNothingForLongerThanItIsKnown() {
    beans(TopicAudit.FOR_EVER);
    Audited use = BEANS.keepsSent(Duration.ofDays(3));
    assertEquals(Status.UNVERIFIABLE, status(use, "outbox-retention"));
    assertEquals(Status.PASS, status(use.dedupeWindow(Duration.ofDays(3)), "outbox-retention"));
    assertEquals(Status.FAIL, status(use.dedupeWindow(Duration.ofDays(2)), "outbox-retention"));
  }

  @Test
  void aTopicThatIsNotThereIsRefused() {
    assertThrows(TransportException.class, () -> TopicAuditor.audit(broker, BEANS));
  }

  @Test
  void aFailedRequestCanBeAFindingThatHidesNoOther() {
    broker.has("beans", Durability.LOCAL, Duration.ofDays(7), LOSES);
    broker.verdict = Verdict.UNKNOWN;
    TopicAudit audit =
        TopicAuditor.auditDespiteFailures(broker, BEANS.groups("service").deadLetters("dead"));
    assertEquals(List.of(LOSES), audit.findings(Status.FAIL));
    assertEquals(
        List.of("group", "dead-letters", "backlog-age"),
        audit.findings(Status.UNVERIFIABLE).stream().map(one -> one.check().name()).toList());
    TopicAudit missing = TopicAuditor.auditDespiteFailures(broker, Audited.topic("peas"));
    assertEquals("no topic peas", missing.finding("settings").read());
  }

  @Test
  void anUnknownValueOfDeadLettersWarnsAndHidesNoFailure() {
    Check copies = Check.critical("copies", "topic");
    Finding hidden = UnknownValues.unverifiable(copies, "the copies");
    broker.has("beans", Durability.UNVERIFIED, TopicAudit.FOR_EVER, hidden);
    assertEquals("UNVERIFIABLE WARNING", judgeDeadLetters(Durability.UNVERIFIED, hidden));
    assertEquals("UNVERIFIABLE WARNING", judgeDeadLetters(Durability.REPLICATED));
    assertEquals("FAIL CRITICAL", judgeDeadLetters(Durability.UNVERIFIED, hidden, LOSES));
    beans(TopicAudit.FOR_EVER);
    assertEquals("UNVERIFIABLE WARNING", judgeDeadLetters(Durability.REPLICATED, hidden));
    Finding forbidden = copies.unverifiable("no right", "grant it");
    assertEquals(
        "UNVERIFIABLE CRITICAL", judgeDeadLetters(Durability.UNVERIFIED, hidden, forbidden));
    assertEquals("UNVERIFIABLE CRITICAL", judgeDeadLetters(Durability.UNVERIFIED));
  }

  private String judgeDeadLetters(Durability durability, Finding... findings) {
    broker.has("dead", durability, TopicAudit.FOR_EVER, findings);
    Finding finding = finding(BEANS.deadLetters("dead"), "dead-letters");
    return finding.status() + " " + finding.check().severity();
  }

  @Test
  void aQueuedAuditForAGroupDoesNotReplaceThatOfASender() {
    Finding fine = Check.critical("overflow", "topic beans").pass("none", "Nothing is dropped.");
    broker.has("beans", Durability.REPLICATED_SYNC, Duration.ofDays(7), fine);
    List<Finding> warned = new CopyOnWriteArrayList<>();
    try (TopicAuditQueue queue = new TopicAuditQueue()) {
      var target = Optional.of(new TopicAuditQueue.Broker("test://one", broker));
      queue.add("", () -> target, BEANS.groups("service"), _ -> {});
      queue.awaitAudits(Await.limit());

      broker.has("beans", Durability.REPLICATED_SYNC, Duration.ofDays(7), LOSES);
      queue.add("", () -> target, BEANS, audit -> warned.addAll(audit.findings()));
      queue.awaitAudits(Await.limit());
    }
    assertEquals(List.of(LOSES), warned);
  }
}
