// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.versionguard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Handler;
import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.FickleSource;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.VersionMissing;
import io.bowline.jdbc.WaitingKey;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.StampCodec;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.Seed;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** A version guard in each database. */
@ParameterizedClass(name = "{0}")
@EnumSource
@ExtendWith(Seed.class)
final class JdbcVersionGuardIT {
  private static final long SEED = Seed.value();

  private final VersionFixture fixture;
  private final AtomicInteger calls = new AtomicInteger();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  JdbcVersionGuardIT(TestDatabases kind) throws SQLException {
    fixture = new VersionFixture(kind.pooled());
  }

  @AfterEach
  void close() {
    threads.shutdownNow();
  }

  private JdbcVersionGuard guard() {
    return JdbcVersionGuard.in(fixture.database, "billing").open();
  }

  private void apply(Received message, Connection connection) throws SQLException {
    calls.incrementAndGet();
    fixture.apply(message, connection);
  }

  @Test
  void eachNumberTakesEffectOnceAndInItsTurn() throws Exception {
    JdbcVersionGuard guard = JdbcVersionGuard.in(fixture.database, "of-" + fixture.topic).open();
    Handler handler = guard.handler(this::apply);
    assertThrows(OutOfTurn.class, () -> handler.handle(fixture.message("a", 3)));
    handler.handle(fixture.message("a", 1));
    handler.handle(fixture.message("a", 1));
    assertThrows(OutOfTurn.class, () -> handler.handle(fixture.message("a", 3)));
    handler.handle(fixture.message("a", 2));
    handler.handle(fixture.message("a", 3));
    handler.handle(fixture.message("a", 2));
    handler.handle(fixture.message("a", 4));
    assertEquals("1 2 3 4 ", fixture.reported("a"));
    assertEquals(4, calls.get());
    assertEquals(2, guard.duplicates());
    assertEquals(List.of(), guard.waiting(10));
  }

  @Test
  void membersThatHaveTheSameMessagesAtOnceApplyEachOnce() throws Exception {
    CountDownLatch begin = new CountDownLatch(1);
    List<Future<?>> members =
        List.of(1, 2, 3).stream()
            .<Future<?>>map(member ->
                threads.submit(() -> {
                  assertTrue(begin.await(Patience.limit().toSeconds(), TimeUnit.SECONDS));
                  Handler handler = guard().handler(this::apply);
                  VersionVictim.deliver(handler, fixture, new Random(SEED + member));
                  return true;
                }))
            .toList();
    begin.countDown();
    for (Future<?> member : members) {
      member.get();
    }
    for (String key : List.of("a", "b", "c")) {
      assertEquals(
          VersionFixture.upTo(VersionVictim.MESSAGES), fixture.reported(key), "seed " + SEED);
    }
  }

  private Received afterForgottenKey(long number) {
    return fixture.message("a", 1, new KeyNumber(number, 0, true));
  }

  private static void reject(JdbcVersionGuard guard, Received message) {
    Handler rejecting =
        guard.handler((_, _) -> {
          throw new Unprocessable("a test");
        });
    assertThrows(Unprocessable.class, () -> rejecting.handle(message));
  }

  @Test
  void aKeyThatItsProducerHadForgottenWaitsForMessagesThatFailedOrWait() throws Exception {
    Handler handler = guard().handler(this::apply);
    handler.handle(fixture.message("a", 1));
    reject(guard(), fixture.message("a", 2));
    assertThrows(OutOfTurn.class, () -> handler.handle(afterForgottenKey(70)));
    assertThrows(OutOfTurn.class, () -> handler.handle(fixture.message("a", 3)));
    handler.handle(fixture.message("a", 2));
    assertThrows(OutOfTurn.class, () -> handler.handle(afterForgottenKey(70)));
    handler.handle(fixture.message("a", 3));
    handler.handle(afterForgottenKey(70));
    assertEquals("1 2 3 70 ", fixture.reported("a"));
  }

