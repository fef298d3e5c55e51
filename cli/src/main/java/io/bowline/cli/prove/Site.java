// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import io.bowline.Bowline;
import io.bowline.audit.AuditReport;
import io.bowline.cli.access.Access;
import io.bowline.cli.prove.check.Checker;
import io.bowline.cli.prove.check.Promise;
import io.bowline.cli.prove.report.Report;
import io.bowline.cli.prove.service.RunStores;
import io.bowline.cli.prove.service.Workload;
import io.bowline.cli.terminal.Exit;
import io.bowline.cli.terminal.Unreachable;
import io.bowline.transport.TopicDeleting;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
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
 * What a run has in the user's broker and database: creates it, reads it, and removes it. Failures
 * go into the report.
 */
final class Site implements AutoCloseable {
  private static final Duration BETWEEN_ATTEMPTS = Duration.ofSeconds(1);

  private final Workload workload;
  private final Optional<RunStores> stores;
  private final Report report;
  private final Map<String, Step> removals = new LinkedHashMap<>();
  private final StorageLimits limits = new StorageLimits();
  private final @Nullable Bowline connected;
  private Duration patienceLeft = Duration.ZERO;

  private interface Step {
    void run() throws SQLException;
  }

  /** Connects; throws only if the address is invalid. */
  Site(Access access, Workload workload, Optional<RunStores> stores, Report report) {
    this.workload = workload;
    this.stores = stores;
    this.report = report;
    this.connected = connect(access, report);
  }

  private static @Nullable Bowline connect(Access access, Report report) {
    try {
      return access.connect();
    } catch (Unreachable away) {
      report.incomplete("The broker was not reached: " + away.getMessage());
      return null;
    }
  }

  /** Creates the stores and the topics of the run, and returns whether the run can begin. */
  boolean create(Consumer<String> progress) {
    Bowline bowline = connected;
    if (bowline == null) {
      return false;
    }
    progress.accept(
        "Creating the topics %s and %s%s"
            .formatted(
                workload.topic(),
                workload.deadLetters(),
                stores.map(own -> ", and " + own.name()).orElse("")));
    Optional<String> failure =
        stores
            .flatMap(
                own ->
                    attempt(() -> createStores(own))
                        .map(why -> "The %s could not be created: %s".formatted(own.name(), why)))
            .or(
                () ->
                    attempt(() -> createTopics(bowline))
                        .map(
                            why ->
                                "The topics could not be created. The user must be allowed to create topics and groups that begin with '%s' (see --prefix). %s"
                                    .formatted(workload.prefix(), why)));
    failure.ifPresent(report::incomplete);
    if (failure.isEmpty()) {
      audit(bowline);
      attempt(() -> bowline.admin().versions().forEach(report::version))
          .ifPresent(
              why -> {
                report.version("broker", "not readable");
                report.notChecked("the broker's version", why);
              });
    }
    return failure.isEmpty();
  }

  private void audit(Bowline bowline) {
    attempt(
            () -> {
              AuditReport found = bowline.audit(workload.topic());
              report.audit(found);
              found.topics().forEach(limits::add);
            })
        .ifPresent(
            why -> {
              report.notChecked(
                  "the broker's settings at " + Report.clock(report.elapsed().toMillis()), why);
              limits.auditFailed(why);
            });
  }

  private void createStores(RunStores own) throws SQLException {
    report.version("database", own.server());
    removals.put("the " + own.name(), own::drop);
    own.create();
  }

  private static Transport transportOf(Bowline bowline) {
    return bowline.producer("prove").broker().transport();
  }

