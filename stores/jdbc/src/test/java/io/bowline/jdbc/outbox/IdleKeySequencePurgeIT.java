// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcKeySequences;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.OutboxKeys;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.inbox.InboxFixture;
import io.bowline.outbox.OutboxStore.Listening;
import io.bowline.sequence.SequenceKey;
import io.bowline.testkit.Patience;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Which sequences an outbox deletes. */
@ParameterizedClass(name = "{0}")
@EnumSource(TestDatabases.class)
final class IdleKeySequencePurgeIT {
  private static final Duration SOON = Duration.ofMillis(20);

  private final String source = "shop-" + UUID.randomUUID();
  private final InboxFixture fixture;
  private final JdbcOutbox outbox;

  IdleKeySequencePurgeIT(TestDatabases kind) throws SQLException {
    fixture = new InboxFixture(kind.pooled());
    outbox = JdbcOutbox.in(fixture.database, source).keySequences(source);
  }

  private long next(String of, String topic, String key) {
    return JdbcKeySequences.in(fixture.database)
        .next(of, List.of(new SequenceKey(topic, key)), Patience.limit())
        .getFirst();
  }

  private int rows() throws SQLException {
    return fixture.count(
        "select count(*) from bowline_key_sequence where source = '" + source + "'");
  }

  @Test
  void onlyIdleKeysOfTheNamedTopicsAreForgotten() {
    for (int part = 0; part < 3; part++) { // more than are read at once
      String prefix = "order-" + part + "-";
      List<SequenceKey> keys =
          IntStream.range(0, 400).mapToObj(n -> new SequenceKey("orders", prefix + n)).toList();
      JdbcKeySequences.in(fixture.database).next(source, keys, Patience.limit());
    }
    List<SequenceKey> kept =
        List.of(
            new SequenceKey("guarded", "user-7"),
            new SequenceKey("recent", "user-7"),
            new SequenceKey("orders", "parked"));
    kept.forEach(one -> next(source, one.topic(), one.key()));
    next("other-" + source, "orders", "order-0-0");
    assertTrue(OutboxKeys.in(fixture.database, source).park("orders", "parked", "a test"));
    JdbcOutbox forgetting =
        outbox.forgetKeys("orders", SOON).forgetKeys("recent", Duration.ofDays(1));
    Listening relay = forgetting.listen(() -> {});
    try (relay) {
      Patience.until("they are deleted", TestDatabases.holds(() -> rows() <= kept.size()));
    }
    kept.forEach(one -> assertEquals(2, next(source, one.topic(), one.key()), one::toString));
    assertEquals(2, next("other-" + source, "orders", "order-0-0"));
    assertEquals(1, next(source, "orders", "order-0-0"));
  }

  @Test
  void forgettingNeedsSequencesAndATime() {
    assertThrows(IllegalArgumentException.class, () -> outbox.forgetKeys("orders", Duration.ZERO));
    JdbcOutbox plain = JdbcOutbox.in(fixture.database, source);
    assertThrows(IllegalStateException.class, () -> plain.forgetKeys("orders", SOON));
  }
}
