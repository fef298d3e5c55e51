// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Handler;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Received;
import io.bowline.testkit.engine.store.Concurrently;
import io.bowline.testkit.engine.store.InboxMessages;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests for the inbox of any database, which stores the processed messages in the transaction of
 * their effects. Each run uses new messages. For JDBC, extend {@link InboxConformance}, which has
 * further tests.
 *
 * <pre>{@code
 * final class MyInboxIT extends EffectsOnceConformance<Session> {
 *   @Override
 *   protected Handler inboxHandler(String group, InTransaction<Session> work) {
 *     return new MyInbox(database, group).handler(work::apply);
 *   }
 *
 *   @Override
 *   protected void writeEffect(Session session, String name) { effects.insert(session, name); }
 *
 *   @Override
 *   protected int committedEffects(String name) { return effects.count(name); }
 * }
 * }</pre>
 *
 * @param <T> what a handler gets to work in the transaction, such as a connection or a session
 */
@ExtendWith(Seed.class)
public abstract class EffectsOnceConformance<T> {
  private static final int THREADS = 8;
  private static final int MESSAGES = 40;
  private static final int COPIES = 3;
  private static final int MOST_TRIES = 200;

  private final String topic = "topic-" + UUID.randomUUID();
  private final AtomicInteger calls = new AtomicInteger();

  /** For subclasses. */
  protected EffectsOnceConformance() {}

  /** The work of a handler, in the transaction that stores the message as processed. */
  @FunctionalInterface
  public interface InTransaction<T> {

    /** Does the work. If it throws, the transaction must be rolled back. */
    void apply(Received message, T transaction) throws Exception;
  }

  /** Creates a handler. Each call returns a new one on the same data. */
  protected abstract Handler inboxHandler(String group, InTransaction<T> work);

  /** Adds a row or document with this name in the transaction, also if there is one already. */
  protected abstract void writeEffect(T transaction, String name) throws Exception;

  /** How many effects with this name are committed. */
  protected abstract int committedEffects(String name) throws Exception;

  /**
   * How many rows, documents or index entries the database has read so far, if it counts them and
   * no other test uses it. The kit then checks that a long history does not make a message more
   * expensive.
   */
  protected OptionalLong reads() {
    return OptionalLong.empty();
  }

  final Handler billing(InTransaction<T> work) {
    return inboxHandler("billing", work);
  }

  final Received message(String id) {
    return InboxMessages.stamped(topic, "key", id);
  }

  /** The normal effect: a row for the message. */
  final void deduct(Received message, T transaction) throws Exception {
    calls.incrementAndGet();
    writeEffect(transaction, effect(message));
  }

  /** A name for the effect of a message that no database treats as equal to another one. */
  private static String effect(Received message) {
    return message.topic() + " " + UUID.nameUUIDFromBytes(InboxMessages.bytes(message.id()));
  }

  final int effects(Received message) throws Exception {
    return committedEffects(effect(message));
  }

  /** Retries like a consumer with unlimited attempts. */
  static void handle(Handler handler, Received message) throws Exception {
    Exception last = null;
    for (int attempt = 0; attempt < MOST_TRIES; attempt++) {
      try {
        handler.handle(message);
        return;
      } catch (Exception failure) {
        last = failure;
      }
    }
    throw new AssertionError("It failed " + MOST_TRIES + " times", last);
  }

  @Test
  final void anEffectHappensOnceHoweverOftenItsMessageComes() throws Exception {
    Handler handler = billing(this::deduct);
    for (int delivery = 0; delivery < 3; delivery++) {
      handler.handle(message("m"));
      assertEquals(1, effects(message("m")));
    }
    assertEquals(1, calls.get());
  }

  @Test
  final void theNextProcessSkipsProcessedMessages() throws Exception {
    billing(this::deduct).handle(message("m"));
    billing(this::deduct).handle(message("m"));
    assertEquals(1, effects(message("m")));
  }

  @Test
  final void anExceptionOfTheEffectPropagatesAndRollsBack() throws Exception {
    IllegalStateException thrown = new IllegalStateException("a test");
    Handler failing =
        billing(
            (message, transaction) -> {
              deduct(message, transaction);
              throw thrown;
            });
    assertSame(
        thrown, assertThrows(IllegalStateException.class, () -> failing.handle(message("m"))));
    assertEquals(0, effects(message("m")));
    billing(this::deduct).handle(message("m"));
    assertEquals(1, effects(message("m")), "it was not done before");
  }

  @Test
  final void anUnprocessableMessageIsReportedAsUnprocessable() throws Exception {
    Unprocessable thrown = new Unprocessable("a test");
    Handler failing =
        billing(
            (message, transaction) -> {
              throw thrown;
            });
    assertSame(thrown, assertThrows(Unprocessable.class, () -> failing.handle(message("m"))));
    // The message comes again, as after a replay.
    handle(billing(this::deduct), message("m"));
    assertEquals(1, effects(message("m")));
  }

  @Test
  final void messagesOfOneKeyAreDistinguished() throws Exception {
    Handler handler = billing(this::deduct);
    handler.handle(message("m1"));
    handler.handle(message("m2"));
    assertEquals(1, effects(message("m2")));
  }

  @Test
  final void groupsAndTopicsKnowNothingOfEachOther() throws Exception {
    billing(this::deduct).handle(message("m"));
    inboxHandler("shipping", this::deduct).handle(message("m"));
    assertEquals(2, effects(message("m")));
    Received elsewhere = InboxMessages.stamped(topic + "-2", "key", "m");
    billing(this::deduct).handle(elsewhere);
    assertEquals(1, effects(elsewhere));
  }

