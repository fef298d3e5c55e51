// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.relay;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.producer.ProducerBuilder;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A scripted transport on which some sends are refused, or not answered until it recovers. */
final class FailingDestinations implements Transport {
  static final int LANES = 3;
  static final String REFUSAL = "the user may not write to this topic";

  private final List<Outgoing> stored = new ArrayList<>();
  private final Map<String, Integer> counts = new HashMap<>();
  private final List<Runnable> unanswered = new ArrayList<>();
  private Predicate<Outgoing> silent = _ -> false;
  private Predicate<Outgoing> refused = _ -> false;
  private int refusals;
  private volatile boolean runs;
  private @Nullable BrokerEvents events;
  private volatile Consumer<String> lookup = _ -> {};

  void loseConnection(String why) {
    Objects.requireNonNull(events).lost("publishing", why);
  }

  ProducerBuilder producer() {
    TransportConfig config =
        TransportConfig.of(BrokerAddress.parse("scripted://test"))
            .confirmTimeout(Duration.ofHours(1));
    Connected connected = new Connected(this, config, _ -> {});
    events = connected.state();
    return new ProducerBuilder(connected, "shop");
  }

  synchronized void doesNotAnswer(Predicate<Outgoing> which) {
    silent = which;
  }

  /** Lets a relay send runs. It refuses at once, so nothing can pass a refusal. */
  void allowRuns() {
    runs = true;
  }

  synchronized void refuses(Predicate<Outgoing> which) {
    refused = which;
  }

  /** Runs this in each lookup of a topic. */
  void onLookup(Consumer<String> how) {
    lookup = how;
  }

  /** Stores and confirms all sends, the unanswered ones first. */
  void recover() {
    List<Runnable> late;
    synchronized (this) {
      silent = _ -> false;
      refused = _ -> false;
      late = List.copyOf(unanswered);
      unanswered.clear();
    }
    late.forEach(Runnable::run);
  }

  /** Stores and confirms the oldest unanswered send, if there is one. */
  void answerOne() {
    Runnable oldest;
    synchronized (this) {
      oldest = unanswered.isEmpty() ? () -> {} : unanswered.removeFirst();
    }
    oldest.run();
  }

  synchronized int refusals() {
    return refusals;
  }

  synchronized int unanswered() {
    return unanswered.size();
  }

  /** How many stored messages have this text before their colon. */
  synchronized int stored(String label) {
    return counts.getOrDefault(label, 0);
  }

  synchronized List<Outgoing> stored() {
    return List.copyOf(stored);
  }

  @Override
  public boolean keepsStrictOrder() {
    return runs;
  }

  @Override
  public boolean keepsOrderAfterRefusal() {
    return runs;
  }

  @Override
  public int lanes(String topic) {
    lookup.accept(topic);
    return LANES;
  }

  @Override
  public CompletableFuture<Receipt> send(Outgoing message) {
    CompletableFuture<Receipt> answer = new CompletableFuture<>();
    synchronized (this) {
      if (refused.test(message)) {
        refusals++;
        return CompletableFuture.failedFuture(new TransportException(Verdict.REFUSED, REFUSAL));
      }
      if (silent.test(message)) {
        unanswered.add(() -> answer.complete(store(message)));
        return answer;
      }
    }
    return CompletableFuture.completedFuture(store(message));
  }

  private synchronized Receipt store(Outgoing message) {
    stored.add(message);
    counts.merge(new String(message.body(), UTF_8).split(":", 2)[0], 1, Integer::sum);
    return new Receipt(message.messageId(), message.topic(), message.lane(), "here");
  }

  @Override
  public Subscription subscribe(SubscriptionSpec spec, LaneListener lanes) {
    throw new UnsupportedOperationException();
  }

  @Override
  public BrokerAdmin admin() {
    throw new UnsupportedOperationException();
  }

  @Override
  public void close() {}
}
