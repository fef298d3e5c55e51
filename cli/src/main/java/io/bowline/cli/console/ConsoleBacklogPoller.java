// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.audit.Audited;
import io.bowline.engine.Threads;
import io.bowline.transport.Backlog;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.TopicTask;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Lists the groups and counts their backlogs in the background. It reads no dead letters.
 * Thread-safe.
 */
final class ConsoleBacklogPoller implements AutoCloseable {
  /**
   * The number of backlog counts after which the topics and groups are listed again and the ages of
   * the backlogs are read. Both cost more than a count.
   */
  private static final int POLLS_PER_TOPOLOGY_REFRESH = 6;

  private final LazyBrokerConnection broker;
  private final ConsoleSettings.Named configuredNames;
  private final ScheduledExecutorService scheduler =
      Executors.newSingleThreadScheduledExecutor(Threads.daemonFactory("bowline-console-monitor"));
  private final CompletableFuture<Boolean> firstBacklogPollDone = new CompletableFuture<>();
  private volatile ConsoleTopology topology;
  private volatile Map<ConsoleTopicGroup, BacklogHistory> backlogHistories = Map.of();
  private volatile @Nullable String lastBrokerFailure;
  private int pollsSinceTopologyRefresh;

  ConsoleBacklogPoller(LazyBrokerConnection broker, ConsoleSettings.Named configuredNames) {
    this.broker = broker;
    this.configuredNames = configuredNames;
    this.topology = ConsoleTopology.fromConfiguredNames(configuredNames);
  }

  void start(Duration interval) {
    var _ = Threads.repeat(scheduler, Duration.ZERO, interval, this::countAllBacklogs);
  }

  private void countAllBacklogs() {
    Map<ConsoleTopicGroup, BacklogHistory> next = new LinkedHashMap<>();
    try {
      BrokerAdmin admin = broker.admin();
      boolean listing = pollsSinceTopologyRefresh == 0 || topology.groups().isEmpty();
      if (listing) {
        topology = ConsoleTopology.readFromBroker(admin, configuredNames);
      }
      List<ConsoleTopicGroup> groups = topology.groups();
      BatchingAdmin.runTasksWith(
          admin,
          groups.stream().map(one -> Audited.topic(one.topic()).groups(one.groupName())).toList(),
          groups.stream().map(one -> countingTask(admin, one, listing, next)).toList());
      pollsSinceTopologyRefresh = (pollsSinceTopologyRefresh + 1) % POLLS_PER_TOPOLOGY_REFRESH;
      lastBrokerFailure = null;
    } catch (RuntimeException away) {
      backlogHistories.forEach(
          (group, history) -> next.put(group, history.withFailure(Instant.now(), "")));
      lastBrokerFailure = Objects.requireNonNullElse(away.getMessage(), away.toString());
    }
    backlogHistories = next;
    firstBacklogPollDone.complete(true);
  }

  private TopicTask countingTask(
      BrokerAdmin admin,
      ConsoleTopicGroup group,
      boolean withAge,
      Map<ConsoleTopicGroup, BacklogHistory> results) {
    return new TopicTask(
        Set.of(),
        (batch, inOrder) -> {
          BacklogHistory history = readBacklogIntoHistory(admin, batch, group, withAge);
          inOrder.execute(() -> results.put(group, history));
        });
  }

  private BacklogHistory readBacklogIntoHistory(
      BrokerAdmin admin, BrokerAdmin batch, ConsoleTopicGroup group, boolean withAge) {
    BacklogHistory history = backlogHistories.getOrDefault(group, BacklogHistory.EMPTY);
    try {
      Backlog now =
          withAge
              ? batch.backlogWithAge(group.topic(), group.groupName())
              : batch.backlog(group.topic(), group.groupName());
      Backlog before = history.lastKnownBacklog();
      if (!withAge && now.messages() > 0 && now.age().isEmpty() && before != null) {
        now = before.age().map(now::age).orElse(now);
      }
      return history.withCount(Instant.now(), now);
    } catch (RuntimeException failure) {
      // One topic without a leader must not hide the others.
      if (!LazyBrokerConnection.isRefusal(failure) && !isBrokerReachable(admin)) {
        throw failure;
      }
      return history.withFailure(Instant.now(), String.valueOf(failure.getMessage()));
    }
  }

  private static boolean isBrokerReachable(BrokerAdmin admin) {
    try {
      var _ = admin.topics();
      return true;
    } catch (RuntimeException _) {
      return false;
    }
  }

  /**
   * Returns the topics and groups as they were last listed, and adds a notice to the page if some
   * may be missing.
   */
  ConsoleTopology awaitTopology(PageContext page) {
    if (page.awaitUntilDeadline(firstBacklogPollDone).isEmpty()) {
      page.markLoading();
      return topology;
    }
    ConsoleTopology known = topology;
    known.omissionWarnings().forEach(page::reportIncomplete);
    return known;
  }

  Map<ConsoleTopicGroup, BacklogHistory> backlogHistories() {
    return backlogHistories;
  }

  /**
   * Adds a notice to the page if the broker did not answer the last count. Returns the state of the
   * connection, for the page's layout.
   */
  ConnectionState reportConnectionState(PageContext page) {
    String failure = lastBrokerFailure;
    if (failure != null) {
      page.reportBrokerUnreachable(
          broker.queryCache, failure.replaceFirst("\\.?$", ". Trying again."));
      return ConnectionState.CUT_OFF;
    }
    return firstBacklogPollDone.isDone() ? ConnectionState.CONNECTED : ConnectionState.CONNECTING;
  }

  @Override
  public void close() {
    scheduler.shutdownNow();
  }
}
