// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcGapStore;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.time.Duration;
import javax.sql.DataSource;

/**
 * Two groups on the released classes, which record their calls in the table {@code calls}. The
 * group of billing wants only the tag "paid", and that of mail everything.
 */
final class TaggedReaders {
  private TaggedReaders() {}

  /** Arguments: the broker, the database, the topic, and a name. It ends with its input. */
  public static void main(String[] args) throws IOException {
    String topic = args[2];
    try (HikariDataSource database = new HikariDataSource();
        Bowline bowline = Bowline.at(args[0]).connectTimeout(Duration.ofMinutes(1)).connect()) {
      database.setJdbcUrl(args[1]);
      bowline
          .consumer(topic, topic + "-billing")
          .tags("paid")
          .gapStore(JdbcGapStore.in(database))
          .start(recordingAs("billing", database));
      bowline.consumer(topic, topic + "-mail").start(recordingAs("mail", database));
      System.in.read();
    }
    Runtime.getRuntime().halt(0);
  }

  private static Handler recordingAs(String reader, DataSource database) {
    return message -> {
      try (Connection connection = database.getConnection();
          PreparedStatement insert = connection.prepareStatement("insert into calls values (?)")) {
        insert.setString(1, reader + " " + message.id() + " " + message.tag().orElse(""));
        insert.executeUpdate();
      }
    };
  }
}
