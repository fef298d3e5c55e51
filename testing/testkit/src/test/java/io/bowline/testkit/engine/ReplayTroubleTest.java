// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import static io.bowline.testkit.engine.ReplayFixture.LONG;
import static io.bowline.testkit.engine.ReplayFixture.dead;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.End;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Replays that meet letters, topics and ends that they cannot help. */
class ReplayTroubleTest {
  private final ReplayFixture fixture = new ReplayFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aRefusedLetterStaysAndLaterOnesOfItsKeyWait() {
    Message gone = dead("a", "k").header("bowline-dead-topic", "gone");
    fixture.send(gone, dead("b", "k"), dead("c", "other"));
    ReplayReport report = fixture.replay().all().run(LONG);
    assertEquals(End.DONE, report.end());
    assertEquals(Map.of(Fate.REFUSED, 1L, Fate.KEY_WAITS, 1L, Fate.REPLAYED, 1L), report.counts());
    assertEquals(List.of("c"), fixture.ids("orders"));
    assertTrue(
        report.warnings().stream().anyMatch(said -> said.matches(".*first refusal.*topic gone.*")),
        report.warnings()::toString);
    fixture.bowline.admin().ensure(TopicSpec.of("gone").lanes(1).groups("billing"));
    assertEquals(2, fixture.replay().all().run(LONG).replayed());
    assertEquals(List.of("a"), fixture.ids("gone"));
    assertEquals(0, fixture.deadLetters());
  }

  @Test
  void aLetterWithoutAnOriginStays() {
    fixture.send(Message.to("dead").id("stranger").key("k").text("?"), dead("a", "k"));
    ReplayReport report = fixture.replay().all().run(LONG);
    assertEquals(Map.of(Fate.NO_ORIGIN, 1L, Fate.REPLAYED, 1L), report.counts());
    assertEquals(1, fixture.deadLetters());
  }

  @Test
  void theLettersOfAnotherGroupAreLeftToItsOwnReplay() {
    fixture.send(dead("a", "k").header("bowline-dead-group", "shipping"), dead("b", "k"));
    ReplayReport ours = fixture.replay().all().run(LONG);
    assertEquals(Map.of(Fate.OTHER_GROUP, 1L, Fate.REPLAYED, 1L), ours.counts());
    ReplayReport theirs =
        fixture.bowline.replay("dead", "shipping").quiet(ReplayFixture.QUIET).all().run(LONG);
    assertEquals(Map.of(Fate.OTHER_GROUP, 1L, Fate.REPLAYED, 1L), theirs.counts());
    assertEquals(Set.of("a", "b"), Set.copyOf(fixture.ids("orders")));
  }

  /** As after a crash between the confirmation and the acknowledgement. */
  @Test
  void anUnacknowledgedLetterIsReplayedAgainUnderTheSameId() {
    fixture.send(dead("a", "k"));
    AtomicBoolean dropped = new AtomicBoolean();
    ReplayReport report =
        fixture
            .replay()
            .where(_ -> {
              if (dropped.compareAndSet(false, true)) {
                fixture.broker.expireMembers("dead", "billing.replay");
              }
              return true;
            })
            .run(LONG);
    assertEquals(1, report.comesAgain());
    assertEquals(2, report.replayed());
    assertEquals(List.of("a", "a"), fixture.ids("orders"));
    assertEquals(0, fixture.deadLetters());
  }

  @Test
  void aChoiceThatThrowsEndsItAndChangesNothing() {
    fixture.send(dead("a", "k"));
    ReplayReport report =
        fixture
            .replay()
            .where(_ -> {
              throw new IllegalStateException("no choice");
            })
            .run(LONG);
    assertEquals(End.TROUBLE, report.end());
    assertTrue(String.valueOf(report.trouble()).contains("no choice"));
    assertEquals(1, fixture.deadLetters());
    assertEquals(1, fixture.broker.stored("dead").size());
  }

  @Test
  void aLimitEndsItAndTheRestIsUntouched() {
    fixture.send(dead("a", "k"), dead("b", "k"), dead("c", "k"));
    ReplayReport report = fixture.replay().all().limit(2).run(LONG);
    assertEquals(End.LIMIT, report.end());
    assertEquals(List.of("a", "b"), fixture.ids("orders"));
    assertEquals(1, fixture.deadLetters());
    assertEquals(3, fixture.broker.stored("dead").size());
  }

  @Test
  void anInterruptEndsIt() {
    fixture.send(dead("a", "k"), dead("b", "k"));
    ReplayReport report =
        fixture.replay().all().onResult(_ -> Thread.currentThread().interrupt()).run(LONG);
    assertTrue(Thread.interrupted());
    assertEquals(End.TROUBLE, report.end());
    assertEquals(List.of("a"), fixture.ids("orders"));
  }

  @Test
  void itIsRefusedWithoutAChoiceAndWithoutATopic() {
    assertThrows(IllegalStateException.class, () -> fixture.replay().run(LONG));
    TransportException missing =
        assertThrows(
            TransportException.class,
            () -> fixture.bowline.replay("nowhere", "billing").all().run(LONG));
    assertTrue(String.valueOf(missing.getMessage()).contains("nowhere"));
  }
}
