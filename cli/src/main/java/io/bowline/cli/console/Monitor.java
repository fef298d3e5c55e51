// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.engine.Threads;
import io.bowline.transport.Backlog;
import io.bowline.transport.BrokerAdmin;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Lists the groups and counts their backlogs in the background. It reads no dead letters.
 * Thread-safe.
 */
final class Monitor implements AutoCloseable {
  /** Topics and groups are listed, and ages read, once in so many counts, since that costs more. */
  private static final int COUNTS_PER_LISTING = 6;

  private final Broker broker;
  private final ConsoleSettings.Named named;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(Threads.daemons("bowline-console-monitor"));
  private final CompletableFuture<Boolean> started = new CompletableFuture<>();
  private volatile Topology topology;
  private volatile Map<Group, History> histories = Map.of();
  private volatile @Nullable String trouble;
  private int countsSinceListing;

  Monitor(Broker broker, ConsoleSettings.Named named) {
    this.broker = broker;
    this.named = named;
    this.topology = Topology.named(named);
  }

  void start(Duration every) {
    var unused = Threads.repeat(thread, Duration.ZERO, every, this::count);
  }

  private void count() {
    Map<Group, History> next = new LinkedHashMap<>();
    try {
      BrokerAdmin admin = broker.admin();
      boolean listing = countsSinceListing == 0 || topology.groups().isEmpty();
      if (listing) {
        topology = Topology.of(admin, named);
      }
      topology.groups().forEach(group -> next.put(group, counted(admin, group, listing)));
      countsSinceListing = (countsSinceListing + 1) % COUNTS_PER_LISTING;
      trouble = null;
    } catch (RuntimeException away) {
      histories.forEach((group, history) -> next.put(group, history.failed(Instant.now(), "")));
      trouble = Objects.requireNonNullElse(away.getMessage(), away.toString());
    }
    histories = next;
    started.complete(true);
  }

  private History counted(BrokerAdmin admin, Group group, boolean withAge) {
    History history = histories.getOrDefault(group, History.EMPTY);
    try {
      Backlog now =
          withAge
              ? admin.backlogWithAge(group.topic(), group.name())
              : admin.backlog(group.topic(), group.name());
      Backlog before = history.backlog();
      if (!withAge && now.messages() > 0 && now.age().isEmpty() && before != null) {
        now = before.age().map(now::age).orElse(now);
      }
      return history.counted(Instant.now(), now);
    } catch (RuntimeException failure) {
      // One topic without a leader must not hide the others.
      if (!Broker.isRefusal(failure) && !answers(admin)) {
        throw failure;
      }
      return history.failed(Instant.now(), String.valueOf(failure.getMessage()));
    }
  }

  private static boolean answers(BrokerAdmin admin) {
    try {
      var unused = admin.topics();
      return true;
    } catch (RuntimeException failure) {
      return false;
    }
  }

  /** The topics and groups as they were last seen. The page says if some may be missing. */
  Topology topology(Page page) {
    if (page.await(started).isEmpty()) {
      page.loading();
      return topology;
    }
    Topology known = topology;
    known.omissions().forEach(page::incomplete);
    return known;
  }

  Map<Group, History> histories() {
    return histories;
  }

  /**
   * Adds a notice to the page if the broker did not answer the last count. Returns the state of the
   * connection, for the page's frame.
   */
  String report(Page page) {
    String failure = trouble;
    if (failure != null) {
      page.cutOff(broker.backend, failure.replaceFirst("\\.?$", ". Trying again."));
      return "cut off";
    }
    return started.isDone() ? "connected" : "connecting";
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
