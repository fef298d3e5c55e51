// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.deferred;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * What a framework knows about the transactions of the calling thread. The Spring starter installs
 * its view for all outboxes, since one that it has not created may append to the same keys.
 */
public interface CallerTransactions {
  AtomicReference<CallerTransactions> INSTALLED =
      new AtomicReference<>(new CallerTransactions() {});

  static CallerTransactions installed() {
    return Objects.requireNonNull(INSTALLED.get());
  }

  /** The appends that the commit of this connection numbers; empty if it numbers none. */
  default Optional<DeferredAppends> findDeferredAppends(Connection connection) throws SQLException {
    return Optional.empty();
  }

  /** The time until the transaction of this connection times out; empty if it has no timeout. */
  default Optional<Duration> findTimeLeft(Connection connection) throws SQLException {
    return Optional.empty();
  }
}
