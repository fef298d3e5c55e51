// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.faults;

import io.bowline.testkit.faults.ProxyLink.Direction;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** The present faults of a proxy, and its counts. Thread-safe. */
final class ProxyState {
  /** A thread that wakes late by up to this time does not lower the bandwidth: 20 ms. */
  private static final long SLACK_NANOS = 20_000_000;

  private boolean frozen;
  private boolean dropsAnswers;
  private boolean refuses;
  private volatile long latencyNanos;
  private long bytesPerSecond;

  /** When the link has carried everything that it was given, in each direction. */
  private final Map<Direction, Long> freeAt = new EnumMap<>(Direction.class);

  private long connections;
  private long toServer;
  private long beingWrittenToServer;
  private long toClients;
  private long dropped;
  private String lastTrouble = "none";

  synchronized void freeze() {
    frozen = true;
  }

  synchronized void thaw() {
    frozen = false;
    notifyAll();
  }

  synchronized void dropAnswers() {
    dropsAnswers = true;
  }

  synchronized void keepAnswers() {
    dropsAnswers = false;
  }

  synchronized void refuse(boolean refuse) {
    refuses = refuse;
  }

  synchronized void latency(Duration eachWay) {
    latencyNanos = eachWay.toNanos();
  }

  synchronized void bandwidth(long bytes) {
    bytesPerSecond = bytes;
    freeAt.clear();
    notifyAll();
  }

  /** The most bytes of one read, so that a limited link carries them evenly. */
  synchronized int largestRead(int buffer) {
    long limit = bytesPerSecond;
    return limit == 0 ? buffer : (int) Math.max(1, Math.min(buffer, limit / 50));
  }

  /** Waits for as long as these bytes take, behind those of all connections. */
  synchronized void carry(ProxyLink link, Direction direction, int bytes)
      throws InterruptedException {
    if (bytesPerSecond == 0) {
      return;
    }
    long earliest = System.nanoTime() - SLACK_NANOS;
    long free = freeAt.getOrDefault(direction, earliest + SLACK_NANOS);
    long until = (free - earliest > 0 ? free : earliest) + bytes * 1_000_000_000L / bytesPerSecond;
    freeAt.put(direction, until);
    while (until - System.nanoTime() > 0 && bytesPerSecond > 0 && !link.over()) {
      TimeUnit.NANOSECONDS.timedWait(this, until - System.nanoTime());
    }
  }

  synchronized void forward() {
    frozen = false;
    dropsAnswers = false;
    refuses = false;
    latencyNanos = 0;
    bytesPerSecond = 0;
    notifyAll();
  }

  synchronized boolean refuses() {
    return refuses;
  }

  /** Waits while this link is frozen, and for the latency; false if the data has to be dropped. */
  boolean admits(ProxyLink link, Direction direction) throws InterruptedException {
    // The delay does not wait on this monitor: each write of any link would wake all the others
    // that are delayed.
    link.awaitCut(latencyNanos);
    return admitsOnceThawed(link, direction);
  }

  private synchronized boolean admitsOnceThawed(ProxyLink link, Direction direction)
      throws InterruptedException {
    while ((frozen || link.frozen()) && !link.over()) {
      wait();
    }
    return !link.over() && !(direction == Direction.TO_CLIENT && dropsAnswers);
  }

  /** Notifies waiting threads that a link has changed. */
  synchronized void changed() {
    notifyAll();
  }

  synchronized void connected() {
    connections++;
    notifyAll();
  }

  synchronized void writeBegins(Direction direction, int bytes) {
    if (direction == Direction.TO_SERVER) {
      beingWrittenToServer += bytes;
    }
  }

  synchronized void writeEnded(Direction direction, int bytes, boolean written) {
    int forwarded = written ? bytes : 0;
    if (direction == Direction.TO_SERVER) {
      beingWrittenToServer -= bytes;
      toServer += forwarded;
    } else {
      toClients += forwarded;
    }
    notifyAll();
  }

  synchronized void dropped(int bytes) {
    dropped += bytes;
    notifyAll();
  }

  synchronized void failed(String what) {
    lastTrouble = what;
  }

  synchronized long connections() {
    return connections;
  }

  synchronized long toServer() {
    return toServer;
  }

  /**
   * The bytes forwarded to the server, including writes that have not returned yet: the server may
   * have answered them already.
   */
  synchronized long begunToServer() {
    return toServer + beingWrittenToServer;
  }

  synchronized long toClients() {
    return toClients;
  }

  synchronized long dropped() {
    return dropped;
  }

  synchronized void await(String what, BooleanSupplier holds, Duration within) {
    long deadline = System.nanoTime() + within.toNanos();
    try {
      while (!holds.getAsBoolean()) {
        long left = deadline - System.nanoTime();
        if (left <= 0) {
          throw new AssertionError("Waited " + within + " for " + what + "; saw " + this);
        }
        TimeUnit.NANOSECONDS.timedWait(this, Math.min(left, TimeUnit.SECONDS.toNanos(1)));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("Interrupted while waiting for " + what, e);
    }
  }

  @Override
  public synchronized String toString() {
    return "%d taken, %d bytes to the server, %d to clients, %d dropped, last trouble: %s"
        .formatted(connections, toServer, toClients, dropped, lastTrouble);
  }
}
