// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.engine.Backoff;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.retry.Retry;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A part of the broker that can fail alone: a lane of a topic, or a topic for its messages without
 * a key. It is paused if it fails for several keys or stops answering. Then one message at a time
 * probes it, with back-off, until one is confirmed. Times are nanoseconds of one steady clock.
 * Thread-safe.
 */
public final class RelayDestination implements KeyOrDestination {
  /** After this time without a confirm, a destination or a message counts as stalled: 2 s. */
  public static final long STALLED_AFTER_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The lane number for messages whose lane the producer chooses. */
  static final int ANY_LANE = -1;

  /** The lane number for messages whose topic was not looked up yet, which are not sent. */
  static final int UNKNOWN_LANE = -2;

  /**
   * With this many unanswered messages, the whole destination is paused, instead of treating their
   * keys as stalled one by one.
   */
  private static final int MIN_UNANSWERED_TO_PAUSE = 64;

  private final String topic;
  private final int lane;

  /** The number of lanes of the topic at its lookup; 0 if this destination is not one lane. */
  private final int topicLaneCount;

  private final Retry retry;
  private final RandomGenerator random;
  private final DestinationSendQueue sendQueue;

  private int messagesInFlight;

  /** The time of the last confirm, or of the first send after a time with none in flight. */
  private long lastProgressNanos;

  private boolean lastResultWasConfirm;

  /**
   * The size of the largest message confirmed since the last refusal; -1 if there is none, in which
   * case each key sends one message at a time.
   */
  private long largestConfirmedMessageBytes = -1;

  /**
   * Guards the preparation for pipelined sends. It is a separate lock, since its holder may wait
   * for the broker.
   */
  private final Object pipeliningPreparationLock = new Object();

  private boolean preparedForPipelining;

  private boolean paused;
  private long pausedSinceNanos;
  private final Backoff probeBackoff;
  private @Nullable RowOrderingKey probeKey;
  private @Nullable RowOrderingKey lastFailedKey;

  /** The cause of the last failure; null after a confirm. */
  private @Nullable String lastFailureCause;

  RelayDestination(
      String topic,
      int lane,
      int topicLaneCount,
      Retry retry,
      RandomGenerator random,
      DestinationSendQueue sendQueue) {
    this.topic = topic;
    this.lane = lane;
    this.topicLaneCount = topicLaneCount;
    this.retry = retry;
    this.random = random;
    this.probeBackoff = new Backoff(retry, random);
    this.sendQueue = sendQueue;
  }

  public String topic() {
    return topic;
  }

  int lane() {
    return lane;
  }

  boolean isLaneCountKnown() {
    return lane != UNKNOWN_LANE;
  }

  /** Whether the topic had this lane at its lookup; false means that the topic has grown. */
  public boolean hadLaneAtLookup(int confirmedLane) {
    return topicLaneCount == 0 || confirmedLane < topicLaneCount;
  }

  public DestinationSendQueue sendQueue() {
    return sendQueue;
  }

  /** Whether a message of this key may be sent now; if so, it counts as in flight. */
  synchronized boolean tryAdmitSend(RowOrderingKey key, long nowNanos) {
    if (paused) {
      if (!probeBackoff.isWaitOver(nowNanos) || sendQueue.hasUnsentMessages()) {
        return false;
      }
      probeKey = key;
      // If this probe gets no answer, the next one is due after the longest back-off.
      probeBackoff.endWaitAt(nowNanos + SteadyClock.nanos(retry.longest()));
    }
    if (messagesInFlight++ == 0) {
      lastProgressNanos = nowNanos;
    }
    return true;
  }

  /**
   * Records the size of a confirmed message; called only if the producer can have several messages
   * of a key in flight.
   */
  public synchronized void recordConfirmedSize(long messageBytes) {
    largestConfirmedMessageBytes = Math.max(largestConfirmedMessageBytes, messageBytes);
  }

  /** Forgets the largest stored size after a refusal, since the broker's limit may have changed. */
  public synchronized void resetLargestConfirmedSize() {
    largestConfirmedMessageBytes = -1;
  }

