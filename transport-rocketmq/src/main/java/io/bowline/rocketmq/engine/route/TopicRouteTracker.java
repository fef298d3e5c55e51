// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.route;

import io.bowline.rocketmq.engine.admin.RocketTopicAdmin;
import io.bowline.rocketmq.engine.connect.ProxyTopicRoute;
import io.bowline.rocketmq.engine.connect.QueueLayout;
import io.bowline.rocketmq.engine.connect.RocketClient;
import io.bowline.rocketmq.engine.connect.RocketErrorClassifier;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a topic's {@link LaneQueuePlacement}, the mapping of its lanes to masters and queues, up to
 * date for all its senders and members, with one look-up at a time. Thread-safe.
 */
public final class TopicRouteTracker {

  /**
   * The greatest age of a look-up by which messages are sent, if their lanes could move to another
   * master.
   */
  private static final Duration MAX_AGE_FOR_SENDING = Duration.ofMillis(100);

  private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(30);
  private static final Duration REFRESH_INTERVAL_AFTER_FAILURE = Duration.ofSeconds(1);

  /** How long a name server that failed is left out, so that sends do not wait for it. */
  private static final Duration NAME_SERVER_FAILURE_PAUSE = Duration.ofSeconds(10);

  private final String topic;
  private final RocketClient client;
  private final RocketTopicAdmin admin;
  private final MasterOutageReporter outageReporter;

  private LaneQueuePlacement placement = LaneQueuePlacement.UNKNOWN;
  private @Nullable CompletableFuture<LaneQueuePlacement> runningLookup;
  private long lastLookupEndNanos = System.nanoTime();
  private boolean topicFound;
  private boolean possiblyStale = true;
  private boolean recheckScheduled;

  /**
   * The layout that the name server has recorded; null until it was asked. Only the running look-up
   * uses this field and the next.
   */
  private @Nullable QueueLayout storedLayout;

  private long nameServerRetryNanos = System.nanoTime();

  TopicRouteTracker(
      String topic,
      RocketClient client,
      RocketTopicAdmin admin,
      MasterOutageReporter outageReporter) {
    this.topic = topic;
    this.client = client;
    this.admin = admin;
    this.outageReporter = outageReporter;
  }

  /**
   * Returns the last known mapping of the topic's lanes to queues, without waiting. An old mapping
   * is refreshed in the background.
   */
  public synchronized LaneQueuePlacement latestPlacement() {
    if (isLastLookupOlderThan(possiblyStale ? REFRESH_INTERVAL_AFTER_FAILURE : REFRESH_INTERVAL)) {
      var _ = lookUp();
    }
    return placement;
  }

  /**
   * Returns a mapping of the topic's lanes to queues that is recent enough for sending, after a new
   * look-up if needed.
   */
  public synchronized CompletableFuture<LaneQueuePlacement> placementForSending() {
    boolean writable = !placement.route().writableQueues().queuesByMaster().isEmpty();
    if (writable && !placement.canLanesMove()) {
      return CompletableFuture.completedFuture(latestPlacement());
    }
    if (possiblyStale || isLastLookupOlderThan(MAX_AGE_FOR_SENDING)) {
      return lookUp();
    }
    if (isLastLookupOlderThan(MAX_AGE_FOR_SENDING.dividedBy(2))) {
      // The route is refreshed early in the background, so that steady traffic does not wait
      // for it.
      var _ = lookUp();
    }
    return CompletableFuture.completedFuture(placement);
  }

  /**
   * Marks the route for an early refresh after a failed request, which may be the first sign of an
   * absent master.
   */
  public synchronized void markPossiblyStale() {
    possiblyStale = true;
  }

  /** Whether no look-up has found the topic, and none is running. */
  synchronized boolean isNeverFoundAndIdle() {
    return !topicFound && runningLookup == null;
  }

