// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.KitDatabases;
import io.bowline.message.Received;
import io.bowline.testkit.engine.store.ReceivedMessageFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.BiFunction;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Messages that are read under another spelling of their topic, after versions up to 1.4.0. */
@ParameterizedClass(name = "{0}")
@EnumSource(names = {"POSTGRESQL", "MARIADB", "H2"})
final class FormerIdsIT {
  private final DataSource database;
  private final List<String> handled = new ArrayList<>();

  FormerIdsIT(KitDatabases kind) {
    database = kind.pooled();
    JdbcSchema.of(database).create();
  }

  @Test
  void anInboxAppliesEachOnceAlsoIfAnEarlierVersionHadItFirst() throws Exception {
    try (JdbcInbox inbox = JdbcInbox.in(database, "billing").purgeByHand().open()) {
      assertEachIsAppliedOnce(inbox.handler((order, _) -> handled.add(order.text())));
    }
  }

  @Test
  void aVersionGuardAppliesEachOnceAndRefusesNone() throws Exception {
    JdbcVersionGuard guard = JdbcVersionGuard.in(database, "billing").open();
    assertEachIsAppliedOnce(guard.handler((order, _) -> handled.add(order.text())));
    assertEquals(2, guard.duplicates());
  }

  private void assertEachIsAppliedOnce(Handler handler) throws Exception {
    String topic = "orders." + UUID.randomUUID();
    BiFunction<String, String, Received> earlier =
        (id, nativeId) -> ReceivedMessageFactory.withRespelledTopic(topic, id, nativeId, true);
    BiFunction<String, String, Received> current =
        (id, nativeId) -> ReceivedMessageFactory.withRespelledTopic(topic, id, nativeId, false);

    handler.handle(earlier.apply("before the upgrade", "N1"));
    handler.handle(current.apply("before the upgrade", "N1"));
    handler.handle(current.apply("sent twice", "N3"));
    handler.handle(current.apply("sent twice", "N4"));

    assertEquals(List.of("before the upgrade", "sent twice"), handled);
  }
}