  /**
   * Whether a key's next message may be sent while its previous one, of this size, is unconfirmed;
   * if so, it counts as in flight. Nothing follows a message that is likely to be refused, since
   * stopping one key's pipelined sends delays those of other keys.
   */
  synchronized boolean tryAdmitPipelinedSend(long previousMessageBytes) {
    boolean admitted =
        lastResultWasConfirm && !paused && previousMessageBytes <= largestConfirmedMessageBytes;
    messagesInFlight += admitted ? 1 : 0;
    return admitted;
  }

  /** Runs the action once for this destination; concurrent callers wait until it has ended. */
  public void prepareOnceForPipelining(Consumer<RelayDestination> action) {
    synchronized (pipeliningPreparationLock) {
      if (!preparedForPipelining) {
        preparedForPipelining = true;
        action.accept(this);
      }
    }
  }

  /** Whether an admitted message may still be sent: during a pause, only the probe may. */
  public synchronized boolean canStillSend(RowOrderingKey key) {
    return !paused || key.equals(probeKey);
  }

  public synchronized void recordConfirm(long nowNanos) {
    messagesInFlight--;
    lastProgressNanos = nowNanos;
    lastResultWasConfirm = true;
    paused = false;
    probeBackoff.reset();
    probeKey = null;
    lastFailedKey = null;
    lastFailureCause = null;
  }

  /** Records a failed send. A failed probe, or two failed keys in a row, pause the destination. */
  public synchronized void recordFailure(RowOrderingKey key, String cause, long nowNanos) {
    messagesInFlight--;
    lastResultWasConfirm = false;
    lastFailureCause = cause;
    if (paused ? key.equals(probeKey) : lastFailedKey != null && !lastFailedKey.equals(key)) {
      pauseWithBackoff(nowNanos);
    }
    lastFailedKey = key;
  }

  /** Stops counting a message as in flight, if its result says nothing about the destination. */
  public synchronized void releaseInFlight(RowOrderingKey key, long nowNanos) {
    messagesInFlight--;
    if (key.equals(probeKey)) {
      probeKey = null;
      probeBackoff.endWaitAt(nowNanos);
    }
  }

  private void pauseWithBackoff(long nowNanos) {
    pausedSinceNanos = paused ? pausedSinceNanos : nowNanos - nanosWithoutConfirm(nowNanos);
    paused = true;
    probeKey = null;
    probeBackoff.recordFailure(nowNanos);
  }

  /** The back-off in nanoseconds after this many failures. */
  long backoffNanos(int failures) {
    return SteadyClock.nanos(retry.delayAfter(failures, random));
  }

  /** Whether the destination is paused. Pauses it first if many messages wait without a confirm. */
  synchronized boolean pauseIfStalled(long nowNanos) {
    if (!paused
        && nanosWithoutConfirm(nowNanos) > STALLED_AFTER_NANOS
        && (messagesInFlight >= MIN_UNANSWERED_TO_PAUSE || sendQueue.hasUnsentMessages())) {
      pauseWithBackoff(nowNanos);
      probeBackoff.endWaitAt(nowNanos); // probes at once, since no send has failed
    }
    return paused;
  }

  /** How long messages have been in flight without any confirm; 0 if none are in flight. */
  synchronized long nanosWithoutConfirm(long nowNanos) {
    return messagesInFlight == 0 ? 0 : nowNanos - lastProgressNanos;
  }

  /** Since when and why the destination is paused. */
  synchronized RelaySendStall toStall() {
    return new RelaySendStall(this, null, pausedSinceNanos, lastFailureCause);
  }

  /** Ends the back-off, so that the next probe may be sent now. */
  synchronized void retryNow(long nowNanos) {
    probeBackoff.endWaitAt(nowNanos);
  }

  @Override
  public String toString() {
    return lane < 0
        ? "topic " + LogSafeText.formatName(topic)
        : "lane " + lane + " of topic " + LogSafeText.formatName(topic);
  }
}
