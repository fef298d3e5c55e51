// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.Bowline;
import io.bowline.audit.AuditMode;
import io.bowline.audit.AuditRefused;
import io.bowline.audit.AuditReport;
import io.bowline.audit.Audited;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import io.bowline.engine.Threads;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.TopicAuditor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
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

  private record Use(String brokerBeanName, Audited audited) {
    boolean covers(Use other) {
      return brokerBeanName.equals(other.brokerBeanName)
          && audited.topic().equals(other.audited.topic())
          && audited.groups().containsAll(other.audited.groups())
          && (other.audited.deadLetters().isEmpty()
              || other.audited.deadLetters().equals(audited.deadLetters()));
    }
  }

  private record WaitingAudit(Use use, Supplier<Bowline> broker, boolean canBeListed) {}

  private record LoggedFinding(String address, Finding finding) {}

  private final AuditMode mode;
  private final ExecutorService background =
      Threads.newPool("bowline-audit", 1, Duration.ofSeconds(1));
  private final Set<Use> auditedUses = ConcurrentHashMap.newKeySet();
  private final Set<LoggedFinding> logged = ConcurrentHashMap.newKeySet();
  private final Map<Audited, TopicAudit> configuredAudits = new ConcurrentHashMap<>();

  /** The audits that the background thread has not begun. Guarded by this. */
  private final List<WaitingAudit> waiting = new ArrayList<>();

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
        auditedUses.add(new Use("", topics.get(i)));
        configuredAudits.put(topics.get(i), audit);
        audit.findings().forEach(one -> logged.add(new LoggedFinding(report.broker(), one)));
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
  public synchronized void auditInBackground(
      String brokerBeanName, Supplier<Bowline> broker, Audited topic, boolean readsNamedQueue) {
    Use use = new Use(brokerBeanName, topic);
    if (!isActive() || auditedUses.stream().anyMatch(earlier -> earlier.covers(use))) {
      return;
    }
    auditedUses.add(use);
    waiting.add(new WaitingAudit(use, broker, brokerBeanName.isEmpty() && !readsNamedQueue));
    background.execute(() -> takeWaitingAuditsByBroker().forEach(this::auditTogether));
  }

  private synchronized Collection<List<WaitingAudit>> takeWaitingAuditsByBroker() {
    Map<String, List<WaitingAudit>> byBroker =
        waiting.stream()
            .collect(
                Collectors.groupingBy(
                    one -> one.use.brokerBeanName, LinkedHashMap::new, Collectors.toList()));
    waiting.clear();
    return byBroker.values();
  }

  private void auditTogether(List<WaitingAudit> ofOneBroker) {
    List<Audited> topics = ofOneBroker.stream().map(one -> one.use.audited).toList();
    int done = 0;
    try {
      Bowline broker = ofOneBroker.getFirst().broker.get();
      if (skipIfInMemory(broker)) {
        return;
      }
      BrokerAdmin batch = BatchingAdmin.openBatchIfOffered(broker.admin(), topics);
      for (; done < topics.size() && isActive(); done++) {
        // Bowline.audit would log findings again that an earlier audit has logged.
        warnOfNewFindings(
            broker.displayAddress(),
            TopicAuditor.auditDespiteFailures(batch, topics.get(done)),
            ofOneBroker.get(done).canBeListed);
      }
    } catch (RuntimeException failure) {
      if (isActive()) {
        for (Audited topic : topics.subList(done, topics.size())) {
          log.warn("Topic {} could not be audited (bowline.audit)", topic.topic(), failure);
        }
      }
    }
  }

  private void warnOfNewFindings(String address, TopicAudit audit, boolean canBeListed) {
    List<Finding> fresh =
        audit.findings().stream()
            .filter(one -> !one.isFine() && logged.add(new LoggedFinding(address, one)))
            .toList();
    if (fresh.isEmpty() || !isActive()) {
      return;
    }
    TopicAuditor.logAndEnforce(
        AuditMode.WARN,
        new AuditReport(
            address, List.of(new TopicAudit(audit.topic(), audit.durability(), fresh))));
    if (mode == AuditMode.ENFORCE && audit.critical().stream().anyMatch(fresh::contains)) {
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
    CountDownLatch done = new CountDownLatch(1);
    synchronized (this) {
      if (!isActive()) {
        return;
      }
      background.execute(done::countDown);
    }
    try {
      var _ = done.await(MAX_START_DELAY.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  void warnOfNothingToAudit() {
    if (isActive()) {
      log.warn(
          "bowline.audit has nothing to check at the start. Name the topics in bowline.topics");
    }
  }

  private boolean isActive() {
    return mode != AuditMode.OFF && !background.isShutdown();
  }

  synchronized void close() {
    background.shutdownNow();
  }
}
