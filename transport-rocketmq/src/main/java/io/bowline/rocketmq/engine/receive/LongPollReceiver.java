// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.receive;

import apache.rocketmq.v2.MessageQueue;
import io.bowline.engine.Backoff;
import io.bowline.rocketmq.engine.connect.RocketErrorClassifier;
import io.bowline.rocketmq.engine.connect.RocketExecutors;
import io.bowline.rocketmq.engine.group.RocketGroupMember;
import io.bowline.rocketmq.engine.route.LaneQueuePlacement;
import io.bowline.rocketmq.engine.route.TopicRouteTracker;
import io.bowline.transport.ConsumingConnection;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.jspecify.annotations.Nullable;

/**
 * Keeps receives open at each master of a topic, and passes their messages to the polling thread.
 *
 * <p>A receive waits for seconds at a master without messages. So each master has its own receives,
 * and may use all of the member's room: a share that waited at an idle master would be missing at a
 * busy one. Thread-safe.
 */
public final class LongPollReceiver {
  private static final Duration FIRST_BACKOFF = Duration.ofMillis(100);
  private static final Duration MAX_BACKOFF = Duration.ofSeconds(1);

  /** After this many failures in a row at every master, the connection counts as lost. */
  private static final int FAILURES_UNTIL_CONNECTION_LOST = 2;

  /** The result of one receive. */
  record ReceivedBatch(List<MessageView> views, long receivedAtNanos) {}

  /**
   * How much is asked of each master.
   *
   * @param maxOpenReceives the most receives that are open at the same time
   * @param batchSize the most messages of one receive
   * @param isMasterPrepared the masters at which the group was prepared before the member joined
   */
  public record ReceivePlan(
      int maxOpenReceives, int batchSize, Predicate<String> isMasterPrepared) {}

  private static final class MasterReceiveState {
    /** How many receives may be open at this master: one while it is idle. */
    private int allowedReceives = 1;

    private int openReceives;

    /** How many messages the open receives at this master ask for. */
    private int requestedMessages;

    private boolean backingOff;
    private final Backoff backoff = Backoff.doubling(FIRST_BACKOFF, MAX_BACKOFF);
    private int consecutiveFailures;
    private @Nullable String failure;
  }

  private final RocketGroupMember member;
  private final TopicRouteTracker route;
  private final ReceivePlan receivePlan;
  private final ConsumingConnection connection;
  private final RocketExecutors workers;
  private final Map<String, MasterReceiveState> masters = new HashMap<>();
  private final Set<String> mastersWithPreparedGroup = ConcurrentHashMap.newKeySet();

  /**
   * The batches that wait for the polling thread. Each master adds at most as many messages as the
   * member wants.
   */
  private final BlockingQueue<ReceivedBatch> receivedBatches = new LinkedBlockingQueue<>();

  private int wantedMessages;

  /** The messages that have arrived, and that the polling thread has not counted yet. */
  private int messagesAwaitingPollThread;

  private int totalOpenReceives;
  private boolean suspended;
  private boolean stopped;
  private volatile long lastFailureNanos = System.nanoTime();
  private volatile @Nullable TransportException fatalFailure;

  public LongPollReceiver(
      RocketGroupMember member,
      TopicRouteTracker route,
      ReceivePlan receivePlan,
      ConsumingConnection connection,
      RocketExecutors workers) {
    this.member = member;
    this.route = route;
    this.receivePlan = receivePlan;
    this.connection = connection;
    this.workers = workers;
  }

  /** The next batch; null if none arrives in this time. */
  @Nullable ReceivedBatch pollBatch(long timeoutNanos) throws InterruptedException {
    return receivedBatches.poll(timeoutNanos, TimeUnit.NANOSECONDS);
  }

  /** A batch that has already arrived; null if there is none. */
  @Nullable ReceivedBatch pollBatch() {
    return receivedBatches.poll();
  }

  /** Ends a wait for the next batch, by an empty one. */
  public void wakePollingThread() {
    receivedBatches.add(new ReceivedBatch(List.of(), System.nanoTime()));
  }

  /**
   * Sets how many more messages the member wants, and receives them.
   *
   * @param takenSinceLastCall the messages that the polling thread has counted since its last call
   * @param isSuspended whether to receive only at failing masters, since nothing but an answer ends
   *     the report of their failure
   */
  synchronized void updateDemand(int wantedCount, int takenSinceLastCall, boolean isSuspended) {
    suspended = isSuspended;
    wantedMessages = wantedCount;
    messagesAwaitingPollThread -= takenSinceLastCall;
    receiveMore();
  }

  /** The number of the topic's queues at all masters; 0 if it is not known. */
  int queueCount() {
    return route.latestPlacement().establishedLayout().queueCount();
  }

  /** Why a master cannot be read; empty if all can. */
  synchronized Optional<String> describeFailure() {
    LaneQueuePlacement placement = route.latestPlacement();
    List<String> absent =
        placement
            .establishedLayout()
            .mastersMissingFrom(placement.route().readableQueues().keySet());
    if (!absent.isEmpty() || placement.route().readableQueues().isEmpty()) {
      return Optional.of(
          "the masters %s of %s are absent or not readable, and their messages wait; check those brokers"
              .formatted(absent, member.topicAndGroup()));
    }
    return masters.values().stream().map(each -> each.failure).filter(Objects::nonNull).findAny();
  }

  /** Why no more messages can arrive; null if they can. */
  @Nullable TransportException fatalFailure() {
    return fatalFailure;
  }

  /** When a receive last failed, by {@link System#nanoTime}; initially the time of creation. */
  long lastFailureNanos() {
    return lastFailureNanos;
  }