  @Test
  void aKeyThatItsProducerHadForgottenDoesNotWaitForFailuresThatWereCured() throws Exception {
    Handler handler = guard().handler(this::apply);
    reject(guard(), afterForgottenKey(5));
    handler.handle(afterForgottenKey(5));
    assertThrows(OutOfTurn.class, () -> handler.handle(fixture.message("a", 71)));
    handler.handle(afterForgottenKey(70));
    assertEquals("5 70 ", fixture.reported("a"));
  }

  @Test
  void aKeyThatMayBeginAnywhereBeginsWithItsFirstMessageEvenIfThatFails() throws Exception {
    JdbcVersionGuard guard =
        JdbcVersionGuard.in(fixture.database, "billing").throughOutbox().beginAnywhere().open();
    Handler handler = guard.handler(this::apply);
    reject(guard, fixture.message("a", 8));
    assertThrows(OutOfTurn.class, () -> handler.handle(fixture.message("a", 9)));
    handler.handle(fixture.message("a", 8));
    handler.handle(fixture.message("a", 9));
    assertEquals("8 9 ", fixture.reported("a"));
  }

  @Test
  void aFailedHandlerDoesNotAdvanceTheKey() throws Exception {
    JdbcVersionGuard guard = guard();
    Handler failing =
        guard.handler((message, connection) -> {
          fixture.apply(message, connection);
          throw new IllegalStateException("a test");
        });
    for (long number : new long[] {1, 1}) {
      Received message = fixture.message("a", number);
      assertThrows(IllegalStateException.class, () -> failing.handle(message));
      assertThrows(OutOfTurn.class, () -> failing.handle(fixture.message("a", number + 1)));
    }
    assertEquals("", fixture.reported("a"));
    guard.handler(fixture::apply).handle(fixture.message("a", 1));
    assertEquals("1 ", fixture.reported("a"));
  }

  @Test
  void aCommitWhoseAnswerIsLostIsNotDoneAgain() throws Exception {
    FickleSource fickle = new FickleSource(fixture.database);
    Handler handler = JdbcVersionGuard.in(fickle.source(), "billing").open().handler(this::apply);
    for (int number = 1; number <= 3; number++) {
      fickle.losesAnswer = true;
      handler.handle(fixture.message("a", number));
    }
    assertEquals("1 2 3 ", fixture.reported("a"));
    assertEquals(3, calls.get());
  }

  @Test
  void aTransactionThatLosesIsDoneAgainNumberAndEffect() throws Exception {
    CyclicBarrier both = new CyclicBarrier(2);
    Handler handler = guard().handler((message, connection) -> cross(message, connection, both));
    Future<?> one = threads.submit(() -> handled(handler, fixture.message("a", 1)));
    Future<?> other = threads.submit(() -> handled(handler, fixture.message("b", 1)));
    one.get();
    other.get();
    assertTrue(calls.get() > 2, "no transaction was retried");
    assertEquals(2 * "x ".length(), fixture.reported("a").length());
    assertEquals(2 * "x ".length(), fixture.reported("b").length());
    handler.handle(fixture.message("a", 1));
    assertEquals(2 * "x ".length(), fixture.reported("a").length());
  }

  private static boolean handled(Handler handler, Received message) throws Exception {
    handler.handle(message);
    return true;
  }

  /** Each needs what the other one has. */
  private void cross(Received message, Connection connection, CyclicBarrier both) throws Exception {
    String own = message.key().orElseThrow();
    boolean first = calls.incrementAndGet() <= 2;
    fixture.note(connection, own, "x");
    if (first) {
      both.await(Patience.limit().toSeconds(), TimeUnit.SECONDS);
    }
    fixture.note(connection, own.equals("a") ? "b" : "a", "x");
  }

