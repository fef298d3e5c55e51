// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks.plain;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.frameworks.Messaging;
import io.bowline.frameworks.Shop;
import io.bowline.frameworks.Surroundings;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.message.Message;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.util.UUID;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.Transaction;
import org.hibernate.cfg.Configuration;

/** The manual quotes this class. */
final class HibernateShop implements Shop {
  final HikariDataSource dataSource;
  final SessionFactory sessions;
  final ManagedTransactions transactions;
  private final Surroundings surroundings;
  private final JdbcInbox inbox;
  private final JdbcOutbox outbox;
  private final Bowline bowline;

  @Entity
  @Table(name = "purchase")
  static class Purchase {
    @Id String id = "";

    Purchase() {}

    Purchase(String id) {
      this.id = id;
    }
  }

  @Entity
  @Table(name = "invoice_line")
  static class InvoiceLine {
    @Id UUID id = UUID.randomUUID();
    String description = "";

    InvoiceLine() {}

    InvoiceLine(String description) {
      this.description = description;
    }
  }

  HibernateShop(Surroundings surroundings) {
    this.surroundings = surroundings;
    dataSource = Pool.open(surroundings);
    Configuration configuration =
        new Configuration()
            .addAnnotatedClass(Purchase.class)
            .addAnnotatedClass(InvoiceLine.class)
            .setProperty("hibernate.current_session_context_class", "thread");
    configuration.getProperties().put("jakarta.persistence.nonJtaDataSource", dataSource);
    sessions = configuration.buildSessionFactory();
    transactions =
        (silence, work) -> {
          // Unless it is closed, a session whose connection broke stays on the thread.
          try (Session session = sessions.getCurrentSession()) {
            Transaction transaction = session.beginTransaction();
            try {
              work.in(session.doReturningWork(connection -> connection));
              if (transaction.getRollbackOnly()) {
                throw new IllegalStateException("The transaction is marked for rollback");
              }
              transaction.commit();
            } finally {
              if (transaction.isActive()) {
                transaction.rollback();
              }
            }
          }
        };
    inbox = JdbcInbox.in(dataSource, "billing").transactions(transactions).open();
    outbox = JdbcOutbox.in(dataSource, "shop");
    bowline =
        Messaging.start(surroundings, outbox, inbox, (message, connection) -> bill(message.text()));
  }

  @Override
  public void place(String order) {
    Message message = Messaging.message(order);
    sessions.inTransaction(session -> {
      session.persist(new Purchase(order));
      session.flush();
      session.doWork(connection -> outbox.append(connection, message));
    });
  }

  /**
   * The read meets a broken connection before the commit does, so that the rollback fails. The
   * second line is left to the flush of the commit.
   */
  private void bill(String order) {
    Session session = sessions.getCurrentSession();
    session.persist(new InvoiceLine(order + " goods"));
    session.flush();
    surroundings.askForTax(order);
    Purchase purchase = session.find(Purchase.class, order);
    session.persist(new InvoiceLine(purchase.id + " tax"));
  }

  @Override
  public void close() {
    bowline.close();
    inbox.close();
    sessions.close();
    dataSource.close();
  }
}
