// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.outbox.JdbcKeptMessages;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.repair.engine.KeptMessages;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A resend reads and counts many kept messages at once. */
final class KeptMessageBatchIT {
  private static final int BODY_BYTES = 10_000;
  private static final long DELETED_ROW = Long.MAX_VALUE;

  @ParameterizedTest
  @EnumSource
  void rowsAreReadUpToALimitOfBytesAndTheirKeysAreCounted(TestDatabases kind) throws Exception {
    DataSource database = kind.empty();
    JdbcSchema.of(database).create();
    send(database, "a1", "a2", "a3", "b1");
    KeptMessages kept = new JdbcKeptMessages(database, "shop", "orders");
    List<Long> rows =
        Stream.of("a1", "a2", "a3", "b1")
            .map(id -> kept.find(List.of(id)).getFirst().rowId())
            .toList();
    List<Long> asked = List.of(rows.get(3), DELETED_ROW, rows.getFirst(), rows.get(2));

    assertEquals(List.of("b1"), idsOf(kept.readFirst(asked, 1)));
    assertEquals(List.of("b1", "", "a1"), idsOf(kept.readFirst(asked, BODY_BYTES * 5 / 2)));
    assertEquals(List.of("b1", "", "a1", "a3"), idsOf(kept.readFirst(asked, Long.MAX_VALUE)));
    assertEquals(
        Map.of(rows.getFirst(), 3L, rows.get(2), 1L, rows.get(3), 1L), kept.countOfKeysFrom(asked));
  }

  private static List<String> idsOf(List<Optional<KeptMessages.Stored>> rows) {
    return rows.stream().map(row -> row.flatMap(one -> one.message().id()).orElse("")).toList();
  }

  /** The first letter of an id is its key. */
  private static void send(DataSource database, String... ids) throws Exception {
    JdbcOutbox outbox = JdbcOutbox.in(database, "shop");
    List<Message> messages =
        Stream.of(ids)
            .map(id ->
                Message.to("orders").id(id).key(id.substring(0, 1)).body(new byte[BODY_BYTES]))
            .toList();
    outbox.inTransaction(connection -> outbox.append(connection, messages));
    try (Bowline bowline = Bowline.connect("memory://kept-" + UUID.randomUUID())) {
      bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
      OutboxRelay.of(outbox, bowline.producer("shop")).start();
      Patience.until("all are sent", () -> outbox.pending().rows() == 0);
    }
  }
}
