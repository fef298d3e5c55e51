// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.cli.LoggedChanges;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.StoringGroup;
import io.bowline.testkit.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code bowline retries} beside a running consumer, on an H2 in memory. */
final class RetriesCommandsTest {
  private static final String PASSWORD = "Sekr3t9";

  private final String address =
      "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;USER=me;PASSWORD=" + PASSWORD;
  private final StoringGroup group = new StoringGroup(address);

  @AfterEach
  void close() {
    group.close();
  }

  private static void ends(int status, String said, Result result) {
    assertEquals(status, result.status(), result::toString);
    assertTrue((result.out() + result.err()).contains(said), result::toString);
  }

  @Test
  void parkedKeysAreListedEditedSkippedAndRetried() {
    group.isRepairedByCommands();
  }

  @Test
  void theSummaryCountsEachGroupOfTheTopic() {
    group.store("anna", "bad", "second").store("bert", "late");
    Result summary = Shell.run("retries", "summary", address, group.topic, "--json");
    assertEquals(ExitStatus.PROBLEMS_FOUND, summary.status(), summary.err());
    JsonNode counts = summary.json().get("groups").get(0);
    assertEquals("billing", counts.get("group").asText());
    assertEquals(
        List.of(2, 1, 3),
        List.of("keys", "parked", "messages").stream()
            .map(name -> counts.get(name).asInt())
            .toList());
    ends(ExitStatus.PROBLEMS_FOUND, "billing  2     1       3", group.run("summary"));
  }

  @Test
  void aChangeIsLoggedButNoDryRun() {
    group.store("anna", "bad");
    try (LoggedChanges log = new LoggedChanges()) {
      group.run("retry", "--all", "--dry-run", log.by());
      group.run("retry", "--all", log.by());
      assertEquals(1, log.all().size(), log.all().toString());
    }
  }