  /**
   * Stops fetching. An open receive may still return messages, until {@link #awaitReceivesEnded}.
   */
  synchronized void stop() {
    stopped = true;
    connection.answered(this);
  }

  synchronized boolean hasOpenReceives() {
    return totalOpenReceives > 0;
  }

  /** Waits until no more messages can arrive; false if that took too long. */
  synchronized boolean awaitReceivesEnded(Duration timeout) throws InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    while (totalOpenReceives > 0 && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
    return totalOpenReceives == 0;
  }

  private void receiveMore() {
    if (stopped) {
      return;
    }
    Map<String, MessageQueue> readable = route.latestPlacement().route().readableQueues();
    if (readable.isEmpty()) {
      route.markPossiblyStale();
    }
    if (masters.keySet().retainAll(readable.keySet())) {
      // A vanished master counts as a failure, since it may come back without its last
      // acknowledgements.
      lastFailureNanos = System.nanoTime();
    }
    readable.forEach((name, queue) -> {
      MasterReceiveState master = masters.computeIfAbsent(name, _ -> new MasterReceiveState());
      while (!master.backingOff
          && (!suspended || master.failure != null)
          && master.openReceives < master.allowedReceives
          && wantedMessages - messagesAwaitingPollThread > master.requestedMessages) {
        startReceive(
            master,
            queue,
            Math.min(
                receivePlan.batchSize,
                wantedMessages - messagesAwaitingPollThread - master.requestedMessages));
      }
    });
  }

  private void startReceive(MasterReceiveState master, MessageQueue queue, int maxMessages) {
    totalOpenReceives++;
    master.openReceives++;
    master.requestedMessages += maxMessages;
    String name = queue.getBroker().getName();
    var _ =
        ensureGroupPrepared(name)
            .thenComposeAsync(
                _ -> member.consumer().receive(queue, maxMessages), workers.callbackExecutor)
            .whenCompleteAsync(
                (views, failure) -> {
                  synchronized (this) {
                    totalOpenReceives--;
                    master.openReceives--;
                    master.requestedMessages -= maxMessages;
                    if (failure == null) {
                      onReceived(master, views);
                    } else {
                      onReceiveFailed(name, master, RocketErrorClassifier.unwrap(failure));
                    }
                    notifyAll();
                    receiveMore();
                  }
                },
                workers.callbackExecutor);
  }

  /**
   * Ensures that the group has start positions at a master before receiving from it. Without them,
   * a proxy would skip the messages that are already stored there.
   */
  private CompletableFuture<Void> ensureGroupPrepared(String master) {
    if (receivePlan.isMasterPrepared.test(master) || mastersWithPreparedGroup.contains(master)) {
      return CompletableFuture.completedFuture(null);
    }
    return member
        .prepareGroup()
        .get()
        .thenAccept(readable -> {
          if (!readable.test(master)) {
            throw new TransportException(
                Verdict.UNKNOWN,
                "the name server (namesrv) does not report this master of the topic, so the"
                    + " group's start there cannot be verified");
          }
          mastersWithPreparedGroup.add(master);
        });
  }

  private void onReceived(MasterReceiveState master, List<MessageView> views) {
    master.failure = null;
    master.consecutiveFailures = 0;
    master.backoff.reset();
    master.allowedReceives =
        views.isEmpty() ? Math.max(1, master.allowedReceives - 1) : receivePlan.maxOpenReceives;
    connection.answered(this);
    if (!views.isEmpty()) {
      messagesAwaitingPollThread += views.size();
      receivedBatches.add(new ReceivedBatch(views, System.nanoTime()));
    }
  }

  private void onReceiveFailed(String masterName, MasterReceiveState master, Throwable cause) {
    String what = RocketErrorClassifier.describe(cause);
    lastFailureNanos = System.nanoTime();
    if (cause instanceof Error || member.consumer().isFatal(cause)) {
      fatalFailure =
          new TransportException(
              Verdict.REFUSED,
              "Receiving for "
                  + member.topicAndGroup()
                  + " cannot go on: "
                  + what
                  + adviceFor(cause),
              cause);
      stop();
    }
    if (stopped || master.backingOff) {
      return;
    }
    master.consecutiveFailures++;
    master.failure =
        "receiving for %s fails in all lanes of %s and is retried: %s; check the proxy, the brokers and the group"
            .formatted(member.topicAndGroup(), masterName, what);
    route.markPossiblyStale();
    if (RocketErrorClassifier.isGroupMissing(cause)) {
      member.repairGroupInBackground();
    }
    if (masters.values().stream()
        .allMatch(each -> each.consecutiveFailures >= FAILURES_UNTIL_CONNECTION_LOST)) {
      connection.unanswered(this, "receiving fails: " + what);
    }
    member.warnOncePerMinute(
        "receive",
        "Cannot receive for {} from {}, retrying: {}",
        member.topicAndGroup(),
        masterName,
        what);
    master.allowedReceives = 1;
    master.backingOff = true;
    workers.runAfter(
        Duration.ofNanos(master.backoff.recordFailure(System.nanoTime())),
        () -> resumeReceiving(master));
  }

  private String adviceFor(Throwable refusal) {
    return RocketErrorClassifier.isInvisibleTimeRefused(refusal)
        ? ". The proxy does not allow invisible=%dms. Set a time between its minInvisibleTimeMillsForRecv and maxInvisibleTimeMills, by default 10 s and 12 hours"
            .formatted(member.invisibleTime().toMillis())
        : "";
  }

  private synchronized void resumeReceiving(MasterReceiveState master) {
    master.backingOff = false;
    receiveMore();
  }
}
