// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.Watermark;
import io.bowline.producer.engine.BatchingExecutor;
import io.bowline.producer.engine.PendingSend;
import io.bowline.producer.engine.ProducerSettings;
import io.bowline.producer.engine.SendOutcomes;
import io.bowline.producer.engine.SendThreads;
import io.bowline.producer.engine.SendTimes;
import io.bowline.producer.engine.flow.ProducerFlow;
import io.bowline.retry.Retry;
import io.bowline.retry.SteadyClock;
import io.bowline.transport.Connected;
import io.bowline.transport.OncePerMinute;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands messages to the transport and its results back to the lanes: directly if that neither waits
 * nor sends, otherwise on the progress thread, since a client's I/O thread must not be blocked.
 * Thread-safe.
 */
public final class SendDispatcher {
  private static final Logger log = LoggerFactory.getLogger(SendDispatcher.class);

  /** The longest back-off between two probes of a paused lane: 5 s. */
  private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  final Stamping stamping;
  final SendOutcomes outcomes;
  final SendThreads threads;
  public final SteadyClock clock;
  public final SendTimes times;
  public final ProducerFlow flow;

  /** Thread-safe. */
  final RandomGenerator random;

  private final Transport transport;
  private final Retry retry;
  private final BatchingExecutor<Runnable> progress;
  private final OncePerMinute warnings = new OncePerMinute();
  private Consumer<String> notStored = topic -> {};

  public SendDispatcher(
      Connected broker,
      ProducerSettings settings,
      Stamping stamping,
      SendOutcomes outcomes,
      SendThreads threads) {
    this.transport = broker.transport();
    this.clock = broker.machine().clock();
    this.random = broker.machine().random();
    this.stamping = stamping;
    this.outcomes = outcomes;
    this.threads = threads;
    this.progress = new BatchingExecutor<>(threads.progress(), Runnable::run);
    this.retry = settings.retry();
    this.times = SendTimes.of(settings);
    this.flow = new ProducerFlow(settings, clock, progress::add);
  }

  /**
   * Sets a listener for the topics of messages that were proven not stored. It is called by any
   * thread, and must be set before the first send.
   */
  void whenNotStored(Consumer<String> topic) {
    notStored = topic;
  }

  /**
   * Hands a watermark to the transport; called under the lock of its lane.
   *
   * @param stored is called on the progress thread with whether it is surely stored
   */
  public CompletableFuture<Void> mark(
      LaneId laneId, Function<Stamping.Source, Watermark> mark, Consumer<Boolean> stored) {
    MarkResult result = new MarkResult(laneId, stored);
    give(stamping.marked(laneId, mark), result);
    return result.ended;
  }

  /** Receives the result of a watermark. */
  private final class MarkResult implements SendCallback {
    private final LaneId laneId;
    private final Consumer<Boolean> stored;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    MarkResult(LaneId laneId, Consumer<Boolean> stored) {
      this.laneId = laneId;
      this.stored = stored;
    }

    @Override
    public void confirmed(Receipt receipt) {
      soon(() -> end(true));
    }

    @Override
    public void failed(TransportException failure) {
      soon(
          () -> {
            if (warnings.allows(laneId.topic() + " watermark")) {
              log.warn(
                  "A watermark of lane {} of {} was not confirmed; the next one says the same."
                      + " Logged at most once a minute",
                  laneId.lane(),
                  laneId.topic(),
                  failure);
            }
            end(false);
          });
    }

    private void end(boolean isStored) {
      stored.accept(isStored);
      ended.complete(null);
    }
  }

  private void give(Outgoing outgoing, SendCallback result) {
    try {
      transport.handOver(outgoing, result);
    } catch (RuntimeException | Error broken) { // it may have been sent before the exception
      result.failed(TransportException.of(broken));
    }
  }

  /** Hands a message to the transport; called under the lock of its lane. */
  void give(LaneSender lane, PendingSend send, int attempt) {
    give(
        Objects.requireNonNull(send.outgoing, "not stamped"),
        attempt == 1 ? send : new LaterAttempt(lane, send, attempt));
  }

  /** Receives the result of a retry; the {@link PendingSend} receives that of the first attempt. */
  private record LaterAttempt(LaneSender lane, PendingSend send, int attempt)
      implements SendCallback {
    @Override
    public void confirmed(Receipt receipt) {
      lane.dispatcher.confirmed(lane, send, attempt, receipt);
    }

    @Override
    public void failed(TransportException failure) {
      lane.dispatcher.failed(lane, send, attempt, failure);
    }
  }

  /** An attempt succeeded; called by a client's thread. */
  public void confirmed(LaneSender lane, PendingSend send, int attempt, Receipt receipt) {
    lane.flow.confirmed(send, attempt);
    if (!lane.confirmedAtOnce(send, attempt, receipt)) {
      confirmedSoon(lane, send, receipt);
    }
  }

  /**
   * Passes a confirm to the progress thread. Later confirms of the lane follow it there, so that
   * their order is kept.
   */
  private void confirmedSoon(LaneSender lane, PendingSend send, Receipt receipt) {
    lane.confirmsWaiting.incrementAndGet();
    soon(
        () -> {
          try {
            lane.confirmed(send, receipt);
          } finally {
            lane.confirmsWaiting.decrementAndGet();
          }
        });
  }

  /** An attempt failed; called by a client's thread. */
  public void failed(LaneSender lane, PendingSend send, int attempt, TransportException failure) {
    boolean heldBack = lane.failureReported(send);
    soon(
        () -> {
          lane.failed(send, attempt, failure);
          if (heldBack) {
            lane.failureHandled(send);
          }
        });
    if (failure.verdict() != Verdict.UNKNOWN && !failure.isOfMessage()) {
      notStored.accept(send.message.topic());
    }
  }

  void retrying(PendingSend send, TransportException failure) {
    outcomes.retrying(send);
    log.debug("Message {} is sent again after try {}", send.id, send.attempts.count(), failure);
  }

  /** Runs this when a paused lane may be probed next; logs the pause once a probe has failed. */
  void planProbe(LaneId laneId, int failedProbes, TransportException failure, Runnable due) {
    if (failedProbes > 0 && warnings.allows(laneId.topic() + " paused")) {
      log.warn(
          "Lane {} of topic {} is paused, since its sends fail repeatedly. One message at a time is"
              + " tried, and the others wait until one is confirmed. Logged at most once a minute"
              + " for a topic. The last failure: {}",
          laneId.lane(),
          laneId.topic(),
          failure.getMessage());
    }
    long delay = SteadyClock.nanos(retry.delayAfter(failedProbes + 1, random));
    threads.again(Math.min(delay, LONGEST_PAUSE_NANOS), due);
  }

  /**
   * Logs and counts a message that was confirmed after later ones of its key.
   *
   * @param id its id, or empty
   */
  void reordered(String topic, String id, long keyNumber) {
    outcomes.reordered(topic);
    if (warnings.allows(topic)) {
      log.warn(
          "{} to topic {}, number {} of its key, was confirmed after later ones of the key:"
              + " consumers may see it behind them. Order.STRICT keeps them apart, unless the topic"
              + " was created again",
          id.isEmpty() ? "A message" : "Message " + id,
          topic,
          keyNumber);
    }
  }

  /** Runs this on the progress thread. */
  void soon(Runnable task) {
    progress.add(task);
  }
}
