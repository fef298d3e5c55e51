// SPDX-License-Identifier: Apache-2.0
package io.bowline.lock;

/**
 * A lock, until it is closed or lost. Thread-safe.
 *
 * <p>It is renewed automatically as long as the store can be reached; once lost, it stays lost.
 */
public interface HeldLock extends AutoCloseable {

  /** The name of the lock. */
  String name();

  /**
   * The fencing token: above 0, and higher than that of every earlier holder of this name. Have it
   * compared before you read, and where you write.
   */
  long token();

  /**
   * Whether the lock is still held, as far as this process knows; it does not ask the store. It may
   * be lost right after the answer.
   */
  boolean isHeld();

  /**
   * Runs this once if the lock is lost before it is closed; immediately if it is lost already. It
   * runs on a thread that renews other locks, so it must be short. If the process was paused, it
   * runs late.
   */
  void onLost(Runnable listener);

  /**
   * Releases the lock, also on an interrupted thread. Does nothing if it is lost or closed. Does
   * not throw.
   *
   * <p>In the transaction of an inbox, of a version guard or of an outbox's {@code inTransaction},
   * others get the lock only after that transaction has ended, so that they see its changes. The
   * same transaction can take it again at once, with the same token.
   */
  @Override
  void close();
}
