// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.TestDatabases;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSession;
import org.apache.ibatis.session.SqlSessionFactory;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.apache.ibatis.transaction.TransactionFactory;
import org.apache.ibatis.transaction.jdbc.JdbcTransactionFactory;
import org.apache.ibatis.transaction.managed.ManagedTransactionFactory;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Test;

/** Libraries that end transactions by default are refused with a remedy, and work with it. */
final class InboxLibrariesTest {
  private static final String INSERT = "insert into payments values (1)";

  private final InboxFixture fixture = new InboxFixture(TestDatabases.h2());

  interface Payments {
    @Insert(INSERT)
    void add();
  }

  InboxLibrariesTest() throws SQLException {
    fixture.sql("create table payments (amount integer)");
  }

  @Test
  void jooqWorksWithoutATransactionOfItsOwn() throws Exception {
    assertRefused(
        "without transaction()",
        (_, connection) -> DSL.using(connection).transaction(inner -> inner.dsl().execute(INSERT)));

    assertTakesEffectOnce((_, connection) -> DSL.using(connection).execute(INSERT));
  }

  @Test
  void myBatisWorksWithManagedTransactions() throws Exception {
    assertRefused("closeConnection=false", myBatis(new JdbcTransactionFactory()));

    Properties settings = new Properties();
    settings.setProperty("closeConnection", "false");
    TransactionFactory transactions = new ManagedTransactionFactory();
    transactions.setProperties(settings);
    assertTakesEffectOnce(myBatis(transactions));
  }

  /** HikariCP closes a connection after some failures that leave it intact, such as this one. */
  @Test
  void aRefusedStatementIsTheHandlersFailureEvenIfThePoolThenClosesTheConnection() {
    AtomicInteger calls = new AtomicInteger();
    InboxHandler handler =
        (_, connection) -> {
          calls.incrementAndGet();
          try (Statement statement = connection.createStatement()) {
            statement.execute("call signal('0A000', 'This is not supported')");
          } catch (SQLException refused) {
            throw new Unprocessable("The order cannot be stored", refused);
          }
        };
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setDataSource(fixture.database);
      assertThrows(Unprocessable.class, () -> handle(pool, handler));
    }
    assertEquals(1, calls.get());
  }

  private InboxHandler myBatis(TransactionFactory transactions) {
    Configuration configuration =
        new Configuration(new Environment("inbox", transactions, fixture.database));
    configuration.addMapper(Payments.class);
    SqlSessionFactory sessions = new SqlSessionFactoryBuilder().build(configuration);
    return (_, connection) -> {
      try (SqlSession session = sessions.openSession(connection)) {
        session.getMapper(Payments.class).add();
        session.commit();
      }
    };
  }

  private void assertRefused(String remedy, InboxHandler handler) throws SQLException {
    Exception failure = assertThrows(Exception.class, () -> handle(handler));
    String said = failure + " " + failure.getCause();
    assertTrue(said.contains(remedy), said);
    assertEquals(0, fixture.count("select count(*) from payments"));
  }

  private void assertTakesEffectOnce(InboxHandler handler) throws Exception {
    InboxHandler failingLater =
        (message, connection) -> {
          handler.handle(message, connection);
          throw new ArithmeticException("a test");
        };
    assertThrows(ArithmeticException.class, () -> handle(failingLater));
    handle(handler);
    handle(handler);
    assertEquals(1, fixture.count("select count(*) from payments"));
  }

  private void handle(InboxHandler handler) throws Exception {
    handle(fixture.database, handler);
  }

  private void handle(DataSource database, InboxHandler handler) throws Exception {
    try (JdbcInbox inbox = JdbcInbox.in(database, "billing").purgeByHand().open()) {
      inbox.handler(handler).handle(fixture.message("m1"));
    }
  }
}
