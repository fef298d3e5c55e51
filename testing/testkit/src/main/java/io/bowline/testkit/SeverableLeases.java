// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.lock.LeasedLocks;
import io.bowline.lock.LockLease;
import io.bowline.lock.LockLeases;
import java.time.Duration;
import java.util.Optional;

/** A store of lock leases from which a process can be disconnected. Thread-safe. */
public final class SeverableLeases implements LockLeases {
  private final LockLeases store;
  private volatile boolean disconnected;

  private SeverableLeases(LockLeases store) {
    this.store = store;
  }

  /** Creates the locks of one process, for {@link KeyLockConformance}. */
  public static KeyLockConformance.Opened process(LockLeases store, Duration lease) {
    SeverableLeases way = new SeverableLeases(store);
    return new KeyLockConformance.Opened(LeasedLocks.in(way, lease), way::disconnectFromStore);
  }

  private void disconnectFromStore() {
    disconnected = true;
  }

  private LockLeases requireConnected() {
    if (disconnected) {
      throw new IllegalStateException("The way to the store is cut");
    }
    return store;
  }

  @Override
  public Optional<LockLease> take(String name, String owner, Duration length) {
    return requireConnected().take(name, owner, length);
  }

  @Override
  public boolean renew(LockLease lease, Duration length) {
    return requireConnected().renew(lease, length);
  }

  @Override
  public void giveBack(LockLease lease) {
    requireConnected().giveBack(lease);
  }
}
