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

  /** The lane of messages for which the producer chooses one. */
  static final int ANY_LANE = -1;

  /** The lane of messages whose topic was not looked up yet. They are not sent. */
  static final int UNKNOWN_LANE = -2;

  /** Fewer unanswered messages than this may be the trouble of their keys alone. */
  private static final int SATURATED = 64;

  private final String topic;
  private final int lane;

  /** How many lanes its topic had; 0 if it is no lane. */
  private final int lanes;

  private final Retry retry;
  private final RandomGenerator random;
  private final HandOvers handOvers;

  private int inFlight;

  /** The last confirm, or the first send after a time without any in flight. */
  private long progress;

  /** Whether the last result was a confirm. */
  private boolean proven;

  /** The largest size that it has stored since its last refusal; -1 if it gets no runs. */
  private long largestStored = -1;

  /** Not the lock of the other fields, since its holder may wait for the broker. */
  private final Object preparing = new Object();

  private boolean prepared;

  private boolean paused;
  private long pausedSince;
  private final Backoff probes;
  private @Nullable OrderKey probe;
  private @Nullable OrderKey lastFailed;

  /** The last failure since the last confirm. */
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

  /** False if a message that was stored in this lane shows that the topic has grown. */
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
      probes.endAt(now + SteadyClock.nanos(retry.longest())); // for a probe that is not answered
    }
    if (inFlight++ == 0) {
      progress = now;
    }
    return true;
  }

  /** A message of this size was stored, by a producer that sends runs. */
  public synchronized void recordStored(long size) {
    largestStored = Math.max(largestStored, size);
  }

  /** A message was refused for its own fault, so the limit may have changed. */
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

  /** Runs the action of the first call; other calls return after it. */
  public void beforeFirstRun(Consumer<Destination> action) {
    synchronized (preparing) {
      if (!prepared) {
        prepared = true;
        action.accept(this);
      }
    }
  }

  /** Whether an admitted message is still to be sent. */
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

  /** An admitted message failed. Failures of one key alone pause nothing. */
  public synchronized void recordFailure(OrderKey key, String why, long now) {
    inFlight--;
    proven = false;
    cause = why;
    if (paused ? key.equals(probe) : lastFailed != null && !lastFailed.equals(key)) {
      pause(now);
    }
    lastFailed = key;
  }

  /** An admitted message ended in a way that says nothing about the destination. */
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

  /** The wait after this many failures. */
  long backOff(int failures) {
    return SteadyClock.nanos(retry.delayAfter(failures, random));
  }

  /** Whether it is paused. It pauses now if it is silent while many messages wait for it. */
  synchronized boolean isStalled(long now) {
    if (!paused && silence(now) > STALLED_AFTER && (inFlight >= SATURATED || handOvers.isBusy())) {
      pause(now);
      probes.endAt(now); // nothing has failed that a back-off could follow
    }
    return paused;
  }

  /** For how long messages are in flight without any confirm. */
  synchronized long silence(long now) {
    return inFlight == 0 ? 0 : now - progress;
  }

  /** Since when and why it is paused. */
  synchronized Stall stall() {
    return new Stall(this, null, pausedSince, cause);
  }

  /** Ends the back-off. */
  synchronized void retryNow(long now) {
    probes.endAt(now);
  }

  @Override
  public String toString() {
    return lane < 0 ? "topic " + topic : "lane " + lane + " of topic " + topic;
  }
}
