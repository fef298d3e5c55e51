// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import io.bowline.jdbc.JakartaTransactions;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.spring.SpringTransactions;
import io.bowline.spring.database.Narayana;
import io.bowline.testkit.engine.store.ReceivedMessageFactory;
import java.sql.Connection;
import java.util.Set;
import java.util.UUID;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.PlatformTransactionManager;

/** The ways to begin a transaction with the application's code in it. */
enum TransactionAdapter {
  OUTBOX,
  INBOX,
  OUTBOX_OF_OWN_MANAGER,
  INBOX_OF_OWN_MANAGER,
  JAKARTA_OUTBOX,
  JAKARTA_INBOX,
  SPRING_JDBC,
  SPRING_JPA,
  SPRING_MANAGER_THAT_IS_NO_BEAN,
  SPRING_JDBC_INBOX,
  SPRING_JPA_INBOX;

  interface Work {
    void run(JdbcOutbox outbox, Connection connection) throws Exception;
  }

  /** Whether Bowline begins the transaction, or has a manager begin it. */
  boolean isRunByBowline() {
    return this != SPRING_JDBC && this != SPRING_JPA && this != SPRING_MANAGER_THAT_IS_NO_BEAN;
  }

  /** Whether it has Spring's callbacks, and a manager that is a bean. */
  boolean isTrackedInSpring() {
    return Set.of(SPRING_JDBC, SPRING_JPA, SPRING_JDBC_INBOX, SPRING_JPA_INBOX).contains(this);
  }

  /** Whether Bowline sees the savepoints that are set on the connection. */
  boolean seesSavepoints() {
    return switch (this) {
      case OUTBOX_OF_OWN_MANAGER, JAKARTA_OUTBOX, JAKARTA_INBOX, SPRING_MANAGER_THAT_IS_NO_BEAN ->
          false;
      default -> true;
    };
  }

  /**
   * Runs work and commits it.
   *
   * @param jakartaPool one of the service's database that joins Jakarta transactions
   */
  void commit(AppendingService service, DataSource jakartaPool, Work work) throws Exception {
    DataSource pool = service.context.getBean(DataSource.class);
    JdbcOutbox bean = service.context.getBean(JdbcOutbox.class);
    JdbcOutbox plain = JdbcOutbox.in(pool, bean.name()).keySequences("shop");
    JdbcInboxBuilder inbox = JdbcInbox.in(pool, "beans");
    JakartaTransactions jakarta = JakartaTransactions.of(Narayana.MANAGER, jakartaPool);
    switch (this) {
      case OUTBOX -> runInOutbox(plain, work);
      case INBOX -> runInInbox(inbox, plain, work);
      case OUTBOX_OF_OWN_MANAGER -> runInOutbox(plain.transactions(ownManager(pool)), work);
      case INBOX_OF_OWN_MANAGER -> runInInbox(inbox.transactions(ownManager(pool)), plain, work);
      case JAKARTA_OUTBOX -> runInOutbox(plain.transactions(jakarta), work);
      case JAKARTA_INBOX ->
          runInInbox(inbox.transactions(jakarta), plain.transactions(jakarta), work);
      case SPRING_JDBC -> runInSpring(service.jdbcBean, pool, bean, work);
      case SPRING_JPA -> runInSpring(service.jpaBean, pool, bean, work);
      case SPRING_MANAGER_THAT_IS_NO_BEAN -> runInSpring(service.ofLibrary, pool, bean, work);
      case SPRING_JDBC_INBOX ->
          runInInbox(
              inbox.transactions(SpringTransactions.ofInbox(service.jdbcBean, pool)), bean, work);
      case SPRING_JPA_INBOX ->
          runInInbox(
              inbox.transactions(SpringTransactions.ofInbox(service.jpaBean, pool)), bean, work);
    }
  }

  private static ManagedTransactions ownManager(DataSource pool) {
    return (_, work) -> {
      try (Connection connection = pool.getConnection()) {
        connection.setAutoCommit(false);
        try {
          work.in(connection);
          connection.commit();
        } catch (Exception failure) {
          connection.rollback();
          throw failure;
        }
      }
    };
  }

  private static void runInOutbox(JdbcOutbox outbox, Work work) throws Exception {
    outbox.inTransaction(connection -> {
      work.run(outbox, connection);
      return true;
    });
  }

  private static void runInInbox(JdbcInboxBuilder settings, JdbcOutbox outbox, Work work)
      throws Exception {
    try (JdbcInbox inbox = settings.purgeByHand().open()) {
      inbox
          .handler((_, connection) -> work.run(outbox, connection))
          .handle(ReceivedMessageFactory.withStamp("orders", "anna", UUID.randomUUID().toString()));
    }
  }

  private static void runInSpring(
      PlatformTransactionManager manager, DataSource pool, JdbcOutbox outbox, Work work) {
    AppendingService.commit(
        manager,
        () -> {
          try {
            work.run(outbox, DataSourceUtils.getConnection(pool));
          } catch (Exception failure) {
            throw new IllegalStateException(failure);
          }
        });
  }
}
