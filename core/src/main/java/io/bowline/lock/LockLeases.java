// SPDX-License-Identifier: Apache-2.0
package io.bowline.lock;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A store of leased locks, by its own clock; {@link LeasedLocks} uses it.
 *
 * <p>For each name it keeps the owner, the end of the lease, and the last token, which is kept
 * after the lease. Implementations are thread-safe and limit their own waits; if they cannot do
 * something they throw.
 */
public interface LockLeases {

  /**
   * Leases a free name: one that was never taken, was released, or whose lease has expired.
   *
   * @param owner a token that was never used before
   * @return with a fencing token higher than all earlier ones of this name; empty if another owner
   *     has it
   * @throws RuntimeException if that failed; it may be leased all the same, and is free again after
   *     its time
   */
  Optional<LockLease> take(String name, String owner, Duration length);

  /**
   * Renews a lease from now on, with the same token. It may be renewed after its end, if no other
   * owner has taken it.
   *
   * @return false if the owner has lost it permanently
   * @throws RuntimeException if that failed; it may be renewed all the same
   */
  boolean renew(LockLease lease, Duration length);

  /**
   * Releases a lease; outdated ones change nothing. It is identified by name and owner: the token
   * is 0 if the taking failed and may have succeeded.
   *
   * @throws RuntimeException if that failed; it expires after its time
   */
  void giveBack(LockLease lease);

  /**
   * Registers a listener for leases that the store itself knows to have ended, for example because
   * its session expired. Most stores do not: by default this does nothing.
   *
   * @param onLeaseEnded called with such a lease, on a thread of the store, perhaps more than once;
   *     it releases the lease, without waiting
   * @return removes the listener
   */
  default Runnable tellWhatIsOver(Consumer<LockLease> onLeaseEnded) {
    return () -> {};
  }
}
