// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import static io.bowline.testkit.engine.ReplayFixture.LONG;
import static io.bowline.testkit.engine.ReplayFixture.dead;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.DeadLetterSummary.Cause;
import io.bowline.replay.DiscardReport;
import io.bowline.replay.ReplayBuilder;
import io.bowline.replay.ReplayProgress.Step;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.End;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.testkit.Patience;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Reading, selecting, discarding and correcting dead letters, through a broker in memory. */
class DeadLetterActionsTest {
  private static final Instant NOON = Instant.parse("2026-03-01T12:00:00Z");

  private final ReplayFixture fixture = new ReplayFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private static Message failed(String id, String exception, String reason, int minute) {
    return dead(id, "k")
        .header(DeadLetterHeaders.EXCEPTION, exception)
        .header(DeadLetterHeaders.REASON, reason)
        .header(DeadLetterHeaders.AT, NOON.plusSeconds(60L * minute).toString());
  }

  private void threeCauses() {
    fixture.send(
        failed("a", "shop.NoUser", "no user u-17", 0),
        failed("b", "shop.NoUser", "no user 4f0c2e7a-1b", 1),
        failed("c", "shop.NoUser", "user 9 is locked", 2),
        failed("d", "shop.Prices$NoPrice", "", 3).header(DeadLetterHeaders.TOPIC, "returns"));
  }

  private void many(int count) {
    fixture.send(
        IntStream.range(0, count)
            .mapToObj(i -> dead("" + i, "k" + i % 100))
            .toArray(Message[]::new));
  }

  private static List<String> ids(ReplayBuilder selection) {
    List<String> ids = new ArrayList<>();
    assertTrue(selection.read(LONG, letter -> ids.add(letter.id())).complete());
    return ids;
  }

  @Test
  void reasonsThatDifferInIdsAreOneCause() {
    threeCauses();
    DeadLetterSummary summary = fixture.replay().summary(LONG);
    Cause first = summary.causes().getFirst();
    assertEquals(
        new Cause(
            first.id(),
            "shop.NoUser",
            "no user #",
            2,
            Optional.of(NOON),
            Optional.of(NOON.plusSeconds(60)),
            "a",
            "no user u-17",
            true),
        first);
    assertEquals(List.of(4L, 3), List.of(summary.letters(), summary.causes().size()));
    assertEquals(List.of("a", "b"), ids(fixture.replay().cause(first.id())));
  }

  @Test
  void selectionsAreCombined() {
    threeCauses();
    assertEquals(List.of("a", "b", "c"), ids(fixture.replay().cause("NoUser")));
    assertEquals(List.of("d"), ids(fixture.replay().cause("NoPrice")));
    assertEquals(List.of(), ids(fixture.replay().cause("User")));
    assertEquals(List.of("c"), ids(fixture.replay().cause("shop.NoUser").reason("locked")));
    assertEquals(List.of("d"), ids(fixture.replay().topic("returns").key("k")));
    assertEquals(
        List.of("b", "c"),
        ids(fixture.replay().since(NOON.plusSeconds(60)).until(NOON.plusSeconds(180))));
  }

  @Test
  void aSecondConditionInCodeNarrowsTheFirst() {
    threeCauses();
    ReplayBuilder both =
        fixture
            .replay()
            .where(letter -> Set.of("a", "b").contains(letter.id()))
            .where(letter -> Set.of("b", "c").contains(letter.id()));
    assertEquals(List.of("b"), ids(both));
  }

  @Test
  void lettersBehindTenThousandOfAnotherGroupAreRead() {
    fixture.send(
        IntStream.rangeClosed(0, ReplayBuilder.MAX_DRY_RUN_LETTERS)
            .mapToObj(i -> dead("other" + i, "k" + i).header(DeadLetterHeaders.GROUP, "mailer"))
            .toArray(Message[]::new));
    threeCauses();
    assertEquals(List.of("a", "b", "c", "d"), ids(fixture.replay()));
    assertEquals(4, fixture.replay().all().dryRun().run(LONG).replayed());
  }

  @Test
  void aReadThatEndsEarlyIsNotComplete() {
    threeCauses();
    assertFalse(fixture.replay().limit(2).summary(LONG).complete());
    assertEquals(End.TIMEOUT, fixture.replay().summary(Duration.ZERO).end());
    DeadLetterSummary thrown =
        fixture
            .replay()
            .read(
                LONG,
                _ -> {
                  throw new IllegalStateException("no room");
                });
    assertFalse(thrown.complete());
    assertTrue(String.valueOf(thrown.trouble()).contains("no room"), thrown::toString);
  }

