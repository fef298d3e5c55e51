// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.beans;

import io.bowline.Bowline;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Received;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deducts the beans of each order exactly once, however often the order arrives. */
public final class BeanService implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(BeanService.class);

  public static final String GROUP = "bean-service";
  private static final int HANDLERS = 8;

  /** The size of its pool: one for each handler, the inbox's purge, the gap store and queries. */
  public static final int CONNECTIONS = HANDLERS + 3;

  private final DataSource database;
  private final JdbcInbox inbox;

  public BeanService(DataSource database) throws SQLException {
    JdbcSchema.of(database).create(); // in production, a migration creates the tables
    try (Connection connection = database.getConnection()) {
      update(
          connection,
          "create table if not exists bean_accounts"
              + " (user_name varchar(100) primary key, beans integer)");
      update(
          connection,
          "create table if not exists bean_deductions"
              + " (trade varchar(100), user_name varchar(100), beans integer)");
    }
    this.database = database;
    this.inbox = JdbcInbox.in(database, GROUP).open();
  }

  /**
   * Consumes orders until the connection is closed. An order that has failed five times, or cannot
   * be read, goes to the dead-letter topic of the spec.
   */
  public void start(Bowline bowline, TopicSpec topic) {
    bowline
        .consumer(topic, GROUP)
        .concurrency(HANDLERS)
        .onGap(gap -> log.error("Orders were lost: {}", gap))
        .start(inbox.handler(InboxHandler.typed(DeductBeans.JSON, BeanService::deduct)));
  }

  /** Runs in the transaction in which the inbox records the message. */
  private static void deduct(DeductBeans order, Received message, Connection connection)
      throws SQLException {
    String deduct = "update bean_accounts set beans = beans - ? where user_name = ?";
    if (update(connection, deduct, order.beans(), order.user()) == 0) {
      throw new IllegalStateException(order.user() + " has no account");
    }
    String record = "insert into bean_deductions values (?, ?, ?)";
    update(connection, record, order.trade(), order.user(), order.beans());
  }

  /** Opens an account, unless an earlier start or another instance has. */
  public void openAccount(String user, int beans) throws SQLException {
    try (Connection connection = database.getConnection()) {
      update(connection, "insert into bean_accounts values (?, ?)", user, beans);
    } catch (SQLException failure) {
      boolean isDuplicateKey = String.valueOf(failure.getSQLState()).startsWith("23");
      if (!isDuplicateKey) {
        throw failure;
      }
    }
  }

  /** The beans of a user; 0 without an account. */
  public int readBalance(String user) throws SQLException {
    try (Connection connection = database.getConnection();
        PreparedStatement select =
            connection.prepareStatement("select beans from bean_accounts where user_name = ?")) {
      select.setString(1, user);
      try (ResultSet row = select.executeQuery()) {
        return row.next() ? row.getInt(1) : 0;
      }
    }
  }

  private static int update(Connection connection, String sql, Object... values)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < values.length; i++) {
        statement.setObject(i + 1, values[i]);
      }
      return statement.executeUpdate();
    }
  }

  /** Stops the inbox's purge of old rows. Close the {@link Bowline} first. */
  @Override
  public void close() {
    inbox.close();
  }
}
