// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.audit.AuditMode;
import io.bowline.audit.AuditRefused;
import io.bowline.audit.AuditReport;
import io.bowline.audit.Audited;
import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import io.bowline.engine.Durations;
import io.bowline.transport.Backlog;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.Provisioning.Part.State;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares what a service relies on with what the broker does. An instance serves one audit of one
 * topic.
 */
public final class TopicAuditor {
  private static final Logger log = LoggerFactory.getLogger(TopicAuditor.class);
  private static final String UNREAD_DELETED_MESSAGE =
      "Messages that are not read by then are deleted.";

  /**
   * The checks of settings that delete unread messages. Such a setting may be harmless while a
   * topic has a consumer, but not without one.
   */
  private static final Set<String> UNREAD_DELETION_CHECK_NAMES =
      Set.of("expires", "message-ttl", "overflow");

  /** The warnings of settings that can delete messages before a consumer's outage has ended. */
  private static final Set<String> EARLY_DELETION_CHECK_NAMES =
      Set.of("retention", "retention-bytes");

  private final BrokerAdmin admin;
  private final Audited topicUse;
  private final boolean reportsFailedRequests;
  private final TopicAudit brokerAudit;
  private final List<Finding> findings = new ArrayList<>();

  private TopicAuditor(BrokerAdmin admin, Audited topicUse, boolean reportsFailedRequests) {
    this.admin = admin;
    this.topicUse = topicUse;
    this.reportsFailedRequests = reportsFailedRequests;
    this.brokerAudit = auditSettings(admin, topicUse.topic(), topicUse.groups());
  }

  /**
   * Audits the broker's settings for a topic, and checks that they fit how the service uses it.
   *
   * @throws TransportException REFUSED if there is no such topic; UNKNOWN if no answer came
   */
  public static TopicAudit audit(BrokerAdmin admin, Audited use) {
    return new TopicAuditor(admin, use, false).runAllChecks();
  }

  /**
   * Audits a topic as {@link #audit} does, but a request that fails is an UNVERIFIABLE finding.
   * Throws only if the thread is interrupted.
   */
  public static TopicAudit auditDespiteFailures(BrokerAdmin admin, Audited use) {
    try {
      return new TopicAuditor(admin, use, true).runAllChecks();
    } catch (RuntimeException failure) {
      Check check = Check.critical("settings", "topic " + use.topic());
      return new TopicAudit(use.topic(), Durability.UNVERIFIED, List.of(toFinding(check, failure)));
    }
  }

  private static Finding toFinding(Check check, RuntimeException failure) {
    if (Thread.currentThread().isInterrupted()) {
      throw failure;
    }
    // The message of a client's exception may quote the address, and a secret in it.
    boolean isOurs =
        failure instanceof TransportException
            || (failure instanceof IllegalArgumentException && failure.getCause() == null);
    String why =
        isOurs
            ? String.valueOf(failure.getMessage())
            : "asking the broker ended with " + failure.getClass().getName();
    return check.unverifiable(why, "correct that, and repeat the audit");
  }

  private static TopicAudit auditSettings(BrokerAdmin admin, String topic, List<String> groups) {
    return admin instanceof GroupRoutingCheck routing
        ? routing.auditForGroups(topic, groups)
        : admin.audit(topic);
  }

  /**
   * Logs the problems that an audit has found.
   *
   * @throws AuditRefused if the mode is ENFORCE and a problem is critical
   */
  public static void logAndEnforce(AuditMode mode, AuditReport report) {
    AuditWarningFormatter.of(report)
        .forEach(line -> log.warn("Audit of {}: {}", report.broker(), line));
    if (mode == AuditMode.ENFORCE && !report.critical().isEmpty()) {
      throw new AuditRefused(report);
    }
  }

