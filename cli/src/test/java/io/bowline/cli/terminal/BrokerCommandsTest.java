// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.Bowline;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.consumer.Unprocessable;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On a broker in memory, with all that does not depend on a real one. */
final class BrokerCommandsTest {
  private final InMemoryBroker broker = InMemoryBroker.named("cli-" + UUID.randomUUID());
  private final String address = broker.address();
  private final Bowline bowline = Bowline.connect(address);

  @BeforeEach
  void makeTopics() {
    bowline.admin().ensure(TopicSpec.of("beans").lanes(2).groups("service"));
    bowline.admin().ensure(TopicSpec.of("dead").lanes(2).groups("service.replay"));
  }

  @AfterEach
  void close() {
    bowline.close();
  }

  @Test
  void sentMessagesAreConfirmedAndCounted() {
    Result sent = Shell.run("send", address, "beans", "100", "--key", "user-7", "--json");
    assertEquals(ExitStatus.OK, sent.status(), sent.err());
    assertEquals("CONFIRMED", sent.json().get("outcome").asText());
    Result left = Shell.run("backlog", address, "beans", "service", "--json");
    JsonNode group = left.json().get("groups").get(0);
    assertEquals(ExitStatus.OK, left.status(), left.err());
    assertEquals(1, group.get("messages").asLong());
    assertTrue(group.has("quality") && group.has("ageSeconds") && group.has("lanes"), left.out());
  }

  @Test
  void aBacklogAboveTheBoundIsAFinding() {
    Shell.run("send", address, "beans", "100");
    String[] ask = {"backlog", address, "beans", "service", "--most", "0"};
    assertEquals(ExitStatus.PROBLEMS_FOUND, Shell.run(ask).status());
    ask[5] = "1";
    assertEquals(ExitStatus.OK, Shell.run(ask).status());
  }

  @Test
  void aSentTagIsShownByTail() {
    Shell.run("send", address, "beans", "100", "--tag", "order.paid");
    Result shown = Shell.run("tail", address, "beans", "--count", "1", "--json");
    assertEquals("order.paid", shown.json().get("headers").path("bowline-tag").asText());
  }

  @Test
  void tailPrintsOnlyMatchingTags() {
    Shell.run("send", address, "beans", "100", "--key", "k", "--tag", "user.new");
    Shell.run("send", address, "beans", "200", "--key", "k", "--tag", "order.paid");
    Result tail = Shell.run("tail", address, "beans", "--tag", "order.*", "--count", "1");
    assertEquals("k\t200", tail.out().strip());
    Result wrong = Shell.run("tail", address, "beans", "--tag", "order*");
    assertEquals(ExitStatus.WRONG_USAGE, wrong.status(), wrong.err());
  }

  @Test
  void tailBeginsAtTheNewestMessageOrAtATime() {
    Shell.run("send", address, "beans", "100", "--key", "k");
    assertEquals(
        "", Shell.run("tail", address, "beans", "--group", "a", "--newest", "--idle", "1ms").out());
    String soon = Instant.now().plusSeconds(50).toString();
    assertEquals("", Shell.run("tail", address, "beans", "--since", soon, "--idle", "1ms").out());
    Shell.run("send", address, "beans", "200", "--key", "k");
    assertEquals(
        "k\t100",
        Shell.run("tail", address, "beans", "--since", "1h", "--count", "1").out().strip());
    assertEquals(
        "k\t200",
        Shell.run("tail", address, "beans", "--group", "a", "--newest", "--count", "1")
            .out()
            .strip());
    assertEquals(
        ExitStatus.WRONG_USAGE,
        Shell.run("tail", address, "beans", "--newest", "--since", "1h").status());
  }

  @Test
  void theBodyComesFromTheStandardInput() {
    Result sent = new Shell().input("from stdin").execute("send", address, "beans", "--id", "id-1");
    assertEquals(ExitStatus.OK, sent.status(), sent.err());
    assertTrue(sent.out().startsWith("CONFIRMED id id-1 in lane "), sent.out());
    Result tail = Shell.run("tail", address, "beans", "--count", "1", "--json");
    assertEquals("from stdin", tail.json().get("body").asText());
    assertEquals("id-1", tail.json().get("id").asText());
    assertEquals("bowline-cli", tail.json().get("source").asText());
  }

