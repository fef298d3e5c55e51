// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.message.Message;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.concurrent.Semaphore;
import javax.sql.DataSource;

/**
 * A consumer with an inbox in a process of its own, on released classes or on today's. It keeps
 * delivering the first message without an effect to itself, as other such processes do at the same
 * time, and an older one. It runs until it is killed, or its database is gone.
 */
final class RacingConsumer {
  private RacingConsumer() {}

  /** The arguments are those of {@link ServiceProcesses}; its broker is in memory. */
  public static void main(String[] args) throws Exception {
    String topic = args[2];
    try (HikariDataSource database = new HikariDataSource();
        Bowline bowline = Bowline.connect("memory://racing")) {
      database.setJdbcUrl(args[1]);
      bowline.admin().ensure(TopicSpec.of(topic).groups("billing"));
      var once =
          JdbcInbox.in(database, "billing")
              .open()
              .handler((message, connection) -> addEffect(connection, message.id(), args[3]));
      Semaphore handled = new Semaphore(0);
      var _ =
          bowline
              .consumer(topic, "billing")
              .start(message -> {
                once.handle(message);
                handled.release();
              });
      var producer = bowline.producer("shop").open();
      while (true) {
        long next = countEffects(database);
        for (long id : new long[] {next, next / 2}) {
          producer.send(Message.to(topic).id(Long.toString(id)).text("order")).join();
        }
        handled.acquire(2);
      }
    }
  }

  private static void addEffect(Connection connection, String id, String service)
      throws SQLException {
    try (PreparedStatement row = connection.prepareStatement("insert into effects values (?, ?)")) {
      row.setString(1, id);
      row.setString(2, service);
      row.executeUpdate();
    }
  }

  private static long countEffects(DataSource database) throws SQLException {
    try (Connection connection = database.getConnection();
        PreparedStatement count = connection.prepareStatement("select count(*) from effects");
        ResultSet row = count.executeQuery()) {
      row.next();
      return row.getLong(1);
    }
  }
}
