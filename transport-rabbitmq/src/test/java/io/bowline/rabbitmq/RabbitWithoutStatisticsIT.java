// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.testkit.servers.LocalRabbitSetup;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Without statistics, the management API reports neither a queue's settings by policy nor alarms.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RabbitWithoutStatisticsIT {
  private final LocalRabbit server =
      LocalRabbit.startNewest(
          LocalRabbitSetup.plain().setting("management_agent.disable_metrics_collector = true"));
  private final RabbitManagement management = new RabbitManagement(server.management().toString());
  private final Bowline bowline;

  RabbitWithoutStatisticsIT() {
    management.addMonitoringUser("watcher", "watcher");
    bowline = Patience.connect(server.address().replace("guest:guest", "watcher:watcher"));
  }

  @AfterAll
  void close() {
    bowline.close();
    server.close();
  }

  private TopicAudit createAndAudit(String topic) {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups("billing"));
    return bowline.audit(topic).topics().getFirst();
  }

  private static void assertStatus(Status expected, TopicAudit audit, String check) {
    assertEquals(expected, audit.finding(check).status(), audit::toString);
  }

  @Test
  void thePoliciesOfUsersAndOperatorsAreAudited() {
    management.policy("users", "^policed", "{\"message-ttl\":60000}");
    management.operatorPolicy("operators", "^policed", "{\"max-length\":10}");
    TopicAudit policed = createAndAudit("policed");
    assertStatus(Status.FAIL, policed, "message-ttl");
    assertStatus(Status.FAIL, policed, "overflow");
    TopicAudit free = createAndAudit("free");
    assertStatus(Status.PASS, free, "message-ttl");
    assertStatus(Status.PASS, free, "overflow");
  }

  @Test
  void aPatternThatJavaReadsDifferentlyDoesNotHideAPolicy() {
    management.policy("posix", "^[[:lower:]]+9", "{\"message-ttl\":60000}");
    assertStatus(Status.FAIL, createAndAudit("orders9"), "message-ttl");
  }

  /** The broker skips a policy with a setting that quorum queues do not have. */
  @Test
  void thePolicyThatTheBrokerHasChosenCounts() {
    management.policy("chosen", "^mixed", "{\"message-ttl\":60000}");
    management.preferredPolicy(
        "skipped", "^(mixed|lazy)", "{\"queue-mode\":\"lazy\",\"max-length\":10}");
    assertStatus(Status.FAIL, createAndAudit("mixed"), "message-ttl");
    assertStatus(Status.PASS, createAndAudit("lazy"), "overflow");
  }

  @Test
  void aForeignPatternOfAnOperatorLeavesTheAuditOpenAndTheGroupsKnown() {
    management.operatorPolicy("foreign", "^[[:upper:]]", "{\"max-length\":10}");
    try {
      assertStatus(Status.UNVERIFIABLE, createAndAudit("other"), "overflow");
      assertEquals(List.of("billing"), bowline.admin().groups("other"));
    } finally {
      management.deleteOperatorPolicy("foreign");
    }
  }

  @Test
  void aLookAtDeadLettersIsRefusedUnderTheLowerDeliveryLimit() {
    management.policy("generous", "^dead", "{\"delivery-limit\":2000000000}");
    management.operatorPolicy("strict", "^dead", "{\"delivery-limit\":2}");
    bowline.admin().ensure(TopicSpec.of("dead").lanes(1).groups(TopicSpec.replayGroup("billing")));
    RuntimeException refusal =
        assertThrows(
            RuntimeException.class,
            () ->
                bowline
                    .replay("dead", "billing")
                    .quiet(Duration.ofSeconds(1))
                    .summary(Duration.ofSeconds(15)));
    assertTrue(refusal.toString().contains("has a delivery limit of 2,"), refusal::toString);
  }

  @Test
  void aCorrectionUnderADeliveryLimitComparesItsLettersAndLosesNone() {
    management.policy("once", "^bills-dead", "{\"delivery-limit\":1}");
    bowline.admin().ensure(TopicSpec.of("bills").lanes(1).groups("billing"));
    bowline.admin().ensure(TopicSpec.of("bills-dead").lanes(1).groups("billing.replay"));
    Message letter =
        Message.to("bills-dead").id("17").text("wrong").header(DeadLetterHeaders.TOPIC, "bills");
    try (Bowline withoutManagement = Patience.connect(server.address().replaceFirst("\\?.*", ""));
        ReliableProducer producer = bowline.producer("shop").open()) {
      producer.send(letter.key("north")).join();
      producer.send(letter.key("south")).join();

      ReplayReport ambiguous = correction(bowline).run(Patience.limit());

      assertTrue(String.valueOf(ambiguous.trouble()).contains("differ"), ambiguous::toString);
      for (String key : List.of("north", "south")) {
        assertEquals(1, correction(withoutManagement).key(key).run(Patience.limit()).replayed());
      }
    }
  }

  private static ReplayBuilder correction(Bowline connection) {
    return connection.replay("bills-dead", "billing").ids(Set.of("17")).body(new byte[1]);
  }

  @Test
  void aMemoryAlarmIsFound() throws Exception {
    assertStatus(Status.PASS, createAndAudit("alarmed"), "alarms");
    server.control("set_vm_memory_high_watermark", "0.00001");
    try {
      Patience.until(
          "the audit reports the alarm",
          () ->
              bowline.audit("alarmed").topics().getFirst().finding("alarms").status()
                  == Status.FAIL);
    } finally {
      server.control("set_vm_memory_high_watermark", "0.6");
    }
    Patience.until(
        "the alarm has ended",
        () ->
            bowline.audit("alarmed").topics().getFirst().finding("alarms").status() == Status.PASS);
  }

  @Test
  void theFirstGroupOfATopicIsNotWarnedOfEarlierMessages() {
    bowline.admin().ensure(TopicSpec.of("joined").lanes(1));
    try (CapturedLog log = CapturedLog.begin()) {
      bowline.consumer("joined", "first").start(_ -> {}).close();
      bowline.consumer("joined", "second").start(_ -> {}).close();
      assertLinesMatch(
          List.of(".*Group second .*"), log.with("added to the existing topic joined"));
    }
  }
}
