// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.engine.BoundedMap;
import io.bowline.engine.CauseChain;
import io.bowline.engine.Durations;
import io.bowline.engine.Threads;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.message.Watermark;
import io.bowline.message.engine.RelayWatermark;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.outbox.engine.store.RecordedChains;
import io.bowline.report.SentMark.SentChain;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.QueueInspection;
import io.bowline.transport.engine.WatermarkTopics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes which numbers the broker has confirmed, so that a group notices the loss of a lane's
 * last messages. A relay publishes its own chains when a topic has gone quiet, and at its close.
 * One relay of the outbox repeats all chains, also those of runs that have ended. Watermarks bypass
 * the relay's producer, and no failure here affects a message. Thread-safe.
 */
final class RelayWatermarkPublisher {
  private static final Logger log = LoggerFactory.getLogger(RelayWatermarkPublisher.class);

  static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  /** A topic is quiet after this time without a message: 5 s. */
  private static final long QUIET_NANOS = Duration.ofSeconds(5).toNanos();

  /** The least time between two watermarks of a topic that often goes quiet: 30 s. */
  private static final long MIN_PAUSE_NANOS = Duration.ofSeconds(30).toNanos();

  /** How often all chains are published: every 5 min. */
  private static final long REPEAT_NANOS = Duration.ofMinutes(5).toNanos();

  /** The longest delay of a relay's close: 3 s. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);

  /** How long a failed send is repeated: 5 s. */
  private static final long RETRY_FOR_NANOS = Duration.ofSeconds(5).toNanos();

  private static final Duration RETRY_PAUSE = Duration.ofMillis(200);

  /** Each chain costs two queries. */
  private static final int MAX_CHAINS_PER_REPETITION = 5_000;

  private static final int MAX_TOPICS = 10_000;

  private final Connected broker;
  private final SteadyClock clock;
  private final RecordedChains store;
  private final String outboxLabel;
  private final Executor threads;
  private final BooleanSupplier repeatsForAll;
  private final Map<String, TopicState> topics = new BoundedMap<>(MAX_TOPICS);
  private final Set<SentChain> unrecordedChains = new HashSet<>();
  private CompletableFuture<?> running = CompletableFuture.completedFuture(null);
  private long nextRepeatNanos;
  private long nextRunNanos;
  private int repeatedChains;

  /** The fingerprint of the broker; 0 until it is known. */
  private volatile long fingerprint;

  /** Guarded by the publisher. */
  private static final class TopicState {
    final Map<SentChain, Long> recordedAtNanos = new HashMap<>();
    final Set<SentChain> unpublishedChains = new HashSet<>();
    long lastMessageNanos;
    long publishedAtNanos;
    boolean hasLoggedRefusal;

    TopicState(long nowNanos) {
      publishedAtNanos = nowNanos - MIN_PAUSE_NANOS;
    }

    boolean isDue(long nowNanos) {
      return !unpublishedChains.isEmpty()
          && nowNanos - lastMessageNanos >= QUIET_NANOS
          && nowNanos - publishedAtNanos >= MIN_PAUSE_NANOS;
    }
  }

  RelayWatermarkPublisher(
      Connected broker,
      RecordedChains store,
      String outboxLabel,
      Executor threads,
      BooleanSupplier repeatsForAll) {
    this.broker = broker;
    this.clock = broker.machine().newClock();
    this.store = store;
    this.outboxLabel = outboxLabel;
    this.threads = threads;
    this.repeatsForAll = repeatsForAll;
    this.nextRepeatNanos = nowNanos();
    this.nextRunNanos = nextRepeatNanos;
  }

  private long nowNanos() {
    return clock.nanos();
  }

  private synchronized TopicState stateOf(String topic) {
    return topics.computeIfAbsent(topic, _ -> new TopicState(nowNanos()));
  }

  /** Called before the rows are deleted, so that a crash leaves no message in an unknown chain. */
  void onNumbersRecorded(Set<SentChain> chains) {
    noteChains(chains);
    if (fingerprint != 0) {
      runLoggingFailure(this::recordChains);
    }
  }

  private synchronized void noteChains(Set<SentChain> chains) {
    long now = nowNanos();
    for (SentChain chain : chains) {
      TopicState topic = stateOf(chain.topic());
      topic.lastMessageNanos = now;
      topic.unpublishedChains.add(chain);
      Long recordedAt = topic.recordedAtNanos.get(chain);
      if (recordedAt == null || now - recordedAt > RecordedChains.RENEW_AFTER.toNanos()) {
        topic.recordedAtNanos.put(chain, now);
        unrecordedChains.add(chain);
      }
    }
  }

  /** Starts what is due on another thread. Does not wait. */
  synchronized void startIfDue() {
    long now = nowNanos();
    if (!running.isDone() || now - nextRunNanos < 0) {
      return;
    }
    boolean repeats = now - nextRepeatNanos >= 0 && repeatsForAll.getAsBoolean();
    if (repeats
        || !unrecordedChains.isEmpty()
        || topics.values().stream().anyMatch(topic -> topic.isDue(now))) {
      running = startPublishing(repeats, topic -> topic.isDue(now));
    }
  }

  private CompletableFuture<?> startPublishing(boolean repeats, Predicate<TopicState> isDue) {
    return CompletableFuture.runAsync(
        () -> runLoggingFailure(() -> publish(repeats, isDue)), threads);
  }

