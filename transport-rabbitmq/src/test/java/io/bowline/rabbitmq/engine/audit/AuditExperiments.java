// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.bowline.audit.Audited;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Severity;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicStorage;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;

/**
 * Compares the audit's verdicts with what a real broker does. A row sets a topic up, audits it, and
 * provokes a harm. If that loses confirmed messages, a critical check must have failed, and after
 * its remedy the same harm must lose none. Otherwise no critical check may fail.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class AuditExperiments {
  static final Harm FILL = (topic, _) -> topic.fill();
  static final Harm IDLE = (topic, expectsLoss) -> topic.fill().idle(expectsLoss);
  static final Harm CRASHES = (topic, _) -> topic.fill().crashConsumers();

  private static final String LIMITED = "delivery-limit=2 dead-letter-exchange=LETTERS";
  private static final String AT_LEAST_ONCE = LIMITED + " dead-letter-strategy=at-least-once";
  private static final String REJECTING = "max-length=10 overflow=reject-publish";

  static final Remedy NEW_QUEUE = new Remedy("declare a new queue", ExperimentTopic::replaceQueue);
  static final Remedy HIGH_LIMIT =
      new Remedy(
          "delivery-limit=1000000000 in a policy",
          topic -> topic.addToPolicy("delivery-limit=1000000000"));
  private static final Remedy REJECT_PUBLISH =
      new Remedy(
          "overflow=reject-publish in the policy",
          topic -> topic.addToPolicy("overflow=reject-publish"));
  private static final Remedy KEEP_DEAD_LETTERS =
      new Remedy(
          "dead-letter-strategy=at-least-once with overflow=reject-publish",
          topic -> topic.addToPolicy("dead-letter-strategy=at-least-once overflow=reject-publish"));

  interface Step {
    void run(ExperimentTopic topic) throws Exception;
  }

  interface Harm {
    /** A loss that is expected may be waited for. */
    void provoke(ExperimentTopic topic, boolean expectsLoss) throws Exception;
  }

  /** Words of a finding's remedy, and what an operator does who follows them. */
  record Remedy(String words, Step action) {}

  abstract String address();

  /** The checks that fail on this server whatever the topic. */
  abstract Set<String> checksOfTheServer();

  @TestFactory
  Stream<DynamicTest> safeSetUpsAreAcceptedAndLoseNothing() {
    return Stream.of(
        safe("as ensure creates it, idle", ExperimentTopic::ensure, IDLE),
        safe("as ensure creates it, with crashing consumers", ExperimentTopic::ensure, CRASHES),
        safe("max-length with reject-publish", topic -> topic.policy(REJECTING).ensure(), FILL),
        safe(
            "a policy's reject-publish over the argument drop-head",
            topic -> topic.policy(REJECTING).declareQueue(withOverflow("drop-head")).ensure(),
            FILL,
            "group-settings"),
        safe(
            "a delivery limit with a dead-letter exchange that routes",
            topic -> topic.policy(LIMITED).bindLetters("0").ensure(),
            CRASHES,
            "dead-letter-strategy"),
        safe(
            "a delivery limit with a dead-letter routing key",
            topic ->
                topic
                    .policy(LIMITED + " dead-letter-routing-key=failed")
                    .bindLetters("failed")
                    .ensure(),
            CRASHES,
            "dead-letter-strategy"),
        safe(
            "a delivery limit with dead letters by an alternate exchange",
            topic ->
                topic
                    .policy(LIMITED + "-first")
                    .bindLetters("0")
                    .onChannel(channel ->
                        channel.exchangeDeclare(
                            topic.letters + "-first",
                            "topic",
                            true,
                            false,
                            Map.of("alternate-exchange", topic.letters)))
                    .ensure(),
            CRASHES,
            "dead-letter-strategy"),
        safe(
            "at-least-once with reject-publish, and no route",
            topic ->
                topic
                    .policy(AT_LEAST_ONCE + " overflow=reject-publish")
                    .bindLetters("orders")
                    .ensure(),
            CRASHES),
        safe(
            "a group that is bound through another exchange",
            topic -> bindIndirectly(topic.ensure()),
            FILL));
  }

  @TestFactory
  Stream<DynamicTest> fullQueuesThatLoseMessagesAreFoundAndRemedied() {
    return Stream.of(
        losing(
            "max-length",
            topic -> topic.policy("max-length=10").ensure(),
            FILL,
            "overflow",
            REJECT_PUBLISH),
        losing(
            "max-length-bytes",
            topic -> topic.policy("max-length-bytes=1000").ensure(),
            FILL,
            "overflow",
            removePolicy("remove max-length and max-length-bytes")),
        losing(
            "max-length with reject-publish-dlx",
            topic -> topic.policy(REJECTING + "-dlx").ensure(),
            FILL,
            "overflow",
            REJECT_PUBLISH),
        losing(
            "a policy's drop-head over the argument reject-publish",
            topic ->
                topic
                    .policy("max-length=10 overflow=drop-head")
                    .declareQueue(withOverflow("reject-publish"))
                    .ensure(),
            FILL,
            "overflow",
            REJECT_PUBLISH),
        losing(
            "max-length behind another exchange",
            topic -> bindIndirectly(topic.policy("max-length=10").ensure()),
            FILL,
            "overflow",
            REJECT_PUBLISH),
        losing(
            "a parking topic with max-length",
            topic -> topic.policy("max-length=10").ensure().auditAs(Audited::parking),
            FILL,
            "parking",
            removePolicy("follow the audit of topic")));
  }

  @TestFactory
  Stream<DynamicTest> idleQueuesThatLoseMessagesAreFoundAndRemedied() {
    return Stream.of(
        losing(
            "message-ttl by policy",
            topic -> topic.policy("message-ttl=1000").ensure(),
            IDLE,
            "message-ttl",
            removePolicy("remove it from the policy")),
        losing(
            "message-ttl as an argument",
            topic ->
                topic
                    .declareQueue(Map.of("x-message-ttl", 1000, "x-delivery-limit", 1_000_000_000))
                    .ensure(),
            IDLE,
            "message-ttl",
            NEW_QUEUE),
        losing(
            "expires",
            topic -> topic.ensure().startConsumer().policy("expires=1000"),
            IDLE,
            "expires",
            new Remedy("remove it from the policy", topic -> topic.policy("").ensure())),
        losing(
            "a dead-letter topic with message-ttl",
            topic -> topic.policy("message-ttl=1000").ensure().auditAs(Audited::deadLetters),
            IDLE,
            "dead-letters",
            removePolicy("follow the audit of topic")));
  }

  @TestFactory
  Stream<DynamicTest> deliveryLimitsThatLoseMessagesAreFoundAndRemedied() {
    return Stream.of(
        losing(
            "a delivery limit alone",
            topic -> topic.policy("delivery-limit=2").ensure(),
            CRASHES,
            "delivery-limit",
            HIGH_LIMIT),
        losing(
            "at-least-once without reject-publish, and no route",
            topic -> topic.policy(AT_LEAST_ONCE).bindLetters("orders").ensure(),
            CRASHES,
            "delivery-limit",
            KEEP_DEAD_LETTERS),
        losing(
            "a dead-letter exchange that does not exist",
            topic -> topic.policy(LIMITED).ensure(),
            CRASHES,
            "delivery-limit",
            KEEP_DEAD_LETTERS),
        losing(
            "the topic as its own dead-letter exchange",
            topic -> topic.policy("delivery-limit=2 dead-letter-exchange=" + topic.name).ensure(),
            CRASHES,
            "delivery-limit",
            HIGH_LIMIT));
  }

  @TestFactory
  Stream<DynamicTest> groupsThatMissMessagesAreFoundAndRemedied() {
    Remedy ensure = new Remedy("ensure", ExperimentTopic::ensure);
    return Stream.of(
        losing(
            "one of two groups has lost its binding",
            topic -> unbind(topic.ensure()),
            FILL,
            "group",
            ensure),
        losing(
            "one of two groups was never created",
            topic -> topic.ensure(TopicStorage.defaults(), address(), "mail"),
            FILL,
            "group",
            ensure));
  }

  private static Map<String, Object> withOverflow(String mode) {
    return Map.of("x-overflow", mode, "x-delivery-limit", 1_000_000_000);
  }

  private static ExperimentTopic unbind(ExperimentTopic topic) throws Exception {
    return topic.onChannel(channel -> channel.queueUnbind(topic.queue, topic.name, "0"));
  }

  private static void bindIndirectly(ExperimentTopic topic) throws Exception {
    unbind(topic)
        .onChannel(channel -> {
          channel.exchangeDeclare(topic.letters, "fanout", true);
          channel.exchangeBind(topic.letters, topic.name, "0");
          channel.queueBind(topic.queue, topic.letters, "");
        });
  }

  private static Remedy removePolicy(String words) {
    return new Remedy(words, topic -> topic.policy(""));
  }

  /** A row that loses nothing, and of which the audit reports exactly these warnings. */
  DynamicTest safe(String name, Step setUp, Harm harm, String... warnings) {
    return row(
        name,
        topic -> {
          setUp.run(topic);
          TopicAudit audit = topic.audit();
          assertNoLoss(topic, harm);
          assertEquals(List.of(), objections(audit.critical()), audit::toString);
          assertEquals(List.of(warnings), objections(audit.findings()), audit::toString);
        });
  }

  /** A row that loses messages, which this check must have predicted. */
  DynamicTest losing(String name, Step setUp, Harm harm, String check, Remedy remedy) {
    return row(
        name,
        topic -> {
          setUp.run(topic);
          Finding finding = topic.audit().finding(check);
          harm.provoke(topic, true);
          long lost = topic.countLost();
          assertTrue(lost > 0, "the harm has lost no message");
          assertEquals(Status.FAIL, finding.status(), () -> lost + " were lost despite " + finding);
          assertEquals(Severity.CRITICAL, finding.check().severity());
          assertTrue(finding.remedy().contains(remedy.words()), finding::toString);

          restoreServer();
          remedy.action().run(topic);
          Patience.until(
              "the remedy shows",
              () -> {
                TopicAudit audit = topic.audit();
                return audit.finding(check).status() == Status.PASS
                    && objections(audit.critical()).isEmpty();
              },
              topic::audit);
          assertNoLoss(topic, harm);
        });
  }

  private DynamicTest row(String name, Step experiment) {
    return dynamicTest(
        name,
        () -> {
          ExperimentTopic topic = new ExperimentTopic(address());
          try (topic) {
            experiment.run(topic);
          } catch (AssertionError failure) {
            throw new AssertionError(name + ": " + failure.getMessage(), failure);
          } finally {
            restoreServer();
            topic.deleteQueues();
          }
        });
  }

  /** Starts again what a harm has killed. */
  void restoreServer() {}

  private static void assertNoLoss(ExperimentTopic topic, Harm harm) throws Exception {
    harm.provoke(topic, false);
    Patience.until(
        "every confirmed message is found", () -> topic.countLost() == 0, topic::countLost);
  }

  private List<String> objections(List<Finding> findings) {
    return findings.stream()
        .filter(finding -> !finding.isFine())
        .map(finding -> finding.check().name())
        .filter(check -> !checksOfTheServer().contains(check))
        .toList();
  }
}