  @Test
  void aRefusedMessageIsRejectedAndAnUnansweredOneUnknown() {
    broker.failNext(1, Verdict.REFUSED);
    Result refused = Shell.run("send", address, "beans", "100", "--json");
    assertEquals(ExitStatus.PROBLEMS_FOUND, refused.status(), refused.err());
    assertEquals("REJECTED", refused.json().get("outcome").asText());
    broker.failNext(100, Verdict.UNKNOWN);
    String[] hasty = {"send", address, "beans", "1", "--timeout", "1s", "--deadline", "3s"};
    Result unknown = Shell.run(hasty);
    assertEquals(ExitStatus.PROBLEMS_FOUND, unknown.status(), unknown.err());
    assertTrue(unknown.out().startsWith("UNKNOWN id "), unknown.out());
  }

  @Test
  void aBrokerThatDoesNotAnswerIsNotReached() {
    broker.pause();
    Result away = Shell.run("audit", address, "beans", "--timeout", "100ms");
    broker.resume();
    assertEquals(ExitStatus.UNREACHABLE, away.status(), away.err());
    assertFalse(away.err().contains("\tat "), away.err());
  }

  @Test
  void aTopicThatIsNotThereIsRefused() {
    Result refused = Shell.run("backlog", address, "nothing", "service");
    assertEquals(ExitStatus.PROBLEMS_FOUND, refused.status(), refused.err());
    assertTrue(refused.err().contains("nothing does not exist"), refused.err());
  }

  @Test
  void anUnreadableSettingIsAFinding() {
    Result audit = Shell.run("audit", address, "beans", "--json");
    assertEquals(ExitStatus.PROBLEMS_FOUND, audit.status(), audit.err());
    assertFalse(audit.json().get("fine").asBoolean());
    JsonNode finding = audit.json().get("topics").get(0).get("findings").get(0);
    assertEquals("UNVERIFIABLE", finding.get("status").asText());
    assertEquals("CRITICAL", finding.get("severity").asText());
  }

  @Test
  void aRemedyHasALineOfItsOwn() {
    Result audit = Shell.run("audit", address, "beans");
    assertTrue(
        audit.out().lines().anyMatch(line -> line.strip().startsWith("Remedy: ")), audit.out());
  }

  @Test
  void anExistingTopicIsAudited() {
    String[] ask = {
      "audit",
      address,
      "beans",
      "--group",
      "service",
      "--dead-letters",
      "none",
      "--dedupe-window",
      "2d",
      "--keeps-sent",
      "3d"
    };
    Result audit = Shell.run(ask);
    assertEquals(ExitStatus.PROBLEMS_FOUND, audit.status(), audit.err());
    assertTrue(audit.out().contains("group of group service of topic beans"), audit.out());
    assertTrue(audit.out().contains("dead-letters of topic none"), audit.out());
    assertTrue(audit.out().contains("dedupe-window"), audit.out());
    String late = "sent messages kept for PT72H, remembered for PT48H";
    assertTrue(audit.out().contains(late), audit.out());
  }

  @Test
  void withoutTopicAllAreLookedAt() {
    Result audit = Shell.run("audit", address, "--json");
    assertEquals(ExitStatus.PROBLEMS_FOUND, audit.status(), audit.err());
    assertEquals("beans", audit.json().get("topics").get(0).get("topic").asText());
    assertEquals("dead", audit.json().get("topics").get(1).get("topic").asText());
  }

  @Test
  void missingResourcesAreReportedAndThenCreated() {
    String[] plan = {"ensure", address, "new", "--lanes", "4", "--group", "g", "--dry-run"};
    Result missing = Shell.run(plan);
    assertEquals(ExitStatus.PROBLEMS_FOUND, missing.status(), missing.err());
    assertTrue(missing.out().contains("MISSING"), missing.out());
    assertEquals(ExitStatus.PROBLEMS_FOUND, Shell.run("backlog", address, "new", "g").status());
    Result made = Shell.run("ensure", address, "new", "--lanes", "4", "--group", "g", "--json");
    assertEquals(ExitStatus.OK, made.status(), made.err());
    assertEquals("MADE", made.json().get("parts").get(0).get("state").asText(), made.out());
    assertEquals(ExitStatus.OK, Shell.run(plan).status());
    assertEquals(ExitStatus.OK, Shell.run("backlog", address, "new", "g").status());
  }

  @Test
  void otherLanesAreRefused() {
    Result refused = Shell.run("ensure", address, "beans", "--lanes", "3");
    assertEquals(ExitStatus.PROBLEMS_FOUND, refused.status(), refused.out());
    assertTrue(refused.err().contains("is 2, not 3"), refused.err());
    Result wrong = Shell.run("ensure", address, "beans", "--lanes", "0");
    assertEquals(ExitStatus.WRONG_USAGE, wrong.status(), wrong.err());
  }