  @Test
  void aMissingNumberIsReportedAfterTheWaitListedAndSkippedByHand() throws Exception {
    JdbcVersionGuard guard =
        JdbcVersionGuard.in(fixture.database, "of-" + fixture.topic).waits(Duration.ZERO).open();
    Handler handler = guard.handler(this::apply);
    handler.handle(fixture.message("a", 1));
    VersionMissing error =
        assertThrows(VersionMissing.class, () -> handler.handle(fixture.message("a", 4)));
    assertTrue(String.valueOf(error.getMessage()).contains("number 4 of key a"), error::getMessage);
    assertThrows(VersionMissing.class, () -> handler.handle(fixture.message("a", 5)));
    WaitingKey waiting = guard.waiting(10).getFirst();
    assertEquals(1, guard.waiting(10).size());
    assertEquals(
        List.of("a", "trade", fixture.topic),
        List.of(waiting.key(), waiting.source(), waiting.topic()));
    assertEquals(List.of(1L, 4L, 5L), List.of(waiting.last(), waiting.lowest(), waiting.highest()));
    assertTrue(guard.skip(waiting, waiting.lowest() - 1));
    assertEquals(false, guard.skip(waiting, waiting.lowest() - 1));
    handler.handle(fixture.message("a", 4));
    handler.handle(fixture.message("a", 5));
    assertEquals("1 4 5 ", fixture.reported("a"));
    Unprocessable late =
        assertThrows(Unprocessable.class, () -> handler.handle(fixture.message("a", 3)));
    assertTrue(String.valueOf(late.getMessage()).contains("comes late"), late::getMessage);
    assertEquals(List.of(), guard.waiting(10));
  }

  @Test
  void holesThatAreAcceptedArePassedOver() throws Exception {
    JdbcVersionGuard guard =
        JdbcVersionGuard.in(fixture.database, "billing").waits(Duration.ZERO).acceptHoles().open();
    Handler handler = guard.handler(this::apply);
    handler.handle(fixture.message("a", 2));
    handler.handle(fixture.message("a", 3));
    handler.handle(fixture.message("a", 7));
    handler.handle(fixture.message("a", 7));
    assertEquals("2 3 7 ", fixture.reported("a"));
    assertEquals(2, guard.pastHoles());
    assertThrows(Unprocessable.class, () -> handler.handle(fixture.message("a", 1)));
  }

  @Test
  void eachProducerHasItsNumbersUnlessTheyAreDrawnFromAStore() throws Exception {
    KeyNumber first = new KeyNumber(1, 0, true);
    Handler each = guard().handler(this::apply);
    each.handle(fixture.message("a", 5, first));
    each.handle(fixture.message("a", 6, first));
    each.handle(fixture.message("a", 5, new KeyNumber(2, 0, false)));
    assertEquals("1 1 2 ", fixture.reported("a"));
    Handler drawn =
        JdbcVersionGuard.in(fixture.database, "other").throughEpochs().open().handler(this::apply);
    drawn.handle(fixture.message("b", 5, first));
    assertThrows(
        OutOfTurn.class, () -> drawn.handle(fixture.message("b", 6, new KeyNumber(3, 0, true))));
    drawn.handle(fixture.message("b", 5, new KeyNumber(2, 0, false)));
    drawn.handle(fixture.message("b", 6, new KeyNumber(3, 0, true)));
    assertEquals("1 2 3 ", fixture.reported("b"));
    Unprocessable back =
        assertThrows(Unprocessable.class, () -> drawn.handle(fixture.message("b", 7, first)));
    assertTrue(String.valueOf(back.getMessage()).contains("keySequences"), back::getMessage);
  }

  @Test
  void aMessageResentByALaterRelayHasNoSecondEffect() throws Exception {
    KeyNumber first = new KeyNumber(1, 0, true);
    Handler handler =
        JdbcVersionGuard.in(fixture.database, "relayed")
            .throughOutbox()
            .open()
            .handler(this::apply);
    Received sent = fixture.message("a", 5, first);
    handler.handle(sent);
    String again = StampCodec.write(new Stamp(sent.id(), "trade", 6, first));
    handler.handle(fixture.received("a", Map.of(StampCodec.HEADER, again), 1));
    handler.handle(fixture.message("a", 6, new KeyNumber(2, 0, true)));
    assertEquals("1 2 ", fixture.reported("a"));
  }
}
