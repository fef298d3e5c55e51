// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.engine.transaction.connection.TakeoverPhase.Event;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The rule for a JDBC manager inside JPA is settled: change a cell only for a wrong effect. */
final class TakeoverPhaseTest {
  /** A row for each event, with the next phase for each phase in the order of their declaration. */
  private static final String TABLE =
      """
      WRITE                         JDBC_MUST_JOIN  REFUSED        JDBC_MUST_JOIN REFUSED ENDED
      ENTITIES_AFTER_JDBC_WRITE     JDBC_MUST_JOIN  JDBC_MUST_JOIN JDBC_MUST_JOIN REFUSED ENDED
      WRITE_ELSEWHERE               NOTHING_WRITTEN CHANGES_UNDONE REFUSED        REFUSED ENDED
      WRITE_ELSEWHERE_WITH_ENTITIES REFUSED         REFUSED        REFUSED        REFUSED ENDED
      ROLLBACK                      NOTHING_WRITTEN CHANGES_UNDONE REFUSED        REFUSED ENDED
      ROLLBACK_OF_EARLIER_WORK      CHANGES_UNDONE  CHANGES_UNDONE REFUSED        REFUSED ENDED
      END_OF_JPA                    ENDED           ENDED          ENDED          ENDED   ENDED
      """;

  @ParameterizedTest
  @EnumSource
  void eachPhaseIsFollowedByThatOfItsCell(Event event) {
    String row =
        TABLE.lines().filter(line -> line.startsWith(event + " ")).findFirst().orElseThrow();
    assertEquals(
        Stream.of(row.split(" +")).skip(1).map(TakeoverPhase::valueOf).toList(),
        Stream.of(TakeoverPhase.values()).map(phase -> phase.after(event)).toList());
  }

  @Test
  void aJdbcManagerJoinsAfterAWriteAndAfterARefusal() {
    assertEquals(
        List.of(TakeoverPhase.JDBC_MUST_JOIN, TakeoverPhase.REFUSED),
        Stream.of(TakeoverPhase.values()).filter(TakeoverPhase::mustJdbcJoin).toList());
  }
}
