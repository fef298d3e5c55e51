// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.TravellingOrders;
import io.bowline.cli.access.StoreConnector;
import io.bowline.message.Message;
import io.bowline.testkit.memory.InMemoryBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an operator types, or copies from the output of another command. */
final class TypedArgumentsTest {
  private final String broker = InMemoryBroker.named("typed-" + UUID.randomUUID()).address();
  private final TravellingOrders orders = new TravellingOrders(broker, TravellingOrders.h2());

  @BeforeEach
  void makeADeadLetter() {
    orders.send(
        List.of(
            Message.to(orders.topic)
                .id("a")
                .key("\u202e12")
                .header("note", "\u202e34")
                .text("{\"sum\":5,\"to\":\"\u202e67\"}")));
    orders.rejectKey("\u202e12", orders.dead);
  }

  @AfterEach
  void close() {
    orders.close();
  }

  @Test
  void theLongestTimeoutThatCanBeTypedWorks() {
    assertSays(orders.topic, ExitStatus.OK, Shell.run("topics", broker, "--timeout=999999999d"));
  }

  private Result letters(String action, String... options) {
    return Shell.run(
        Shell.patient(
            Stream.concat(
                    Stream.of("dead-letters", action, broker, orders.dead, orders.billing),
                    Stream.of(options))
                .toArray(String[]::new)));
  }

  private Result tail(String option) {
    return Shell.run(Shell.patient("tail", broker, orders.topic, "--count=1", option));
  }

  private static void assertSays(String text, int status, Result result) {
    assertEquals(status, result.status(), result::toString);
    assertTrue((result.out() + result.err()).contains(text), result::toString);
  }

  @Test
  void allCommandsThatReadTakeTheSameTimes() {
    for (String time :
        List.of("2020-01-31", "2020-01-31 14:00", "2020-01-31 14:00 UTC", "2020-01-31 UTC", "9d")) {
      String since = "--since=" + time;
      assertSays("+09:00", ExitStatus.OK, orders.find(since, "--zone=Asia/Tokyo"));
      assertSays("no such user", ExitStatus.OK, letters("list", since));
      assertSays("sum", ExitStatus.OK, tail(since));
    }
  }

  @Test
  void aCommandThatChangesSomethingNeedsAZone() {
    String since = "--since=2020-01-31 14:00";
    for (Result refused :
        List.of(
            letters("replay", since),
            letters("replay", since + "-15:00"),
            letters("replay", "--since=2020-10-25 02:30 Europe/Berlin"),
            letters("discard", "--until=2100-01-31"),
            Shell.run("gap", "resend", orders.store, "t", "g", "--all", "--outbox=shop", since),
            Shell.run("outbox", "reschedule", orders.store, "shop", "a", "2100-01-31 14:00"))) {
      assertSays("needs a zone or an offset", ExitStatus.WRONG_USAGE, refused);
    }
    assertEquals(
        1, letters("discard", since + " Europe/Berlin", "--json").json().get("discarded").asInt());
  }

  @Test
  void aLineOfLaidOutJsonIsFoundOrTheAnswerSaysHow() {
    String line = "--text=    \"sum\": 5,";
    assertSays("add --json-escapes", ExitStatus.PROBLEMS_FOUND, orders.find(line));
    assertSays("DEAD_LETTER", ExitStatus.OK, orders.find(line, "--json-escapes"));
    assertSays("    \"sum\": 5,", ExitStatus.OK, orders.find(line, "--bodies", "--pretty"));
  }

  @Test
  void noCommandPrintsACharacterThatReversesText() {
    for (Result shown :
        List.of(
            tail("--since=9d"),
            tail("--json"),
            letters("list"),
            letters("show", "a"),
            orders.find("--key=\\u202e12", "--escaped", "--bodies"))) {
      assertSays("\\u202e12", ExitStatus.OK, shown);
      assertFalse(shown.out().contains("\u202e"), shown::toString);
    }
  }

  @Test
  void aListOfIdsInUtf16IsReadOnlyWithAByteOrderMark(@TempDir Path folder) throws IOException {
    Path ids = Files.writeString(folder.resolve("ids"), "\ufeff# f\u00fcr\r\n--id a\r\n", UTF_16LE);
    assertSays("\\u202e12", ExitStatus.OK, letters("list", "@" + ids));

    Files.writeString(ids, "--id a\r\n", UTF_16LE);
    assertSays("Save the file as UTF-8", ExitStatus.WRONG_USAGE, letters("replay", "@" + ids));
  }

  @Test
  void aPartOfAPasswordIsNotTakenForTheHost() {
    for (String scheme : List.of("redis", "mongodb", "jdbc:postgresql")) {
      String address = scheme + "://me:p@s3cret?a=b@db/shop";
      String error =
          assertThrows(
                  WrongUsage.class,
                  () ->
                      new StoreConnector(
                          address, Optional.empty(), Optional.empty(), Duration.ZERO))
              .toString();
      assertTrue(error.contains("percent-encode") && !error.contains("s3cret"), error);
    }
  }
}
