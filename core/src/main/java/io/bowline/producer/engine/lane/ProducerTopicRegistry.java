// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.producer.Order;
import io.bowline.producer.engine.metrics.SendMeters;
import io.bowline.producer.engine.send.ProducerInstance;
import io.bowline.producer.engine.send.ProducerSettings;
import io.bowline.producer.engine.send.SendCompleter;
import io.bowline.producer.engine.send.SendThreads;
import io.bowline.transport.Growable;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The topics that messages are sent to, and when their lanes are looked up: before the first
 * message, after a message could not be stored, and regularly where topics can grow. Thread-safe.
 */
public final class ProducerTopicRegistry {
  private static final Logger log = LoggerFactory.getLogger(ProducerTopicRegistry.class);

  /** After failures, the number of lanes is asked for again at most once in this time. */
  private static final long LANE_RECOUNT_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

  private final Transport transport;
  final SendDispatcher dispatcher;
  private final SendThreads threads;
  private final ProducerSettings settings;
  private final KeyStateMemoryLimiter keyMemory;
  private final LaneCountUpdater laneCountUpdater;

  /** The producer's state for each topic whose number of lanes is known or being looked up. */
  private final Map<String, ProducerTopicState> statesByTopic = new ConcurrentHashMap<>();

  /**
   * The lookup of each topic's number of lanes, running or ended. Messages wait for it before they
   * get a lane.
   */
  private final Map<String, CompletableFuture<ProducerTopicState>> lookups =
      new ConcurrentHashMap<>();

  /** Topics whose lanes are being asked for again, or were a moment ago. */
  private final Set<String> recentlyRecountedTopics = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean growthCheckScheduled = new AtomicBoolean();
  private volatile boolean closed;

  public ProducerTopicRegistry(
      Connected broker,
      ProducerSettings settings,
      ProducerInstance instance,
      SendCompleter<LaneSend> outcomes,
      SendThreads threads,
      KeyStateMemoryLimiter keyMemory) {
    this.keyMemory = keyMemory;
    this.transport = broker.transport();
    this.threads = threads;
    this.settings = settings;
    dispatcher =
        new SendDispatcher(
            broker, settings, new MessageStamper(instance), outcomes, threads, this::recountLanes);
    laneCountUpdater = new LaneCountUpdater(broker, settings, outcomes);
  }

  /** The rules for a new lane. Before its first lookup, a lazy connection promises no order. */
  private KeySendSettings keySendSettings() {
    boolean pipelined =
        transport.keepsStrictOrder()
            || (settings.order() == Order.PIPELINED && transport.keepsPipelinedOrder());
    return new KeySendSettings(
        pipelined ? Integer.MAX_VALUE : 1,
        settings.sequences() != null || settings.messagesComeNumbered());
  }

  /** Gives a message its lane, by key or in rotation; false if its topic is not known yet. */
  public boolean tryRouteWithoutLookup(LaneSend send) {
    CompletableFuture<ProducerTopicState> lookup = lookups.get(send.message.topic());
    if (lookup == null || !lookup.isDone() || lookup.isCompletedExceptionally()) {
      return false;
    }
    lookup.join().routing().route(send);
    return true;
  }

  /**
   * Gives a message its lane, and waits at most this long for the lookup of its topic.
   *
   * @throws TransportException if the number of lanes is unknown
   */
  public void awaitLookupAndRoute(LaneSend send, Duration timeout) throws InterruptedException {
    awaitTopic(send.message.topic(), timeout).routing().route(send);
  }

  private ProducerTopicState awaitTopic(String name, Duration timeout) throws InterruptedException {
    CompletableFuture<ProducerTopicState> lookup = lookups.get(name);
    if (lookup == null) {
      lookup = lookups.computeIfAbsent(name, this::startLookup);
      if (closed) {
        close(); // the closing may have missed this lookup
      }
    }
    try {
      return lookup.isDone() ? lookup.get() : threads.awaitResult(lookup, timeout);
    } catch (ExecutionException failure) {
      lookups.remove(name, lookup);
      throw TransportException.of(failure);
    } catch (TimeoutException late) {
      throw new TransportException(
          Verdict.NOT_STORED,
          "how many lanes topic " + name + " has was not known within the producer's maxBlock",
          late);
    }
  }

