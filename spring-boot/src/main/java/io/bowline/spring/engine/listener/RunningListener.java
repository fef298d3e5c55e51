// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.ReliableConsumer;
import io.bowline.engine.ParallelTasks;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.TracingAgent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The consumers of a {@link Listener}, one for each of its topics. Thread-safe. */
public final class RunningListener implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RunningListener.class);

  /** How often the topics of a pattern are listed. */
  private static final Duration TOPIC_LISTING_INTERVAL = Duration.ofSeconds(30);

  private final Listener listener;
  private final TopicConsumerFactory consumerFactory;
  private final ListenerInboxFactory.@Nullable Inbox inbox;
  private final Duration closeTimeout;
  private final Map<String, ReliableConsumer> consumersByTopic = new ConcurrentSkipListMap<>();
  private final Semaphore topicRefreshSignal = new Semaphore(0);
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private volatile List<String> topicSyncFailures = List.of();
  private volatile boolean closed;
  private boolean paused;

  /** Lists the topics of a listener, and starts a consumer for one of them. */
  interface TopicConsumerFactory {
    List<String> listTopics();

    /** Starts a consumer; a topic is new if it appeared after the listener's start. */
    ReliableConsumer startConsumer(String topic, boolean appearedAfterStart);
  }

  private RunningListener(
      Listener listener,
      TopicConsumerFactory consumerFactory,
      ListenerInboxFactory.@Nullable Inbox inbox,
      Duration closeTimeout) {
    this.closeTimeout = closeTimeout;
    this.listener = listener;
    this.consumerFactory = consumerFactory;
    this.inbox = inbox;
  }

  /** Starts all consumers or none, and takes over the inbox. */
  static RunningListener start(
      Listener listener,
      TopicConsumerFactory topics,
      ListenerInboxFactory.@Nullable Inbox inbox,
      Duration closeTimeout) {
    RunningListener running = new RunningListener(listener, topics, inbox, closeTimeout);
    try {
      topics.listTopics().forEach(topic -> running.startConsumerIfAbsent(topic, false));
    } catch (RuntimeException | Error failure) {
      running.close();
      throw failure;
    }
    ListenerTopics named = listener.settings().annotationValues().topics();
    if (named.isPattern()) {
      if (running.consumersByTopic.isEmpty()) {
        log.info("Listener {} waits for topics that match {}", listener, named.pattern());
      }
      new Thread(TracingAgent.suppressed(running::syncMatchingTopicsUntilClosed), "bowline-topics")
          .start();
    }
    return running;
  }

  /**
   * Starts a consumer for a topic that has none, unless the listener is paused or closed. Holds the
   * lock, so that no consumer escapes a pause or the closing.
   */
  private synchronized void startConsumerIfAbsent(String topic, boolean appearedAfterStart) {
    if (!closed && !paused && !consumersByTopic.containsKey(topic)) {
      consumersByTopic.put(topic, consumerFactory.startConsumer(topic, appearedAfterStart));
    }
  }

  private void syncMatchingTopicsUntilClosed() {
    try {
      while (true) {
        if (topicRefreshSignal.tryAcquire(TOPIC_LISTING_INTERVAL.toSeconds(), TimeUnit.SECONDS)) {
          topicRefreshSignal.drainPermits();
        }
        if (closed) {
          return;
        }
        syncConsumersWithTopics();
      }
    } catch (InterruptedException _) {
      topicSyncFailures = List.of("the thread that lists its topics was interrupted");
      Thread.currentThread().interrupt();
    }
  }

  private void syncConsumersWithTopics() {
    List<String> failed = new ArrayList<>();
    runRecordingFailure(
        "list its topics",
        failed,
        () -> {
          List<String> listed = consumerFactory.listTopics();
          listed.forEach(topic ->
              runRecordingFailure(
                  "read topic " + topic, failed, () -> startConsumerIfAbsent(topic, true)));
          closeConsumers(
              consumersByTopic.keySet().stream().filter(topic -> !listed.contains(topic)).toList());
        });
    topicSyncFailures = List.copyOf(failed);
  }

  private void runRecordingFailure(String action, List<String> failureMessages, Runnable step) {
    try {
      step.run();
    } catch (RuntimeException | Error failure) {
      failureMessages.add("cannot " + action + ": " + failure.getMessage());
      if (!closed) {
        throttledLog.warn("Listener {} cannot {}, and tries again", listener, action, failure);
      }
    }
  }

  /** Ends the wait for the next listing of a pattern's topics. */
  void requestTopicRefresh() {
    topicRefreshSignal.release();
  }

  /** Why topics that match the listener's pattern may not be read. */
  public List<String> topicSyncFailures() {
    return topicSyncFailures;
  }

  public List<ReliableConsumer> consumers() {
    return List.copyOf(consumersByTopic.values());
  }

  /** The name of its broker's bean; empty for the only one. */
  public String brokerBeanName() {
    return listener.settings().annotationValues().brokerBeanName();
  }

  synchronized void pause(String reason) {
    paused = true;
    consumersByTopic.values().forEach(consumer -> consumer.pause(reason));
  }

  synchronized void resume() {
    paused = false;
    consumersByTopic.values().forEach(ReliableConsumer::resume);
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    topicRefreshSignal.release();
    closeConsumers(List.copyOf(consumersByTopic.keySet()));
    if (inbox != null) {
      inbox.close();
    }
  }

  private void closeConsumers(List<String> topicNames) {
    ParallelTasks.closeConcurrently(
        topicNames,
        topic ->
            Optional.ofNullable(consumersByTopic.remove(topic))
                .ifPresent(one -> one.close(closeTimeout)));
  }

  @Override
  public String toString() {
    return "listener " + listener;
  }
}