  @Test
  void tailEndsWhenNothingComes() {
    Result idle = Shell.run("tail", address, "beans", "--idle", "200ms");
    assertEquals(ExitStatus.PROBLEMS_FOUND, idle.status(), idle.err());
    assertTrue(idle.err().contains("Nothing arrived"), idle.err());
  }

  @Test
  void tailTakesNothingFromOthers() {
    Shell.run("send", address, "beans", "100", "--key", "user-7");
    Shell.run("send", address, "beans", "200", "--key", "user-8");
    Result tail = Shell.run("tail", address, "beans", "--key", "user-8", "--count", "1");
    assertEquals("user-8\t200", tail.out().strip());
    assertEquals(2, broker.unaccepted("beans", "service"));
  }

  @Test
  void tailRefusesTheGroupOfAService() {
    Shell.run("send", address, "beans", "100");
    Result tail = Shell.run("tail", address, "beans", "--group", "service", "--count", "1");
    assertEquals(ExitStatus.PROBLEMS_FOUND, tail.status(), tail.err());
    assertEquals(1, broker.unaccepted("beans", "service"));
  }

  @Test
  void tailContinuesInAGroupOfItsOwnAndKeepsWhatItCouldNotPrint() {
    String[] tail = {"tail", address, "beans", "--group", "look", "--count", "1"};
    Shell.run("send", address, "beans", "100", "--key", "k");
    assertEquals("k\t100", Shell.run(tail).out().strip());
    Shell.run("send", address, "beans", "200", "--key", "k");
    assertEquals(1, broker.unaccepted("beans", "bowline-tail-look"));
    Result endless = new Shell().fullDisk().execute("tail", address, "beans", "--group", "look");
    assertEquals(ExitStatus.PROBLEMS_FOUND, endless.status(), endless.err());
    assertEquals("k\t200", Shell.run(tail).out().strip());
  }

  @Test
  void lostOutputFailsACommandAndEndsAWatch() {
    Result once = new Shell().fullDisk().execute("backlog", address, "beans", "service", "--json");
    assertEquals(ExitStatus.PROBLEMS_FOUND, once.status(), once.err());
    assertTrue(once.err().contains("output is incomplete"), once.err());
    Result watch =
        new Shell().fullDisk().execute("backlog", address, "beans", "service", "--watch");
    assertEquals(ExitStatus.PROBLEMS_FOUND, watch.status(), watch.err());
  }

  @Test
  void theBacklogOfAllGroupsIsShownIfNoneIsNamed() {
    Result all = Shell.run("backlog", address, "beans", "--json");
    assertEquals(ExitStatus.OK, all.status(), all.err());
    assertEquals("service", all.json().at("/groups/0/group").asText());
    bowline.admin().ensure(TopicSpec.of("unread").lanes(1));
    assertEquals(ExitStatus.PROBLEMS_FOUND, Shell.run("backlog", address, "unread").status());
  }

  @Test
  void anAtSignNamesAFileOfArgumentsOnlyWhereNoTextIsExpected(@TempDir Path folder)
      throws IOException {
    String file = "@" + Files.writeString(folder.resolve("words"), "'" + address + "' beans");
    Result sent = Shell.run("send", file, "--key", "@@bob", file, "--id", file);
    assertEquals(ExitStatus.OK, sent.status(), sent.err());
    JsonNode stored = Shell.run("tail", file, "--count", "1", "--json").json();
    assertEquals("@@bob", stored.get("key").asText());
    assertEquals(file, stored.get("body").asText());
    assertEquals(file, stored.get("id").asText());
  }

  @Test
  void aGarbledKeyIsNotSent() {
    Result sent = Shell.run("send", address, "beans", "100", "--key", "m\ufffd\ufffdller");
    assertEquals(ExitStatus.WRONG_USAGE, sent.status(), sent.out());
    assertTrue(sent.err().contains("LC_ALL=C.UTF-8"), sent.err());
    assertEquals(0, broker.unaccepted("beans", "service"));
  }

  @Test
  void theInputOfSendIsBounded() {
    Shell shell = new Shell().input("x".repeat((1 << 20) + 1));
    Result sent = shell.execute("send", address, "beans", "--max-mib", "1");
    assertEquals(ExitStatus.WRONG_USAGE, sent.status(), sent.out());
    assertTrue(sent.err().contains("larger than 1 MiB"), sent.err());
  }

