// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import io.bowline.cli.prove.check.GuaranteeChecker;
import io.bowline.cli.text.Spans;
import io.bowline.transport.engine.SideQueueFindings;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The settings by which a broker removes unread messages on purpose, as the audits of a run have
 * found them. A limit counts even if it was lifted before the end. Confined to one thread.
 */
final class BrokerRetentionLimits {
  /** The audit's checks of limits that can remove a message of any age. */
  private static final Set<String> LIMIT_CHECK_NAMES =
      Set.of("retention-bytes", "cleanup-policy", "overflow", "expires");

  private final Set<String> limitDescriptions = new LinkedHashSet<>();
  private Duration shortestRetention = TopicAudit.FOR_EVER;
  private String unreadableReason = "";

  void add(TopicAudit audit) {
    audit
        .retention()
        .value()
        .filter(kept -> kept.compareTo(shortestRetention) < 0)
        .ifPresent(kept -> shortestRetention = kept);
    limitsWithStatus(audit, Finding.Status.FAIL).forEach(limitDescriptions::add);
    unreadableReason =
        audit.retention().value().isEmpty()
            ? audit.retention().why()
            : limitsWithStatus(audit, Finding.Status.UNVERIFIABLE).findFirst().orElse("");
  }

  void onAuditFailed(String reason) {
    unreadableReason = reason;
  }

  private static Stream<String> limitsWithStatus(TopicAudit audit, Finding.Status status) {
    return audit.findings().stream()
        .filter(one -> one.status() == status && LIMIT_CHECK_NAMES.contains(one.check().name()))
        // A limit of a dead-letter queue, or of somebody else's, explains no loss in the topic.
        .filter(one -> !SideQueueFindings.isAboutSideQueue(one, audit.topic()))
        .map(Finding::read);
  }

  /**
   * Notifies the checker of the messages that the broker may have removed on purpose, by the given
   * time after the start.
   */
  void reportRemovableMessages(GuaranteeChecker checker, Duration elapsedAtRead) {
    if (!limitDescriptions.isEmpty()) {
      checker.recordPossibleBrokerRemoval(
          Long.MAX_VALUE,
          "a limit of the topic may have removed them (%s). Lift it for the topics of a proof"
              .formatted(String.join("; ", limitDescriptions)));
    } else if (!unreadableReason.isEmpty()) {
      checker.recordPossibleBrokerRemoval(
          Long.MAX_VALUE,
          "a limit may have removed them, and the topic's limits could not be read (%s)"
              .formatted(unreadableReason));
    } else if (shortestRetention.compareTo(elapsedAtRead) < 0) {
      checker.recordPossibleBrokerRemoval(
          elapsedAtRead.minus(shortestRetention).toMillis(),
          "the topic's retention of %s may have removed them. Raise it, or shorten --duration"
              .formatted(Spans.shown(shortestRetention)));
    }
  }
}
