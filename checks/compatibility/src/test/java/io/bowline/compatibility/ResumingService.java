// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.outbox.OutboxRelay;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * A service on the released classes that takes over an outbox, a retry store and a durable file.
 */
final class ResumingService {
  private ResumingService() {}

  static Path durableFile(String topic) {
    return Path.of("target", "upgrade", topic, "durable");
  }

  /** Arguments: the broker, the database, the topic, and a name. It ends with its input. */
  public static void main(String[] args) throws IOException {
    String topic = args[2];
    try (HikariDataSource database = new HikariDataSource();
        Bowline bowline = connect(args[0])) {
      database.setJdbcUrl(args[1]);
      JdbcSchema.of(database).create();
      OutboxRelay.of(JdbcOutbox.in(database, "shop"), bowline.producer("shop")).start();
      FailingConsumer.builder(bowline, topic)
          .retryStore(JdbcRetryStore.in(database), Duration.ZERO)
          .start(FailingConsumer.handler(database, args[3]));
      DurableProducer durable =
          DurableProducer.at(durableFile(topic), "kiosk").open(() -> connect(args[0]));
      System.in.read();
      durable.close();
    }
    Runtime.getRuntime().halt(0);
  }

  private static Bowline connect(String address) {
    return Bowline.at(address).connectTimeout(Duration.ofMinutes(1)).connect();
  }
}