  @Test
  final void idsMayBeLongAndOfAnyLetters() throws Exception {
    Handler handler = billing(this::deduct);
    String longOne = "m 'quoted' \u00e4\u4e2d\ud83e\uded8 \\ % _" + "x".repeat(300);
    List<String> ids =
        List.of(
            "m", "M", "m ", " m", "\u00e4", "a", longOne, longOne + "x", "x\0y", "x?y", "$$NOW");
    for (String id : ids) {
      handler.handle(message(id));
      handler.handle(message(id));
      assertEquals(1, effects(message(id)), id);
    }
  }

  @Test
  final void aMessageWithoutStampIsKnownByTheBrokersId() throws Exception {
    Handler handler = billing(this::deduct);
    for (String id : List.of(topic + "/0/1", topic + "/0/1", topic + "/0/2")) {
      handler.handle(InboxMessages.plain(topic, id));
    }
    assertEquals(1, effects(InboxMessages.plain(topic, topic + "/0/1")));
    assertEquals(1, effects(InboxMessages.plain(topic, topic + "/0/2")));
  }

  @Test
  final void aMessageThatComesTwiceAtOnceTakesEffectOnce() throws Exception {
    twiceAtOnce(false);
    assertEquals(1, calls.get(), "calls of the handler");
  }

  @Test
  final void ifTheFirstOfTwoFailsTheOtherDoesTheWork() throws Exception {
    twiceAtOnce(true);
  }

  private void twiceAtOnce(boolean firstFails) throws Exception {
    CountDownLatch inside = new CountDownLatch(1);
    CountDownLatch proceed = new CountDownLatch(1);
    Handler first =
        billing(
            (message, transaction) -> {
              deduct(message, transaction);
              inside.countDown();
              assertTrue(proceed.await(Patience.limit().toSeconds(), TimeUnit.SECONDS));
              if (firstFails) {
                throw new IllegalStateException("a test");
              }
            });
    Handler second = billing(this::deduct);
    CountDownLatch begun = new CountDownLatch(1);
    ExecutorService threads = Executors.newFixedThreadPool(2);
    try {
      Future<?> one = threads.submit(() -> called(first, message("m")));
      assertTrue(inside.await(Patience.limit().toSeconds(), TimeUnit.SECONDS));
      Future<?> other =
          threads.submit(
              () -> {
                begun.countDown();
                return called(second, message("m"));
              });
      assertTrue(begun.await(Patience.limit().toSeconds(), TimeUnit.SECONDS));
      assertFalse(returnsWithin(other), "it was acknowledged before its effect was committed");
      proceed.countDown();
      assertEquals(!firstFails, returns(one));
      if (!returns(other)) {
        handle(billing(this::deduct), message("m"));
      }
      assertEquals(1, effects(message("m")));
    } finally {
      proceed.countDown();
      threads.shutdownNow();
    }
  }

  private static boolean called(Handler handler, Received message) throws Exception {
    handler.handle(message);
    return true;
  }

  /** Whether the handler returned; an inbox may also throw, so that the message is redelivered. */
  private static boolean returns(Future<?> call) throws InterruptedException {
    try {
      call.get();
      return true;
    } catch (ExecutionException failed) {
      return false;
    }
  }

  /** Whether the call returns normally within a second. */
  private static boolean returnsWithin(Future<?> call) throws InterruptedException {
    try {
      call.get(1, TimeUnit.SECONDS);
      return true;
    } catch (ExecutionException | TimeoutException notYet) {
      return false;
    }
  }

  @Test
  final void copiesThatComeAtOnceAndFailAtRandomTakeEffectOnce() throws Exception {
    long seed = Seed.value();
    List<Received> copies = new ArrayList<>();
    for (int i = 0; i < MESSAGES * COPIES; i++) {
      copies.add(message("m" + i % MESSAGES));
    }
    Random seeds = new Random(seed);
    Collections.shuffle(copies, seeds);
    // Neighbouring seeds begin with similar numbers, and then nothing fails at all.
    long[] ofCopies = LongStream.generate(seeds::nextLong).limit(copies.size()).toArray();
    Concurrently.run(
        THREADS,
        thread -> {
          for (int i = thread; i < copies.size(); i += THREADS) {
            Random random = new Random(ofCopies[i]);
            handle(billing((message, c) -> failAtRandom(message, c, random)), copies.get(i));
          }
        });
    for (int i = 0; i < MESSAGES; i++) {
      assertEquals(1, effects(message("m" + i)), "seed " + seed);
    }
  }

  private void failAtRandom(Received message, T transaction, Random random) throws Exception {
    // Two of three calls fail, so for some of the 40 messages the first call of every copy
    // fails.
    int draw = random.nextInt(6);
    if (draw < 2) {
      throw new IllegalStateException("before");
    }
    deduct(message, transaction);
    if (draw < 4) {
      throw new IllegalStateException("after");
    }
  }

  @Test
  final void tenTimesTheHistoryCostsAtMostHalfAsMuchAgain() throws Exception {
    Assumptions.assumeTrue(reads().isPresent(), "the database does not count what it reads");
    Handler handler = billing((message, transaction) -> {});
    handleRange(handler, 0, 20);
    long young = readsOfMessages(handler, 20);

    handleRange(handler, 30, 200);
    long old = readsOfMessages(handler, 200);

    assertTrue(2 * old <= 3 * young, young + " reads after 20 messages, " + old + " after 200");
  }

  /** Handles ten new messages, and a duplicate of each. */
  private long readsOfMessages(Handler handler, int first) throws Exception {
    long before = reads().orElseThrow();
    handleRange(handler, first, first + 10);
    handleRange(handler, first, first + 10);
    return reads().orElseThrow() - before;
  }

  private void handleRange(Handler handler, int from, int to) throws Exception {
    for (int i = from; i < to; i++) {
      handle(handler, message("m" + i));
    }
  }
}
