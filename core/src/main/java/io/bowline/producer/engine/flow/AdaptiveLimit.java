// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.flow;

/**
 * A congestion window in messages and bytes, driven by the delay of confirms. The lowest delay is
 * taken as the latency of the link, and the rest as time in a queue. The limit grows while that is
 * a small part of the time left until the confirm timeout, and shrinks when it is a large one.
 * Times are nanoseconds. Thread-safe.
 */
final class AdaptiveLimit {
  /**
   * A confirm counts as fast if it takes less than the allowed queueing time divided by this
   * number. It then raises the limit by more than its own size.
   */
  private static final int FAST_PART = 4;

  private static final int FAST_GAIN = 3;

  /** With so few messages in flight, no delay is caused by them. */
  private static final int FEW = 2;

  /**
   * What an unused limit keeps of its growth, so that a burst after a rest takes one round trip. If
   * the link has become slow meanwhile, 20 KiB/s carry it within the default confirm timeout.
   */
  private static final Window RESTED = new Window(2_048, 512 << 10);

  private final Window initial;
  private final Window most;
  private final Delays delays;
  private volatile double messages;
  private volatile double bytes;
  private long latency = Long.MAX_VALUE;

  /**
   * The thresholds of queueing, as parts of the confirm timeout without the latency.
   *
   * @param growPart the limit grows below one part in so many
   * @param shrinkPart it shrinks above one part in so many
   */
  record Delays(long timeout, int growPart, int shrinkPart) {}

  AdaptiveLimit(Window initial, Window most, Delays delays) {
    this.initial =
        new Window(
            Math.min(initial.messages(), most.messages()), Math.min(initial.bytes(), most.bytes()));
    this.most = most;
    this.delays = delays;
    messages = this.initial.messages();
    bytes = this.initial.bytes();
  }

  /** Whether one more message of any size may join this {@link Load}; always if it is empty. */
  boolean allows(long inFlight) {
    return Load.messages(inFlight) < messages && Load.bytes(inFlight) < bytes;
  }

  /** Whether one more message may join; reads the confirming threads' count only near the limit. */
  boolean allows(LoadCounter inFlight) {
    return allows(inFlight.atMost()) || allows(inFlight.get());
  }

  /**
   * Adapts to a confirm.
   *
   * @param inFlight the {@link Load} before the confirm
   * @param wanted whether messages wait: a limit that is not used proves nothing, and does not grow
   */
  synchronized void confirmed(long delay, int size, long inFlight, boolean wanted) {
    boolean few = messages <= FEW || bytes <= (double) FEW * size;
    latency = Math.min(few ? delay : Math.min(latency, delay), delays.timeout / 2);
    long spare = delays.timeout - latency;
    long early = spare / delays.growPart;
    long late = latency + spare / delays.shrinkPart;
    if (delay > late) {
      // The ratio is squared, since what is sent now waits behind all that is late already.
      double lost = 1 - Math.pow((double) late / delay, 2);
      set(
          Math.min(messages, (double) Load.messages(inFlight)) - lost,
          Math.min(bytes, (double) Load.bytes(inFlight)) - lost * size);
    } else if (wanted && delay < latency + early) {
      double gain = delay < early / FAST_PART ? FAST_GAIN : 1;
      // Dead lanes may hold more than the limit; this confirm shows that they do not load the link.
      set(
          Math.max(messages, (double) Load.messages(inFlight)) + gain,
          Math.max(bytes, (double) Load.bytes(inFlight)) + gain * size);
    }
  }

  /** Takes back the room of a failed attempt, which proves nothing about the link. */
  synchronized void failed(int size) {
    set(
        Math.max(Math.min(messages, initial.messages()), messages - 1),
        Math.max(Math.min(bytes, (double) initial.bytes()), bytes - size));
  }

  /** Starts again with the smallest limit. */
  synchronized void restart() {
    set(Math.min(messages, FEW), bytes);
  }

  /**
   * Halves what was not used, down to {@link #RESTED}, since the link may have changed. After an
   * idle time a limit below the initial one returns to that.
   *
   * @param peak the highest {@link Load} since the last call
   * @param periods how often to halve
   */
  synchronized void age(long peak, long periods) {
    double part = Math.pow(0.5, (double) periods);
    double keptMessages = Math.max(restedMessages(), messages * part);
    double keptBytes = Math.max(restedBytes(), bytes * part);
    if (peak == 0) {
      set(keptMessages, keptBytes);
    } else {
      set(
          Math.min(messages, Math.max(keptMessages, 2.0 * Load.messages(peak))),
          Math.min(bytes, Math.max(keptBytes, 2.0 * Load.bytes(peak))));
    }
  }

  private void set(double newMessages, double newBytes) {
    messages = Math.max(1, Math.min(most.messages(), newMessages));
    bytes = Math.max(1, Math.min((double) most.bytes(), newBytes));
  }

  /** Whether {@link #age} has nothing left to change in an idle time. */
  boolean isRested() {
    return messages == restedMessages() && bytes == restedBytes();
  }

  private double restedMessages() {
    return Math.max(initial.messages(), Math.min(messages, RESTED.messages()));
  }

  private double restedBytes() {
    return Math.max((double) initial.bytes(), Math.min(bytes, (double) RESTED.bytes()));
  }

  long messages() {
    return (long) Math.ceil(messages);
  }

  long bytes() {
    return (long) Math.ceil(bytes);
  }
}
