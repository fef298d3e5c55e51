// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.Bowline;
import io.bowline.audit.AuditMode;
import io.bowline.audit.AuditRefused;
import io.bowline.audit.AuditReport;
import io.bowline.audit.Audited;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import io.bowline.transport.engine.TopicAuditQueue;
import io.bowline.transport.engine.TopicAuditor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Audits the topics of a service, as {@code bowline.audit} says. Only those of {@code
 * bowline.topics} can end its start. Those that listeners and events name are audited in the
 * background, and only warn. Thread-safe.
 */
public final class ServiceTopicAuditor {
  private static final Logger log = LoggerFactory.getLogger(ServiceTopicAuditor.class);

  /** How long the start waits for audits in the background: 5 s. */
  private static final Duration MAX_START_DELAY = Duration.ofSeconds(5);

  private final AuditMode mode;
  private final TopicAuditQueue queue = new TopicAuditQueue();
  private final Map<Audited, TopicAudit> configuredAudits = new ConcurrentHashMap<>();

  private volatile boolean loggedInMemory;

  ServiceTopicAuditor(AuditMode mode) {
    this.mode = mode;
  }

  /** Audits the entries of {@code bowline.topics}, and throws if the mode refuses one. */
  void auditConfigured(Bowline broker, List<Audited> topics) {
    if (mode != AuditMode.OFF && !skipIfInMemory(broker)) {
      AuditReport report = broker.audit(mode, topics);
      for (int i = 0; i < topics.size(); i++) {
        TopicAudit audit = report.topics().get(i);
        queue.recordAudit("", report.broker(), topics.get(i), audit);
        configuredAudits.put(topics.get(i), audit);
      }
    }
  }

  /**
   * Repeats the audit of a listed topic once a listener has named its queue, which the first audit
   * took for somebody else's.
   *
   * @throws AuditRefused if the mode is ENFORCE, and a warning of the first audit is critical now
   */
  public void enforceOnNamedQueue(Bowline broker, String topic) {
    configuredAudits.forEach((use, first) -> {
      List<String> warned =
          first.findings(Finding.Status.FAIL).stream().map(one -> one.check().name()).toList();
      if (mode != AuditMode.ENFORCE || !use.topic().equals(topic) || warned.isEmpty()) {
        return;
      }
      TopicAudit again = TopicAuditor.auditDespiteFailures(broker.admin(), use);
      if (again.critical().stream()
          .anyMatch(
              one -> one.status() == Finding.Status.FAIL && warned.contains(one.check().name()))) {
        throw new AuditRefused(new AuditReport(broker.displayAddress(), List.of(again)));
      }
    });
  }

  /**
   * Starts the audit of a topic that the code names, unless an earlier audit covers that use.
   *
   * @param brokerBeanName empty for the only or primary broker
   * @param readsNamedQueue whether the group reads an existing queue, so that {@code
   *     bowline.topics} must not list it
   */
  public void auditInBackground(
      String brokerBeanName, Supplier<Bowline> broker, Audited topic, boolean readsNamedQueue) {
    if (mode != AuditMode.OFF) {
      queue.add(
          brokerBeanName,
          () ->
              Optional.of(broker.get())
                  .filter(one -> !skipIfInMemory(one))
                  .map(one -> new TopicAuditQueue.Broker(one.displayAddress(), one.admin())),
          topic,
          audit -> warnIfNotEnforced(audit, brokerBeanName.isEmpty() && !readsNamedQueue));
    }
  }

  private void warnIfNotEnforced(TopicAudit audit, boolean canBeListed) {
    if (mode == AuditMode.ENFORCE && !audit.critical().isEmpty()) {
      log.warn(
          "These findings about topic {} only warn, since bowline.audit=enforce applies to what"
              + " bowline.topics lists. To enforce them, {}",
          audit.topic(),
          canBeListed
              ? "list the topic there, with its dead-letters. An entry also creates what is missing"
              : "call audit(AuditMode.ENFORCE, ...) on the listener's Bowline in an"
                  + " ApplicationRunner");
    }
  }

  private boolean skipIfInMemory(Bowline broker) {
    boolean inMemory = broker.displayAddress().startsWith("memory:");
    if (inMemory && !loggedInMemory) {
      loggedInMemory = true;
      log.info("Nothing was audited (bowline.audit), since the in-memory broker has no settings");
    }
    return inMemory;
  }

  /** Waits a while for the audits in the background, so that a short job logs its findings too. */
  void awaitAudits() {
    if (mode != AuditMode.OFF) {
      queue.awaitAudits(MAX_START_DELAY);
    }
  }

  void warnOfNothingToAudit() {
    if (mode != AuditMode.OFF && queue.isOpen()) {
      log.warn(
          "bowline.audit has nothing to check at the start. Name the topics in bowline.topics");
    }
  }

  void close() {
    queue.close();
  }
}
