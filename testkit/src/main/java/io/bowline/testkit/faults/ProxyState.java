// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.faults;

import io.bowline.testkit.faults.ProxyLink.Direction;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/** The present faults of a proxy, and its counts. Thread-safe. */
final class ProxyState {
  /** A thread that wakes late by up to this time does not lower the bandwidth: 20 ms. */
  private static final long SLACK_NANOS = 20_000_000;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private boolean frozen;
  private boolean dropsAnswers;
  private boolean refuses;
  private long latencyNanos;
  private long bytesPerSecond;

  /** When the link has carried everything that it was given, in each direction. */
  private final Map<Direction, Long> freeAt = new EnumMap<>(Direction.class);

  private long connections;
  private long toServer;
  private long beingWrittenToServer;
  private long toClients;
  private long dropped;
  private String lastTrouble = "none";

  void freeze() {
    change(() -> frozen = true);
  }

  void thaw() {
    change(() -> frozen = false);
  }

  void dropAnswers() {
    change(() -> dropsAnswers = true);
  }

  void keepAnswers() {
    change(() -> dropsAnswers = false);
  }

  void refuse(boolean refuse) {
    change(() -> refuses = refuse);
  }

  void latency(Duration eachWay) {
    change(() -> latencyNanos = eachWay.toNanos());
  }

  void bandwidth(long bytes) {
    change(
        () -> {
          bytesPerSecond = bytes;
          freeAt.clear();
        });
  }

  /** The most bytes of one read, so that a limited link carries them evenly. */
  int largestRead(int buffer) {
    long limit = read(() -> bytesPerSecond);
    return limit == 0 ? buffer : (int) Math.max(1, Math.min(buffer, limit / 50));
  }

  /** Waits for as long as these bytes take, behind those of all connections. */
  void carry(ProxyLink link, Direction direction, int bytes) throws InterruptedException {
    lock.lock();
    try {
      if (bytesPerSecond == 0) {
        return;
      }
      long earliest = System.nanoTime() - SLACK_NANOS;
      long free = freeAt.getOrDefault(direction, earliest + SLACK_NANOS);
      long until =
          (free - earliest > 0 ? free : earliest) + bytes * 1_000_000_000L / bytesPerSecond;
      freeAt.put(direction, until);
      while (until - System.nanoTime() > 0 && bytesPerSecond > 0 && !link.over()) {
        changed.awaitNanos(until - System.nanoTime());
      }
    } finally {
      lock.unlock();
    }
  }

  void forward() {
    change(
        () -> {
          frozen = false;
          dropsAnswers = false;
          refuses = false;
          latencyNanos = 0;
          bytesPerSecond = 0;
        });
  }

  boolean refuses() {
    lock.lock();
    try {
      return refuses;
    } finally {
      lock.unlock();
    }
  }

  /** Waits while this link is frozen, and for the latency; false if the data has to be dropped. */
  boolean admits(ProxyLink link, Direction direction) throws InterruptedException {
    lock.lock();
    try {
      long until = System.nanoTime() + latencyNanos;
      for (long left = latencyNanos; left > 0 && !link.over(); left = until - System.nanoTime()) {
        changed.awaitNanos(left);
      }
      while ((frozen || link.frozen()) && !link.over()) {
        changed.await();
      }
      return !link.over() && !(direction == Direction.TO_CLIENT && dropsAnswers);
    } finally {
      lock.unlock();
    }
  }

  /** Notifies waiting threads that a link has changed. */
  void changed() {
    change(() -> {});
  }

  void connected() {
    change(() -> connections++);
  }

  void writeBegins(Direction direction, int bytes) {
    if (direction == Direction.TO_SERVER) {
      change(() -> beingWrittenToServer += bytes);
    }
  }

  void writeEnded(Direction direction, int bytes, boolean written) {
    int forwarded = written ? bytes : 0;
    change(
        () -> {
          if (direction == Direction.TO_SERVER) {
            beingWrittenToServer -= bytes;
            toServer += forwarded;
          } else {
            toClients += forwarded;
          }
        });
  }

  void dropped(int bytes) {
    change(() -> dropped += bytes);
  }

  void failed(String what) {
    change(() -> lastTrouble = what);
  }

  long connections() {
    return read(() -> connections);
  }

  long toServer() {
    return read(() -> toServer);
  }

  /** Includes writes that have not returned yet: the server may have answered them already. */
  long begunToServer() {
    return read(() -> toServer + beingWrittenToServer);
  }

  long toClients() {
    return read(() -> toClients);
  }

  long dropped() {
    return read(() -> dropped);
  }

  private interface Count {
    long value();
  }

  private long read(Count count) {
    lock.lock();
    try {
      return count.value();
    } finally {
      lock.unlock();
    }
  }

  private void change(Runnable how) {
    lock.lock();
    try {
      how.run();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  void await(String what, BooleanSupplier holds, Duration within) {
    long deadline = System.nanoTime() + within.toNanos();
    lock.lock();
    try {
      while (!holds.getAsBoolean()) {
        long left = deadline - System.nanoTime();
        if (left <= 0) {
          throw new AssertionError("Waited " + within + " for " + what + "; saw " + this);
        }
        changed.awaitNanos(Math.min(left, TimeUnit.SECONDS.toNanos(1)));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("Interrupted while waiting for " + what, e);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public String toString() {
    lock.lock();
    try {
      return "%d taken, %d bytes to the server, %d to clients, %d dropped, last trouble: %s"
          .formatted(connections, toServer, toClients, dropped, lastTrouble);
    } finally {
      lock.unlock();
    }
  }
}
