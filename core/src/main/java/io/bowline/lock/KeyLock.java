// SPDX-License-Identifier: Apache-2.0
package io.bowline.lock;

import java.time.Duration;
import java.util.Optional;

/**
 * Named locks that one process at a time can hold, among all that use the same store.
 *
 * <p>No such lock proves anything at the moment of a write: its holder may be paused, by garbage
 * collection or a sleeping machine, until another process has the lock. The fencing token does,
 * which increases with each holder of a name: record it in the protected data's store before you
 * read, compare it again where you write, and refuse the write after a higher one was recorded
 * ({@code JdbcFence}, or a condition of your own). A holder that reads first can miss the late
 * write of its predecessor. Use the lock to avoid wasted work, and the token for correctness.
 * Source: M. Kleppmann, "How to do distributed locking", 2016.
 *
 * <p>Thread-safe. Locks are not reentrant: a holder that takes the same name again waits like every
 * other. There is no queue: waiting threads may be overtaken. The kit {@code KeyLockConformance} of
 * the testkit checks implementations.
 */
public interface KeyLock extends AutoCloseable {

  /**
   * Takes a lock, and waits at most this long while another process holds it.
   *
   * @param name the name of the lock, not empty; of any length
   * @param maxWait the longest wait; zero or less tries once
   * @return empty if others held it all the time
   * @throws InterruptedException if the thread is interrupted while it waits; it then holds nothing
   * @throws IllegalStateException if this is closed
   * @throws RuntimeException if the store failed; the name may be locked all the same, for one
   *     lease
   */
  Optional<HeldLock> take(String name, Duration maxWait) throws InterruptedException;

  /** Releases all locks, and takes no more. Does not throw. */
  @Override
  void close();
}
