// SPDX-License-Identifier: Apache-2.0
package io.bowline.id.engine;

import io.bowline.id.IdsUnavailable;

/** The source of the worker id for Snowflake ids. Thread-safe. */
public interface WorkerIdSource {

  /**
   * The current worker id, to use while it {@linkplain #isStillLeased lasts}.
   *
   * @throws IdsUnavailable if there is none
   */
  WorkerIdGrant currentGrant();

  /** Whether the worker id is still leased; call this after reading the clock. */
  boolean isStillLeased(WorkerIdGrant hold);

  /**
   * Asks for the lease to be renewed, or another worker id to be leased, as soon as possible. Does
   * not wait.
   */
  void requestRenewal();

  /** Releases the worker id. No ids were generated after this tick. */
  void close(long lastUsedTick);

  /** A fixed worker id without a lease. */
  record FixedWorkerId(WorkerIdGrant currentGrant) implements WorkerIdSource {
    public FixedWorkerId(int worker) {
      this(
          new WorkerIdGrant(
              worker, SnowflakeBits.NO_TICK, SnowflakeBits.TIMESTAMP_LIMIT_MILLIS - 1, 0));
    }

    @Override
    public boolean isStillLeased(WorkerIdGrant hold) {
      return true;
    }

    @Override
    public void requestRenewal() {}

    @Override
    public void close(long lastUsedTick) {}
  }
}
