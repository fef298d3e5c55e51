// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.audit.AuditMode;
import io.bowline.audit.AuditReport;
import io.bowline.audit.Audited;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import io.bowline.engine.Threads;
import io.bowline.transport.BrokerAdmin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Audits uses of topics on a thread of its own, and warns of each finding once. The uses that wait
 * for the same broker are audited in one batch. Thread-safe.
 */
public final class TopicAuditQueue implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(TopicAuditor.class);

  /** A broker to audit, with its address as the log shows it. */
  public record Broker(String address, BrokerAdmin admin) {}

  private record Use(String brokerName, Audited audited, boolean wasChosenByUser) {
    /** An audit for groups only warns of other queues, for which a sender answers too. */
    boolean covers(Use other) {
      return brokerName.equals(other.brokerName)
          && audited.topic().equals(other.audited.topic())
          && audited.groups().containsAll(other.audited.groups())
          && (wasChosenByUser || audited.groups().isEmpty() == other.audited.groups().isEmpty())
          && (other.audited.deadLetters().isEmpty()
              || other.audited.deadLetters().equals(audited.deadLetters()));
    }
  }

  private record WaitingAudit(
      Use use, Supplier<Optional<Broker>> broker, Consumer<TopicAudit> afterWarning) {}

  private record LoggedFinding(String address, Finding finding) {}

  private final ExecutorService thread = Threads.newPool("bowline-audit", 1, Duration.ofSeconds(1));
  private final Set<Use> auditedUses = ConcurrentHashMap.newKeySet();
  private final Set<LoggedFinding> logged = ConcurrentHashMap.newKeySet();

  /** The audits that the thread has not begun. Guarded by this. */
  private final List<WaitingAudit> waiting = new ArrayList<>();

  /** An empty queue, which has no thread yet. */
  public TopicAuditQueue() {}

  /** Notes an audit that the caller has done and logged, so that neither is repeated. */
  public void recordAudit(String brokerName, String address, Audited use, TopicAudit audit) {
    auditedUses.add(new Use(brokerName, use, true));
    audit.findings().forEach(one -> logged.add(new LoggedFinding(address, one)));
  }

  /**
   * Queues an audit, unless an earlier one covers that use. Neither waits nor throws.
   *
   * @param brokerName the same for all uses of one broker
   * @param broker called on the audit's thread; empty if the broker has nothing to audit
   * @param afterWarning gets an audit that has only the findings that were just logged
   */
  public synchronized void add(
      String brokerName,
      Supplier<Optional<Broker>> broker,
      Audited topic,
      Consumer<TopicAudit> afterWarning) {
    Use use = new Use(brokerName, topic, false);
    if (isOpen() && auditedUses.stream().noneMatch(earlier -> earlier.covers(use))) {
      auditedUses.add(use);
      waiting.add(new WaitingAudit(use, broker, afterWarning));
      thread.execute(() -> takeWaitingAuditsByBroker().forEach(this::auditTogether));
    }
  }

  private synchronized Collection<List<WaitingAudit>> takeWaitingAuditsByBroker() {
    Map<String, List<WaitingAudit>> byBroker =
        waiting.stream()
            .collect(
                Collectors.groupingBy(
                    one -> one.use.brokerName, LinkedHashMap::new, Collectors.toList()));
    waiting.clear();
    return byBroker.values();
  }

  private void auditTogether(List<WaitingAudit> ofOneBroker) {
    List<Audited> topics = ofOneBroker.stream().map(one -> one.use.audited).toList();
    int done = 0;
    try {
      Broker broker = ofOneBroker.getFirst().broker.get().orElse(null);
      if (broker == null) {
        return;
      }
      BrokerAdmin batch = BatchingAdmin.openBatchIfOffered(broker.admin, topics);
      for (; done < topics.size() && isOpen(); done++) {
        warnOfNewFindings(
            broker.address,
            TopicAuditor.auditDespiteFailures(batch, topics.get(done)),
            ofOneBroker.get(done).afterWarning);
      }
    } catch (RuntimeException failure) {
      if (isOpen()) { // otherwise the close has interrupted it
        for (Audited topic : topics.subList(done, topics.size())) {
          log.warn("Topic {} could not be audited", topic.topic(), failure);
        }
      }
    }
  }

  private void warnOfNewFindings(
      String address, TopicAudit audit, Consumer<TopicAudit> afterWarning) {
    List<Finding> fresh =
        audit.findings().stream()
            .filter(one -> !one.isFine() && logged.add(new LoggedFinding(address, one)))
            .toList();
    if (!fresh.isEmpty() && isOpen()) {
      TopicAudit news = new TopicAudit(audit.topic(), audit.durability(), fresh);
      TopicAuditor.logAndEnforce(AuditMode.WARN, new AuditReport(address, List.of(news)));
      afterWarning.accept(news);
    }
  }

  /** Waits at most this long for the queued audits. An interrupt ends the wait, and stays set. */
  public void awaitAudits(Duration timeout) {
    CountDownLatch done = new CountDownLatch(1);
    synchronized (this) {
      if (!isOpen()) {
        return;
      }
      thread.execute(done::countDown);
    }
    try {
      var _ = done.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Whether it still accepts audits. */
  public boolean isOpen() {
    return !thread.isShutdown();
  }

  @Override
  public synchronized void close() {
    thread.shutdownNow();
  }
}
