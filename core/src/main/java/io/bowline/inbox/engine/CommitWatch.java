// SPDX-License-Identifier: Apache-2.0
package io.bowline.inbox.engine;

import java.util.List;

/**
 * Keeps one call of a handler from overtaking effects that a failover has lost. Its consumer knows
 * the commits whose messages are not acknowledged yet, and can have those delivered again.
 */
public interface CommitWatch {
  /** Looks for commits in the transaction that is about to run the handler. */
  interface Lookup<X extends Exception> {
    boolean hasAll(List<InboxCommit> commits) throws X;
  }

  /**
   * Whether the handler may run on this server. The lookup is used only if unacknowledged commits
   * of the inbox were last seen on another one. After false, the caller rolls back and calls {@link
   * #awaitEndOfHold}.
   */
  <X extends Exception> boolean mayRunOn(InboxCommit.Inbox inbox, String server, Lookup<X> lookup)
      throws X;

  /**
   * Waits until the consumer has reacted to a loss.
   *
   * @return true if the transaction is to be repeated; false if its messages are delivered again
   */
  boolean awaitEndOfHold();

  /** Records what this call has committed. */
  void onCommitted(InboxCommit commit);
}
