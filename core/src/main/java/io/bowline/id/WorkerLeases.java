// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

import java.util.Optional;

/**
 * Leases worker ids for Snowflake ids, so that no two processes use the same one. Shared by all
 * processes whose ids must be distinct.
 *
 * <p>For each worker id, a store keeps the owner, the time until which it is reserved by the
 * store's clock, and the highest {@code upTo} of all its terms, also after the lease.
 * Implementations are thread-safe, limit their own waits, and throw if they cannot do something.
 * The kit {@code WorkerLeasesConformance} of the testkit checks implementations.
 */
public interface WorkerLeases {

  /**
   * Leases a free worker id: its last lease and cool-down are over, and it was not used at {@code
   * terms.from()} or later.
   *
   * @param range the worker ids to choose from
   * @param owner a token that was never used before
   * @return empty if there is none now
   * @throws RuntimeException if that failed; it may be leased all the same, and is free again after
   *     its time
   */
  Optional<WorkerLease> take(WorkerRange range, String owner, LeaseTerms terms);

  /**
   * Renews a lease from now on. It may be renewed after its end, if no other owner has taken it. A
   * late renewal never lowers the recorded time of use.
   *
   * @return false if the owner has lost it permanently
   * @throws RuntimeException if that failed; it may be renewed all the same
   */
  boolean renew(WorkerLease lease, LeaseTerms terms);

  /**
   * Releases a lease. No ids are generated after {@code terms.upTo()}. Others may take the worker
   * id after the cool-down. If the owner has lost it, nothing changes.
   *
   * @throws RuntimeException if that failed; it expires after its time
   */
  void giveBack(WorkerLease lease, LeaseTerms terms);
}
