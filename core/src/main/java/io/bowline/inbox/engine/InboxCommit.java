// SPDX-License-Identifier: Apache-2.0
package io.bowline.inbox.engine;

import java.util.List;
import java.util.Optional;

/** A transaction that an inbox has committed, and that a failover of its database may lose. */
public interface InboxCommit {
  Inbox inbox();

  /** A name for the server that took the commit, which is another one after a failover. */
  String server();

  /** An inbox that can find its commits again. Thread-safe. */
  interface Inbox {
    /**
     * Looks for commits of this inbox, in a transaction of its own.
     *
     * @return the name of the server that has answered, if that has them all
     * @throws RuntimeException if the database fails
     */
    Optional<String> findServerWithAll(List<InboxCommit> commits);
  }
}
