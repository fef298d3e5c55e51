// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.transport.ScriptedSubscription.Sharing;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.QueueLocking;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A broker whose every part the test plays: it ends each send, and hands out each delivery, by
 * hand. Thread-safe.
 */
public final class ScriptedTransport implements Transport {
  private final BlockingQueue<Sent> sends = new LinkedBlockingQueue<>();
  private final BlockingQueue<ScriptedSubscription> subscriptions = new LinkedBlockingQueue<>();
  private final Map<String, Integer> lanes = new ConcurrentHashMap<>();
  private final AtomicInteger withdrawals = new AtomicInteger();
  private volatile ToIntFunction<String> lookup = this::known;
  private volatile Function<Sent, CompletableFuture<Receipt>> sending = Sent::answer;
  private volatile @Nullable Supplier<Backlog> backlog;
  private volatile Runnable subscribing = () -> {};
  private volatile @Nullable Prefetching prefetching;
  private volatile boolean lanesHeldAlone = true;
  private volatile boolean inTurns;
  private volatile boolean locksQueues;
  private volatile Duration lateness = Subscription.USUAL_LATENESS;
  private volatile boolean pipelines;
  private volatile boolean refusesInOrder;
  private volatile Optional<Cluster> cluster = Optional.empty();
  private volatile @Nullable Growable growable;

  /** A try of a send, waiting for the test to end it. */
  public record Sent(Outgoing message, CompletableFuture<Receipt> answer) {
    /** The broker stored it. */
    public void confirm() {
      answer.complete(receipt(message));
    }

    /** The try failed. */
    public void fail(Verdict verdict) {
      answer.completeExceptionally(new TransportException(verdict, "failed by the test"));
    }

    /** The body as text. */
    public String text() {
      return new String(message.body(), java.nio.charset.StandardCharsets.UTF_8);
    }
  }

  /** A broker with a topic of so many lanes. */
  public ScriptedTransport topic(String topic, int count) {
    lanes.put(topic, count);
    return this;
  }

  /** From now on this function returns the lanes of a topic. */
  public void lookup(ToIntFunction<String> how) {
    lookup = how;
  }

  /** From now on this function returns the backlog of any group; before, there is none. */
  public void backlog(Supplier<Backlog> how) {
    backlog = how;
  }

  /** From now on a send is answered by this. */
  public void sending(Function<Sent, CompletableFuture<Receipt>> how) {
    sending = how;
  }

  /** From now on this happens before a subscription is made. */
  public void subscribing(Runnable before) {
    subscribing = before;
  }

  /** Later subscriptions have this capability. */
  public void prefetching(Prefetching how) {
    prefetching = how;
  }

  /** From now on members share lanes without being notified. */
  public void shareLanes() {
    lanesHeldAlone = false;
  }

  /** From now on members share lanes in turns. */
  public void shareLanesInTurns() {
    shareLanes();
    inTurns = true;
  }

  /** From now on it reports that an unsettled batch locks its queue for the whole group. */
  public void lockQueues() {
    shareLanesInTurns();
    locksQueues = true;
  }

  /** From now on members know that messages may be late for so long. */
  public void lateness(Duration most) {
    lateness = most;
  }

  /** From now on it says that it keeps the order of pipelined sends. */
  public ScriptedTransport pipelines() {
    pipelines = true;
    return this;
  }

  @Override
  public boolean keepsPipelinedOrder() {
    return pipelines;
  }

  /** From now on it says that nothing passes a refused send, so that relays send runs. */
  public ScriptedTransport refusesInOrder() {
    refusesInOrder = true;
    return this;
  }

  @Override
  public boolean keepsStrictOrder() {
    return refusesInOrder;
  }

  @Override
  public boolean keepsOrderAfterRefusal() {
    return refusesInOrder;
  }

  /** From now on it says which cluster it is. */
  public ScriptedTransport identified() {
    cluster = Optional.of(new Cluster("", Set.of("scripted"), Set.of("1")));
    return this;
  }

