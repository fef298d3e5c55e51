// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.lock.LockLease;
import io.bowline.lock.LockLeases;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Leases locks in memory, for tests in one JVM. Thread-safe. */
public final class InMemoryLockLeases implements LockLeases {
  private final Map<String, LockRow> locksByName = new HashMap<>();

  /**
   * A leased lock.
   *
   * @param freeAtNanos its expiry, in nanoseconds of the steady clock
   */
  private record LockRow(String owner, long fencingToken, long freeAtNanos) {}

  /** Creates an empty store. */
  public InMemoryLockLeases() {}

  @Override
  public synchronized Optional<LockLease> take(String name, String owner, Duration leaseDuration) {
    LockRow row = locksByName.get(name);
    if (row != null && row.freeAtNanos - System.nanoTime() > 0) {
      return Optional.empty();
    }
    long token = row == null ? 1 : row.fencingToken + 1;
    locksByName.put(name, new LockRow(owner, token, System.nanoTime() + leaseDuration.toNanos()));
    return Optional.of(new LockLease(name, owner, token));
  }

  @Override
  public synchronized boolean renew(LockLease lease, Duration leaseDuration) {
    LockRow row = locksByName.get(lease.name());
    if (row == null || !row.owner.equals(lease.owner())) {
      return false;
    }
    locksByName.put(
        lease.name(),
        new LockRow(row.owner, row.fencingToken, System.nanoTime() + leaseDuration.toNanos()));
    return true;
  }

  @Override
  public synchronized void giveBack(LockLease lease) {
    LockRow row = locksByName.get(lease.name());
    if (row != null && row.owner.equals(lease.owner())) {
      locksByName.put(lease.name(), new LockRow("", row.fencingToken, System.nanoTime()));
    }
  }
}
