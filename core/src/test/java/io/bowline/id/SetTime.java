// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

import io.bowline.id.engine.IdClocks;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.concurrent.atomic.AtomicLong;

/** A clock that a test controls. A pause advances it instead of waiting. Thread-safe. */
final class SetTime extends Clock {
  static final long START = Instant.parse("2026-11-21T00:00:00Z").toEpochMilli();

  private final AtomicLong wallNanos = new AtomicLong();
  private final AtomicLong steadyNanos = new AtomicLong(-5_000_000);
  volatile long setBy;
  volatile Runnable onPause = () -> {};

  /** This clock for an id generator. */
  IdClocks time() {
    return new IdClocks(this, steadyNanos::get, this::pause);
  }

  private void pause(long nanos) {
    steadyNanos.addAndGet(nanos);
    wallNanos.addAndGet(nanos);
    onPause.run();
  }

  /** Advances both clocks. */
  void advance(long millis) {
    pause(millis * 1_000_000);
  }

  /** Sets only the time of day, forward or back. */
  void jump(long millis) {
    long before = setBy;
    setBy = before + millis;
  }

  @Override
  public long millis() {
    return START + setBy + wallNanos.get() / 1_000_000;
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }

  @Override
  public ZoneId getZone() {
    return ZoneOffset.UTC;
  }

  @Override
  public Clock withZone(ZoneId zone) {
    return this;
  }
}