  @Test
  void anEmptyStandardInputIsNotSent() {
    Result refused = Shell.run("send", address, "beans");
    assertEquals(ExitStatus.WRONG_USAGE, refused.status(), refused::toString);
    assertEquals(ExitStatus.OK, Shell.run("send", address, "beans", "").status());
  }

  @Test
  void resultsAndErrorsEscapeWhatWasTyped() {
    String text = "a\u001b[2J\u009b\rb\nforged";
    String[][] commands = {
      {"send", address, "beans", "100", "--id", text},
      {"send", address, text, "100"},
      {"audit", address, text},
      {"backlog", address, "beans", text},
      {"tail", address, "beans", "--count", text},
      {"tail", address, "beans", "--count=" + text}
    };
    for (String[] command : commands) {
      Result result = Shell.run(command);
      String printed = result.out() + result.err();
      assertTrue(printed.contains("forged"), printed);
      assertFalse(printed.matches("(?s).*([\\x1b\\x9b\r]|\n *forged).*"), printed);
    }
  }

  @Test
  void deadLettersAreListedShownAndReplayed() {
    kill("user-7", "bad-1");
    kill("user-8", "bad-2");
    Result list = Shell.run("dead-letters", "list", address, "dead", "service", "--quiet", "1s");
    assertEquals(ExitStatus.OK, list.status(), list.err());
    assertTrue(list.out().contains("bad-1") && list.out().contains("no such bean"), list.out());
    Result show = letters("show", "bad-2");
    assertTrue(show.out().contains("header bowline-dead-group: service"), show.out());
    assertTrue(show.out().endsWith("\n100\n"), show.out());
    assertEquals(ExitStatus.PROBLEMS_FOUND, letters("show", "bad-3").status());
    Result dry = letters("replay", "--all", "--dry-run", "--json");
    assertEquals(2, dry.json().get("counts").get("REPLAYED").asInt(), dry.out());
    assertEquals(2, broker.unaccepted("dead", "service.replay"));
    Result replay = letters("replay", "--id", "bad-1", "--json");
    assertEquals(ExitStatus.OK, replay.status(), replay.err());
    assertEquals(1, replay.json().get("counts").get("REPLAYED").asInt(), replay.out());
    assertEquals(ExitStatus.PROBLEMS_FOUND, letters("replay", "--id", "bad-3").status());
  }

  /** It would see nothing of what died before, and seem empty. */
  @Test
  void aMissingReaderGroupIsNotCreated() {
    String[] list = {"dead-letters", "list", address, "dead", "other", "--quiet", "1s"};
    Result refused = Shell.run(list);
    assertEquals(ExitStatus.PROBLEMS_FOUND, refused.status(), refused.out());
    assertTrue(refused.err().contains("other.replay"), refused.err());
    assertEquals(
        ExitStatus.PROBLEMS_FOUND, Shell.run("backlog", address, "dead", "other.replay").status());
  }

  private Result letters(String what, String... more) {
    String[] first = {"dead-letters", what, address, "dead", "service", "--quiet", "1s"};
    String[] all = Arrays.copyOf(first, first.length + more.length);
    System.arraycopy(more, 0, all, first.length, more.length);
    return Shell.run(all);
  }

  private void kill(String key, String id) {
    int before = broker.unaccepted("dead", "service.replay");
    Shell.run("send", address, "beans", "100", "--key", key, "--id", id);
    try (var consumer =
        bowline
            .consumer("beans", "service")
            .deadLetters("dead")
            .start(_ -> {
              throw new Unprocessable("no such bean");
            })) {
      // A consumer that is closed earlier leaves the message to the next one.
      Patience.until(
          consumer + " sent the dead letter",
          () -> broker.unaccepted("dead", "service.replay") > before);
    }
  }

  @Test
  void topicsAreListedWithTheirLanesAndGroups() {
    Result all = Shell.run("topics", address);
    assertEquals(ExitStatus.OK, all.status(), all.err());
    assertTrue(
        all.out().matches("(?s).*beans +2 +service\\s+dead +2 +service.replay.*"), all.out());
    Result named = Shell.run("topics", address, "beans", "baens", "--json");
    assertEquals(ExitStatus.PROBLEMS_FOUND, named.status());
    assertEquals(2, named.json().get("topics").get(1).get("lanes").asInt());
    assertEquals("topic baens", named.json().get("unchecked").get(0).get("what").asText());
  }
}
