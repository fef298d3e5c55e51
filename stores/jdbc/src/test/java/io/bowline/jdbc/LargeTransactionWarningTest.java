// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static io.bowline.jdbc.Narayana.MANAGER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.agroal.api.AgroalDataSource;
import io.bowline.jdbc.outbox.DeferringTransaction;
import io.bowline.message.Message;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A transaction that locks the counters of more than 10,000 keys is reported. */
final class LargeTransactionWarningTest {
  private static final List<Message> MOST =
      IntStream.range(0, 10_000).mapToObj(key -> Message.to("orders").key("c" + key)).toList();
  private static final Message ONE_MORE = Message.to("orders").key("anna");

  private final String name = "job-" + UUID.randomUUID();
  private final String address = "jdbc:h2:mem:" + name;
  private final DataSource database = new DriverManagerDataSource(address);
  private final JdbcOutbox outbox = createOutbox(database);
  @AutoClose private final Warnings warnings = new Warnings("io.bowline.warnings");

  /** Also keeps the database in memory until the test ends. */
  @AutoClose private Connection own;

  @BeforeEach
  void createTables() throws Exception {
    own = database.getConnection();
    own.setAutoCommit(false);
    JdbcSchema.of(database).create();
  }

  private JdbcOutbox createOutbox(DataSource source) {
    return JdbcOutbox.in(source, name).keySequences("shop").lockTimeout(Duration.ofMinutes(10));
  }

  private void assertWarnings(int expected) {
    assertEquals(expected, warnings.count("more than 10000 keys to outbox " + name));
  }

  @Test
  void aCommitThatNumbersTheKeysIsReported() throws Exception {
    try (DeferringTransaction transaction = new DeferringTransaction(database)) {
      outbox.append(transaction.connection, MOST);
      outbox.append(transaction.connection, ONE_MORE);
      assertWarnings(0);
      transaction.commit();
    }
    assertWarnings(1);
  }

  @Test
  void theAppendsOfInTransactionCountTogether() throws Exception {
    outbox.inTransaction(connection -> {
      outbox.append(connection, MOST);
      outbox.append(connection, MOST.getFirst());
      outbox.append(connection, Message.to("orders"));
      outbox.inTransaction(other -> outbox.append(other, ONE_MORE.key("bert")));
      outbox.append(own, ONE_MORE.key("carl"));
      assertWarnings(0);
      return outbox.append(connection, ONE_MORE);
    });
    assertWarnings(1);
  }

  @Test
  void onAConnectionOfTheCallerEachListCountsAlone() throws Exception {
    outbox.append(own, MOST);
    own.commit();
    outbox.append(own, ONE_MORE);
    assertWarnings(0);
    outbox.append(own, Stream.concat(MOST.stream(), Stream.of(ONE_MORE)).toList());
    assertWarnings(1);
  }

  @Test
  void anOutboxWithoutKeyOrderLocksNothing() throws Exception {
    JdbcOutbox.in(database, name)
        .withoutKeyOrder()
        .append(own, Stream.concat(MOST.stream(), Stream.of(ONE_MORE)).toList());
    assertWarnings(0);
  }

  @Test
  void theAppendsOfAJakartaTransactionCountTogether() throws Exception {
    try (AgroalDataSource pool = Narayana.pool(address, "org.h2.Driver")) {
      JdbcOutbox joining = createOutbox(pool).transactions(JakartaTransactions.of(MANAGER, pool));
      joining.inTransaction(_ -> joining.append(ONE_MORE));
      MANAGER.begin();
      try {
        joining.append(MOST);
        assertWarnings(0);
        joining.append(ONE_MORE);
        assertWarnings(1);
      } finally {
        MANAGER.rollback();
      }
    }
  }

  @Test
  void theAppendsOfAManagedInTransactionCountTogether() throws Exception {
    try (AgroalDataSource pool = Narayana.pool(address, "org.h2.Driver")) {
      JdbcOutbox managed = createOutbox(pool).transactions(JakartaTransactions.of(MANAGER, pool));
      managed.inTransaction(connection -> {
        managed.append(connection, MOST);
        assertWarnings(0);
        return managed.append(connection, ONE_MORE);
      });
      assertWarnings(1);
    }
  }
}
