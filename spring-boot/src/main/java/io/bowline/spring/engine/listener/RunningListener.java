// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.ReliableConsumer;
import io.bowline.engine.AtOnce;
import io.bowline.engine.OncePerMinute;
import io.bowline.machine.TracingAgent;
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
  private final Topics topics;
  private final ListenerInboxes.@Nullable Inbox inbox;
  private final Duration closeTimeout;
  private final Map<String, ReliableConsumer> consumersByTopic = new ConcurrentSkipListMap<>();
  private final Semaphore wakeUp = new Semaphore(0);
  private final OncePerMinute warnings = new OncePerMinute();
  private volatile List<String> failures = List.of();
  private volatile boolean closed;
  private boolean paused;

  /** The topics of a listener on its broker. */
  interface Topics {
    List<String> list();

    /** Starts a consumer; a topic is new if it appeared after the listener's start. */
    ReliableConsumer startConsumer(String topic, boolean isNew);
  }

  private RunningListener(
      Listener listener,
      Topics topics,
      ListenerInboxes.@Nullable Inbox inbox,
      Duration closeTimeout) {
    this.closeTimeout = closeTimeout;
    this.listener = listener;
    this.topics = topics;
    this.inbox = inbox;
  }

  /** Starts all consumers or none, and takes over the inbox. */
  static RunningListener start(
      Listener listener,
      Topics topics,
      ListenerInboxes.@Nullable Inbox inbox,
      Duration closeTimeout) {
    RunningListener running = new RunningListener(listener, topics, inbox, closeTimeout);
    try {
      topics.list().forEach(topic -> running.startConsumerIfAbsent(topic, false));
    } catch (RuntimeException | Error failure) {
      running.close();
      throw failure;
    }
    ListenerTopics named = listener.settings().declared().topics();
    if (named.isPattern()) {
      if (running.consumersByTopic.isEmpty()) {
        log.info("Listener {} waits for topics that match {}", listener, named.pattern());
      }
      new Thread(TracingAgent.suppressed(running::followPattern), "bowline-topics").start();
    }
    return running;
  }

  /** Holds the lock, so that no consumer escapes a pause or the closing. */
  private synchronized void startConsumerIfAbsent(String topic, boolean isNew) {
    if (!closed && !paused && !consumersByTopic.containsKey(topic)) {
      consumersByTopic.put(topic, topics.startConsumer(topic, isNew));
    }
  }

  private void followPattern() {
    try {
      while (true) {
        if (wakeUp.tryAcquire(TOPIC_LISTING_INTERVAL.toSeconds(), TimeUnit.SECONDS)) {
          wakeUp.drainPermits();
        }
        if (closed) {
          return;
        }
        syncConsumersWithTopics();
      }
    } catch (InterruptedException interrupted) {
      failures = List.of("the thread that lists its topics was interrupted");
      Thread.currentThread().interrupt();
    }
  }

  private void syncConsumersWithTopics() {
    List<String> failed = new ArrayList<>();
    runRecordingFailure(
        "list its topics",
        failed,
        () -> {
          List<String> listed = topics.list();
          listed.forEach(
              topic ->
                  runRecordingFailure(
                      "read topic " + topic, failed, () -> startConsumerIfAbsent(topic, true)));
          closeConsumers(
              consumersByTopic.keySet().stream().filter(topic -> !listed.contains(topic)).toList());
        });
    failures = List.copyOf(failed);
  }

  private void runRecordingFailure(String what, List<String> failed, Runnable step) {
    try {
      step.run();
    } catch (RuntimeException | Error failure) {
      failed.add("cannot " + what + ": " + failure.getMessage());
      if (!closed && warnings.allows("update")) {
        log.warn("Listener {} cannot {}, and tries again", listener, what, failure);
      }
    }
  }

  /** Ends the wait for the next listing of a pattern's topics. */
  void listNow() {
    wakeUp.release();
  }

  /** Why topics that match the listener's pattern may not be read. */
  public List<String> failures() {
    return failures;
  }

  public List<ReliableConsumer> consumers() {
    return List.copyOf(consumersByTopic.values());
  }

  /** The name of its broker's bean; empty for the only one. */
  public String brokerBeanName() {
    return listener.settings().declared().broker();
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
    wakeUp.release();
    closeConsumers(List.copyOf(consumersByTopic.keySet()));
    if (inbox != null) {
      inbox.closeAction().run();
    }
  }

  private void closeConsumers(List<String> topicNames) {
    AtOnce.close(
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
