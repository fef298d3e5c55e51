// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import io.bowline.cli.prove.check.CheckedGuarantee;
import io.bowline.cli.prove.check.GuaranteeChecker;
import io.bowline.cli.prove.report.ProofReport;
import io.bowline.cli.terminal.CliSecretMasker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A clean run of two messages of one key, and each change that must withhold that verdict. */
final class VerdictTest {
  private static final String RUN =
      "0 sender-1 INTENDED 0 7, 0 sender-1 CONFIRMED 0, 0 member-1 RECEIVED 0 9 1, 0 member-1"
          + " HANDLED 0, 60000 sender-1 INTENDED 1 7, 60000 sender-1 CONFIRMED 1, 60000 member-1"
          + " HANDLED 1";
  private static final Duration READ_AT = Duration.ofSeconds(70);

  private final Path ledger;
  private final ProofReport report =
      new ProofReport(new CliSecretMasker(), Map.of(), "kafka", true);
  private final BrokerRetentionLimits limits = new BrokerRetentionLimits();
  private final GuaranteeChecker checker;

  VerdictTest(@TempDir Path folder) {
    ledger = folder.resolve("ledger.txt");
    checker = new GuaranteeChecker(ledger, Instant.EPOCH, true);
  }

  private void ran(String moreEntries) throws IOException {
    Files.write(ledger, List.of((RUN + ", " + moreEntries).split(", ")));
    checker.readNewEntries();
  }

  private void effects(long... messages) {
    LongStream.of(messages).forEach(checker::recordEffect);
  }

  private void stored(long... messages) {
    LongStream.of(messages).forEach(checker::recordStored);
  }

  private void audited(Fact<Duration> retention, Finding... findings) {
    limits.add(new TopicAudit("topic", Durability.LOCAL, retention, List.of(findings)));
  }

  /** The verdict, and the promises that are not kept. */
  private String verdict() throws IOException {
    limits.reportRemovableMessages(checker, READ_AT);
    report.recordCheckerResults(checker, _ -> {});
    List<String> words = new ArrayList<>(List.of(json().get("verdict").asText()));
    for (JsonNode check : json().get("checks")) {
      if (!check.get("state").asText().equals("KEPT")) {
        words.add(check.get("promise").asText() + "=" + check.get("state").asText());
      }
    }
    return String.join(" ", words);
  }

  private JsonNode json() {
    return new ObjectMapper().valueToTree(report.toJson());
  }

  private void assertSays(String field, String text) {
    assertTrue(json().get(field).toString().contains(text), json().get(field)::toString);
    assertTrue(report.toHtml().contains(text), report::toHtml);
  }

  @Test
  void theUnchangedRunIsCleanAndItsChecksKeepTheirPlaces() throws IOException {
    ran("");
    effects(0, 1);
    stored(0, 1);
    assertEquals("CLEAN", verdict());
    assertEquals(
        List.of("NOT_LOST", "REJECTED_ABSENT", "IN_ORDER", "ONCE", "INTACT", "GAPS_REAL", "STORED"),
        json().findValuesAsText("promise"));
    assertEquals("[]", json().get("unchecked").toString());
  }

  @ParameterizedTest
  @EnumSource(CheckedGuarantee.class)
  void eachPromiseAloneBreaksTheVerdict(CheckedGuarantee promise) throws IOException {
    ran(
        switch (promise) {
          case REJECTED_ABSENT -> "60000 sender-2 INTENDED 2 8, 60000 sender-2 ROLLED_BACK 2";
          case INTACT -> "60000 member-1 DAMAGED 1";
          case GAPS_REAL -> "60000 member-1 GAP 9 0 1 1";
          default -> "";
        });
    switch (promise) {
      case NOT_LOST -> effects(1);
      case IN_ORDER -> effects(1, 0);
      case ONCE -> effects(0, 1, 1);
      default -> effects(0, 1);
    }
    switch (promise) {
      case STORED -> stored(1);
      case REJECTED_ABSENT -> stored(0, 1, 2);
      default -> stored(0, 1);
    }
    assertEquals("BROKEN " + promise + "=BROKEN", verdict());
  }

  @ParameterizedTest
  @EnumSource(CheckedGuarantee.class)
  void eachPromiseWithoutEvidenceIsNamedWithItsCause(CheckedGuarantee promise) throws IOException {
    ran("");
    effects(0, 1);
    stored(0, 1);
    checker.recordMissingEvidence("The right is missing", promise);
    assertEquals("INCONCLUSIVE " + promise + "=UNCHECKED", verdict());
    assertSays("unchecked", "The right is missing");
  }

