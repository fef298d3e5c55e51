// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import com.gruelbox.transactionoutbox.Dialect;
import com.gruelbox.transactionoutbox.Instantiator;
import com.gruelbox.transactionoutbox.Persistor;
import com.gruelbox.transactionoutbox.Submitter;
import com.gruelbox.transactionoutbox.ThreadLocalContextTransactionManager;
import com.gruelbox.transactionoutbox.TransactionManager;
import com.gruelbox.transactionoutbox.TransactionOutbox;
import java.nio.charset.StandardCharsets;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.sql.DataSource;
import tools.jackson.databind.json.JsonMapper;

/** The transaction outbox of gruelbox, which sends each message right after its commit. */
final class GruelboxOrders implements ShopOrderService, AutoCloseable {
  /** The outbox gets as many threads as Spring Boot gives to Modulith's listener. */
  private static final int THREADS = 8;

  private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
  private final ThreadLocalContextTransactionManager transactions;
  private final TransactionOutbox outbox;
  private final JsonMapper json;

  /** The call that the outbox stores. */
  public interface Sending {
    void send(String key, String body);
  }

  GruelboxOrders(DataSource pool, JsonMapper json, SpringKafkaOrderSender kafka) {
    this.json = json;
    Sending sending = (key, body) -> kafka.send(key, body.getBytes(StandardCharsets.UTF_8)).join();
    transactions = TransactionManager.fromDataSource(pool);
    outbox =
        TransactionOutbox.builder()
            .transactionManager(transactions)
            .persistor(Persistor.forDialect(Dialect.POSTGRESQL_9))
            .instantiator(Instantiator.using(_ -> sending))
            .submitter(Submitter.withExecutor(threads))
            .build();
  }

  @Override
  public void place(PlacedOrder order) throws SQLException {
    transactions.inTransactionThrows(transaction -> {
      try (PreparedStatement insert =
          transaction.connection().prepareStatement(PlacedOrder.INSERT)) {
        insert.setObject(1, order.id());
        insert.setString(2, order.customer());
        insert.setLong(3, order.cents());
        insert.executeUpdate();
      }
      outbox.schedule(Sending.class).send(order.customer(), json.writeValueAsString(order));
    });
  }

  @Override
  public void close() {
    threads.shutdown();
  }
}
