// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.framework.TagFilteringConsumer;
import io.bowline.engine.LateStart;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Pending;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import io.bowline.retrystore.engine.RetryStoreAwareConsumer;
import io.bowline.spring.engine.lifecycle.ApplicationBrokerRegistry;
import io.bowline.spring.engine.listener.RunningListener;
import io.bowline.spring.engine.transaction.append.OutboxWriter;
import io.bowline.spring.engine.transaction.append.TrackedTransaction;
import io.bowline.transport.Backlog;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** Waits until an application under test is idle. Thread-safe. */
final class TesterIdleWaiter {
  /** The tester polls, since neither broker nor database announces that it is empty. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  private static final boolean SPRING_TX_ON_CLASS_PATH =
      ClassUtils.isPresent(
          "org.springframework.transaction.support.TransactionSynchronizationManager",
          TesterIdleWaiter.class.getClassLoader());

  private final ConfigurableListableBeanFactory beans;
  private final TesterMessageRecorder recording;

  private volatile boolean observationVerified;

  TesterIdleWaiter(ConfigurableListableBeanFactory beans, TesterRecorderRegistrar observations) {
    this.beans = beans;
    this.recording = observations.recording();
  }

  void awaitIdle(Duration timeout) {
    requireNoUncommittedAppends();
    long start = System.nanoTime();
    for (List<String> waiting = describePendingWork();
        !waiting.isEmpty();
        waiting = describePendingWork()) {
      Duration waited = Duration.ofNanos(System.nanoTime() - start);
      if (waited.compareTo(timeout) >= 0 || Thread.currentThread().isInterrupted()) {
        throw new AssertionError(
            "The application is not idle after %d ms:\n- %s"
                .formatted(waited.toMillis(), String.join("\n- ", waiting)));
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  private static void requireNoUncommittedAppends() {
    if (SPRING_TX_ON_CLASS_PATH
        && TransactionSynchronizationManager.isSynchronizationActive()
        && TransactionSynchronizationManager.getSynchronizations().stream()
            .anyMatch((Object callback) ->
                callback instanceof OutboxWriter.AppendCallbackMarker
                    || (callback instanceof TrackedTransaction tracked
                        && tracked.hasOutboxWrites()))) {
      throw new IllegalStateException(
          "Messages were appended in a transaction that is still open, and are only sent after its"
              + " commit. Remove @Transactional from the test, or commit with TestTransaction");
    }
  }

  /**
   * Looks for pending work in the order in which work moves: a handler appends before its message
   * is acknowledged, a message is stored before it is acknowledged, and a row is sent before it is
   * deleted. Only a send leads back to the listeners, so the answer holds if none has ended
   * meanwhile.
   */
  private List<String> describePendingWork() {
    List<String> waiting = new ArrayList<>();
    MessagingComponents parts = beans.getBean(MessagingComponents.class);
    for (LateStart<?> late : parts.pendingStarts()) {
      waiting.add(
          "The " + late + " has not started" + late.lastFailure().map(e -> ": " + e).orElse(""));
    }
    try {
      requireSendsAreObserved();
      hurryDeletions(parts);
      long ended = recording.endedSendCount();
      for (RunningListener listener : parts.startedListeners()) {
        listener
            .consumers()
            .forEach(consumer -> describeBacklogInto(listener.brokerBeanName(), consumer, waiting));
      }
      parts.applicationConsumers().forEach(consumer -> describeBacklogInto("", consumer, waiting));
      parts.consumers().forEach(consumer -> describeWaitingKeysInto(consumer, waiting));
      beans
          .getBeanProvider(OutboxStore.class)
          .forEach(outbox -> describeOutboxInto(outbox, waiting));
      parts
          .databases()
          .forEach(
              one -> one.outbox().ifPresent(outbox -> describeOutboxInto(outbox.store(), waiting)));
      recording
          .inFlightByTopic()
          .forEach((topic, n) -> waiting.add("Topic " + topic + ": " + n + " sends in flight"));
      if (waiting.isEmpty() && recording.endedSendCount() != ended) {
        waiting.add("Messages are still being sent");
      }
    } catch (TransportException | JdbcStoreException | BeanCreationException noAnswer) {
      waiting.add("What waits cannot be counted: " + noAnswer.getMessage());
    }
    return waiting;
  }

  /** A row counts as pending until it is deleted, which a busy relay does only at intervals. */
  private static void hurryDeletions(MessagingComponents parts) {
    parts.relaysByName().values().stream()
        .flatMap(one -> one.relay().flatMap(LateStart::startedResource).stream())
        .forEach(OutboxRelay::deleteConfirmedNow);
  }