  private void runLoggingFailure(Runnable work) {
    try {
      work.run();
    } catch (RuntimeException failure) {
      synchronized (this) {
        nextRunNanos = nowNanos() + MIN_PAUSE_NANOS;
      }
      // The relay itself reports a database or a broker that is away.
      log.debug("The watermarks of outbox {} are postponed", outboxLabel, failure);
    }
  }

  private void publish(boolean repeats, Predicate<TopicState> isDue) {
    if (repeats || fingerprint == 0) {
      fingerprint = BrokerIdentity.fetchFingerprint(broker);
    }
    recordChains();
    Set<SentChain> chains =
        new HashSet<>(repeats ? takeTurn(store.readChains(fingerprint)) : List.of());
    synchronized (this) {
      for (TopicState topic : topics.values()) {
        if (repeats || isDue.test(topic)) {
          chains.addAll(topic.unpublishedChains);
          topic.unpublishedChains.clear();
          topic.publishedAtNanos = nowNanos();
        }
      }
      if (repeats) {
        nextRepeatNanos = nowNanos() + REPEAT_NANOS;
      }
    }
    chains.stream()
        .sorted(Comparator.comparingLong(SentChain::epoch).thenComparingInt(SentChain::lane))
        .collect(Collectors.groupingBy(SentChain::topic))
        .forEach(this::publishChains);
  }

  /** The chains of this repetition. They take turns if they are too many, the newest runs first. */
  private synchronized List<SentChain> takeTurn(List<SentChain> chains) {
    List<SentChain> ordered = new ArrayList<>(chains);
    ordered.sort(
        Comparator.comparingLong(SentChain::epoch)
            .reversed()
            .thenComparing(SentChain::topic)
            .thenComparingInt(SentChain::lane));
    int from = repeatedChains < ordered.size() ? repeatedChains : 0;
    int to = Math.min(ordered.size(), from + MAX_CHAINS_PER_REPETITION);
    repeatedChains = to < ordered.size() ? to : 0;
    return ordered.subList(from, to);
  }

  private void recordChains() {
    List<SentChain> chains;
    synchronized (this) {
      chains = List.copyOf(unrecordedChains);
    }
    if (!chains.isEmpty()) {
      store.record(chains, fingerprint);
      synchronized (this) {
        chains.forEach(unrecordedChains::remove);
      }
    }
  }

  /** The next repetition makes up for a failure. */
  private void publishChains(String topic, List<SentChain> chains) {
    String side = WatermarkTopics.nameFor(topic);
    try {
      // A send alone could make the broker create the topic.
      broker.transport().ping(side);
      var _ = broker.transport().countLanes(side);
      for (String header : new RelayWatermark(topic, store.readNumbers(chains)).toHeaders()) {
        String id =
            new UUID(broker.machine().random().nextLong(), broker.machine().random().nextLong())
                .toString();
        send(new Outgoing(id, side, 0, null, Map.of(Watermark.HEADER, header), new byte[0]));
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException failure) {
      logFailure(topic, failure);
    }
  }

  /** A transport fails a first send at once while its client still looks for the topic. */
  private void send(Outgoing watermark) throws InterruptedException {
    long deadline = nowNanos() + RETRY_FOR_NANOS;
    // A broker with queues rejects a watermark for as long as no group reads them.
    boolean mayLookForTopic = !(broker.transport().admin() instanceof QueueInspection);
    while (true) {
      try {
        broker.machine().join(broker.transport().send(watermark));
        return;
      } catch (RuntimeException failure) {
        if (!mayLookForTopic || isRefusal(failure) || nowNanos() - deadline > 0) {
          throw failure;
        }
        Threads.pause(broker.machine(), RETRY_PAUSE);
      }
    }
  }

  private static boolean isRefusal(RuntimeException failure) {
    return CauseChain.find(failure, TransportException.class)
        .filter(cause -> cause.verdict() == Verdict.REFUSED)
        .isPresent();
  }

  private synchronized void logFailure(String topic, RuntimeException failure) {
    TopicState state = stateOf(topic);
    if (isRefusal(failure)) {
      state.publishedAtNanos = nowNanos() + REPEAT_NANOS; // leaves the topic to the repetitions
    }
    if (isRefusal(failure) && !state.hasLoggedRefusal) {
      state.hasLoggedRefusal = true;
      log.info(
          "Outbox {} publishes no watermarks for topic {}, so a group with another database does"
              + " not notice the loss of a lane's last messages. Run ensure for that topic, and let"
              + " this service write to {}. {}",
          outboxLabel,
          topic,
          WatermarkTopics.nameFor(topic),
          failure.getMessage());
    } else {
      log.debug("Outbox {} cannot publish the watermarks of {} now", outboxLabel, topic, failure);
    }
  }

  /** Publishes what is left. */
  void close(Duration timeout) {
    CompletableFuture<?> last;
    synchronized (this) {
      boolean hasRest =
          topics.values().stream().anyMatch(topic -> !topic.unpublishedChains.isEmpty());
      last =
          hasRest ? CompletableFuture.allOf(running, startPublishing(false, _ -> true)) : running;
    }
    try {
      broker.machine().get(last, Durations.min(timeout, CLOSE_TIMEOUT));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException late) {
      log.debug("The next relay of outbox {} publishes its last watermarks", outboxLabel, late);
    }
  }
}
