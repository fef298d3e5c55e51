// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.Order;
import io.bowline.producer.ProducerBuilder;
import io.bowline.retry.Retry;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Each mistake is logged, and the nearest right program is not. */
final class PlainJavaMistakesTest {
  private final String topic = "topic-" + UUID.randomUUID();
  private final DataSource database =
      new DriverManagerDataSource("jdbc:h2:mem:" + topic + ";DB_CLOSE_DELAY=-1");
  private final JdbcOutbox outbox = JdbcOutbox.in(database, topic);
  @AutoClose private final Warnings warnings = new Warnings("io.bowline.warnings");
  @AutoClose private final Bowline bowline = Bowline.connect("memory://" + topic);

  @BeforeEach
  void createTablesAndTopic() {
    JdbcSchema.of(database).create();
    bowline.admin().ensure(TopicSpec.of(topic).groups("billing"));
  }

  @Test
  void aRelayNamesTheSettingsThatItIgnores() {
    ProducerBuilder producer = bowline.producer("shop").order(Order.STRICT).window(100);
    OutboxRelay.of(outbox, producer).start().close();
    assertFalse(warnings.contain(topic));
    producer
        .order(Order.PIPELINED)
        .ids(() -> "id")
        .retry(Retry.forever())
        .deadline(Duration.ofHours(1));
    OutboxRelay.of(outbox, producer).start().close();
    assertTrue(warnings.contain("[deadline, ids, order, retry]"));
  }
}