  /**
   * Verifies that sends are observed, by sending through a closed producer. That sends nothing, but
   * its rejection is observed like any outcome.
   */
  private void requireSendsAreObserved() {
    if (observationVerified) {
      return;
    }
    for (String name : beans.getBeanNamesForType(Bowline.class)) {
      ReliableProducer closed =
          ProducerInternals.of(beans.getBean(name, Bowline.class).producer("tester"))
              .openWithoutFailureLog();
      closed.close();
      long before = recording.endedSendCount();
      closed.send(Message.to("tester")).exceptionally(_ -> null).join();
      if (recording.endedSendCount() == before) {
        throw new IllegalStateException(
            "BowlineTester cannot see what the bean '%s' sends. Do not disable Bowline's observations in tests; to a Bowline of your own, pass the bean ObservationRegistry with observations(…)"
                .formatted(name));
      }
    }
    observationVerified = true;
  }

  private void describeBacklogInto(
      String broker, ReliableConsumer consumer, List<String> pendingWork) {
    String topic = consumer.topic();
    String group = consumer.group();
    Backlog backlog =
        beans
            .getBean(ApplicationBrokerRegistry.class)
            .connectAndCreateTopics(broker)
            .admin()
            .backlog(topic, group);
    // RabbitMQ leaves out what members hold, and RocketMQ counts a message some time after its
    // confirmation. Elsewhere the broker knows best, also of other members.
    boolean complete = backlog.quality() != Backlog.Quality.AT_LEAST && !backlog.lanes().isEmpty();
    long left = Math.max(backlog.messages(), complete ? 0 : countUnfinished(consumer));
    if (left > 0) {
      List<String> facts = new ArrayList<>(List.of(left + " messages are not acknowledged"));
      facts.addAll(consumer.health().reasons());
      recording.lastFailure(topic, group).ifPresent(last -> facts.add("last failure: " + last));
      pendingWork.add("Group " + group + " of topic " + topic + ": " + String.join("; ", facts));
    }
  }

  /** Counts a consumer's unfinished messages by the recording, without those in the retry store. */
  private long countUnfinished(ReliableConsumer consumer) {
    TagFilteringConsumer filter = consumer instanceof TagFilteringConsumer own ? own : _ -> true;
    return recording.countUnfinished(consumer.topic(), consumer.group(), filter)
        - storedKeysOf(consumer).map(keys -> keys.summary().messages()).orElse(0L);
  }

  /**
   * Adds the keys that wait in a consumer's retry store to the list of pending work. Parked keys do
   * not count, just as dead letters do not.
   */
  private static void describeWaitingKeysInto(ReliableConsumer consumer, List<String> pendingWork) {
    for (StoredKey key : storedKeysOf(consumer).map(keys -> keys.waiting(3)).orElse(List.of())) {
      pendingWork.add(
          "Group %s of topic %s: %d messages of key %s wait in the retry store%s"
              .formatted(
                  consumer.group(),
                  consumer.topic(),
                  key.messages(),
                  key.key().orElse("(none)"),
                  key.reason().isEmpty() ? "" : "; last failure: " + key.reason()));
    }
  }

  private static Optional<StoredKeys> storedKeysOf(ReliableConsumer consumer) {
    return consumer instanceof RetryStoreAwareConsumer storing
        ? storing.storedKeys()
        : Optional.empty();
  }

  /**
   * Adds an outbox's unsent messages to the list of pending work. Catches every runtime exception,
   * since each kind of store has its own, whose class may not be on the class path.
   */
  private static void describeOutboxInto(OutboxStore outbox, List<String> pendingWork) {
    try {
      describeUnsentAndWakeRelay(outbox, pendingWork);
    } catch (RuntimeException noAnswer) {
      pendingWork.add("Outbox " + outbox.name() + " cannot be counted: " + noAnswer.getMessage());
    }
  }

  private static void describeUnsentAndWakeRelay(OutboxStore outbox, List<String> pendingWork) {
    if (!outbox.overdue().isZero()) {
      pendingWork.add("Outbox " + outbox.name() + ": a scheduled message is due and not released");
    }
    Pending pending = outbox.pending();
    if (pending.rows() > 0) {
      if (outbox instanceof JdbcOutbox jdbc) {
        jdbc.wake();
      }
      List<String> facts = new ArrayList<>(List.of(pending.rows() + " messages are not sent"));
      outbox.parked(3).forEach(parked -> facts.add("parked: " + parked.reason()));
      pendingWork.add("Outbox " + outbox.name() + ": " + String.join("; ", facts));
    }
  }
}
