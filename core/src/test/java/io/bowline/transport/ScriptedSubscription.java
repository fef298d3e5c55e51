// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.transport.engine.CommitPostponing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A member whose deliveries and lanes come by the hand of the test. */
public final class ScriptedSubscription
    implements Subscription, LanePausing, LossFacts, CommitPostponing {
  private final SubscriptionSpec spec;
  private final LaneListener listener;
  private final Sharing sharing;
  private final LinkedBlockingQueue<Delivery> ready = new LinkedBlockingQueue<>();
  private final LinkedBlockingQueue<Runnable> orders = new LinkedBlockingQueue<>();
  private final List<String> accepted = new CopyOnWriteArrayList<>();
  private final List<String> commitRequests = new CopyOnWriteArrayList<>();
  private final AtomicInteger positions = new AtomicInteger();
  private final AtomicInteger polls = new AtomicInteger();
  private final AtomicInteger handedOut = new AtomicInteger();
  private volatile Predicate<Delivery> ours = _ -> true;
  private volatile boolean closed;
  @Nullable Prefetching prefetching;

  private final List<Delivery> fetched = new ArrayList<>();
  private final Map<Integer, String> limits = new ConcurrentHashMap<>();
  private final Set<Integer> abandonedLanes = ConcurrentHashMap.newKeySet();
  private volatile boolean fetchingSuspended;
  private volatile int pausable;
  private volatile @Nullable String readFailure;
  private volatile boolean inTurns;
  private volatile boolean afterSettling;
  private volatile boolean compacts;
  private volatile Runnable closing = () -> {};

  /** How lanes are shared among members. */
  record Sharing(boolean holdsLanesAlone, boolean inTurns, Duration lateness) {}

  /** A delivery as the test wrote it. */
  public record Written(
      int lane, @Nullable String key, Map<String, String> headers, byte[] body, String position)
      implements Delivery {
    @Override
    public String topic() {
      return "orders";
    }

    @Override
    public int attempt() {
      return 1;
    }

    @Override
    public String nativeId() {
      return "orders/" + lane + "/" + position;
    }
  }

  /** One that is redelivered. */
  private record Again(Written first, int attempt) implements Delivery {
    @Override
    public String topic() {
      return first.topic();
    }

    @Override
    public int lane() {
      return first.lane();
    }

    @Override
    public @Nullable String key() {
      return first.key();
    }

    @Override
    public Map<String, String> headers() {
      return first.headers();
    }

    @Override
    public byte[] body() {
      return first.body();
    }

    @Override
    public String position() {
      return first.position();
    }

    @Override
    public String nativeId() {
      return first.nativeId();
    }
  }

  ScriptedSubscription(SubscriptionSpec spec, LaneListener listener, Sharing sharing) {
    this.spec = spec;
    this.sharing = sharing;
    this.inTurns = sharing.inTurns;
    this.listener = listener;
    orders.add(() -> listener.assigned(Set.of(0, 1)));
  }

  /** One that is never polled. */
  public static ScriptedSubscription unused() {
    LaneListener deaf =
        new LaneListener() {
          @Override
          public void assigned(Set<Integer> lanes) {}

          @Override
          public void revoking(Set<Integer> lanes) {}

          @Override
          public void lost(Set<Integer> lanes) {}
        };
    SubscriptionSpec spec = new SubscriptionSpec("orders", "billing", 1);
    return new ScriptedSubscription(spec, deaf, new Sharing(true, false, USUAL_LATENESS));
  }

  /** What it was asked for. */
  public SubscriptionSpec spec() {
    return spec;
  }

  /** A message without stamp on lane 0. */
  public void deliver(@Nullable String key, String text) {
    deliver(0, key, text, Map.of());
  }

  /** A message on a lane. */
  public void deliver(int lane, @Nullable String key, String text, Map<String, String> headers) {
    String position = Integer.toString(positions.getAndIncrement());
    ready.add(new Written(lane, key, headers, text.getBytes(UTF_8), position));
  }

  /** The message at this position of lane 0 again, as the broker's second delivery of it. */
  public void redeliver(@Nullable String key, String text, int position) {
    Written first = new Written(0, key, Map.of(), text.getBytes(UTF_8), Integer.toString(position));
    ready.add(new Again(first, 2));
  }

  /** Says from now on that a lane delivers nothing more until its messages are settled. */
  public void holdBackUntilSettled() {
    afterSettling = true;
  }

  @Override
  public boolean deliversAfterSettling() {
    return afterSettling;
  }

  /** Says from now on whether its topic is compacted. */
  public void compacts(boolean compacts) {
    this.compacts = compacts;
  }

  @Override
  public boolean isCompacted() {
    return compacts;
  }

  /** Runs this while it is closed. */
  public void whileClosing(Runnable order) {
    closing = order;
  }

  /** Runs this on the polling thread, inside the next poll, and returns once it was run. */
  public CompletableFuture<Void> inPoll(Runnable order) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    orders.add(() -> {
      try {
        order.run();
        done.complete(null);
      } catch (RuntimeException | Error failure) {
        done.completeExceptionally(failure);
        throw failure;
      }
    });
    return done;
  }

  /** Who hears of lanes. */
  public LaneListener listener() {
    return listener;
  }

  /** From now on only such deliveries can be accepted. */
  public void ours(Predicate<Delivery> which) {
    ours = which;
  }

  /** The texts of what was accepted, in that order. */
  public List<String> accepted() {
    return List.copyOf(accepted);
  }

  /** How many deliveries were polled. */
  public int handedOut() {
    return handedOut.get();
  }

  /** How many polls there were. */
  public int polls() {
    return polls.get();
  }

  /** Whether it was closed. */
  public boolean isClosed() {
    return closed;
  }

  @Override
  public List<Delivery> poll(int max, Duration timeout) {
    polls.incrementAndGet();
    for (Runnable order = orders.poll(); order != null; order = orders.poll()) {
      order.run();
    }
    List<Delivery> taken = new ArrayList<>();
    ready.drainTo(taken, max);
    if (taken.isEmpty() && max > 0) {
      waitForOne(timeout, taken);
    }
    handedOut.addAndGet(taken.size());
    return taken;
  }

  /** From now on it keeps the limit of each of this many lanes. */
  public void pausesLanes(int lanes) {
    pausable = lanes;
  }

  @Override
  public <C> Optional<C> capability(Class<C> type) {
    return type == Prefetching.class
        ? Optional.ofNullable(prefetching).map(type::cast)
        : Subscription.super.capability(type);
  }

  @Override
  public int laneCount() {
    return pausable;
  }

  @Override
  public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
    if (pausable == 0) {
      return poll(max, timeout);
    }
    poll(0, Duration.ZERO);
    ready.drainTo(fetched);
    List<Delivery> taken = new ArrayList<>();
    Map<Integer, Integer> counts = new HashMap<>();
    fetched.removeIf(next ->
        taken.size() < max
            && counts.merge(next.lane(), 1, Integer::sum) <= room.applyAsInt(next.lane())
            && taken.add(next));
    if (taken.isEmpty() && max > 0) {
      waitForOne(timeout, fetched);
    }
    handedOut.addAndGet(taken.size());
    return taken;
  }

  @Override
  public void suspendFetching(Set<Integer> abandoned) {
    abandonedLanes.addAll(abandoned);
    fetchingSuspended = true;
  }

  /** Whether its consumer is closing, and starts no further handler. */
  public boolean isFetchingSuspended() {
    return fetchingSuspended;
  }

  /** The lanes whose messages it was allowed to return before it closed. */
  public Set<Integer> abandonedLanes() {
    return Set.copyOf(abandonedLanes);
  }

  /** Says from now on that this lane has reached a limit. */
  public void limit(int lane, String limit) {
    limits.put(lane, limit);
  }

  @Override
  public Optional<String> laneLimit(int lane) {
    return Optional.ofNullable(limits.get(lane));
  }

  /** Says from now on why it cannot read; null if it can. */
  public void readFailure(@Nullable String why) {
    readFailure = why;
  }

  @Override
  public Optional<String> readFailure() {
    return Optional.ofNullable(readFailure);
  }

  private void waitForOne(Duration timeout, List<Delivery> taken) {
    try {
      Delivery first = ready.poll(Math.min(timeout.toMillis(), 10), TimeUnit.MILLISECONDS);
      if (first != null) {
        taken.add(first);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public boolean accept(Delivery delivery) {
    if (closed || !ours.test(delivery)) {
      return false;
    }
    accepted.add(new String(delivery.body(), UTF_8));
    return true;
  }

  @Override
  public void postponeCommitsUpTo(Duration maxInterval) {
    commitRequests.add("within " + maxInterval.toMillis() + " ms");
  }

  @Override
  public void commitLastAcceptedPromptly() {
    commitRequests.add(accepted.getLast() + " promptly");
  }

  /** What the consumer has said about the time of commits. */
  public List<String> commitRequests() {
    return List.copyOf(commitRequests);
  }

  @Override
  public boolean holdsLanesAlone() {
    return sharing.holdsLanesAlone;
  }

  @Override
  public boolean deliversInTurns() {
    return inTurns;
  }

  @Override
  public Duration maxLateness() {
    return sharing.lateness;
  }

  /** From now on it says that lanes do not go in turns any more. */
  public void outOfTurn() {
    inTurns = false;
  }

  @Override
  public void close() {
    closing.run();
    closed = true;
  }
}