  private TopicAudit runAllChecks() {
    findings.addAll(brokerAudit.findings());
    for (String group : topicUse.groups()) {
      String where = "group %s of topic %s".formatted(group, topicUse.topic());
      runCheck(Check.critical("group", where), check -> checkMessagesAreKept(check, group));
      runCheck(Check.warning("group-settings", where), check -> checkGroupSettings(check, group));
      runCheck(Check.warning("backlog-age", where), check -> checkBacklogAge(check, group));
    }
    topicUse
        .deadLetters()
        .ifPresent(topic -> checkRelatedTopic("dead-letters", "dead-letter-retention", topic));
    topicUse.parking().ifPresent(topic -> checkRelatedTopic("parking", "parking-retention", topic));
    topicUse.dedupeWindow().ifPresent(window -> findings.add(checkDedupeWindow(window)));
    topicUse.keepsSent().ifPresent(kept -> findings.add(checkOutboxRetention(kept)));
    return new TopicAudit(
        brokerAudit.topic(), brokerAudit.durability(), brokerAudit.retention(), findings);
  }

  private void runCheck(Check check, Function<Check, Finding> judgement) {
    try {
      findings.add(judgement.apply(check));
    } catch (RuntimeException failure) {
      reportOrRethrow(check, failure);
    }
  }

  private void reportOrRethrow(Check check, RuntimeException failure) {
    if (!reportsFailedRequests) {
      throw failure;
    }
    findings.add(toFinding(check, failure));
  }

  /** Whether the broker keeps what is sent now for a group. */
  private Finding checkMessagesAreKept(Check check, String group) {
    try {
      Backlog left = admin.backlog(topicUse.topic(), group);
      String read = "backlog: %d (%s)".formatted(left.messages(), left.quality());
      Optional<Finding> unrouted =
          admin instanceof GroupRoutingCheck routing
              ? routing.findRoutingProblem(check, topicUse.topic(), group)
              : Optional.empty();
      return unrouted.orElseGet(() -> check.pass(read, "Messages sent now are kept for it."));
    } catch (TransportException e) {
      String said = refusalReasonOrRethrow(e);
      if (admin instanceof GroupIndependentRetention) {
        return check.unverifiable(said, "let the login describe the group, and repeat the audit");
      }
      // Without a right to read the retention, the groups cannot be read either.
      return brokerAudit.retention().value().isEmpty()
          ? check.unverifiable(said, brokerAudit.retention().remedy())
          : check.fail(
              said,
              "Messages sent before its first member starts are not kept for it.",
              "create it with its topic: TopicSpec.groups and ensure");
    }
  }

  /** Checks whether the broker's settings for a group are those that Bowline would create. */
  private Finding checkGroupSettings(Check check, String group) {
    List<Part> parts;
    try {
      Provisioning topic = planWithActualLanes(TopicSpec.of(topicUse.topic()));
      TopicSpec both = TopicSpec.of(topicUse.topic()).lanes(topic.lanes()).groups(group);
      parts = partsNotAsRequested(admin.plan(both));
      // Differences that exist without the group too belong to the topic, which has findings of
      // its own.
      parts.removeAll(partsNotAsRequested(topic));
    } catch (TransportException e) {
      return check.unverifiable(refusalReasonOrRethrow(e), "correct that, and repeat the audit");
    }
    if (parts.isEmpty()) {
      return check.pass("as Bowline creates it", "It keeps order per key, and every attempt.");
    }
    String read = parts.stream().map(Part::toString).collect(Collectors.joining("; "));
    return parts.stream().anyMatch(part -> part.state() == State.DIFFERENT)
        ? check.fail(
            read,
            "Order per key, or messages beyond the broker's own limit of attempts, may be lost.",
            "change it with the broker's own tools, or use another group")
        : check.unverifiable(read, "create the group, or grant the right to read it");
  }

  private Provisioning planWithActualLanes(TopicSpec spec) {
    Provisioning plan = admin.plan(spec);
    return plan.lanes() == spec.lanes() ? plan : admin.plan(spec.lanes(plan.lanes()));
  }

  private static List<Part> partsNotAsRequested(Provisioning plan) {
    return plan.parts().stream()
        .filter(part -> part.state() != State.PRESENT)
        .collect(Collectors.toCollection(ArrayList::new));
  }

  /** Returns why the broker refused to answer. Any other failure is no finding, and is rethrown. */
  private static String refusalReasonOrRethrow(TransportException e) {
    if (e.verdict() != Verdict.REFUSED) {
      throw e;
    }
    return String.valueOf(e.getMessage());
  }

  private Finding checkBacklogAge(Check check, String group) {
    return brokerAudit
        .retention()
        .judge(
            check,
            kept ->
                isForEver(kept)
                    ? check.pass(
                        "kept until they are read",
                        "A group can fall behind without losing messages.")
                    : hasUnreadOlderThan(group, kept.dividedBy(2))
                        .judge(check, old -> backlogAgeFinding(check, kept, old)));
  }

