// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import io.bowline.Bowline;
import io.bowline.audit.AuditReport;
import io.bowline.cli.access.BrokerConnectionOptions;
import io.bowline.cli.prove.check.CheckedGuarantee;
import io.bowline.cli.prove.check.GuaranteeChecker;
import io.bowline.cli.prove.report.ProofReport;
import io.bowline.cli.prove.service.ProofStores;
import io.bowline.cli.prove.service.ProofWorkload;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Unreachable;
import io.bowline.transport.TopicDeleting;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates, reads and removes the topics and stores that one run of {@code bowline prove} has in the
 * user's broker and database. Failures go into the report.
 */
final class ProofEnvironment implements AutoCloseable {
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final ProofWorkload workload;
  private final Optional<ProofStores> stores;
  private final ProofReport report;
  private final Map<String, RetryableStep> cleanupSteps = new LinkedHashMap<>();
  private final BrokerRetentionLimits limits = new BrokerRetentionLimits();
  private final @Nullable Bowline connection;
  private Duration retryTimeLeft = Duration.ZERO;

  private interface RetryableStep {
    void run() throws SQLException;
  }

  /**
   * Connects to the broker. An unreachable broker is noted in the report; only an invalid address
   * throws.
   */
  ProofEnvironment(
      BrokerConnectionOptions access,
      ProofWorkload workload,
      Optional<ProofStores> stores,
      ProofReport report) {
    this.workload = workload;
    this.stores = stores;
    this.report = report;
    this.connection = tryConnect(access, report);
  }

  private static @Nullable Bowline tryConnect(BrokerConnectionOptions access, ProofReport report) {
    try {
      return access.connect();
    } catch (Unreachable away) {
      report.markIncomplete("The broker was not reached: " + away.getMessage());
      return null;
    }
  }

  /** Creates the stores and the topics of the run, and returns whether the run can begin. */
  boolean tryCreateResources(Consumer<String> progress) {
    Bowline bowline = connection;
    if (bowline == null) {
      return false;
    }
    progress.accept(
        "Creating the topics %s and %s%s"
            .formatted(
                workload.topic(),
                workload.deadLetterTopic(),
                stores.map(own -> ", and " + own.description()).orElse("")));
    Optional<String> failure =
        stores
            .flatMap(own ->
                runWithRetries(() -> createStores(own))
                    .map(
                        why -> "The %s could not be created: %s".formatted(own.description(), why)))
            .or(() ->
                runWithRetries(() -> createTopics(bowline))
                    .map(why ->
                        "The topics could not be created. The user must be allowed to create topics and groups that begin with '%s' (see --prefix). %s"
                            .formatted(workload.prefix(), why)));
    failure.ifPresent(report::markIncomplete);
    if (failure.isEmpty()) {
      auditTopic(bowline);
      runWithRetries(() -> bowline.admin().versions().forEach(report::addVersion))
          .ifPresent(why -> {
            report.addVersion("broker", "not readable");
            report.addUnreadableSetting("the broker's version", why);
          });
    }
    return failure.isEmpty();
  }

  private void auditTopic(Bowline bowline) {
    runWithRetries(
            () -> {
              AuditReport found = bowline.audit(workload.topic());
              report.setAudit(found);
              found.topics().forEach(limits::add);
            })
        .ifPresent(why -> {
          report.addUnreadableSetting(
              "the broker's settings at " + ProofReport.formatElapsed(report.elapsed().toMillis()),
              why);
          limits.onAuditFailed(why);
        });
  }

  private void createStores(ProofStores runStores) throws SQLException {
    report.addVersion("database", runStores.readServerVersion());
    cleanupSteps.put("the " + runStores.description(), runStores::drop);
    runStores.create();
  }

  private static Transport transportOf(Bowline bowline) {
    return Connected.of(bowline).transport();
  }

