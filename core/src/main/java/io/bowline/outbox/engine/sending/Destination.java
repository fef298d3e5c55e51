// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.engine.Backoff;
import io.bowline.retry.Retry;
import io.bowline.retry.SteadyClock;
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
public final class Destination implements RowGroup {
  /** After this time without a confirm, a destination or a message counts as stalled: 2 s. */
  public static final long STALLED_AFTER = TimeUnit.SECONDS.toNanos(2);

  /** The lane number for messages whose lane the producer chooses. */
  static final int ANY_LANE = -1;

  /** The lane number for messages whose topic was not looked up yet, which are not sent. */
  static final int UNKNOWN_LANE = -2;

  /** From this many unanswered messages on, the destination is blamed instead of their keys. */
  private static final int SATURATED = 64;

  private final String topic;
  private final int lane;

  /** The number of lanes of the topic at its lookup; 0 if this destination is not one lane. */
  private final int lanes;

  private final Retry retry;
  private final RandomGenerator random;
  private final HandOvers handOvers;

  private int inFlight;

  /** The time of the last confirm, or of the first send after a time with none in flight. */
  private long progress;

  private boolean proven;

  /** The largest message size stored since the last refusal; -1 if none, which prevents runs. */
  private long largestStored = -1;

  /** Guards the preparation for runs. A separate lock, since its holder may wait for the broker. */
  private final Object preparing = new Object();

  private boolean prepared;

  private boolean paused;
  private long pausedSince;
  private final Backoff probes;
  private @Nullable OrderKey probe;
  private @Nullable OrderKey lastFailed;

  /** The cause of the last failure; null after a confirm. */
  private @Nullable String cause;

  Destination(
      String topic, int lane, int lanes, Retry retry, RandomGenerator random, HandOvers handOvers) {
    this.topic = topic;
    this.lane = lane;
    this.lanes = lanes;
    this.retry = retry;
    this.random = random;
    this.probes = new Backoff(retry, random);
    this.handOvers = handOvers;
  }

  public String topic() {
    return topic;
  }

  int lane() {
    return lane;
  }

  boolean isLookedUp() {
    return lane != UNKNOWN_LANE;
  }

  /** Whether the topic had this lane at its lookup; false means that the topic has grown. */
  public boolean covers(int storedIn) {
    return lanes == 0 || storedIn < lanes;
  }

  public HandOvers handOvers() {
    return handOvers;
  }

  /** Whether a message of this key may be sent now; if so, it counts as in flight. */
  synchronized boolean admit(OrderKey key, long now) {
    if (paused) {
      if (!probes.isOver(now) || handOvers.isBusy()) {
        return false;
      }
      probe = key;
      // If this probe gets no answer, the next one is due after the longest back-off.
      probes.endAt(now + SteadyClock.nanos(retry.longest()));
    }
    if (inFlight++ == 0) {
      progress = now;
    }
    return true;
  }

  /** Records the size of a stored message; called only if the producer sends runs. */
  public synchronized void recordStored(long size) {
    largestStored = Math.max(largestStored, size);
  }

  /** Forgets the largest stored size after a refusal, since the broker's limit may have changed. */
  public synchronized void recordRefusal() {
    largestStored = -1;
  }

  /**
   * Whether a message may follow one of this size in a run; if so, it counts as in flight. Nothing
   * follows a message that is likely to be refused, since stopping a run delays other runs.
   */
  synchronized boolean admitAfter(long size) {
    boolean admitted = proven && !paused && size <= largestStored;
    inFlight += admitted ? 1 : 0;
    return admitted;
  }

  /** Runs the action once for this destination; concurrent callers wait until it has ended. */
  public void beforeFirstRun(Consumer<Destination> action) {
    synchronized (preparing) {
      if (!prepared) {
        prepared = true;
        action.accept(this);
      }
    }
  }

  /** Whether an admitted message may still be sent: during a pause, only the probe may. */
  public synchronized boolean accepts(OrderKey key) {
    return !paused || key.equals(probe);
  }

  public synchronized void recordConfirm(long now) {
    inFlight--;
    progress = now;
    proven = true;
    paused = false;
    probes.reset();
    probe = null;
    lastFailed = null;
    cause = null;
  }

  /** Records a failed send. A failed probe, or two failed keys in a row, pause the destination. */
  public synchronized void recordFailure(OrderKey key, String why, long now) {
    inFlight--;
    proven = false;
    cause = why;
    if (paused ? key.equals(probe) : lastFailed != null && !lastFailed.equals(key)) {
      pause(now);
    }
    lastFailed = key;
  }

  /** Stops counting a message as in flight, if its result says nothing about the destination. */
  public synchronized void release(OrderKey key, long now) {
    inFlight--;
    if (key.equals(probe)) {
      probe = null;
      probes.endAt(now);
    }
  }

  private void pause(long now) {
    pausedSince = paused ? pausedSince : now - silence(now);
    paused = true;
    probe = null;
    probes.failed(now);
  }

  /** The back-off in nanoseconds after this many failures. */
  long backOff(int failures) {
    return SteadyClock.nanos(retry.delayAfter(failures, random));
  }

  /** Whether the destination is paused. Pauses it first if many messages wait without a confirm. */
  synchronized boolean pauseIfStalled(long now) {
    if (!paused && silence(now) > STALLED_AFTER && (inFlight >= SATURATED || handOvers.isBusy())) {
      pause(now);
      probes.endAt(now); // probes at once, since no send has failed
    }
    return paused;
  }

  /** How long messages have been in flight without any confirm; 0 if none are in flight. */
  synchronized long silence(long now) {
    return inFlight == 0 ? 0 : now - progress;
  }

  /** Since when and why the destination is paused. */
  synchronized Stall stall() {
    return new Stall(this, null, pausedSince, cause);
  }

  /** Ends the back-off, so that the next probe may be sent now. */
  synchronized void retryNow(long now) {
    probes.endAt(now);
  }

  @Override
  public String toString() {
    return lane < 0 ? "topic " + topic : "lane " + lane + " of topic " + topic;
  }
}
