// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.Bowline;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The commands for dead letters, on a broker in memory. */
final class LetterCommandsTest {
  private final InMemoryBroker broker = InMemoryBroker.named("letters-" + UUID.randomUUID());

  private void store(int letters, String reason) {
    try (Bowline bowline = Bowline.connect(broker.address());
        ReliableProducer producer = bowline.producer("shop").open()) {
      bowline.admin().ensure(TopicSpec.of("beans").groups("service").deadLetters("dead"));
      Message letter =
          Message.to("dead")
              .header(DeadLetterHeaders.TOPIC, "beans")
              .header(DeadLetterHeaders.REASON, reason);
      assertTrue(
          producer
              .sendAll(IntStream.range(0, letters).mapToObj(i -> letter.id("id-" + i)).toList())
              .join()
              .allConfirmed());
    }
  }

  private String[] command(String action, String... options) {
    return Stream.concat(
            Stream.of("dead-letters", action, broker.address(), "dead", "service"),
            Stream.of(options))
        .toArray(String[]::new);
  }

  private Result run(String action, String... options) {
    return Shell.run(command(action, options));
  }

  @Test
  void theSummaryShowsARealReasonForEachCause() {
    store(2, "no answer within 500 ms");
    store(1, "no user 17");
    store(1, "no user 18");
    Result table = run("summary");
    assertTrue(table.out().contains("no answer within 500 ms\n"), table::toString);
    assertTrue(table.out().contains("no user 17 (and similar)\n"), table::toString);

    JsonNode json = run("summary", "--json").json();
    assertEquals(List.of("no answer within # ms", "no user #"), json.findValuesAsText("reason"));
    assertEquals(
        List.of("no answer within 500 ms", "no user 17"), json.findValuesAsText("exampleReason"));
  }

  @Test
  void idsBeyondTheEntriesOfAReportAreFound() {
    store(1_010, "why");
    Result replay =
        run(
            "replay",
            IntStream.range(0, 1_010).mapToObj(i -> "--id=id-" + i).toArray(String[]::new));
    assertEquals(ExitStatus.OK, replay.status(), replay.err());
    assertTrue(replay.out().endsWith("1010 replayed\n"));
  }

  @Test
  void contradictingReceiversAreRefusedBeforeAnythingIsReplayed() {
    store(1, "why");
    Result replay = run("replay", "--all", "--only-group", "--all-groups");
    assertTrue(replay.err().contains("Give either --only-group or --all-groups"), replay::toString);
    assertEquals(1, broker.unaccepted("dead", "service.replay"));
  }

  @Test
  void aLongListIsPrintedInParts() {
    store(2_000, "x".repeat(1_000));
    Result list = run("list", "--limit=5000");
    assertEquals(2_000, list.out().lines().filter(line -> line.startsWith("id-")).count());
    assertTrue(list.out().lines().filter(line -> line.startsWith("ID ")).count() > 1);
    assertEquals(2_000, run("list", "--limit=5000", "--json").json().get("letters").size());
    assertFalse(run("list", "--json").json().get("complete").asBoolean());
    assertEquals(0, run("list", "--key=none", "--json").json().get("letters").size());
  }

  @Test
  void anIncompleteChangeSaysSoAndFails() {
    store(2, "why");
    broker.failNext(1, Verdict.REFUSED);
    Result discard = run("discard", "--id=id-1", "--json");
    assertEquals(ExitStatus.PROBLEMS_FOUND, discard.status(), discard::toString);
    assertFalse(discard.json().get("complete").asBoolean());
    assertTrue(discard.err().contains("INCOMPLETE: "), discard.err());
    assertEquals("ID\nid-0\n1 discarded", run("discard", "--id=id-0").out().strip());
  }

  @Test
  void progressIsShownOnlyOnATerminal() {
    store(3, "why");
    String live = new Shell().onTerminal().execute(command("summary")).out();
    assertTrue(live.startsWith("\u001b[Ksearching 1 of 3\r"), live);
    assertTrue(live.contains("\r\u001b[KCAUSE"), live);
    assertTrue(run("summary").out().startsWith("CAUSE"));
  }

  @Test
  void unclearArgumentsChangeNothing() {
    store(1, "why");
    Stream.of(
            run("discard"),
            run("discard", "--all", "--key=k"),
            run("discard", "--reason="),
            run("discard", "--until=2026"),
            run("discard", "--since=1h", "--until=2h"),
            run("correct", "id-0", "-"),
            run("correct", "id-0", "no-such-file"))
        .forEach(wrong -> assertEquals(ExitStatus.WRONG_USAGE, wrong.status(), wrong::toString));
    assertEquals(1, broker.unaccepted("dead", "service.replay"));
  }
}