  private CompletableFuture<ProducerTopicState> startLookup(String name) {
    return CompletableFuture.supplyAsync(() -> lookUpTopic(name), threads.firstLookupExecutor());
  }

  private ProducerTopicState lookUpTopic(String name) {
    while (true) {
      ProducerTopicState topic =
          statesByTopic.computeIfAbsent(
              name,
              _ -> new ProducerTopicState(name, dispatcher, this::keySendSettings, keyMemory));
      topic.laneChangeLock.lock();
      try {
        if (statesByTopic.get(name) == topic) { // otherwise another lookup has failed meanwhile
          laneCountUpdater.lookUpAndApplyLaneCount(topic);
          transport.capability(Growable.class).ifPresent(this::scheduleGrowthCheck);
          return topic;
        }
      } finally {
        if (topic.laneCount() == 0) {
          statesByTopic.remove(name, topic);
        }
        topic.laneChangeLock.unlock();
      }
    }
  }

  /** Later messages wait for a lookup that begins after this call, if topics can grow. */
  public void invalidateLookups() {
    if (transport.capability(Growable.class).isPresent()) {
      lookups.clear();
    }
  }

  /**
   * The last failure since the last confirm in a lane: see {@link ProducerTopicState#lastFailure}.
   */
  public Optional<TransportException> lastFailure(String topic, int lane) {
    return Optional.ofNullable(statesByTopic.get(topic)).flatMap(route -> route.lastFailure(lane));
  }

  private void scheduleGrowthCheck(Growable broker) {
    if (growthCheckScheduled.compareAndSet(false, true)) {
      threads.runAfter(
          SteadyClock.nanos(broker.checkInterval()),
          () -> threads.lookupExecutor().execute(() -> checkTopicsForGrowth(broker)));
    }
  }

  private void checkTopicsForGrowth(Growable broker) {
    try {
      statesByTopic
          .values()
          .forEach(topic ->
              runUnlessLookupRuns(topic, () -> laneCountUpdater.moveIfGrown(broker, topic)));
    } finally {
      growthCheckScheduled.set(false);
      scheduleGrowthCheck(broker);
    }
  }

  /** Asks again for the number of lanes, after a message could not be stored. */
  private void recountLanes(String topicName) {
    ProducerTopicState topic = statesByTopic.get(topicName);
    if (topic == null || !recentlyRecountedTopics.add(topicName)) {
      return;
    }
    threads
        .lookupExecutor()
        .execute(() -> {
          try {
            runUnlessLookupRuns(topic, () -> laneCountUpdater.shrinkIfRecreated(topic));
          } finally {
            threads.scheduleRetry(
                LANE_RECOUNT_INTERVAL_NANOS, () -> recentlyRecountedTopics.remove(topicName));
          }
        });
  }

  /** Runs a lookup for which no message waits, unless another one is running. */
  private void runUnlessLookupRuns(ProducerTopicState topic, Runnable lookup) {
    if (closed || topic.laneCount() == 0 || !topic.laneChangeLock.tryLock()) {
      return;
    }
    try {
      lookup.run();
    } catch (RuntimeException e) {
      log.debug("The lanes of topic {} are not known now", topic.name, e);
    } finally {
      topic.laneChangeLock.unlock();
    }
  }

  Stream<LaneSender> lanesInUse() {
    return statesByTopic.values().stream().flatMap(topic -> topic.routing().lanes.stream());
  }

  /** Registers the gauges of the adaptive limit and of paused lanes. */
  public void registerGauges(SendMeters meters) {
    meters.registerAdaptiveLimitGauges(
        dispatcher.inFlightLimiter::limitMessages, dispatcher.inFlightLimiter::limitBytes);
    meters.registerPausedLanesGauge(
        () -> (double) lanesInUse().filter(LaneSender::isPaused).count());
  }

  /** Fails all pending lookups of topics, because the producer is closed. */
  public void close() {
    closed = true;
    lookups
        .values()
        .forEach(lookup ->
            lookup.completeExceptionally(
                new TransportException(Verdict.NOT_STORED, "the producer was closed")));
  }
}