  @Test
  void aSummaryReadsTheLettersOnceUnlessSomeWereSettledInPlace() {
    many(1_100);
    Set<Step> passes = new HashSet<>();
    DeadLetterSummary all =
        fixture.replay().onProgress(now -> passes.add(now.step())).summary(LONG);
    assertEquals(List.of(1_100L, 1), List.of(all.letters(), passes.size()));

    assertEquals(1, fixture.replay().ids(Set.of("0")).discard(LONG).discarded());
    DeadLetterSummary rest = fixture.replay().summary(LONG);
    assertEquals(
        List.of(1_099L, 1_099L), List.of(rest.letters(), rest.causes().getFirst().letters()));
    assertEquals(0, fixture.replay().ids(Set.of("0")).limit(1).summary(LONG).letters());
    List<String> tested = new ArrayList<>();
    assertTrue(fixture.replay().where(letter -> tested.add(letter.id())).summary(LONG).complete());
    assertEquals(1_099, tested.size());
  }

  @Test
  void aMisspelledGroupIsRefusedAndNotCreated() {
    ReplayBuilder misspelled = fixture.bowline.replay("dead", "biling").all();
    assertThrows(TransportException.class, () -> misspelled.summary(LONG));
    assertThrows(TransportException.class, () -> misspelled.discard(LONG));
    assertEquals(List.of("billing.replay"), fixture.bowline.admin().groups("dead"));
  }

  /** Another member keeps two of the four lanes. */
  @Test
  void silenceDoesNotEndAReplayWhileTheBrokerCountsLetters() {
    many(20);
    try (ReliableConsumer other =
        fixture
            .bowline
            .consumer("dead", "billing.replay")
            .start(_ -> {
              throw new IllegalStateException("never acknowledged");
            })) {
      ReplayReport report =
          fixture.replay().quiet(Duration.ofMillis(50)).all().run(Duration.ofSeconds(1));
      assertEquals(End.TIMEOUT, report.end(), () -> report + " beside " + other.group());
    }
  }

  @Test
  void aDiscardHasADryRunAndIsLogged() {
    threeCauses();
    fixture.send(Message.to("dead").id("stranger").key("k").text("?"));
    Set<String> two = Set.of("b", "stranger");
    List<String> lines =
        logged(
                () -> {
                  assertEquals(
                      2,
                      fixture.replay().ids(two).by("on\ncall").dryRun().discard(LONG).discarded());
                  assertEquals(5, fixture.deadLetters());
                  assertEquals(
                      2, fixture.replay().ids(two).by("on\ncall").discard(LONG).discarded());
                })
            .filter(line -> line.matches("on.x0acall at 2.*"))
            .toList();
    assertEquals(2, lines.size(), lines::toString);
    assertTrue(
        lines.get(0).endsWith("of dead for billing (ids [b, stranger]) started"), lines::toString);
    assertTrue(lines.get(1).contains("with 2 discarded"), lines::toString);
    assertEquals(List.of("a", "c", "d"), ids(fixture.replay()));
    assertEquals(List.of(), fixture.ids("orders"));
  }

  @Test
  void aReplayWithoutLettersLogsThatNoneWasReplayed() {
    List<String> lines =
        logged(() -> assertEquals(0, fixture.replay().all().by("idle").run(LONG).replayed()))
            .filter(line -> line.startsWith("idle at 2"))
            .toList();
    assertTrue(lines.get(1).endsWith("ended DONE with 0 replayed"), lines::toString);
  }

  /** Includes the changes of tests that run in parallel. */
  private static Stream<String> logged(Runnable action) {
    Logger changes = (Logger) LoggerFactory.getLogger("io.bowline.changes");
    ListAppender<ILoggingEvent> appender = new ListAppender<>();
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    changes.addAppender(appender);
    try {
      action.run();
    } finally {
      changes.detachAppender(appender);
    }
    return appender.list.stream().map(ILoggingEvent::getFormattedMessage);
  }

  @Test
  void aCorrectedBodyIsReplayedUnderTheSameIdAndKeptOutOfTheDeadLetters() {
    fixture.send(dead("a", "k"), dead("b", "other").header(DeadLetterHeaders.TOPIC, "gone"));
    byte[] body = "right".getBytes(UTF_8);
    assertThrows(IllegalStateException.class, () -> fixture.replay().all().body(body).run(LONG));
    assertEquals(1, fixture.replay().ids(Set.of("a")).body(body).run(LONG).replayed());
    Outgoing sent = fixture.broker.stored("orders").get(0);
    assertEquals("a right", sent.messageId() + " " + new String(sent.body(), UTF_8));
    assertEquals(1, fixture.replay().ids(Set.of("b")).body(body).run(LONG).count(Fate.REFUSED));
    assertEquals(List.of("b"), ids(fixture.replay().where(letter -> letter.text().equals("b"))));
  }

