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
import io.bowline.audit.TopicAudit;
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
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares what a service relies on with what the broker does. An instance serves one audit of one
 * topic.
 */
public final class Auditor {
  private static final Logger log = LoggerFactory.getLogger(Auditor.class);
  private static final String LATE = "Messages that are not read by then are deleted.";

  /**
   * The checks of settings that delete unread messages. Such a setting may be harmless while a
   * topic has a consumer, but not without one.
   */
  private static final Set<String> DELETE_UNREAD = Set.of("expires", "message-ttl", "overflow");

  private final BrokerAdmin admin;
  private final Audited use;
  private final TopicAudit stored;

  private Auditor(BrokerAdmin admin, Audited use) {
    this.admin = admin;
    this.use = use;
    this.stored = admin.audit(use.topic());
  }

  /**
   * What the broker says of a topic, and what follows for its use.
   *
   * @throws TransportException REFUSED if there is no such topic; UNKNOWN if no answer came
   */
  public static TopicAudit audit(BrokerAdmin admin, Audited use) {
    return new Auditor(admin, use).all();
  }

  /**
   * Logs the problems that an audit has found.
   *
   * @throws AuditRefused if the mode is ENFORCE and a problem is critical
   */
  public static void log(AuditMode mode, AuditReport report) {
    AuditWarnings.of(report).forEach(line -> log.warn("Audit of {}: {}", report.broker(), line));
    if (mode == AuditMode.ENFORCE && !report.critical().isEmpty()) {
      throw new AuditRefused(report);
    }
  }

  private TopicAudit all() {
    List<Finding> findings = new ArrayList<>(stored.findings());
    for (String group : use.groups()) {
      findings.add(kept(group));
      findings.add(settings(group));
      findings.add(age(group));
    }
    use.deadLetters().ifPresent(topic -> findings.add(beside("dead-letters", topic)));
    use.parking().ifPresent(topic -> findings.add(beside("parking", topic)));
    use.dedupeWindow().ifPresent(window -> findings.add(dedupeWindow(window)));
    use.keepsSent().ifPresent(kept -> findings.add(outboxRetention(kept)));
    return new TopicAudit(stored.topic(), stored.durability(), stored.retention(), findings);
  }

  private String reader(String group) {
    return "group %s of topic %s".formatted(group, use.topic());
  }

  /** Whether the broker keeps what is sent now for a group. */
  private Finding kept(String group) {
    Check check = Check.critical("group", reader(group));
    try {
      Backlog left = admin.backlog(use.topic(), group);
      String read = "backlog: %d (%s)".formatted(left.messages(), left.quality());
      return check.pass(read, "Messages sent now are kept for it.");
    } catch (TransportException e) {
      String said = said(e);
      // Without a right to read the retention, the groups cannot be read either.
      return stored.retention().value().isEmpty()
          ? check.unverifiable(said, stored.retention().remedy())
          : check.fail(
              said,
              "Messages sent before its first member starts are not kept for it.",
              "create it with its topic: TopicSpec.groups and ensure");
    }
  }

