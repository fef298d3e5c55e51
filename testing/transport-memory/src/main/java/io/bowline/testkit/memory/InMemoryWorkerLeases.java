// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.id.LeaseTerms;
import io.bowline.id.WorkerLease;
import io.bowline.id.WorkerLeases;
import io.bowline.id.WorkerRange;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Leases worker ids in memory, for tests in one JVM. Thread-safe. */
public final class InMemoryWorkerLeases implements WorkerLeases {
  private final Map<Integer, WorkerLeaseRow> leasesByWorker = new HashMap<>();

  /**
   * A leased worker id.
   *
   * @param freeAtNanos its expiry, in nanoseconds of the steady clock
   * @param lastUsedIdTimestamp the last time at which it may have been used
   */
  private record WorkerLeaseRow(String owner, long freeAtNanos, long lastUsedIdTimestamp) {}

  /** Creates an empty store. */
  public InMemoryWorkerLeases() {}

  @Override
  public synchronized Optional<WorkerLease> take(
      WorkerRange range, String owner, LeaseTerms terms) {
    for (int worker = range.first(); worker <= range.last(); worker++) {
      WorkerLeaseRow row = leasesByWorker.get(worker);
      if (row == null
          || (row.freeAtNanos - System.nanoTime() <= 0 && row.lastUsedIdTimestamp < terms.from())) {
        leasesByWorker.put(
            worker, new WorkerLeaseRow(owner, coolDownEndNanos(terms), terms.upTo()));
        return Optional.of(new WorkerLease(worker, owner));
      }
    }
    return Optional.empty();
  }

  private static long coolDownEndNanos(LeaseTerms terms) {
    return System.nanoTime() + terms.length().plus(terms.coolDown()).toNanos();
  }

  private boolean isHeld(WorkerLease lease) {
    WorkerLeaseRow row = leasesByWorker.get(lease.worker());
    return row != null && row.owner.equals(lease.owner());
  }

  @Override
  public synchronized boolean renew(WorkerLease lease, LeaseTerms terms) {
    if (!isHeld(lease)) {
      return false;
    }
    leasesByWorker.computeIfPresent(
        lease.worker(),
        (_, row) ->
            new WorkerLeaseRow(
                row.owner,
                coolDownEndNanos(terms),
                Math.max(row.lastUsedIdTimestamp, terms.upTo())));
    return true;
  }

  @Override
  public synchronized void giveBack(WorkerLease lease, LeaseTerms terms) {
    if (isHeld(lease)) {
      long freeAt = System.nanoTime() + terms.coolDown().toNanos();
      leasesByWorker.put(lease.worker(), new WorkerLeaseRow("", freeAt, terms.upTo()));
    }
  }
}
