// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.route;

import io.bowline.rocketmq.engine.admin.TopicAdmin;
import io.bowline.rocketmq.engine.connect.QueueLayout;
import io.bowline.rocketmq.engine.connect.RocketClient;
import io.bowline.rocketmq.engine.connect.RocketVerdicts;
import io.bowline.rocketmq.engine.connect.Route;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link Placement} of a topic up to date, for all its senders and members, with one
 * look-up at a time. Thread-safe.
 */
public final class TopicRoute {

  /**
   * The greatest age of a look-up by which messages are sent, if their lanes could move to another
   * master.
   */
  private static final Duration FRESH = Duration.ofMillis(100);

  private static final Duration USUAL_AGE = Duration.ofSeconds(30);
  private static final Duration AGE_IN_TROUBLE = Duration.ofSeconds(1);

  /** How long a name server that failed is left out, so that sends do not wait for it. */
  private static final Duration NAME_SERVER_PAUSE = Duration.ofSeconds(10);

  private final String topic;
  private final RocketClient client;
  private final TopicAdmin admin;
  private final MasterReports reports;

  private Placement placement = Placement.UNKNOWN;
  private @Nullable CompletableFuture<Placement> lookup;
  private long endedAt = System.nanoTime();
  private boolean found;
  private boolean doubted = true;
  private boolean watching;

  /**
   * The layout that the name server has recorded; null until it was asked. Only the running look-up
   * uses this field and the next.
   */
  private @Nullable QueueLayout stored;

  private long nameServerFrom = System.nanoTime();

  TopicRoute(String topic, RocketClient client, TopicAdmin admin, MasterReports reports) {
    this.topic = topic;
    this.client = client;
    this.admin = admin;
    this.reports = reports;
  }

  /** The latest placement, without waiting. An old one is renewed in the background. */
  public synchronized Placement latest() {
    if (isOlderThan(doubted ? AGE_IN_TROUBLE : USUAL_AGE)) {
      var unused = lookUp();
    }
    return placement;
  }

  /** A placement that is recent enough to send by it. */
  public synchronized CompletableFuture<Placement> forSending() {
    boolean writable = !placement.route().writable().queues().isEmpty();
    if (writable && !placement.canMove()) {
      return CompletableFuture.completedFuture(latest());
    }
    if (doubted || isOlderThan(FRESH)) {
      return lookUp();
    }
    if (isOlderThan(FRESH.dividedBy(2))) {
      var unused = lookUp(); // so that steady traffic does not wait
    }
    return CompletableFuture.completedFuture(placement);
  }

  /** A request failed, which may be the first sign of an absent master. */
  public synchronized void doubt() {
    doubted = true;
  }

  /** Whether no look-up has found the topic, and none is running. */
  synchronized boolean isUnknown() {
    return !found && lookup == null;
  }

  /** Starts a look-up, or joins the running one. */
  synchronized CompletableFuture<Placement> lookUp() {
    CompletableFuture<Placement> result = lookup;
    if (result == null) {
      Placement before = placement;
      boolean idle = isOlderThan(AGE_IN_TROUBLE);
      result =
          CompletableFuture.supplyAsync(() -> ask(before, idle), client.workers().blocking)
              .whenCompleteAsync((next, failure) -> ended(next), client.workers().callbacks);
      lookup = result;
    }
    return result;
  }

  private boolean isOlderThan(Duration age) {
    return System.nanoTime() - endedAt >= age.toNanos();
  }

  private Placement ask(Placement last, boolean idle) {
    CompletableFuture<Route> asked = client.route(topic);
    QueueLayout record =
        stored == null
            ? atNameServer(() -> Optional.of(admin.storedLayout(topic))).orElse(null)
            : stored;
    Placement before = stored == null && record != null ? last.recorded(record) : last;
    Optional<QueueLayout> registered =
        before.canMove() ? atNameServer(() -> admin.registeredLayout(topic)) : Optional.empty();
    Route route = asked.join();
    if (idle && before.canMove() && registered.isEmpty()) {
      // A proxy answers from its cache, and only then renews an old entry.
      RocketClient.pause();
      route = client.route(topic).join();
    }
    stored = record;
    Placement next =
        before.next(route, registered, client.settings().masterWait(), System.nanoTime());
    store(next);
    reports.observe(topic, before, next);
    return next;
  }

  /** Records the layout at the name server, for processes that start while a master is away. */
  private void store(Placement next) {
    QueueLayout known = stored;
    if (known != null
        && !known.equals(next.home())
        && (next.canMove() || !known.queues().isEmpty())) {
      stored =
          atNameServer(
                  () -> {
                    admin.storeLayout(topic, next.home());
                    return Optional.of(next.home());
                  })
              .orElse(known);
    }
  }

  private Optional<QueueLayout> atNameServer(Supplier<Optional<QueueLayout>> request) {
    if (System.nanoTime() - nameServerFrom < 0) {
      return Optional.empty();
    }
    try {
      return request.get();
    } catch (TransportException e) {
      nameServerFrom = System.nanoTime() + NAME_SERVER_PAUSE.toNanos();
      reports.nameServerFailed(topic, e);
      return Optional.empty();
    }
  }

  private synchronized void ended(@Nullable Placement next) {
    lookup = null;
    endedAt = System.nanoTime();
    doubted = next == null;
    if (next != null) {
      placement = next;
      found = true;
    }
    if (!watching && reports.isOpen(topic)) {
      watching = true;
      client.workers().after(AGE_IN_TROUBLE, this::watch);
    }
  }

  /**
   * Repeats the look-up while the topic's masters are reported, since that report must also end if
   * nothing uses the topic any more.
   */
  private synchronized void watch() {
    watching = false;
    var unused =
        lookUp()
            .whenComplete(
                (next, failure) -> {
                  if (failure != null && RocketVerdicts.isNotFound(failure)) {
                    reports.end(topic);
                  }
                });
  }
}