  /** From now on its topics can grow. */
  public void growable(Growable capability) {
    growable = capability;
  }

  @Override
  public <C> Optional<C> capability(Class<C> type) {
    if (locksQueues && type == QueueLocking.class) {
      return Optional.of(type.cast(new QueueLocking() {}));
    }
    return type.isInstance(growable)
        ? Optional.of(type.cast(growable))
        : Transport.super.capability(type);
  }

  /** What builders are given, with a confirm timeout that no test outlasts. */
  public Connected connected() {
    return connected(Duration.ofSeconds(60));
  }

  /** What builders are given, with this confirm timeout. */
  public Connected connected(Duration confirmTimeout) {
    TransportConfig config =
        TransportConfig.of(BrokerAddress.parse("scripted://test")).confirmTimeout(confirmTimeout);
    return new Connected(this, config, _ -> {});
  }

  /** What builders are given if the address is that of the in-memory broker. */
  public Connected connectedInMemory() {
    return new Connected(this, TransportConfig.of(BrokerAddress.parse("memory://test")), _ -> {});
  }

  /** The next try of a send, in the order of their coming. */
  public Sent nextSend() throws InterruptedException {
    Sent next = sends.poll(Await.PATIENCE_SECONDS, TimeUnit.SECONDS);
    if (next == null) {
      throw new AssertionError("Timed out waiting for a send");
    }
    return next;
  }

  /** How often a producer has asked to drop its withdrawn sends. */
  public int withdrawals() {
    return withdrawals.get();
  }

  @Override
  public void dropWithdrawnSends() {
    withdrawals.incrementAndGet();
  }

  /** How many tries wait for {@link #nextSend}. */
  public int sendsWaiting() {
    return sends.size();
  }

  /** The next subscription, in the order of their coming. */
  public ScriptedSubscription nextSubscription() throws InterruptedException {
    ScriptedSubscription next = subscriptions.poll(Await.PATIENCE_SECONDS, TimeUnit.SECONDS);
    if (next == null) {
      throw new AssertionError("Timed out waiting for a subscription");
    }
    return next;
  }

  /** The receipt of a message that was stored. */
  public static Receipt receipt(Outgoing message) {
    return new Receipt(message.messageId(), message.topic(), message.lane(), "here");
  }

  private int known(String topic) {
    Integer count = lanes.get(topic);
    if (count == null) {
      throw new TransportException(Verdict.REFUSED, "Topic " + topic + " does not exist");
    }
    return count;
  }

  @Override
  public int lanes(String topic) {
    return lookup.applyAsInt(topic);
  }

  @Override
  public CompletableFuture<Receipt> send(Outgoing message) {
    Sent sent = new Sent(message, new CompletableFuture<>());
    sends.add(sent);
    return sending.apply(sent);
  }

  @Override
  public Subscription subscribe(SubscriptionSpec spec, LaneListener listener) {
    known(spec.topic());
    subscribing.run();
    ScriptedSubscription subscription =
        new ScriptedSubscription(spec, listener, new Sharing(lanesHeldAlone, inTurns, lateness));
    subscription.prefetching = prefetching;
    subscriptions.add(subscription);
    return subscription;
  }

  @Override
  public BrokerAdmin admin() {
    return new BrokerAdmin() {
      @Override
      public Provisioning provide(TopicSpec spec, Provisioning.Mode mode) {
        topic(spec.topic(), spec.lanes());
        return new Provisioning(spec.topic(), spec.lanes(), List.of());
      }

      @Override
      public Optional<Cluster> cluster() {
        return cluster;
      }

      @Override
      public Backlog backlog(String topic, String group) {
        Supplier<Backlog> reported = backlog;
        return reported == null ? BrokerAdmin.super.backlog(topic, group) : reported.get();
      }
    };
  }

  @Override
  public void close() {}
}
