// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.audit.AuditMode;
import io.bowline.audit.AuditReport;
import io.bowline.audit.Audited;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import io.bowline.engine.Threads;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerAdmin;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The audit of a connection whose user has chosen none. It checks each topic at its first use, on a
 * thread of its own, and only logs. Thread-safe.
 */
public final class BackgroundAudit implements AutoCloseable {
  /** Audits nothing. */
  public static final BackgroundAudit NONE = new BackgroundAudit(null);

  /** The most uses of topics that one connection audits. */
  private static final int MAX_USES = 1_000;

  private static final Pattern LOOPBACK =
      Pattern.compile("(?i)(localhost|127[.][0-9.]+|\\[::1]):[0-9]+");

  private record Target(String address, Supplier<BrokerAdmin> admin, ExecutorService thread) {}

  private final @Nullable Target target;
  private final Set<Audited> requested = new HashSet<>();

  /** Used by the thread of the audit. */
  private final Set<Finding> logged = new HashSet<>();

  private BackgroundAudit(@Nullable Target target) {
    this.target = target;
  }

  /** The audit of a broker, or {@link #NONE} for one on this machine, as in development. */
  public static BackgroundAudit of(BrokerAddress address, Supplier<BrokerAdmin> admin) {
    return address.scheme().equals("memory")
            || address.hosts(0).stream().allMatch(LOOPBACK.asMatchPredicate())
        ? NONE
        : new BackgroundAudit(
            new Target(
                address.toString(),
                admin,
                Threads.newPool("bowline-audit", 1, Duration.ofSeconds(1))));
  }

  /** Starts the audit of a producer's topic, unless that was done. Neither waits nor throws. */
  public void requestForSending(String topic) {
    request(Audited.topic(topic));
  }

  /** Starts the audit of a group's topic, unless that was done. Neither waits nor throws. */
  public void requestForGroup(String topic, String group, @Nullable String deadLetterTopic) {
    if (target != null) {
      Audited use = Audited.topic(topic).groups(group);
      request(deadLetterTopic == null ? use : use.deadLetters(deadLetterTopic));
    }
  }

  private void request(Audited use) {
    Target broker = target;
    if (broker != null) {
      synchronized (this) {
        if (!broker.thread.isShutdown() && requested.size() < MAX_USES && requested.add(use)) {
          broker.thread.execute(() -> auditAndLog(broker, use));
        }
      }
    }
  }

  private void auditAndLog(Target broker, Audited use) {
    try {
      TopicAudit audit = TopicAuditor.auditDespiteFailures(broker.admin.get(), use);
      List<Finding> fresh =
          audit.findings().stream().filter(one -> !one.isFine() && logged.add(one)).toList();
      if (!fresh.isEmpty() && !broker.thread.isShutdown()) {
        TopicAuditor.logAndEnforce(
            AuditMode.WARN,
            new AuditReport(
                broker.address, List.of(new TopicAudit(audit.topic(), audit.durability(), fresh))));
      }
    } catch (RuntimeException failure) {
      if (!broker.thread.isShutdown()) { // otherwise the close has interrupted it
        throw failure;
      }
    }
  }

  @Override
  public synchronized void close() {
    if (target != null) {
      target.thread.shutdownNow();
    }
  }
}
