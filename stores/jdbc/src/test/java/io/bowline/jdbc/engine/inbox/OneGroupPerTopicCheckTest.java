// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.TestDatabases;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import java.util.UUID;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** One inbox or version guard under consumers of several groups. */
class OneGroupPerTopicCheckTest {
  private final DataSource database = TestDatabases.h2();

  OneGroupPerTopicCheckTest() {
    JdbcSchema.of(database).create();
  }

  private static void servesOneGroupOfATopicAtATime(Supplier<Handler> handler) {
    try (Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID())) {
      bowline.admin().ensure(TopicSpec.of("refunds").lanes(1));
      assertThrows(
          TransportException.class, () -> bowline.consumer("orders", "early").start(handler.get()));
      bowline.admin().ensure(TopicSpec.of("orders").lanes(2));
      ReliableConsumer first = bowline.consumer("orders", "billing").start(handler.get());
      ReliableConsumer second = bowline.consumer("orders", "billing").start(handler.get());
      bowline.consumer("refunds", "mailing").start(handler.get());
      first.close();
      IllegalStateException refused =
          assertThrows(
              IllegalStateException.class,
              () -> bowline.consumer("orders", "mailing").start(handler.get()));
      assertTrue(refused.toString().contains("already serves group billing"), refused::getMessage);
      second.close();
      assertEquals("renamed", bowline.consumer("orders", "renamed").start(handler.get()).group());
    }
  }

  @Test
  void anInboxRefusesASecondGroupOfATopic() {
    try (JdbcInbox inbox = JdbcInbox.in(database, "billing").purgeByHand().open()) {
      servesOneGroupOfATopicAtATime(() -> inbox.handler((_, _) -> {}));
    }
  }

  @Test
  void aVersionGuardRefusesASecondGroupOfATopic() {
    JdbcVersionGuard guard = JdbcVersionGuard.in(database, "billing").open();
    servesOneGroupOfATopicAtATime(() -> guard.handler((_, _) -> {}));
  }
}
