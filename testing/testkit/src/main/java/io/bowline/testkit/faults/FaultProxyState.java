// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.faults;

import io.bowline.testkit.faults.ProxiedConnection.Direction;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** The present faults of a proxy, and its counts. Thread-safe. */
final class FaultProxyState {
  /**
   * How late a forwarding thread may wake up and still catch up, so that the throughput does not
   * fall below the bandwidth limit: 20 ms.
   */
  private static final long LATE_WAKEUP_TOLERANCE_NANOS = 20_000_000;

  private boolean frozen;
  private boolean dropsAnswers;
  private boolean refusingConnections;
  private volatile long latencyNanos;
  private long maxBytesPerSecond;

  /**
   * For each direction, the time at which all bytes read so far will have passed at the limited
   * bandwidth.
   */
  private final Map<Direction, Long> bandwidthUsedUntilNanos = new EnumMap<>(Direction.class);

  private long acceptedConnections;
  private long bytesToServer;
  private long bytesBeingWrittenToServer;
  private long bytesToClients;
  private long droppedBytes;
  private String lastFailure = "none";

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

  synchronized void stopDroppingAnswers() {
    dropsAnswers = false;
  }

  synchronized void setRefusingConnections(boolean refuse) {
    refusingConnections = refuse;
  }

  synchronized void setLatency(Duration delayPerDirection) {
    latencyNanos = delayPerDirection.toNanos();
  }

  synchronized void setBandwidth(long limitBytesPerSecond) {
    maxBytesPerSecond = limitBytesPerSecond;
    bandwidthUsedUntilNanos.clear();
    notifyAll();
  }

  /**
   * Returns how many bytes to read at once. Under a bandwidth limit reads are small, so that the
   * data flows evenly.
   */
  synchronized int maxReadBytes(int bufferBytes) {
    long limit = maxBytesPerSecond;
    return limit == 0 ? bufferBytes : (int) Math.max(1, Math.min(bufferBytes, limit / 50));
  }

  /**
   * Waits until these bytes would have passed at the limited bandwidth, which all connections
   * share.
   */
  synchronized void awaitBandwidth(ProxiedConnection link, Direction direction, int bytes)
      throws InterruptedException {
    if (maxBytesPerSecond == 0) {
      return;
    }
    long earliest = System.nanoTime() - LATE_WAKEUP_TOLERANCE_NANOS;
    long free =
        bandwidthUsedUntilNanos.getOrDefault(direction, earliest + LATE_WAKEUP_TOLERANCE_NANOS);
    long until =
        (free - earliest > 0 ? free : earliest) + bytes * 1_000_000_000L / maxBytesPerSecond;
    bandwidthUsedUntilNanos.put(direction, until);
    while (until - System.nanoTime() > 0 && maxBytesPerSecond > 0 && !link.isCut()) {
      TimeUnit.NANOSECONDS.timedWait(this, until - System.nanoTime());
    }
  }

  synchronized void clearFaults() {
    frozen = false;
    dropsAnswers = false;
    refusingConnections = false;
    latencyNanos = 0;
    maxBytesPerSecond = 0;
    notifyAll();
  }

  synchronized boolean isRefusingConnections() {
    return refusingConnections;
  }

  /**
   * Waits for the simulated latency, and for as long as the connection is frozen. Returns false if
   * the data has to be dropped.
   */
  boolean awaitPermissionToForward(ProxiedConnection link, Direction direction)
      throws InterruptedException {
    // The simulated latency does not wait on this object's monitor, since each write of any
    // connection would then wake all delayed threads.
    link.sleepUnlessCut(latencyNanos);
    return awaitThawAndPermission(link, direction);
  }

  private synchronized boolean awaitThawAndPermission(ProxiedConnection link, Direction direction)
      throws InterruptedException {
    while ((frozen || link.isFrozen()) && !link.isCut()) {
      wait();
    }
    return !link.isCut() && !(direction == Direction.TO_CLIENT && dropsAnswers);
  }

  /** Notifies waiting threads that a connection was frozen, thawed, cut or closed. */
  synchronized void onConnectionChanged() {
    notifyAll();
  }

  synchronized void onConnected() {
    acceptedConnections++;
    notifyAll();
  }

  synchronized void onWriteStarted(Direction direction, int bytes) {
    if (direction == Direction.TO_SERVER) {
      bytesBeingWrittenToServer += bytes;
    }
  }

  synchronized void onWriteEnded(Direction direction, int bytes, boolean hasSucceeded) {
    int forwarded = hasSucceeded ? bytes : 0;
    if (direction == Direction.TO_SERVER) {
      bytesBeingWrittenToServer -= bytes;
      bytesToServer += forwarded;
    } else {
      bytesToClients += forwarded;
    }
    notifyAll();
  }

  synchronized void addDroppedBytes(int bytes) {
    droppedBytes += bytes;
    notifyAll();
  }

  synchronized void recordFailure(String description) {
    lastFailure = description;
  }

  synchronized long acceptedConnections() {
    return acceptedConnections;
  }

  synchronized long bytesToServer() {
    return bytesToServer;
  }

  /**
   * The bytes forwarded to the server, including writes that have not returned yet: the server may
   * have answered them already.
   */
  synchronized long bytesToServerIncludingPending() {
    return bytesToServer + bytesBeingWrittenToServer;
  }

  synchronized long bytesToClients() {
    return bytesToClients;
  }

  synchronized long droppedBytes() {
    return droppedBytes;
  }

  synchronized void await(String description, BooleanSupplier condition, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    try {
      while (!condition.getAsBoolean()) {
        long left = deadline - System.nanoTime();
        if (left <= 0) {
          throw new AssertionError("Waited " + timeout + " for " + description + "; saw " + this);
        }
        TimeUnit.NANOSECONDS.timedWait(this, Math.min(left, TimeUnit.SECONDS.toNanos(1)));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("Interrupted while waiting for " + description, e);
    }
  }

  @Override
  public synchronized String toString() {
    return "%d taken, %d bytes to the server, %d to clients, %d dropped, last trouble: %s"
        .formatted(acceptedConnections, bytesToServer, bytesToClients, droppedBytes, lastFailure);
  }
}
