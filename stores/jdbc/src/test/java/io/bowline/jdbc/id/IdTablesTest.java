// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.id;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.id.BlockIds;
import io.bowline.id.IdsUnavailable;
import io.bowline.id.LeaseTerms;
import io.bowline.id.SnowflakeIds;
import io.bowline.id.WorkerRange;
import io.bowline.jdbc.JdbcIdBlocks;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcWorkerLeases;
import io.bowline.jdbc.TestDatabases;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Ids of an H2 in memory, as a user opens them. */
final class IdTablesTest {
  private final DataSource database = TestDatabases.h2();

  @Test
  void aCounterBeginsWithOneAndGoesOnAfterTheBlockOfAnother() {
    JdbcSchema.of(database).create();
    JdbcIdBlocks orders = JdbcIdBlocks.counter(database, "orders");
    assertEquals("orders-1", BlockIds.of(orders).prefix("orders-").open().next());
    assertEquals("orders-1001", BlockIds.of(orders).prefix("orders-").open().next());
    JdbcIdBlocks others = JdbcIdBlocks.counter(database, "others");
    assertEquals("1", BlockIds.of(others).prefix("").open().next());
  }

  @Test
  void aWorkerIdIsLentAndGivenBack() {
    JdbcSchema.of(database).create();
    JdbcWorkerLeases leases = JdbcWorkerLeases.in(database, "shop");
    try (SnowflakeIds one = SnowflakeIds.leased(leases).prefix("").open();
        SnowflakeIds two = SnowflakeIds.leased(leases).prefix("").open()) {
      assertNotEquals(SnowflakeIds.workerOf(one.next()), SnowflakeIds.workerOf(two.next()));
    }
  }

  /** Ten random choices among 1,024 are all equal once in 2^90 runs. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void separateStoresDoNotAllChooseTheSameWorkerId(boolean firstWorkerWasUsed) {
    JdbcSchema.of(database).create();
    LeaseTerms earlier = new LeaseTerms(Duration.ofMinutes(1), Duration.ZERO, 10, 20);
    LeaseTerms later = new LeaseTerms(Duration.ofMinutes(1), Duration.ZERO, 30, 40);
    Set<Integer> chosen = new HashSet<>();
    for (int service = 0; service < 10; service++) {
      JdbcWorkerLeases leases = JdbcWorkerLeases.in(database, "service-" + service);
      if (firstWorkerWasUsed) {
        leases.giveBack(leases.take(new WorkerRange(0, 0), "old", earlier).orElseThrow(), earlier);
      }
      chosen.add(leases.take(WorkerRange.ALL, "new", later).orElseThrow().worker());
    }
    assertNotEquals(1, chosen.size());
  }

  @Test
  void aMissingTableSaysWhatToRun() {
    var leases = SnowflakeIds.leased(JdbcWorkerLeases.in(database, "shop")).prefix("");
    var counter = BlockIds.of(JdbcIdBlocks.counter(database, "shop")).prefix("");
    var rows = BlockIds.of(JdbcIdBlocks.autoIncrement(database)).prefix("");
    for (String why :
        new String[] {
          String.valueOf(assertThrows(IdsUnavailable.class, leases::open).getMessage()),
          String.valueOf(assertThrows(IdsUnavailable.class, counter::open).getMessage()),
          String.valueOf(assertThrows(IdsUnavailable.class, rows::open).getMessage())
        }) {
      assertTrue(why.contains("run the statements of bowline/schema-h2.sql"), why);
    }
  }

  @Test
  void namesAreShortAndPlain() {
    for (String name : new String[] {"", " ", "a b", "caf\u00e9", "x".repeat(65)}) {
      assertThrows(IllegalArgumentException.class, () -> JdbcWorkerLeases.in(database, name), name);
      assertThrows(
          IllegalArgumentException.class, () -> JdbcIdBlocks.counter(database, name), name);
    }
  }
}
