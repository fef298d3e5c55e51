// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import static io.bowline.testkit.engine.ReplayFixture.LONG;
import static io.bowline.testkit.engine.ReplayFixture.dead;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Message;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.End;
import io.bowline.replay.ReplayReport.Entry;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Verdict;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Dead letters that go back to their topic, through a broker in memory. */
class ReplayTest {
  private final ReplayFixture fixture = new ReplayFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aDeadLetterGoesBackToItsTopicAndIsHandled() {
    AtomicBoolean fixed = new AtomicBoolean();
    AtomicInteger handled = new AtomicInteger();
    try (ReliableConsumer _ =
        fixture.consumer(_ -> {
          if (!fixed.get()) {
            throw new Unprocessable("no such bean");
          }
          handled.incrementAndGet();
        })) {
      fixture.send(Message.to("orders").id("id-1").key("k").header("h", "v").text("100"));
      Patience.until("it is dead", () -> fixture.deadLetters() == 1);
      fixed.set(true);
      ReplayReport report = fixture.replay().all().run(LONG);
      assertEquals(End.DONE, report.end());
      assertEquals(
          List.of(new Entry("id-1", Optional.of("orders"), Fate.REPLAYED)), report.entries());
      Patience.until("it is handled", () -> handled.get() == 1);
    }
    assertEquals(0, fixture.deadLetters());
    Outgoing again = fixture.broker.stored("orders").get(1);
    assertEquals("id-1", again.messageId());
    assertEquals("100", new String(again.body(), UTF_8));
    assertEquals("v", again.headers().get("h"));
    assertEquals("1", again.headers().get("bowline-replays"));
    assertFalse(
        again.headers().keySet().stream().anyMatch(name -> name.startsWith("bowline-dead-")));
    assertTrue(
        String.valueOf(again.headers().get("bowline-replayed-stamp"))
            .startsWith("1;i=id-1;s=shop;"));
  }