  private void createTopics(Bowline bowline) {
    Transport transport = transportOf(bowline);
    Map<String, RetryableStep> deletions = new LinkedHashMap<>();
    for (TopicSpec topic : List.of(workload.spec(), workload.deadLetterSpec())) {
      deletions.put(
          "topic %s and groups %s".formatted(topic.topic(), String.join(", ", topic.groups())),
          () ->
              transport
                  .capability(TopicDeleting.class)
                  .orElseThrow(() ->
                      new TransportException(
                          Verdict.REFUSED, "This transport cannot delete topics"))
                  .delete(topic));
    }
    cleanupSteps.putAll(deletions);
    try {
      bowline.admin().ensure(workload.spec());
    } catch (TransportException failure) {
      if (failure.verdict() == Verdict.REFUSED && isTopicAbsent(transport)) {
        // The topic does not exist, so a refused deletion of its parts is not worth a remark.
        cleanupSteps.keySet().removeAll(deletions.keySet());
        deletions.values().forEach(this::runWithRetries);
      }
      throw failure;
    }
  }

  /**
   * Whether the run's topic is known not to exist. Only a refusal shows that: a broker that does
   * not answer may have the topic.
   */
  private boolean isTopicAbsent(Transport transport) {
    try {
      transport.lanes(workload.topic());
      return false;
    } catch (TransportException failure) {
      return failure.verdict() == Verdict.REFUSED;
    }
  }

  /**
   * Passes the final contents of the broker and the database to the checker. All child processes
   * must have stopped, so that no message moves meanwhile.
   */
  void collectEvidence(GuaranteeChecker checker, Duration timeout) {
    retryTimeLeft = timeout;
    Bowline bowline = Objects.requireNonNull(connection);
    ProofTopicReader reader = new ProofTopicReader(bowline, transportOf(bowline), timeout);
    AtomicLong row = new AtomicLong();
    stores
        .flatMap(own ->
            runWithRetries(() -> {
              own.readEffects(row, checker::recordEffect);
              own.readOutbox(message -> {
                checker.recordWaiting(message);
                checker.recordStored(message);
              });
              own.readRetries(checker::recordWaiting);
            }))
        .ifPresent(why ->
            checker.recordMissingEvidence(
                "The database could not be read: " + why,
                CheckedGuarantee.NOT_LOST,
                CheckedGuarantee.REJECTED_ABSENT,
                CheckedGuarantee.IN_ORDER,
                CheckedGuarantee.ONCE,
                CheckedGuarantee.STORED));
    runWithRetries(
            () -> {
              reader.read(workload.topic(), workload.group(), checker::recordWaiting);
              reader.read(
                  workload.deadLetterTopic(),
                  TopicSpec.replayGroup(workload.group()),
                  checker::recordDeadLetter);
            })
        .ifPresent(why ->
            checker.recordMissingEvidence(
                "The broker could not be read: " + why,
                CheckedGuarantee.NOT_LOST,
                CheckedGuarantee.REJECTED_ABSENT));
    runWithRetries(() ->
            reader.read(workload.topic(), workload.groupReadingAtEnd(), checker::recordStored))
        .ifPresent(why ->
            checker.recordMissingEvidence(
                "The late group could not read the topic: " + why,
                CheckedGuarantee.STORED,
                CheckedGuarantee.REJECTED_ABSENT));
    Duration readAt = report.elapsed();
    auditTopic(bowline); // audits again, since settings may have changed
    limits.reportRemovableMessages(checker, readAt);
  }

  void removeResources() {
    cleanupSteps.forEach((what, step) ->
        runWithRetries(step)
            .ifPresent(
                why -> report.addCleanupFailure("Remove %s by hand. %s".formatted(what, why))));
  }

  /**
   * Runs a step, and repeats it while its server is unreachable and time is left. Returns why the
   * step failed, or empty if it succeeded.
   */
  private Optional<String> runWithRetries(RetryableStep step) {
    while (true) {
      long since = System.nanoTime();
      try {
        step.run();
        return Optional.empty();
      } catch (SQLException | RuntimeException failure) {
        retryTimeLeft = retryTimeLeft.minusNanos(System.nanoTime() - since).minus(RETRY_DELAY);
        if (retryTimeLeft.isNegative() || ExitStatus.of(failure) != ExitStatus.UNREACHABLE) {
          return Optional.of(String.valueOf(failure.getMessage()));
        }
        LockSupport.parkNanos(RETRY_DELAY.toNanos());
      }
    }
  }

  @Override
  public void close() {
    if (connection != null) {
      connection.close();
    }
  }
}
