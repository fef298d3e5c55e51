// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import static org.junit.jupiter.api.Assertions.assertSame;

import io.bowline.message.Message;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class OutboxWritesTest {
  /** A later append may belong to the transaction that began after a caught deadlock. */
  @Test
  void theFirstAppendStandsForAll() throws SQLException {
    Message first = Message.to("orders").id("first");
    try (Connection connection = DriverManager.getConnection("jdbc:h2:mem:")) {
      OutboxWrites all =
          OutboxWrites.ofDueTime(connection, "scheduled", Instant.EPOCH)
              .followedBy(new OutboxWrites(connection, first, Map.of()))
              .followedBy(new OutboxWrites(connection, first.id("second"), Map.of()))
              .followedBy(OutboxWrites.ofDueTime(connection, "scheduled", null));
      assertSame(first, all.firstAppended());
    }
  }
}
