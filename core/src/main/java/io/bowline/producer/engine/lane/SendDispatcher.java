// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.machine.TracingAgent;
import io.bowline.message.Watermark;
import io.bowline.producer.engine.flow.ProducerInFlightLimiter;
import io.bowline.producer.engine.send.ProducerSettings;
import io.bowline.producer.engine.send.SendCompleter;
import io.bowline.producer.engine.send.SendThreads;
import io.bowline.retry.Retry;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.Connected;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What all lanes of a producer share: it hands their messages and watermarks to the transport, and
 * logs their faults. Thread-safe.
 */
final class SendDispatcher {
  private static final Logger log = LoggerFactory.getLogger(SendDispatcher.class);

  /** The longest back-off between two probes of a paused lane: 5 s. */
  private static final long MAX_PROBE_DELAY_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * A key counts as busy if this many of its messages in a row have waited, the last one for at
   * least {@link #BUSY_KEY_WAIT_NANOS}.
   */
  private static final int BUSY_KEY_MESSAGES = 100;

  private static final long BUSY_KEY_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  final MessageStamper stamper;
  final SendCompleter<LaneSend> outcomes;
  final SendThreads threads;
  final SteadyClock clock;
  final SendTimeLimits timeLimits;
  final boolean ordersLanes;
  final ProducerInFlightLimiter inFlightLimiter;

  /** The source of jitter for back-offs; thread-safe. */
  final RandomGenerator random;

  /** Receives the topics of messages that were proven not stored, on any thread. */
  final Consumer<String> onNotStored;

  private final Transport transport;
  private final Retry retry;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  SendDispatcher(
      Connected broker,
      ProducerSettings settings,
      MessageStamper stamper,
      SendCompleter<LaneSend> outcomes,
      SendThreads threads,
      Consumer<String> onNotStored) {
    this.transport = broker.transport();
    this.clock = broker.machine().newClock();
    this.random = broker.machine().random();
    this.stamper = stamper;
    this.outcomes = outcomes;
    this.threads = threads;
    this.onNotStored = onNotStored;
    this.retry = settings.retry();
    this.ordersLanes = settings.orderPerLane();
    this.timeLimits = SendTimeLimits.of(settings);
    long timeout = SteadyClock.nanos(settings.confirmTimeout());
    this.inFlightLimiter =
        new ProducerInFlightLimiter(
            settings.window(), timeout, clock, threads::runOnProgressThread);
  }

  /**
   * Hands a watermark to the transport; called under the lock of its lane.
   *
   * @param onResult is called on the progress thread with whether it is surely stored
   */
  CompletableFuture<Void> sendWatermark(
      LaneId laneId, Watermark watermark, Consumer<Boolean> onResult) {
    WatermarkCallback result = new WatermarkCallback(laneId, onResult);
    passToTransport(stamper.buildWatermark(laneId, watermark), result);
    return result.completion;
  }

  /** Receives the result of a watermark. */
  private final class WatermarkCallback implements SendCallback {
    private final LaneId laneId;
    private final Consumer<Boolean> onResult;
    private final CompletableFuture<Void> completion = new CompletableFuture<>();

    WatermarkCallback(LaneId laneId, Consumer<Boolean> onResult) {
      this.laneId = laneId;
      this.onResult = onResult;
    }

    @Override
    public void confirmed(Receipt receipt) {
      threads.runOnProgressThread(() -> reportResult(true));
    }

    @Override
    public void failed(TransportException failure) {
      threads.runOnProgressThread(() -> {
        throttledLog.warnFor(
            laneId.topic() + " watermark",
            "A watermark of lane {} of {} was not confirmed; the next one says the same",
            laneId.lane(),
            LogSafeText.formatName(laneId.topic()),
            failure);
        reportResult(false);
      });
    }

    private void reportResult(boolean isStored) {
      onResult.accept(isStored);
      completion.complete(null);
    }
  }

  /** Hands a message to the transport; called under the lock of its lane. */
  void passToTransport(Outgoing outgoing, SendCallback result) {
    TracingAgent.Scope scope = TracingAgent.suppress(); // the thread may be another sender's
    try {
      transport.handOver(outgoing, result);
    } catch (RuntimeException | Error broken) { // it may have been sent before the exception
      result.failed(TransportException.of(broken));
    } finally {
      scope.close();
    }
  }

  void reportRetry(LaneSend send, TransportException failure) {
    outcomes.countRetry(send);
    log.debug(
        "Message {} is sent again after try {}",
        LogSafeText.formatName(send.id),
        send.attempts.count(),
        LogSafeText.escapeFailure(failure));
  }

  /** Runs a task when a paused lane may be probed next; logs the pause once a probe has failed. */
  void scheduleProbeOfPausedLane(
      LaneId laneId, int failedProbes, TransportException failure, Runnable probeTask) {
    if (failedProbes > 0) {
      throttledLog.warnFor(
          laneId.topic() + " paused",
          "Lane {} of topic {} is paused, since its sends fail repeatedly. One message at a time is"
              + " tried, and the others wait until one is confirmed"
              + " for a topic. The last failure: {}",
          laneId.lane(),
          LogSafeText.formatName(laneId.topic()),
          LogSafeText.formatText(failure.getMessage()));
    }
    long delay = SteadyClock.nanos(retry.delayAfter(failedProbes + 1, random));
    threads.scheduleRetry(Math.min(delay, MAX_PROBE_DELAY_NANOS), probeTask);
  }

  /**
   * Logs and counts a message that was confirmed after later ones of its key.
   *
   * @param id its id, or empty
   */
  void reportReordering(String topic, String id, long keyNumber) {
    outcomes.countReordering(topic);
    throttledLog.warnFor(
        topic,
        "{} to topic {}, number {} of its key, was confirmed after later ones of the key:"
            + " consumers may see it behind them. Order.STRICT keeps them apart, unless the topic"
            + " was created again",
        id.isEmpty() ? "A message" : "Message " + LogSafeText.formatName(id),
        LogSafeText.formatName(topic),
        keyNumber);
  }

  /** Counts a message that waited for the outcome of the one before it, and logs a busy key. */
  void reportWaitForKey(String topic, long waitedNanos, int consecutiveWaits) {
    outcomes.countWaitForKey(topic);
    if (consecutiveWaits >= BUSY_KEY_MESSAGES && waitedNanos >= BUSY_KEY_WAIT_NANOS) {
      throttledLog.warnFor(
          topic + " busy",
          "A message to topic {} waited {} ms behind others of its key: to keep their order on this"
              + " broker, a key sends one message per round trip. Spread the messages over more"
              + " keys{}",
          LogSafeText.formatName(topic),
          TimeUnit.NANOSECONDS.toMillis(waitedNanos),
          transport.keepsPipelinedOrder()
              ? ", or use Order.PIPELINED, with which a message that the broker turns away is"
                  + " stored after later ones. That does not help an outbox"
              : "");
    }
  }
}