  /** Checks whether the broker's settings for a group are those that Bowline would create. */
  private Finding settings(String group) {
    Check check = Check.warning("group-settings", reader(group));
    List<Part> parts;
    try {
      Provisioning topic = asItIs(TopicSpec.of(use.topic()));
      TopicSpec both = TopicSpec.of(use.topic()).lanes(topic.lanes()).groups(group);
      parts = otherwise(admin.plan(both));
      // Differences that exist without the group too belong to the topic, which has findings of
      // its own.
      parts.removeAll(otherwise(topic));
    } catch (TransportException e) {
      return check.unverifiable(said(e), "correct that, and repeat the audit");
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

  private Provisioning asItIs(TopicSpec spec) {
    Provisioning plan = admin.plan(spec);
    return plan.lanes() == spec.lanes() ? plan : admin.plan(spec.lanes(plan.lanes()));
  }

  private static List<Part> otherwise(Provisioning plan) {
    return plan.parts().stream()
        .filter(part -> part.state() != State.PRESENT)
        .collect(Collectors.toCollection(ArrayList::new));
  }

  /** Returns why the broker refused to answer. Any other failure is no finding, and is rethrown. */
  private static String said(TransportException e) {
    if (e.verdict() != Verdict.REFUSED) {
      throw e;
    }
    return String.valueOf(e.getMessage());
  }

  private Finding age(String group) {
    Check check = Check.warning("backlog-age", reader(group));
    return stored
        .retention()
        .judge(
            check,
            kept ->
                isForEver(kept)
                    ? check.pass(
                        "kept until they are read",
                        "A group can fall behind without losing messages.")
                    : unread(group, kept.dividedBy(2)).judge(check, old -> age(check, kept, old)));
  }

  private Fact<Boolean> unread(String group, Duration time) {
    try {
      return admin.unreadFor(use.topic(), group, time);
    } catch (TransportException e) {
      return Fact.unknown(said(e), "create the group, or correct that, and repeat the audit");
    }
  }

  private static Finding age(Check check, Duration kept, boolean old) {
    return old
        ? check.fail(
            "there are unread messages older than half of the retention of %s".formatted(kept),
            LATE,
            "find out why the group is behind, or extend the retention")
        : check.pass(
            "all unread messages are younger than half of the retention of " + kept,
            "The group reads them in time.");
  }

  private static boolean isForEver(Duration kept) {
    return kept.compareTo(TopicAudit.FOR_EVER) >= 0;
  }

  /** Checks that a dead-letter or parking topic is at least as safe as the audited one. */
  private Finding beside(String name, String topic) {
    Check check = Check.critical(name, "topic " + topic);
    TopicAudit other;
    try {
      other = admin.audit(topic);
    } catch (TransportException e) {
      return check.fail(
          said(e),
          "A consumer that needs it does not start.",
          "create it: TopicSpec.deadLetters and ensure");
    }
    return compared(check, other);
  }

  private Finding compared(Check check, TopicAudit other) {
    String read = "%s, its source %s".formatted(other.durability(), stored.durability());
    if (other.durability() == Durability.UNVERIFIED
        || stored.durability() == Durability.UNVERIFIED) {
      return check.unverifiable(read, "audit both topics");
    }
    List<String> deleting = failed(other).stream().filter(DELETE_UNREAD::contains).toList();
    if (!deleting.isEmpty()) {
      return check.fail(
          "%s; deletes unread messages by %s".formatted(read, String.join(", ", deleting)),
          "Messages wait there without a consumer, so they are deleted.",
          "follow the audit of topic " + other.topic());
    }
    List<String> worse = worse(other);
    return worse.isEmpty()
        ? check.pass(read, "Messages are as safe there as before.")
        : check.fail(
            "%s; worse than its source: %s".formatted(read, String.join(", ", worse)),
            "Messages are less safe there than before.",
            "follow the audit of topic " + other.topic());
  }

  private List<String> worse(TopicAudit other) {
    List<String> ours = failed(stored);
    List<String> worse =
        failed(other).stream()
            .filter(check -> !ours.contains(check))
            .collect(Collectors.toCollection(ArrayList::new));
    if (!other.durability().isAsGoodAs(stored.durability())) {
      worse.add("durability");
    }
    return worse;
  }

  private static List<String> failed(TopicAudit audit) {
    return audit.critical().stream().map(finding -> finding.check().name()).toList();
  }

  /**
   * The dedupe window should cover the retention, since a message may be redelivered for as long as
   * it is kept.
   */
  private Finding dedupeWindow(Duration window) {
    String where = "topic " + use.topic();
    Check check = Check.warning("dedupe-window", where);
    return stored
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

  private Finding outboxRetention(Duration kept) {
    Check check = Check.warning("outbox-retention", "the outbox of topic " + use.topic());
    if (use.dedupeWindow().isEmpty()) {
      return check.unverifiable("the dedupe window is not known", "pass it with dedupeWindow");
    }
    Duration window = use.dedupeWindow().get();
    String read = "sent messages kept for %s, remembered for %s".formatted(kept, window);
    return kept.compareTo(window) <= 0
        ? check.pass(read, "A message that the outbox sends again is recognized.")
        : check.fail(
            read,
            "A message takes effect again if the outbox sends it again after that time.",
            "keep sent messages for less time, or remember them for longer");
  }
}