  @ParameterizedTest
  @ValueSource(strings = {"key", "body", "sender", "sender before a replay"})
  void aCorrectionReachesCopiesButNoOtherMessageWithTheSameId(String difference) {
    Message north = dead("a", "k").header("tenant", "north");
    Message south =
        switch (difference) {
          case "key" -> dead("a", "other");
          case "body" -> dead("a", "k").text("other");
          case "sender" -> dead("a", "k").header(DeadLetterHeaders.SOURCE, "shop-south");
          default -> failedAgain("shop-south");
        };
    fixture.send(north, south, north);
    ReplayBuilder correction = fixture.replay().ids(Set.of("a")).body("right".getBytes(UTF_8));

    ReplayReport dry = fixture.replay().ids(Set.of("a")).body(new byte[1]).dryRun().run(LONG);
    assertEquals(ReplayReport.End.TROUBLE, dry.end());
    assertEquals(0, dry.replayed());
    assertEquals(ReplayReport.End.TROUBLE, correction.run(LONG).end());
    assertEquals(List.of(), fixture.ids("orders"));

    assertEquals(
        2, correction.where(letter -> letter.headers().containsKey("tenant")).run(LONG).replayed());
    assertEquals(List.of("a"), ids(fixture.replay().all()));
  }

  private static Message failedAgain(String originalSender) {
    return dead("a", "k")
        .header(DeadLetterHeaders.SOURCE, "billing.replay")
        .header(DeadLetterHeaders.REPLAYS, "1")
        .header(
            DeadLetterHeaders.REPLAYED_STAMP,
            StampCodec.write(new Stamp("a", originalSender, 1, null)));
  }

  @Test
  void theConditionOfACorrectionSeesEachCopyOnce() {
    fixture.send(dead("a", "k").header(DeadLetterHeaders.SOURCE, "shop"), failedAgain("shop"));
    List<Received> seen = new ArrayList<>();

    ReplayReport report =
        fixture.replay().ids(Set.of("a")).where(seen::add).body(new byte[1]).run(LONG);

    assertEquals(2, report.replayed());
    assertEquals(2, seen.size());
  }

  @Test
  void aSelectionWithoutAMatchWritesNothing() {
    threeCauses();
    assertTrue(fixture.replay().key("none").run(LONG).complete());
    assertEquals(4, fixture.broker.stored("dead").size());
  }

  @Test
  void lettersThatWereSettledInPlaceAreNotReplayedOrWrittenBack() {
    many(1_100);
    assertEquals(11, fixture.replay().key("k7").run(LONG).replayed());
    assertEquals(1_111, fixture.broker.stored("dead").size());
    assertEquals(0, fixture.replay().key("k7").run(LONG).replayed());
    assertEquals(
        IntStream.range(0, 11).mapToObj(i -> "" + (100 * i + 7)).toList(), fixture.ids("orders"));
    assertEquals(1_089, fixture.replay().where(_ -> false).run(LONG).count(Fate.NOT_SELECTED));
    assertEquals(1_089, fixture.deadLetters());
  }

  /** As after a crash between the replay and its mark. */
  @Test
  void aLetterWhoseMarkIsNotStoredStays() {
    many(1_100);
    fixture.broker.failNext(1, Verdict.REFUSED);
    DiscardReport refused = fixture.replay().ids(Set.of("5")).discard(LONG);
    assertEquals(List.of(End.TROUBLE, 0L), List.of(refused.end(), refused.discarded()));
    fixture.broker.failNext(1, Verdict.REFUSED);
    ReplayReport report = fixture.replay().ids(Set.of("5")).run(LONG);
    assertEquals(1, report.count(Fate.REFUSED));
    assertTrue(report.warnings().toString().contains("The first refusal"), report::toString);
    assertEquals(1_100, ids(fixture.replay()).size());
    fixture.broker.failNext(2, Verdict.NOT_STORED);
    assertEquals(1, fixture.replay().ids(Set.of("5")).discard(LONG).discarded());
    assertEquals(1_099, ids(fixture.replay()).size());
  }

  @Test
  void aMarkHidesNoLaterLetterWithTheSameIdAndReachesNoHandler() {
    many(1_100);
    assertEquals(1, fixture.replay().ids(Set.of("5")).run(LONG).replayed());
    fixture.send(dead("5", "k5").text("failed again"));
    assertEquals(List.of("5"), ids(fixture.replay().ids(Set.of("5"))));
    List<String> seen = new CopyOnWriteArrayList<>();
    try (ReliableConsumer archive =
        fixture.bowline.consumer("dead", "archive").start(letter -> seen.add(letter.id()))) {
      Patience.until("all are read", () -> fixture.broker.unaccepted("dead", archive.group()) == 0);
    }
    assertEquals(1_101, seen.size());
  }
}
