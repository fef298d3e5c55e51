// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** JDBC tracing, which observes a connection and, within that, its statements. */
final class StoreTracePredicateTest {
  private static final List<String> TRACE = List.of("jdbc.connection", "jdbc.query");

  private final ObservationRegistry registry = ObservationRegistry.create();
  private final List<String> started = new CopyOnWriteArrayList<>();
  private final DataSource traced =
      new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1") {
        @Override
        public Connection getConnection() throws SQLException {
          observe("jdbc.connection", () -> observe("jdbc.query", () -> {}));
          return super.getConnection();
        }
      };
  private final JdbcOutbox outbox = JdbcOutbox.in(traced, "shop");

  StoreTracePredicateTest() throws Exception {
    JdbcSchema.of(traced).create();
    outbox.inTransaction(_ -> true);
    registry
        .observationConfig()
        .observationPredicate(new StoreTracePredicate())
        .observationHandler(
            new ObservationHandler<>() {
              @Override
              public boolean supportsContext(Observation.Context context) {
                return String.valueOf(context.getName()).startsWith("jdbc.");
              }

              @Override
              public void onStart(Observation.Context context) {
                started.add(String.valueOf(context.getName()));
              }
            });
  }

  private void observe(String name, Runnable work) {
    Observation.createNotStarted(name, registry).observe(work);
  }

  @Test
  void aPollBeginsNoTrace() {
    var _ = outbox.ready("relay");
    assertEquals(List.of(), started);
  }

  @Test
  void aCallOfAStoreStaysInTheTraceOfItsRequest() {
    observe("request", () -> outbox.ready("relay"));
    assertEquals(TRACE, started);
  }

  @Test
  void aTransactionOfTheApplicationIsTracedOutsideARequestToo() throws Exception {
    outbox.inTransaction(_ -> true);
    assertEquals(TRACE, started);
  }
}
