// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.receive;

import apache.rocketmq.v2.MessageQueue;
import io.bowline.engine.Backoff;
import io.bowline.rocketmq.engine.connect.RocketVerdicts;
import io.bowline.rocketmq.engine.connect.Workers;
import io.bowline.rocketmq.engine.group.RocketMember;
import io.bowline.rocketmq.engine.route.Placement;
import io.bowline.rocketmq.engine.route.TopicRoute;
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
public final class Receivers {
  private static final Duration FIRST_PAUSE = Duration.ofMillis(100);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

  /** After this many failures in a row at every master, the connection counts as lost. */
  private static final int LOST_AFTER = 2;

  /** The result of one receive. */
  record Batch(List<MessageView> views, long receivedAt) {}

  /**
   * How much is asked of each master.
   *
   * @param receives the most receives that are open at the same time
   * @param batch the most messages of one receive
   * @param prepared the masters at which the group was prepared before the member joined
   */
  public record Plan(int receives, int batch, Predicate<String> prepared) {}

  private static final class Master {
    /** How many receives may be open at this master: one while it is idle. */
    private int width = 1;

    private int open;

    /** How many messages the open receives at this master ask for. */
    private int asked;

    private boolean paused;
    private final Backoff pauses = Backoff.doubling(FIRST_PAUSE, LONGEST_PAUSE);
    private int failures;
    private @Nullable String failure;
  }

  private final RocketMember member;
  private final TopicRoute route;
  private final Plan plan;
  private final ConsumingConnection connection;
  private final Workers workers;
  private final Map<String, Master> masters = new HashMap<>();
  private final Set<String> prepared = ConcurrentHashMap.newKeySet();

  /**
   * The batches that wait for the polling thread. Each master adds at most as many messages as the
   * member wants.
   */
  private final BlockingQueue<Batch> inbox = new LinkedBlockingQueue<>();

  private int room;

  /** The messages that have arrived, and that the polling thread has not counted yet. */
  private int uncounted;

  private int open;
  private boolean stopped;
  private volatile long failedAt = System.nanoTime();
  private volatile @Nullable TransportException broken;

  public Receivers(
      RocketMember member,
      TopicRoute route,
      Plan plan,
      ConsumingConnection connection,
      Workers workers) {
    this.member = member;
    this.route = route;
    this.plan = plan;
    this.connection = connection;
    this.workers = workers;
  }

  /** The next batch; null if none arrives in this time. */
  @Nullable Batch next(long nanos) throws InterruptedException {
    return inbox.poll(nanos, TimeUnit.NANOSECONDS);
  }

  /** A batch that has already arrived; null if there is none. */
  @Nullable Batch next() {
    return inbox.poll();
  }

  /** Ends a wait for the next batch, by an empty one. */
  public void wake() {
    inbox.add(new Batch(List.of(), System.nanoTime()));
  }

  /**
   * Sets how many more messages the member wants, and receives them.
   *
   * @param counted the messages that the polling thread has counted since its last call
   */
  synchronized void allow(int more, int counted) {
    room = more;
    uncounted -= counted;
    receiveMore();
  }

  /** Why a master cannot be read; empty if all can. */
  synchronized Optional<String> failure() {
    Placement placement = route.latest();
    List<String> absent = placement.home().without(placement.route().readable().keySet());
    if (!absent.isEmpty() || placement.route().readable().isEmpty()) {
      return Optional.of(
          "the masters %s of %s are absent or not readable, and their messages wait; check those brokers"
              .formatted(absent, member.who()));
    }
    return masters.values().stream().map(each -> each.failure).filter(Objects::nonNull).findAny();
  }

  /** Why no more messages can arrive; null if they can. */
  @Nullable TransportException broken() {
    return broken;
  }

  /** When a receive last failed, by {@link System#nanoTime}; initially the time of creation. */
  long failedAt() {
    return failedAt;
  }

