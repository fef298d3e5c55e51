// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.gaps;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.Stores;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcSchema;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** {@code bowline gaps}, on an H2 in memory. */
final class GapsCommandTest {
  private final String address = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
  private final DataSource database =
      new UrlDatabase(address, Optional.empty(), Optional.empty(), Duration.ofSeconds(10));

  @Test
  void aReportedGapIsAFinding() {
    JdbcSchema.of(database).create();
    Stores.miss(JdbcGapStore.in(database), "beans", "service", true);
    Result gaps = Shell.run("gaps", address, "beans", "service", "--chains");
    assertEquals(ExitStatus.PROBLEMS_FOUND, gaps.status(), gaps.err());
    assertTrue(gaps.out().contains("17..19"), gaps.out());
    assertTrue(gaps.out().contains("user-7:4..5"), gaps.out());
    assertTrue(gaps.out().contains("1 gap, 0 suspects, 1 chain in 1 lane"), gaps.out());
    Result json = Shell.run("gaps", address, "beans", "service", "--json");
    JsonNode missing = json.json().get("missing").get(0);
    assertEquals("GAP", missing.get("state").asText());
    assertEquals(3, missing.get("count").asLong());
    assertEquals("1a2b", missing.get("epoch").asText());
    assertEquals(16, json.json().get("chains").get(0).get("watermark").asLong());
  }

  @Test
  void theGapsOfATruncationAreSaidToIncludeHandledMessages() {
    JdbcSchema.of(database).create();
    Gap.Chain chain = new Gap.Chain("beans", "service", Gap.Cause.TRUNCATION.source(), 7, 0);
    JdbcGapStore.in(database)
        .saveLoss(new Gap(chain, 0, 0, List.of(), Instant.now(), Gap.State.GAP));
    Result gaps = Shell.run("gaps", address, "beans", "service");
    assertTrue(gaps.err().contains("may include messages that were handled"), gaps::toString);
  }

  @Test
  void aLossAtTheBrokerIsAFinding() {
    JdbcSchema.of(database).create();
    Gap.Chain chain = new Gap.Chain("beans", "service", Gap.Cause.RETENTION.source(), 20, 0);
    JdbcGapStore.in(database)
        .saveLoss(new Gap(chain, 1, 50, List.of(), Instant.now(), Gap.State.GAP));
    Result gaps = Shell.run("gaps", address, "beans", "service", "--json");
    assertEquals(ExitStatus.PROBLEMS_FOUND, gaps.status(), gaps.err());
    JsonNode missing = gaps.json().get("missing").get(0);
    assertEquals("broker:retention", missing.get("source").asText());
    assertEquals(50, missing.get("count").asLong());
  }

  @Test
  void aSuspectIsNone() {
    JdbcSchema.of(database).create();
    Stores.miss(JdbcGapStore.in(database), "beans", "service", false);
    Result gaps = Shell.run("gaps", address, "beans", "service");
    assertEquals(ExitStatus.OK, gaps.status(), gaps.err());
    assertTrue(gaps.out().contains("SUSPECT"), gaps.out());
  }

  /** A misspelled name must not pass for a group that misses nothing. */
  @Test
  void aGroupOfWhichNothingIsKnownIsAFinding() {
    JdbcSchema.of(database).create();
    Result gaps = Shell.run("gaps", address, "beans", "srevice");
    assertEquals(ExitStatus.PROBLEMS_FOUND, gaps.status(), gaps.err());
    assertFalse(Shell.run("gaps", address, "b", "s", "--json").json().get("fine").asBoolean());
  }

  @Test
  void aGapWithoutKeysSaysThatTheyAreUnknown() {
    JdbcSchema.of(database).create();
    Gap.Chain chain = new Gap.Chain("beans", "service", Gap.Cause.RETENTION.source(), 20, 0);
    JdbcGapStore.in(database)
        .saveLoss(new Gap(chain, 1, 50, List.of(), Instant.now(), Gap.State.GAP));
    Result gaps = Shell.run("gaps", address, "beans", "service");
    assertTrue(gaps.out().contains("(unknown)"), gaps.out());
  }

  @Test
  void noGapsComesWithWhatWasNotChecked() {
    JdbcSchema.of(database).create();
    JdbcGapStore gaps = JdbcGapStore.in(database);
    List<ChainState> chains =
        List.of(
            chain("from-the-first", new Extent(1, 9, true)),
            chain("joined-later", new Extent(5, 9, true)),
            chain("barely-seen", new Extent(3, 2, false)));
    assertTrue(gaps.save(gaps.claim(new GroupLane("beans", "service", 0)), chains));
    Result text = Shell.run("gaps", address, "beans", "service");
    assertEquals(ExitStatus.OK, text.status(), text.err());
    assertTrue(
        text.err().contains("NOT CHECKED: 1 chain: the group has received too few"), text.err());
    assertTrue(text.err().contains("NOT CHECKED: the first messages of 1 chain"), text.err());
    assertEquals(
        2, Shell.run("gaps", address, "beans", "service", "--json").json().get("unchecked").size());
  }

  private static ChainState chain(String source, Extent extent) {
    return new ChainState(
        source, 1, extent, List.of(), List.of(), List.of(), List.of(), ChainState.Counts.NONE);
  }
}