  private Fact<Boolean> hasUnreadOlderThan(String group, Duration age) {
    try {
      return admin.unreadFor(topicUse.topic(), group, age);
    } catch (TransportException e) {
      return Fact.unknown(
          refusalReasonOrRethrow(e), "create the group, or correct that, and repeat the audit");
    }
  }

  private static Finding backlogAgeFinding(
      Check check, Duration retention, boolean hasOldUnreadMessages) {
    return hasOldUnreadMessages
        ? check.fail(
            "there are unread messages older than half of the retention of %s".formatted(retention),
            UNREAD_DELETED_MESSAGE,
            "find out why the group is behind, or extend the retention")
        : check.pass(
            "all unread messages are younger than half of the retention of " + retention,
            "The group reads them in time.");
  }

  private static boolean isForEver(Duration retention) {
    return retention.compareTo(TopicAudit.FOR_EVER) >= 0;
  }

  /** Checks that a dead-letter or parking topic is at least as safe as the audited one. */
  private void checkRelatedTopic(String safetyCheckName, String retentionCheckName, String topic) {
    Check check = Check.critical(safetyCheckName, "topic " + topic);
    TopicAudit other;
    try {
      other =
          auditSettings(
              admin, topic, topicUse.groups().stream().map(TopicSpec::replayGroup).toList());
    } catch (RuntimeException failure) {
      if (failure instanceof TransportException e && e.verdict() == Verdict.REFUSED) {
        findings.add(
            check.fail(
                String.valueOf(e.getMessage()),
                "A consumer that needs it does not start.",
                "create it: TopicSpec.deadLetters and ensure"));
      } else {
        reportOrRethrow(check, failure);
      }
      return;
    }
    findings.add(compareSafetyWithAuditedTopic(check, other));
    runCheck(
        Check.warning(retentionCheckName, check.where()),
        retention ->
            findInheritedLimit(retention, topic)
                .orElseGet(() -> compareRetentionWithAuditedTopic(retention, other)));
  }

  private Optional<Finding> findInheritedLimit(Check check, String topic) {
    return admin instanceof InheritedRetentionCheck inherited
        ? inherited.findInheritedLimit(check, topic)
        : Optional.empty();
  }

  private Finding compareRetentionWithAuditedTopic(Check check, TopicAudit relatedTopic) {
    return brokerAudit
        .retention()
        .judge(
            check,
            ours ->
                relatedTopic
                    .retention()
                    .judge(check, theirs -> retentionFinding(check, relatedTopic, theirs, ours)));
  }

  private Finding retentionFinding(
      Check check, TopicAudit relatedTopic, Duration kept, Duration keptInSource) {
    String read =
        "kept %s, in its source %s"
            .formatted(describeRetention(kept), describeRetention(keptInSource));
    String sooner = "Messages wait there without a consumer, and are deleted sooner than before.";
    if (kept.compareTo(keptInSource) < 0) {
      return check.fail(
          read,
          sooner,
          "change it with the broker's own tools, so that topic %s keeps messages %s too"
              .formatted(relatedTopic.topic(), describeRetention(keptInSource)));
    }
    List<String> limits = new ArrayList<>(failedEarlyDeletionChecks(relatedTopic));
    limits.removeAll(failedEarlyDeletionChecks(brokerAudit));
    return limits.isEmpty()
        ? check.pass(read, "Messages do not expire sooner there than before.")
        : check.fail(
            "%s; worse than its source: %s".formatted(read, String.join(", ", limits)),
            sooner,
            "follow the audit of topic " + relatedTopic.topic());
  }

  private static List<String> failedEarlyDeletionChecks(TopicAudit audit) {
    return audit.findings(Status.FAIL).stream()
        .map(finding -> finding.check().name())
        .filter(EARLY_DELETION_CHECK_NAMES::contains)
        .toList();
  }

  private static String describeRetention(Duration retention) {
    return isForEver(retention) ? "forever" : "for " + Durations.format(retention);
  }