  /** Stops fetching. An open receive may still return messages, until {@link #ended}. */
  synchronized void stop() {
    stopped = true;
    connection.answered(this);
  }

  /** Waits until no more messages can arrive; false if that took too long. */
  synchronized boolean ended(Duration within) throws InterruptedException {
    long end = System.nanoTime() + within.toNanos();
    while (open > 0 && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
    return open == 0;
  }

  private void receiveMore() {
    if (stopped) {
      return;
    }
    Map<String, MessageQueue> readable = route.latest().route().readable();
    if (readable.isEmpty()) {
      route.doubt();
    }
    if (masters.keySet().retainAll(readable.keySet())) {
      failedAt = System.nanoTime(); // the master may return without its last acks
    }
    readable.forEach(
        (name, queue) -> {
          Master master = masters.computeIfAbsent(name, any -> new Master());
          while (!master.paused && master.open < master.width && room - uncounted > master.asked) {
            receive(master, queue, Math.min(plan.batch, room - uncounted - master.asked));
          }
        });
  }

  private void receive(Master master, MessageQueue queue, int most) {
    open++;
    master.open++;
    master.asked += most;
    String name = queue.getBroker().getName();
    var unused =
        prepare(name)
            .thenComposeAsync(done -> member.consumer().receive(queue, most), workers.callbacks)
            .whenCompleteAsync(
                (views, failure) -> {
                  synchronized (this) {
                    open--;
                    master.open--;
                    master.asked -= most;
                    if (failure == null) {
                      answered(master, views);
                    } else {
                      failed(name, master, RocketVerdicts.unwrapped(failure));
                    }
                    notifyAll();
                    receiveMore();
                  }
                },
                workers.callbacks);
  }

  /** At a master that is new to the group, a proxy would skip the messages that are stored. */
  private CompletableFuture<Void> prepare(String master) {
    if (plan.prepared.test(master) || prepared.contains(master)) {
      return CompletableFuture.completedFuture(null);
    }
    return member
        .prepareGroup()
        .get()
        .thenAccept(
            readable -> {
              if (!readable.test(master)) {
                throw new TransportException(
                    Verdict.UNKNOWN,
                    "the name server (namesrv) does not report this master of the topic, so the"
                        + " group's start there cannot be verified");
              }
              prepared.add(master);
            });
  }

  private void answered(Master master, List<MessageView> views) {
    master.failure = null;
    master.failures = 0;
    master.pauses.reset();
    master.width = views.isEmpty() ? Math.max(1, master.width - 1) : plan.receives;
    connection.answered(this);
    if (!views.isEmpty()) {
      uncounted += views.size();
      inbox.add(new Batch(views, System.nanoTime()));
    }
  }

  private void failed(String name, Master master, Throwable cause) {
    String what = RocketVerdicts.described(cause);
    failedAt = System.nanoTime();
    if (cause instanceof Error || member.consumer().isFatal(cause)) {
      broken =
          new TransportException(
              Verdict.REFUSED, "Receiving for " + member.who() + " cannot go on: " + what, cause);
      stop();
    }
    if (stopped || master.paused) {
      return;
    }
    master.failures++;
    master.failure =
        "receiving for %s fails in all lanes of %s and is retried: %s; check the proxy, the brokers and the group"
            .formatted(member.who(), name, what);
    route.doubt();
    if (RocketVerdicts.isGroupMissing(cause)) {
      member.correctGroup();
    }
    if (masters.values().stream().allMatch(each -> each.failures >= LOST_AFTER)) {
      connection.unanswered(this, "receiving fails: " + what);
    }
    member.warn("receive", "Cannot receive for {} from {}, retrying: {}", member.who(), name, what);
    master.width = 1;
    master.paused = true;
    workers.after(Duration.ofNanos(master.pauses.failed(System.nanoTime())), () -> resume(master));
  }

  private synchronized void resume(Master master) {
    master.paused = false;
    receiveMore();
  }
}
