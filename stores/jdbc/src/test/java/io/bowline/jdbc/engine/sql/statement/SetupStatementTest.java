// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.statement;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The text of the statements that share one round trip. */
final class SetupStatementTest {
  private final SetupStatement setting = new SetupStatement("set a = 1", List.of("set_a(1)"));

  @Test
  void aSettingIsSentAsItsCommandUnlessItIsMerged() {
    SetupStatement merged = setting.mergedWith(SetupStatement.select("b, c")).orElseThrow();

    assertEquals("set a = 1", setting.sql());
    assertEquals("select set_a(1), b, c", merged.sql());
    assertEquals("select set_a(1), b, c, set_a(1)", merged.mergedWith(setting).orElseThrow().sql());
  }

  @Test
  void aCommandWithoutAQueryStaysAStatementOfItsOwn() {
    SetupStatement begin = SetupStatement.command("begin");

    assertEquals(Optional.empty(), begin.mergedWith(setting));
    assertEquals(Optional.empty(), setting.mergedWith(begin));
    assertEquals(
        "begin; set a = 1; insert", SetupStatement.join(List.of(begin, setting), "insert"));
  }
}
