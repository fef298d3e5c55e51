// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.outbox.OutboxRelay;
import io.bowline.retry.Retry;
import java.io.IOException;
import java.time.Duration;

/**
 * A relay and a member of the {@link Shop}, for the class path of the last release. Its arguments
 * are the broker, the database, the topic, the group and the dead-letter topic. It notes each order
 * that it has billed in the table {@code older_invoice}, and ends with its input.
 */
public final class OlderReplica {
  private OlderReplica() {}

  public static void main(String[] arguments) throws IOException {
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setJdbcUrl(arguments[1]);
      pool.setMinimumIdle(1);
      try (JdbcInbox inbox = JdbcInbox.in(pool, arguments[3]).purgeByHand().open();
          Bowline bowline =
              Bowline.at(arguments[0]).connectTimeout(Duration.ofMinutes(1)).connect()) {
        JdbcOutbox outbox = JdbcOutbox.in(pool, "shop").keepSent(Duration.ofDays(7));
        OutboxRelay.of(outbox, bowline.producer("shop")).start();
        Handler billing =
            inbox.handler((order, connection) -> {
              Shop.writeInvoice(order, connection);
              TestDatabase.run(connection, "insert into older_invoice values (?)", order.id());
            });
        bowline
            .consumer(arguments[2], arguments[3])
            .deadLetters(arguments[4])
            .filter(order -> !order.id().startsWith("sample"))
            .retry(Retry.forever().backoff(Duration.ofSeconds(5), Duration.ofSeconds(5)))
            .retryStore(JdbcRetryStore.in(pool), Duration.ofMillis(100))
            .start(billing);
        System.in.readAllBytes();
      }
    }
  }
}
