// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import io.bowline.testkit.engine.broker.Arrival.Term;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * A subscription with its thread, which polls continuously, stores what arrives, accepts or holds
 * it, and runs the test's calls on the subscription between two polls.
 */
public final class Member implements AutoCloseable {
  private static final Duration WAIT = Duration.ofMillis(50);
  private static final int MOST = 50;

  private final boolean accepts;
  private final Duration patience;
  private final Consumer<Arrival> witness;
  private final CompletableFuture<Void> joined = new CompletableFuture<>();
  private final CompletableFuture<Void> left = new CompletableFuture<>();
  private final Queue<Consumer<Subscription>> commands = new ConcurrentLinkedQueue<>();
  private final List<Arrival> arrivals = new CopyOnWriteArrayList<>();
  private final Set<Integer> lanes = ConcurrentHashMap.newKeySet();
  private final Map<Integer, Integer> terms = new ConcurrentHashMap<>();
  private final Set<Integer> gone = ConcurrentHashMap.newKeySet();
  private final Set<Integer> lost = ConcurrentHashMap.newKeySet();
  private volatile int wanted = MOST;
  private volatile boolean leaving;
  private volatile @Nullable Throwable failure;

  private Member(boolean accepts, Duration patience, Consumer<Arrival> witness) {
    this.accepts = accepts;
    this.patience = patience;
    this.witness = witness;
  }

  /**
   * Joins the group, and returns when the subscription exists. Every delivery is also recorded in
   * the environment.
   */
  static Member join(Transport transport, SubscriptionSpec spec, boolean accepts, Environment env) {
    Member member = new Member(accepts, env.patience(), env.witness());
    Thread thread = new Thread(() -> member.live(transport, spec), "member-of-" + spec.group());
    thread.setDaemon(true);
    thread.start();
    member.within(member.joined, "subscribe to " + spec);
    return member;
  }

  private void live(Transport transport, SubscriptionSpec spec) {
    try (Subscription subscription = transport.subscribe(spec, new Witness())) {
      joined.complete(null);
      while (!leaving) {
        runCommands(subscription);
        if (!leaving) {
          subscription.poll(wanted, WAIT).forEach(delivery -> arrived(subscription, delivery));
        }
      }
      runCommands(subscription);
    } catch (Throwable problem) {
      failure = problem;
      joined.completeExceptionally(problem);
    } finally {
      left.complete(null);
    }
  }

  private void runCommands(Subscription subscription) {
    for (var next = commands.poll(); next != null; next = commands.poll()) {
      next.accept(subscription);
    }
  }

  private void arrived(Subscription subscription, Delivery delivery) {
    int lane = delivery.lane();
    Term term = new Term(lanes.contains(lane), terms.getOrDefault(lane, 0));
    Arrival arrival = Arrival.of(delivery, term);
    witness.accept(arrival);
    if (accepts) {
      subscription.accept(delivery);
    }
    arrivals.add(arrival);
  }

  /** Runs this on the member's thread between two polls, and returns its result. */
  public <T> T call(Function<Subscription, T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    commands.add(
        subscription -> {
          try {
            result.complete(work.apply(subscription));
          } catch (Throwable problem) {
            result.completeExceptionally(problem);
          }
        });
    return within(result, "run a call between its polls");
  }

  /** Accepts a delivery, and returns the subscription's answer after another poll. */
  public boolean accept(Arrival arrival) {
    boolean ours = call(subscription -> subscription.accept(arrival.delivery()));
    call(subscription -> subscription.poll(0, Duration.ZERO));
    return ours;
  }

  /** Releases a delivery; skips the rest of the test if the transport cannot. */
  @SuppressWarnings("deprecation")
  public boolean release(Arrival arrival, Duration delay) {
    Optional<Boolean> released =
        call(
            subscription -> {
              try {
                return Optional.of(subscription.release(arrival.delivery(), delay));
              } catch (UnsupportedOperationException optional) {
                return Optional.empty();
              }
            });
    return released.orElseGet(
        () -> Assumptions.abort("This transport does not implement the deprecated release"));
  }

  /** Leaves, and then tries to accept this delivery. */
  public boolean acceptAfterLeaving(Arrival arrival) {
    boolean accepted =
        call(
            subscription -> {
              leaving = true;
              subscription.close();
              return subscription.accept(arrival.delivery());
            });
    close();
    return accepted;
  }

  /** Sets how many deliveries each poll requests from now on. */
  public void want(int max) {
    wanted = max;
  }

  public List<Arrival> arrivals() {
    return List.copyOf(arrivals);
  }

  /** The received bodies as text, in order. */
  public List<String> texts() {
    return arrivals.stream().map(Arrival::text).toList();
  }

  /** The latest delivery of this text; there must be one. */
  public Arrival latest(String text) {
    return arrivals.stream()
        .filter(arrival -> arrival.text().equals(text))
        .reduce((earlier, later) -> later)
        .orElseThrow(() -> new AssertionError(text + " never arrived; what did: " + texts()));
  }

  /** How often this text was delivered. */
  public long count(String text) {
    return arrivals.stream().filter(arrival -> arrival.text().equals(text)).count();
  }

  /** The lanes that were revoked or lost at any time. */
  public Set<Integer> gone() {
    return Set.copyOf(gone);
  }

  /** The lanes that were lost at any time. */
  public Set<Integer> lost() {
    return Set.copyOf(lost);
  }

  /** Fails if the member's thread has ended with an exception. */
  void check() {
    Throwable problem = failure;
    if (problem != null) {
      throw new AssertionError("The member ended by an exception: " + problem, problem);
    }
  }

  /** Leaves the group in order. */
  @Override
  public void close() {
    leaving = true;
    within(left, "leave the group");
  }

  private <T> T within(CompletableFuture<T> result, String what) {
    try {
      return result.get(patience.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      check();
      throw new AssertionError("A member did not " + what + " within " + patience);
    } catch (ExecutionException e) {
      throw new AssertionError("A member failed to " + what + ": " + e.getCause(), e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("Interrupted while a member should " + what);
    }
  }

  private final class Witness implements LaneListener {
    @Override
    public void assigned(Set<Integer> more) {
      lanes.addAll(more);
    }

    @Override
    public void revoking(Set<Integer> fewer) {
      lanes.removeAll(fewer);
      gone.addAll(fewer);
      fewer.forEach(lane -> terms.merge(lane, 1, Integer::sum));
    }

    @Override
    public void lost(Set<Integer> fewer) {
      lost.addAll(fewer);
      revoking(fewer);
    }
  }
}
