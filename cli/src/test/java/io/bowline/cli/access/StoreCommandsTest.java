// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.outbox.Parked;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** On an H2 in memory. */
final class StoreCommandsTest {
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
  void parkedMessagesAreListedAndSentAgain() throws Exception {
    JdbcSchema.of(database).create();
    Stores.parkOne(JdbcOutbox.in(database, "trades"));
    Result list = Shell.run("outbox", "list", address, "trades", "--json");
    assertEquals(ExitStatus.PROBLEMS_FOUND, list.status(), list.err());
    assertEquals(2, list.json().get("messages").asLong());
    JsonNode parked = list.json().get("keys").get(0);
    assertEquals("user-7", parked.get("key").asText());
    assertEquals("too large", parked.get("reason").asText());
    String token = parked.get("token").asText();
    Result retry = Shell.run("outbox", "retry", address, "trades", "--token", token);
    assertEquals(ExitStatus.OK, retry.status(), retry.err());
    assertEquals(ExitStatus.OK, Shell.run("outbox", "list", address, "trades").status());
    Result again = Shell.run("outbox", "retry", address, "trades", "--token", token, "--json");
    assertEquals(ExitStatus.PROBLEMS_FOUND, again.status(), again.err());
    assertFalse(again.json().get("tokens").get(token).asBoolean());
  }

  /** A misspelled name must not pass for an outbox in which nothing waits. */
  @Test
  void anOutboxOfWhichNothingIsKnownIsAFinding() {
    JdbcSchema.of(database).create();
    Result list = Shell.run("outbox", "list", address, "tardes");
    assertEquals(ExitStatus.PROBLEMS_FOUND, list.status(), list.err());
    assertTrue(list.out().contains("tardes"), list.out());
    Result json = Shell.run("outbox", "list", address, "tardes", "--json");
    assertFalse(json.json().get("known").asBoolean(), json.out());
    JdbcOutbox.in(database, "trades").beat("relay", Duration.ofMinutes(1));
    Result idle = Shell.run("outbox", "list", address, "trades", "--json");
    assertEquals(ExitStatus.OK, idle.status(), idle.err());
    assertTrue(idle.json().get("known").asBoolean(), idle.out());
  }

  @Test
  void aKeyIsParkedByHand() {
    JdbcSchema.of(database).create();
    String[] park = {"outbox", "park", address, "trades", "beans", "user-7", "--reason", "fixed"};
    assertEquals(ExitStatus.PROBLEMS_FOUND, Shell.run(park).status(), "the outbox is unknown");
    assertEquals(
        ExitStatus.PROBLEMS_FOUND,
        Shell.run("outbox", "retry", address, "trades", "--all").status());
    JdbcOutbox.in(database, "trades").beat("relay", Duration.ofMinutes(1));
    assertEquals(ExitStatus.OK, Shell.run(park).status());
    assertEquals(ExitStatus.PROBLEMS_FOUND, Shell.run(park).status());
    Result list = Shell.run("outbox", "list", address, "trades", "--json");
    assertEquals("fixed", list.json().get("keys").get(0).get("reason").asText());
  }

  @Test
  void allThatIsParkedIsSentAgain() throws Exception {
    JdbcSchema.of(database).create();
    Stores.parkOne(JdbcOutbox.in(database, "trades"));
    Result retry = Shell.run("outbox", "retry", address, "trades", "--all");
    assertEquals(ExitStatus.OK, retry.status(), retry.err());
    assertEquals(0, JdbcOutbox.in(database, "trades").pending().parked());
  }

  @Test
  void aKeyThatWasParkedByHandIsReleasedOnlyByItsToken() throws Exception {
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, "trades");
    Stores.parkOne(outbox);
    Shell.run("outbox", "park", address, "trades", "beans", "user-8", "--reason", "fraud");
    Result all = Shell.run("outbox", "retry", address, "trades", "--all");
    assertEquals(List.of("user-8"), outbox.parked(9).stream().map(Parked::key).toList());
    String token = outbox.parked(9).get(0).token();
    assertTrue(all.err().contains("--token " + token), all.err());
    Shell.run("outbox", "retry", address, "trades", "--token", token, "--dry-run");
    assertEquals(1, outbox.pending().parked());
    Shell.run("outbox", "retry", address, "trades", "--token", token);
    assertEquals(0, outbox.pending().parked());
  }

  @Test
  void theListSaysHowLongAKeyHasBeenParked() throws Exception {
    JdbcSchema.of(database).create();
    Stores.parkOne(JdbcOutbox.in(database, "trades"));
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("update bowline_outbox_parked set parked_at = parked_at - 7200000");
    }
    Result list = Shell.run("outbox", "list", address, "trades");
    assertTrue(list.out().contains("is parked, the first for 2h"), list.out());
  }

  @Test
  void anAmbiguousOrMisspelledSourceOfNumbersIsRefused() throws Exception {
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, "trades").keySequences("shop");
    Stores.parkOne(outbox);
    Stores.parkOne(JdbcOutbox.in(database, "other").keySequences("web"));
    String error = Shell.run("outbox", "retry", address, "trades", "--all").err();
    assertTrue(error.contains("shop, web") && error.contains("--key-sequences"), error);
    String[] retry = {"outbox", "retry", address, "trades", "--all", "--key-sequences", "shpo"};
    assertEquals(ExitStatus.PROBLEMS_FOUND, Shell.run(retry).status());
    assertEquals(1, outbox.pending().parked());
    retry[6] = "shop";
    assertEquals(ExitStatus.OK, Shell.run(retry).status());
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
  void aMissingTableIsExplained() {
    Result missing = Shell.run("outbox", "list", address, "trades");
    assertEquals(ExitStatus.PROBLEMS_FOUND, missing.status(), missing.err());
    assertTrue(missing.err().contains("bowline_outbox"), missing.err());
    assertFalse(missing.err().contains("\tat "), missing.err());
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
