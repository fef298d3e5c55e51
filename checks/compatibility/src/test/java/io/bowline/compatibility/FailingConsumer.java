// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.retry.Retry;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.function.BiFunction;
import javax.sql.DataSource;

/**
 * A member on the released classes or on today's: it calls only what both have. It records each
 * attempt in the table {@code attempts}, and fails for the numbers in the table {@code failing}.
 */
final class FailingConsumer {
  private static final Duration BACKOFF = Duration.ofMillis(300);
  private static final String ATTEMPT =
      "insert into attempts (message_key, number, member, failed)"
          + " values (?, ?, ?, ? in (select number from failing)) returning failed";

  private FailingConsumer() {}

  /** Arguments: the broker, the database, the topic, and a name. It ends with its input. */
  public static void main(String[] args) throws IOException {
    run(args, (builder, _) -> builder);
  }

  /** A member with a retry store. */
  static final class Storing {
    private Storing() {}

    public static void main(String[] args) throws IOException {
      run(
          args,
          (builder, database) -> builder.retryStore(JdbcRetryStore.in(database), Duration.ZERO));
    }
  }

  private static void run(
      String[] args, BiFunction<ConsumerBuilder, DataSource, ConsumerBuilder> settings)
      throws IOException {
    try (HikariDataSource database = new HikariDataSource();
        Bowline bowline = Bowline.at(args[0]).connectTimeout(Duration.ofMinutes(1)).connect()) {
      database.setJdbcUrl(args[1]);
      settings.apply(builder(bowline, args[2]), database).start(handler(database, args[3]));
      System.in.read();
    }
    Runtime.getRuntime().halt(0);
  }

  static void createTables(DataSource database) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.executeUpdate("create table failing (number int)");
      statement.executeUpdate(
          "create table attempts"
              + " (place bigserial, message_key text, number int, member text, failed boolean)");
    }
  }

  static ConsumerBuilder builder(Bowline bowline, String topic) {
    return bowline
        .consumer(topic, UpgradedService.group(topic))
        .retry(Retry.forever().backoff(BACKOFF, BACKOFF));
  }

  static Handler handler(DataSource database, String member) {
    return message -> {
      try (Connection connection = database.getConnection();
          PreparedStatement attempt = connection.prepareStatement(ATTEMPT)) {
        attempt.setString(1, message.key().orElseThrow());
        attempt.setInt(2, Integer.parseInt(message.text()));
        attempt.setString(3, member);
        attempt.setInt(4, Integer.parseInt(message.text()));
        try (ResultSet failed = attempt.executeQuery()) {
          if (failed.next() && failed.getBoolean(1)) {
            throw new IOException("this message fails on purpose");
          }
        }
      }
    };
  }
}