  @Test
  void anAnswerThatIsCutSaysSo() {
    group.store("anna", "bad", "second").store("bert", "late");
    assertEquals(
        List.of("PARKED", "WAITING"), group.run("list", "--json").json().findValuesAsText("state"));
    assertTrue(group.run("list", "--limit=2", "--json").json().get("complete").asBoolean());
    assertFalse(group.run("list", "--limit=1", "--json").json().get("complete").asBoolean());
    ends(ExitStatus.PROBLEMS_FOUND, "Only the first 1 key:", group.run("list", "--limit=1"));
    ends(ExitStatus.PROBLEMS_FOUND, "\n1 parked key", group.run("list", "--limit=1", "--parked"));
    ends(ExitStatus.OK, "the partner is down\n1 waiting key", group.run("list", "--waiting"));
    ends(ExitStatus.OK, "Only the first 1 message:", group.run("show", "--key=anna", "--limit=1"));
    assertFalse(
        group.run("show", "--key=anna", "--limit=1", "--json").json().get("complete").asBoolean());

    group.store("carl", "bad");
    group.repaired = true;
    ends(
        ExitStatus.PROBLEMS_FOUND,
        "More than 1 key was parked",
        group.run("retry", "--all", "--limit=1"));
    group.awaitHandled("bad", "second");
    assertEquals(1, group.keys.summary().parked());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "summary",
        "list",
        "show --key=a",
        "retry --all",
        "skip --key=a --id=1",
        "edit --key=a --id=1"
      })
  void aMisspeltTopicOrGroupIsAnError(String command) {
    group.store("anna", "bad");
    String line = "retries " + command + " " + address + " ";
    Result ofGroup = Shell.run((line + group.topic + " biling --json").split(" "));
    ends(
        ExitStatus.PROBLEMS_FOUND,
        "no group biling of topic " + group.topic + ", only billing",
        ofGroup);
    Result ofTopic = Shell.run((line + "odrers billing").split(" "));
    ends(ExitStatus.PROBLEMS_FOUND, "no group of topic odrers", ofTopic);
    assertEquals("", ofGroup.out() + ofTopic.out());
  }

  @ParameterizedTest
  @ValueSource(strings = {"--dry-run=true", "--dry-run=false"})
  void aRefusedChangeSaysWhy(String dry) {
    group.store("anna", "bad", "second").store("bert", "late");
    ends(
        ExitStatus.PROBLEMS_FOUND,
        "Key carl has no stored message",
        group.run("retry", "--key=carl", dry));
    ends(
        ExitStatus.PROBLEMS_FOUND,
        "Key bert is not parked: its next attempt",
        group.run("skip", "--key=bert", "--id=bert-1", dry));
    Result other = group.edit("new", "--key=anna", "--id=anna-2", dry, "--json");
    ends(ExitStatus.PROBLEMS_FOUND, "The first message of key anna is anna-1, not anna-2", other);
    assertTrue(other.json().get("keys").get(0).get("refusal").isTextual(), other.out());

    group.repaired = true;
    group.hold("late");
    ends(ExitStatus.OK, "Key bert is due now", group.run("retry", "--key=bert"));
    group.awaitHandled("late");
    ends(
        ExitStatus.PROBLEMS_FOUND,
        "A member is handling key bert",
        group.run("retry", "--key=bert", dry));
    assertEquals(3, group.keys.summary().messages());
  }

  @Test
  void aDryRunChangesNothing() {
    group.store("anna", "bad");
    group.consumer.pause("so that a change would stay visible");
    ends(ExitStatus.OK, "Key anna would be due now", group.run("retry", "--all", "--dry-run"));
    ends(ExitStatus.OK, "would be", group.run("skip", "--key=anna", "--id=anna-1", "--dry-run"));
    ends(
        ExitStatus.OK,
        "body of 3 bytes",
        group.edit("new", "--key=anna", "--id=anna-1", "--dry-run"));
    assertEquals(1, group.keys.summary().parked());
  }

  @Test
  void aBodyIsReadFromAFileAndShownBesideTheOriginal(@TempDir Path folder) throws IOException {
    group.store("anna", "bad");
    Path file = Files.write(folder.resolve("body"), "bad again\n".getBytes(UTF_8));
    ends(
        ExitStatus.OK,
        "10 bytes",
        group.run("edit", "--key=anna", "--id=anna-1", "--file=" + file));
    Patience.until("it is parked again", () -> group.keys.summary().parked() == 1);
    JsonNode shown =
        group.run("show", "--key=anna", "--bodies", "--json").json().get("messages").get(0);
    assertEquals("bad", shown.get("original").get("body").asText());
    assertEquals("bad again\n", shown.get("replacement").get("body").asText());
    ends(
        ExitStatus.OK,
        "edited body (text, 10 bytes, the first 5)\nbad a\n",
        group.run("show", "--key=anna", "--bodies", "--bytes=5"));
    assertFalse(group.run("show", "--key=anna", "--json").out().contains("bad again"));
  }

  @Test
  void aBodyThatIsMissingOrTooLargeIsRefused(@TempDir Path folder) throws IOException {
    group.store("anna", "bad");
    ends(
        ExitStatus.WRONG_USAGE,
        "Standard input is empty",
        group.edit("", "--key=anna", "--id=anna-1"));
    String[] edit = {"--key=anna", "--id=anna-1", "--file=" + folder.resolve("body")};
    ends(ExitStatus.WRONG_USAGE, "NoSuchFileException", group.run("edit", edit));
    Files.write(
        folder.resolve("body"), new byte[(MessageBodyInput.DEFAULT_MAX_BODY_MIB << 20) + 1]);
    ends(ExitStatus.WRONG_USAGE, "larger than 16 MiB", group.run("edit", edit));
    assertTrue(group.keys.messages("anna", 1).getFirst().editedBody().isEmpty());
  }

  @ParameterizedTest
  @CsvSource({
    "list, --limit=0, --limit must be from 1",
    "list, --parked --waiting, exclude each other",
    "show, --key=anna --bytes=5, --bytes needs --bodies",
    "retry, --key=anna --limit=5, --limit needs --all",
    "retry, --dry-run, --all | --key"
  })
  void anOptionThatMakesNoSenseIsRefused(String command, String options, String reason) {
    ends(ExitStatus.WRONG_USAGE, reason, group.run(command, options.split(" ")));
  }

  @Test
  void keysIdsBodiesAndReasonsStayText() {
    String key = "@@a\u001b[2J\u009b\nb";
    group.store(key, "bad\rgood");
    String[][] commands = {
      {"list"},
      {"show", "--key=" + key, "--bodies"},
      {"retry", "--all", "--dry-run"},
      {"skip", "--key=" + key, "--id=\u001b"},
      {"show", "--key=\u001b"}
    };
    for (String[] command : commands) {
      for (String form : List.of("--json=true", "--json=false")) {
        Result result =
            group.run(
                command[0],
                Stream.concat(Stream.of(command).skip(1), Stream.of(form)).toArray(String[]::new));
        String all = result.out() + result.err();
        assertFalse(all.chars().anyMatch(c -> c != '\n' && Character.isISOControl(c)), all);
        assertFalse(all.contains("\nb "), all);
      }
    }
    JsonNode shown = group.run("show", "--key=" + key, "--json").json();
    assertEquals(key, shown.get("key").get("key").asText());
  }

  @Test
  void aKeyIsNamedByItsPrintedEscapes() {
    group.store("a\0b\n", "bad", "bad too").store("a\\x00b\\x0a", "bad", "bad too", "third");
    group.consumer.pause("so that a change stays visible");
    String key = "--key=a\\x00b\\x0a";
    ends(ExitStatus.OK, "\n3 messages", group.run("show", key));
    ends(ExitStatus.OK, "\n3 messages", group.run("show", "--key=a\\x5cx00b\\x5cx0a", "--escaped"));
    ends(ExitStatus.OK, "\n2 messages", group.run("show", key, "--escaped"));
    ends(ExitStatus.OK, "would be", group.run("retry", key, "--escaped", "--dry-run"));
    ends(ExitStatus.OK, "would be", group.edit("new", key, "--id=ab-1", "--escaped", "--dry-run"));
    ends(ExitStatus.OK, "is due now", group.run("skip", key, "--id=ab\\x2d1", "--escaped"));
    assertTrue(group.keys.find("a\\x00b\\x0a").orElseThrow().isParked());
    ends(ExitStatus.WRONG_USAGE, "--escaped needs --key", group.run("retry", "--all", "--escaped"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"show", "retry"})
  void theErrorForAnUnknownKeyNamesTheEscapes(String command) {
    group.store("line\nbreak", "bad");
    ends(ExitStatus.PROBLEMS_FOUND, "add --escaped", group.run(command, "--key=line\\x0abreak"));
  }

  @ParameterizedTest
  @CsvSource({"'', ''", "' ', ' '", "--json, \\x2d-json", "'$1\\\t', $1\\\\x09"})
  void anUnusualKeyCanBeNamed(String key, String typed) {
    group.store(key, "bad");
    ends(ExitStatus.OK, "\n1 message", group.run("show", "--key=" + typed, "--escaped"));
  }

  @Test
  void redisIsOfferedOnlyForGaps() {
    ends(
        ExitStatus.OK,
        "Only for gaps and pauses: redis://",
        Shell.run("retries", "list", "--help"));
    ends(
        ExitStatus.WRONG_USAGE,
        "only for gaps: redis://",
        Shell.run("retries", "summary", "db", "orders"));
  }

  @Test
  void thePasswordOfTheStoreIsHiddenInReasons() {
    group.reason = "the login with " + PASSWORD + " failed";
    group.store("anna", "bad");
    ends(ExitStatus.PROBLEMS_FOUND, "the login with *** failed", group.run("list"));
    ends(ExitStatus.OK, "the login with *** failed", group.run("show", "--key=anna", "--json"));
  }

  @Test
  void aStoreWithoutTheTablesIsExplained() {
    ends(
        ExitStatus.PROBLEMS_FOUND,
        "-h2.sql",
        Shell.run("retries", "summary", "jdbc:h2:mem:empty", "orders"));
    ends(
        ExitStatus.WRONG_USAGE,
        "jdbc:",
        Shell.run("retries", "summary", "redis://localhost", "orders"));
  }
}
