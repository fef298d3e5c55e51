// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.beans;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;

/** Stores each trade together with its order to deduct beans: both are committed, or neither. */
public final class TradeService {
  public static final String NAME = "trade-service";

  /** The size of its pool: 7 connections for the relay, and 4 for concurrent trades. */
  public static final int CONNECTIONS = 7 + 4;

  private final JdbcOutbox outbox;

  public TradeService(DataSource database) throws SQLException {
    JdbcSchema.of(database).create(); // in production, a migration creates the tables
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(
          "create table if not exists bean_trades"
              + " (id varchar(100) primary key, user_name varchar(100), beans integer)");
    }
    // Key sequences keep each user's orders in the order of their commits.
    this.outbox = JdbcOutbox.in(database, "trades");
  }

  /** Starts the relay, which sends committed orders until the connection is closed. */
  public void start(Bowline bowline) {
    OutboxRelay.of(outbox, bowline.producer(NAME)).start();
  }

  /** Commits a trade. That works while the broker is away, too. */
  public void placeTrade(String id, String user, int beans) throws Exception {
    outbox.inTransaction(connection -> {
      try (PreparedStatement insert =
          connection.prepareStatement("insert into bean_trades values (?, ?, ?)")) {
        insert.setString(1, id);
        insert.setString(2, user);
        insert.setInt(3, beans);
        insert.executeUpdate();
      }
      DeductBeans order = new DeductBeans(id, user, beans);
      return outbox.append(connection, Message.of(order, DeductBeans.JSON));
    });
  }
}