  private Finding compareSafetyWithAuditedTopic(Check check, TopicAudit relatedTopic) {
    String read =
        "%s, its source %s".formatted(relatedTopic.durability(), brokerAudit.durability());
    List<String> deleting =
        criticalChecks(relatedTopic, Status.FAIL).stream()
            .filter(UNREAD_DELETION_CHECK_NAMES::contains)
            .toList();
    if (!deleting.isEmpty()) {
      return check.fail(
          "%s; deletes unread messages by %s".formatted(read, String.join(", ", deleting)),
          "Messages wait there without a consumer, so they are deleted.",
          "follow the audit of topic " + relatedTopic.topic());
    }
    List<String> worse = checksWorseThanAuditedTopic(relatedTopic);
    if (!worse.isEmpty()) {
      return check.fail(
          "%s; worse than its source: %s".formatted(read, String.join(", ", worse)),
          "Messages are less safe there than before.",
          "follow the audit of topic " + relatedTopic.topic());
    }
    if (isUnread(relatedTopic) || isUnread(brokerAudit)) {
      return check.unverifiable(read, "audit both topics");
    }
    List<String> unknown = new ArrayList<>(UnknownValues.undecidedCriticalChecks(relatedTopic));
    if (brokerAudit.durability() == Durability.UNVERIFIED) {
      unknown.add("the durability of its source");
    }
    return UnknownValues.applyTo(
        check.pass(read, "Messages survive the same failures there as before."), unknown);
  }

  /**
   * Whether a topic's safety is open for another reason than an unknown value, such as a missing
   * right or queue.
   */
  private static boolean isUnread(TopicAudit audit) {
    return !criticalChecks(audit, Status.UNVERIFIABLE).isEmpty()
        || (audit.durability() == Durability.UNVERIFIED
            && UnknownValues.undecidedCriticalChecks(audit).isEmpty());
  }

  private List<String> checksWorseThanAuditedTopic(TopicAudit relatedTopic) {
    List<String> worse = new ArrayList<>(criticalChecks(relatedTopic, Status.FAIL));
    worse.removeAll(brokerAudit.critical().stream().map(one -> one.check().name()).toList());
    Durability ours = brokerAudit.durability();
    Durability theirs = relatedTopic.durability();
    if (ours != Durability.UNVERIFIED
        && theirs != Durability.UNVERIFIED
        && !theirs.isAsGoodAs(ours)) {
      worse.add("durability");
    }
    return worse;
  }

  private static List<String> criticalChecks(TopicAudit audit, Status status) {
    return audit.critical().stream()
        .filter(finding -> finding.status() == status)
        .map(finding -> finding.check().name())
        .toList();
  }

  /**
   * The dedupe window should cover the retention, since a message may be redelivered for as long as
   * it is kept.
   */
  private Finding checkDedupeWindow(Duration window) {
    String where = "topic " + topicUse.topic();
    Check check = Check.warning("dedupe-window", where);
    return brokerAudit
        .retention()
        .judge(
            check,
            kept -> {
              if (isForEver(kept)) {
                // Nothing to correct: a queue keeps unread messages only.
                return Check.notice("dedupe-window", where)
                    .fail(
                        "remembered for %s, kept forever".formatted(window),
                        "An older message takes effect again if it is delivered again.",
                        "do not replay messages older than that");
              }
              String read = "remembered for %s, kept for %s".formatted(window, kept);
              return window.compareTo(kept) >= 0
                  ? check.pass(read, "Every message that is delivered again is recognized.")
                  : check.fail(
                      read,
                      "A message takes effect again if it is delivered again after that time.",
                      "remember messages as long as the topic keeps them, or shorten its"
                          + " retention");
            });
  }

  private Finding checkOutboxRetention(Duration sentRetention) {
    Check check = Check.warning("outbox-retention", "the outbox of topic " + topicUse.topic());
    if (topicUse.dedupeWindow().isEmpty()) {
      return check.unverifiable("the dedupe window is not known", "pass it with dedupeWindow");
    }
    Duration window = topicUse.dedupeWindow().get();
    String read = "sent messages kept for %s, remembered for %s".formatted(sentRetention, window);
    return sentRetention.compareTo(window) <= 0
        ? check.pass(read, "A message that the outbox sends again is recognized.")
        : check.fail(
            read,
            "A message takes effect again if the outbox sends it again after that time.",
            "keep sent messages for less time, or remember them for longer");
  }
}
