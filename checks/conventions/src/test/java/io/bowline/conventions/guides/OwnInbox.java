// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import io.bowline.consumer.Handler;
import io.bowline.jdbc.InboxHandler;
import io.bowline.message.Received;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HexFormat;
import javax.sql.DataSource;

/** The guide's inbox for a database that Bowline does not support. */
final class OwnInbox {
  static final String TABLE =
      """
      create table processed (digest char(64) not null primary key, done_at numeric(19) not null)
      """;

  private OwnInbox() {}

  static Handler once(DataSource pool, String group, InboxHandler work) {
    return message -> {
      try (Connection connection = pool.getConnection()) {
        connection.setAutoCommit(false);
        try {
          if (recordIfNew(connection, digestOf(message, group))) {
            work.handle(message, connection);
          }
          connection.commit();
        } catch (Throwable failure) {
          connection.rollback();
          throw failure;
        }
      }
    };
  }

  static String digestOf(Received message, String group) throws Exception {
    String identity = message.topic() + "\n" + group + "\n" + message.id();
    MessageDigest sha = MessageDigest.getInstance("SHA-256");
    return HexFormat.of().formatHex(sha.digest(identity.getBytes(StandardCharsets.UTF_8)));
  }

  static boolean recordIfNew(Connection connection, String digest) throws SQLException {
    // Without the cast, SQL Server gets an nvarchar, and may scan the table.
    String sql = "select 1 from processed where digest = cast(? as char(64))";
    try (var query = connection.prepareStatement(sql)) {
      query.setString(1, digest);
      if (query.executeQuery().next()) {
        return false;
      }
    }
    try (var insert = connection.prepareStatement("insert into processed values (?, ?)")) {
      insert.setString(1, digest);
      insert.setLong(2, System.currentTimeMillis());
      insert.executeUpdate(); // fails if another copy was faster, and the retry then finds its row
      return true;
    }
  }
}
