// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

/** An outbox store that knows more at the start of a relay than its public interface says. */
public interface CheckedAtRelayStart {
  /**
   * Fails if the database lacks a table or a right that the relay needs. A database that does not
   * answer is no failure.
   */
  void checkAtRelayStart();

  /** Whether the messages of a key are in the order of their commits, even without numbers. */
  boolean ordersKeys();
}
