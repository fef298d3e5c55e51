// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** The short ids of two services can be equal, so each generator needs a chosen prefix. */
final class IdPrefixesTest {
  @Test
  void blockIdsNeedAPrefixWhichMayBeEmpty() {
    BlockIdsBuilder ids = BlockIds.of(count -> new IdBlock(1, count));

    assertTrue(assertThrows(IllegalStateException.class, ids::open).toString().contains("prefix("));
    assertEquals("1", ids.prefix("").open().next());
  }

  @Test
  void snowflakeIdsNeedAPrefixAndCanBeReadWithIt() {
    SnowflakeBuilder builder = SnowflakeIds.worker(7);

    assertThrows(IllegalStateException.class, builder::open);
    try (SnowflakeIds ids = builder.prefix("shop2").open()) {
      String id = ids.next();
      assertTrue(id.matches("shop2[0-9]{19}"), id);
      assertEquals(OptionalInt.of(7), SnowflakeIds.workerOf(id));
    }
  }
}
