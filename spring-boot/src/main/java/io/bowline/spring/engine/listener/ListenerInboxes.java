// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.engine.transaction.DatabaseProperties;
import io.bowline.spring.engine.transaction.InboxProperties;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;

/** Opens the inboxes of {@link BowlineListener#inbox}. */
public record ListenerInboxes(
    DataSource database,
    DatabaseProperties routing,
    InboxProperties properties,
    ListenerTransactions transactions,
    PoolShares pool) {

  /**
   * Takes listeners with an inbox, before any of them starts.
   *
   * @throws IllegalStateException if the inbox of one cannot work as it is declared
   */
  void admit(List<Listener> listeners) {
    for (Listener listener : listeners) {
      routing.requireOne(
          database,
          "The inbox of " + listener,
          "its transaction begins before the method can choose a target. Remove the inbox, and"
              + " declare a JdbcInbox for each target or use @Transactional");
      builder(listener);
    }
    transactions.requireDatabase(listeners.get(0));
    pool.add(listeners.stream().map(Listener::settings).toList());
  }

  JdbcInbox open(Listener listener) {
    return builder(listener).open();
  }

  private JdbcInboxBuilder builder(Listener listener) {
    ListenerTransactions.Asked asked = transactions.askedBy(listener);
    JdbcInboxBuilder inbox =
        properties
            .applyTo(JdbcInbox.in(database, listener.settings().declared().group()))
            .transactions(transactions.with(asked));
    // The inbox must not cut off what @Transactional allows.
    Duration allowed = Duration.ofSeconds(asked.timeout());
    return allowed.compareTo(properties.timeout()) > 0 ? inbox.timeout(allowed) : inbox;
  }
}