  private void createTopics(Bowline bowline) {
    Transport transport = transportOf(bowline);
    Map<String, Step> deletions = new LinkedHashMap<>();
    for (TopicSpec topic : List.of(workload.spec(), workload.deadLetterSpec())) {
      deletions.put(
          "topic %s and groups %s".formatted(topic.topic(), String.join(", ", topic.groups())),
          () ->
              transport
                  .capability(TopicDeleting.class)
                  .orElseThrow(
                      () ->
                          new TransportException(
                              Verdict.REFUSED, "This transport cannot delete topics"))
                  .delete(topic));
    }
    removals.putAll(deletions);
    try {
      bowline.admin().ensure(workload.spec());
    } catch (TransportException failure) {
      if (failure.verdict() == Verdict.REFUSED && isAbsent(transport)) {
        // The topic does not exist, so a refused deletion of its parts is not worth a remark.
        removals.keySet().removeAll(deletions.keySet());
        deletions.values().forEach(this::attempt);
      }
      throw failure;
    }
  }

  /**
   * Whether the run's topic is known not to exist. Only a refusal shows that: a broker that does
   * not answer may have the topic.
   */
  private boolean isAbsent(Transport transport) {
    try {
      transport.lanes(workload.topic());
      return false;
    } catch (TransportException failure) {
      return failure.verdict() == Verdict.REFUSED;
    }
  }

  /**
   * Gives the checker what the servers hold. No process may run, so that no message moves
   * meanwhile.
   */
  void collect(Checker checker, Duration patience) {
    patienceLeft = patience;
    Bowline bowline = Objects.requireNonNull(connected);
    TopicReader reader = new TopicReader(bowline, transportOf(bowline), patience);
    AtomicLong row = new AtomicLong();
    stores
        .flatMap(
            own ->
                attempt(
                    () -> {
                      own.readEffects(row, checker::effect);
                      own.readOutbox(
                          message -> {
                            checker.waits(message);
                            checker.stored(message);
                          });
                      own.readRetries(checker::waits);
                    }))
        .ifPresent(
            why ->
                checker.cannotCheck(
                    "The database could not be read: " + why,
                    Promise.NOT_LOST,
                    Promise.REJECTED_ABSENT,
                    Promise.IN_ORDER,
                    Promise.ONCE,
                    Promise.STORED));
    attempt(
            () -> {
              reader.read(workload.topic(), workload.group(), checker::waits);
              reader.read(
                  workload.deadLetters(), TopicSpec.replayGroup(workload.group()), checker::dead);
            })
        .ifPresent(
            why ->
                checker.cannotCheck(
                    "The broker could not be read: " + why,
                    Promise.NOT_LOST,
                    Promise.REJECTED_ABSENT));
    attempt(() -> reader.read(workload.topic(), workload.lateGroup(), checker::stored))
        .ifPresent(
            why ->
                checker.cannotCheck(
                    "The late group could not read the topic: " + why,
                    Promise.STORED,
                    Promise.REJECTED_ABSENT));
    Duration readAt = report.elapsed();
    audit(bowline); // audits again, since settings may have changed
    limits.excuse(checker, readAt);
  }

  void remove() {
    removals.forEach(
        (what, step) ->
            attempt(step)
                .ifPresent(why -> report.leftBehind("Remove %s by hand. %s".formatted(what, why))));
  }

  /**
   * Runs a step, and repeats it while its server is unreachable and time is left. Returns why the
   * step failed, or empty if it succeeded.
   */
  private Optional<String> attempt(Step step) {
    while (true) {
      long since = System.nanoTime();
      try {
        step.run();
        return Optional.empty();
      } catch (SQLException | RuntimeException failure) {
        patienceLeft = patienceLeft.minusNanos(System.nanoTime() - since).minus(BETWEEN_ATTEMPTS);
        if (patienceLeft.isNegative() || Exit.of(failure) != Exit.UNREACHABLE) {
          return Optional.of(String.valueOf(failure.getMessage()));
        }
        LockSupport.parkNanos(BETWEEN_ATTEMPTS.toNanos());
      }
    }
  }

  @Override
  public void close() {
    if (connected != null) {
      connected.close();
    }
  }
}
