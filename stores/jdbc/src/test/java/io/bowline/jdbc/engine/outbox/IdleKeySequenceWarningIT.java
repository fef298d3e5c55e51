// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcKeySequences;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.inbox.InboxFixture;
import io.bowline.sequence.SequenceKey;
import io.bowline.testkit.Patience;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** When a relay warns of the counters of idle keys. */
final class IdleKeySequenceWarningIT {
  private final String source = "shop-" + UUID.randomUUID();

  @ParameterizedTest
  @EnumSource(TestDatabases.class)
  void onlyManyIdleCountersThatNobodyForgetsAreReported(TestDatabases kind) throws SQLException {
    DataSource database = new InboxFixture(kind.pooled()).database;
    for (int part = 0; part < 10; part++) {
      String prefix = "order-" + part + "-";
      List<SequenceKey> keys =
          IntStream.range(0, 400).mapToObj(n -> new SequenceKey("orders", prefix + n)).toList();
      JdbcKeySequences.in(database).next(source, keys, Patience.limit());
    }
    JdbcTransactionRunner transactions = new JdbcTransactionRunner(database);
    IdleKeySequenceWarning check = new IdleKeySequenceWarning(transactions, source, Set.of());

    assertTrue(check.findWarning(2_000, Duration.ZERO).orElseThrow().contains("[orders]"));
    assertEquals(Optional.empty(), check.findWarning(8_000, Duration.ZERO));
    assertEquals(Optional.empty(), check.findWarning(2_000, Duration.ofDays(1)));
    for (IdleKeySequenceWarning silent :
        List.of(
            new IdleKeySequenceWarning(transactions, source, Set.of("orders")),
            new IdleKeySequenceWarning(transactions, "other-" + source, Set.of()))) {
      assertEquals(Optional.empty(), silent.findWarning(2_000, Duration.ZERO));
    }
  }
}