  /** Starts a look-up, or joins the running one. */
  synchronized CompletableFuture<LaneQueuePlacement> lookUp() {
    CompletableFuture<LaneQueuePlacement> result = runningLookup;
    if (result == null) {
      LaneQueuePlacement before = placement;
      boolean idle = isLastLookupOlderThan(REFRESH_INTERVAL_AFTER_FAILURE);
      result =
          CompletableFuture.supplyAsync(
                  () -> fetchPlacement(before, idle), client.workers().blockingExecutor)
              .whenCompleteAsync(
                  (next, _) -> onLookupEnded(next), client.workers().callbackExecutor);
      runningLookup = result;
    }
    return result;
  }

  private boolean isLastLookupOlderThan(Duration age) {
    return System.nanoTime() - lastLookupEndNanos >= age.toNanos();
  }

  private LaneQueuePlacement fetchPlacement(LaneQueuePlacement last, boolean noRecentLookup) {
    CompletableFuture<ProxyTopicRoute> asked = client.fetchRoute(topic);
    QueueLayout record =
        storedLayout == null
            ? tryAtNameServer(() -> Optional.of(admin.storedLayout(topic))).orElse(null)
            : storedLayout;
    LaneQueuePlacement before =
        storedLayout == null && record != null ? last.withRecordedLayout(record) : last;
    Optional<QueueLayout> registered =
        before.canLanesMove()
            ? tryAtNameServer(() -> admin.registeredLayout(topic))
            : Optional.empty();
    ProxyTopicRoute route = asked.join();
    if (noRecentLookup && before.canLanesMove() && registered.isEmpty()) {
      // The route is fetched twice, since a proxy answers from its cache, and only then renews
      // an old entry.
      RocketClient.pauseBeforeRetry();
      route = client.fetchRoute(topic).join();
    }
    storedLayout = record;
    LaneQueuePlacement next =
        before.afterLookup(
            route, registered, client.settings().maxWaitForAbsentMaster(), System.nanoTime());
    storeLayoutIfChanged(next);
    outageReporter.onPlacementUpdated(topic, before, next);
    return next;
  }

  /** Records the layout at the name server, for processes that start while a master is away. */
  private void storeLayoutIfChanged(LaneQueuePlacement next) {
    QueueLayout known = storedLayout;
    if (known != null
        && !known.equals(next.establishedLayout())
        && (next.canLanesMove() || !known.queuesByMaster().isEmpty())) {
      storedLayout =
          tryAtNameServer(
                  () -> {
                    admin.storeLayout(topic, next.establishedLayout());
                    return Optional.of(next.establishedLayout());
                  })
              .orElse(known);
    }
  }

  private Optional<QueueLayout> tryAtNameServer(Supplier<Optional<QueueLayout>> request) {
    if (System.nanoTime() - nameServerRetryNanos < 0) {
      return Optional.empty();
    }
    try {
      return request.get();
    } catch (TransportException e) {
      nameServerRetryNanos = System.nanoTime() + NAME_SERVER_FAILURE_PAUSE.toNanos();
      outageReporter.warnOfNameServerFailure(topic, e);
      return Optional.empty();
    }
  }

  private synchronized void onLookupEnded(@Nullable LaneQueuePlacement next) {
    runningLookup = null;
    lastLookupEndNanos = System.nanoTime();
    possiblyStale = next == null;
    if (next != null) {
      placement = next;
      topicFound = true;
    }
    if (!recheckScheduled && outageReporter.hasReportedProblem(topic)) {
      recheckScheduled = true;
      client.workers().runAfter(REFRESH_INTERVAL_AFTER_FAILURE, this::recheckWhileProblemReported);
    }
  }

  /**
   * Repeats the look-up while absent masters or moved lanes are reported for the topic, since that
   * report must also end if nothing uses the topic any more.
   */
  private synchronized void recheckWhileProblemReported() {
    recheckScheduled = false;
    var _ =
        lookUp()
            .whenComplete((_, failure) -> {
              if (failure != null && RocketErrorClassifier.isNotFound(failure)) {
                outageReporter.endProblemReport(topic);
              }
            });
  }
}