  @Test
  void aGapIsRealIfTheBrokerLostItsMessageAfterItWasHandled() throws IOException {
    ran("60000 member-1 GAP 9 0 1 1");
    effects(0, 1);
    stored(1);
    assertEquals("BROKEN STORED=BROKEN", verdict());
    assertTrue(report.toHtml().contains("may include handled messages"));
  }

  /** As on RabbitMQ, where the late group has queues of its own. */
  @Test
  void aGapIsRealIfOnlyTheMembersLostItAndHadHandledAPart() throws IOException {
    ran("60000 member-1 GAP 9 0 1 2");
    effects(0);
    stored(0, 1);
    assertEquals("BROKEN NOT_LOST=BROKEN", verdict());
  }

  @Test
  void anUnreadLateGroupProvesNeitherALossNorAFalseGap() throws IOException {
    ran("60000 member-1 GAP 9 0 1 1");
    effects(0, 1);
    checker.recordMissingEvidence("The broker is away", CheckedGuarantee.STORED);
    assertEquals("INCONCLUSIVE GAPS_REAL=UNCHECKED STORED=UNCHECKED", verdict());
  }

  @Test
  void aBacklogAtTheEndIsInconclusive() throws IOException {
    ran("60000 sender-1 INTENDED 2 7, 60000 sender-1 CONFIRMED 2");
    effects(0, 1);
    stored(0, 1, 2);
    checker.recordWaiting(2);
    assertEquals("INCONCLUSIVE", verdict());
    assertSays("incomplete", "its backlog was still 1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "9000 sender-2 INTENDED 2 8",
        "9000 sender-2 INTENDED 2 8, 9000 sender-2 REJECTED 2",
        "9000 sender-2 INTENDED 2 8, 9000 sender-2 UNKNOWN 2, 9100 sender-2 INTENDED 4 6, 9100"
            + " sender-2 ROLLED_BACK 4"
      })
  void aSenderThatFailsAtItsEndIsInconclusive(String entries) throws IOException {
    ran(entries);
    effects(0, 1);
    stored(0, 1);
    assertEquals("INCONCLUSIVE", verdict());
    assertSays("incomplete", "the last sends of sender-2");
    assertEquals(List.of("false"), json().findValuesAsText("recovered"));
  }

  @Test
  void failuresThatHaveEndedAreClean() throws IOException {
    checker.onRestarted("member-1");
    ran(
        "9000 sender-2 INTENDED 2 8, 9000 sender-2 REJECTED 2, 20000 sender-2 INTENDED 4 6, "
            + "20000 sender-2 ROLLED_BACK 4, 20000 member-1 READY");
    effects(0, 1);
    stored(0, 1);
    assertEquals("CLEAN", verdict());
  }

  @Test
  void aProcessThatCannotStartAgainIsInconclusive() throws IOException {
    ran("");
    checker.onRestarted("sender-1");
    effects(0, 1);
    stored(0, 1);
    assertEquals("INCONCLUSIVE", verdict());
    assertSays("incomplete", "sender-1 did not start again");
  }

  @ParameterizedTest
  @CsvSource({"0, BROKEN STORED=BROKEN", "1, INCONCLUSIVE STORED=UNCHECKED"})
  void retentionExplainsOnlyMessagesThatAreOldEnough(long found, String expected)
      throws IOException {
    ran("");
    effects(0, 1);
    stored(found);
    audited(Fact.of(Duration.ofSeconds(30)));
    assertEquals(expected, verdict());
  }

  @ParameterizedTest
  @ValueSource(strings = {"retention-bytes", "cleanup-policy", "overflow", "expires"})
  void aLimitIsNamedEvenIfItWasLiftedBeforeTheEnd(String name) throws IOException {
    ran("");
    effects(0, 1);
    Finding.Check check = Finding.Check.warning(name, "topic");
    Stream.of(check.fail(name + " is set", "", "remove it"), check.pass("none", ""))
        .forEach(finding -> audited(Fact.of(TopicAudit.FOR_EVER), finding));
    assertEquals("INCONCLUSIVE STORED=UNCHECKED", verdict());
    assertSays("unchecked", name + " is set");
  }

  @Test
  void limitsThatCannotBeReadAreNamedIfMessagesAreAbsent() throws IOException {
    ran("");
    effects(0, 1);
    audited(Fact.unknown("DESCRIBE_CONFIGS is missing", "grant it"));
    assertEquals("INCONCLUSIVE STORED=UNCHECKED", verdict());
    assertSays("unchecked", "DESCRIBE_CONFIGS is missing");
  }

  @Test
  void aFailedAuditStandsBesideAVerdictThatDoesNotNeedIt() throws IOException {
    ran("");
    effects(0, 1);
    stored(0, 1);
    limits.onAuditFailed("It timed out");
    report.addUnreadableSetting("the settings", "It timed out");
    assertEquals("CLEAN", verdict());
    assertSays("unchecked", "It timed out");
  }
}