  @Test
  void unselectedLettersStayAndNoneIsReplayedTwice() {
    List<Message> letters = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      letters.add(dead("id-" + i, "k" + i % 3));
    }
    fixture.send(letters.toArray(Message[]::new));
    ReplayReport one = fixture.replay().key("k1").run(LONG);
    assertEquals(10, one.replayed());
    assertEquals(20, one.count(Fate.NOT_SELECTED));
    assertEquals(20, fixture.deadLetters());
    ReplayReport two = fixture.replay().ids(Set.of("id-3", "id-4")).run(LONG);
    assertEquals(1, two.replayed(), "id-4 went with its key before");
    ReplayReport rest = fixture.replay().all().run(LONG);
    assertEquals(19, rest.replayed());
    assertEquals(0, fixture.deadLetters());
    assertEquals(30, fixture.ids("orders").size());
    assertEquals(30, Set.copyOf(fixture.ids("orders")).size());
  }

  /** Some are put back by a first replay; some tries of the second fail. */
  @Test
  void theOrderOfAKeyIsKept() {
    List<Message> letters = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      letters.add(dead(Integer.toString(i), "k" + i % 7));
    }
    fixture.send(letters.toArray(Message[]::new));
    assertEquals(0, fixture.replay().where(_ -> false).run(LONG).replayed());
    fixture.broker.failNext(20, Verdict.NOT_STORED);
    assertEquals(200, fixture.replay().all().run(LONG).replayed());
    Map<String, List<Integer>> byKey = new LinkedHashMap<>();
    for (Outgoing message : fixture.broker.stored("orders")) {
      byKey
          .computeIfAbsent(String.valueOf(message.key()), _ -> new ArrayList<>())
          .add(Integer.valueOf(message.messageId()));
    }
    assertEquals(7, byKey.size());
    byKey.forEach((key, ids) -> assertEquals(ids.stream().sorted().toList(), ids, key));
  }

  /** More than a replay reads ahead, so only the first run can keep their order. */
  @Test
  @Tag("long")
  void theOrderOfAKeySurvivesALimitAmongVeryManyLetters() {
    int count = ReplayBuilder.MAX_DRY_RUN_LETTERS + 500;
    fixture.send(
        IntStream.range(0, count)
            .mapToObj(i -> dead("" + i, "k" + i % 200))
            .toArray(Message[]::new));
    assertEquals(
        End.LIMIT,
        fixture.replay().where(letter -> letter.id().equals("1000")).limit(1).run(LONG).end());
    ReplayReport rest = fixture.replay().all().run(LONG);
    assertEquals(Map.of(Fate.REPLAYED, count - 1L), rest.counts());
    Map<String, Integer> last = new HashMap<>();
    for (Outgoing message : fixture.broker.stored("orders")) {
      int number = Integer.parseInt(message.messageId());
      if (number != 1000) {
        assertTrue(last.getOrDefault(message.key(), -1) < number, message::messageId);
        last.put(message.key(), number);
      }
    }
  }

  @Test
  void theOrderOfAKeyIsRestoredAfterALetterCouldNotBeWrittenBack() {
    fixture.send(dead("a1", "a"), dead("a2", "a").body(new byte[5_000]), dead("a3", "a"));
    fixture.broker.limitMessages(4_000);
    assertEquals(End.TROUBLE, fixture.replay().where(_ -> false).run(LONG).end());
    fixture.broker.limitMessages(InMemoryBroker.MESSAGE_LIMIT);
    assertEquals(1, fixture.replay().all().limit(1).run(LONG).replayed());
    assertEquals(2, fixture.replay().all().run(LONG).replayed());
    assertEquals(List.of("a1", "a2", "a3"), fixture.ids("orders"));
  }

  /** It is stored between the copies of the older ones. */
  @Test
  void aLetterThatArrivesDuringAReplayStaysBehindTheOlderOnes() {
    fixture.send(dead("a1", "a"), dead("a2", "a"));
    fixture
        .replay()
        .where(letter -> {
          if (letter.id().equals("a2")) {
            Patience.until("a1 is written back", () -> fixture.ids("dead").size() == 3);
            fixture.send(dead("a3", "a"));
          }
          return false;
        })
        .run(LONG);
    assertEquals(List.of("a1", "a2", "a1", "a3", "a2"), fixture.ids("dead"));
    fixture.replay().all().run(LONG);
    assertEquals(List.of("a1", "a2", "a3"), fixture.ids("orders"));
  }

  @Test
  void differentLettersWithOneIdAreAllReplayed() {
    fixture.send(
        dead("same", "k").text("1"),
        dead("same", "k").text("other group").header("bowline-dead-group", "shipping"),
        dead("same", "k").text("2"),
        dead("same", "other").text("3"));
    assertEquals(3, fixture.replay().where(_ -> false).run(LONG).count(Fate.NOT_SELECTED));
    assertEquals(3, fixture.replay().ids(Set.of("same")).run(LONG).replayed());
    assertEquals(
        List.of("1", "2", "3"),
        fixture.broker.stored("orders").stream()
            .map(message -> new String(message.body(), UTF_8))
            .sorted()
            .toList());
  }

  @Test
  void aDryRunChangesNothingAndSaysWhatWouldBe() {
    fixture.send(dead("a", "k"), dead("b", "k"), dead("c", "other"));
    List<Outgoing> before = fixture.broker.stored("dead");
    ReplayReport report = fixture.replay().key("k").dryRun().run(LONG);
    assertTrue(report.dryRun());
    assertEquals(Map.of(Fate.REPLAYED, 2L, Fate.NOT_SELECTED, 1L), report.counts());
    assertEquals(List.of("a", "b"), report.entries().stream().map(Entry::id).toList());
    assertEquals(before, fixture.broker.stored("dead"));
    assertEquals(3, fixture.deadLetters());
    assertEquals(List.of(), fixture.broker.stored("orders"));
    assertEquals(2, fixture.replay().key("k").run(LONG).replayed());
  }

  @Test
  void aLetterReplayedTooOftenStaysAndIsReported() {
    try (ReliableConsumer _ =
        fixture.consumer(_ -> {
          throw new Unprocessable("never");
        })) {
      fixture.send(Message.to("orders").id("id-1").key("k").text("100"));
      for (int times = 1; times <= 2; times++) {
        Patience.until("it is dead", () -> fixture.deadLetters() == 1);
        assertEquals(1, fixture.replay().all().maxReplays(2).run(LONG).replayed());
      }
      Patience.until("it is dead", () -> fixture.deadLetters() == 1);
      ReplayReport third = fixture.replay().all().maxReplays(2).run(LONG);
      assertEquals(Map.of(Fate.REPLAYED_TOO_OFTEN, 1L), third.counts());
    }
    assertEquals(1, fixture.deadLetters());
    assertEquals(List.of("id-1", "id-1", "id-1"), fixture.ids("orders"));
  }

  /** Otherwise a replay would run in circles with a consumer that still fails. */
  @Test
  void aLetterThatFailsAgainIsLeftToTheNextReplay() {
    try (ReliableConsumer _ =
        fixture.consumer(_ -> {
          throw new Unprocessable("never");
        })) {
      fixture.send(
          Message.to("orders").key("a").text("1"),
          Message.to("orders").key("b").text("2"),
          Message.to("orders").key("c").text("3"));
      Patience.until("all are dead", () -> fixture.deadLetters() == 3);
      ReplayReport report = fixture.replay().all().run(LONG);
      assertEquals(Map.of(Fate.REPLAYED, 3L), report.counts());
      Patience.until("all are dead again", () -> fixture.deadLetters() == 3);
    }
    assertEquals(6, fixture.broker.stored("orders").size());
  }
}
