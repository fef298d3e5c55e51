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
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.engine.store.ConcurrentTaskRunner;
import io.bowline.testkit.engine.store.ReceivedMessageFactory;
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
  private static final int COPIES_PER_MESSAGE = 3;
  private static final int MAX_HANDLER_ATTEMPTS = 200;

  private final String topic = "topic-" + UUID.randomUUID();
  private final AtomicInteger handlerCalls = new AtomicInteger();

  /** Lets a subclass run these tests against its inbox. */
  protected EffectsOnceConformance() {}

  /** The work of a handler, in the transaction that stores the message as processed. */
  @FunctionalInterface
  public interface InTransaction<T> {

    /** Does the work. If it throws, the transaction must be rolled back. */
    void apply(Received message, T transaction) throws Exception;
  }

  /**
   * Creates a handler that runs the work through the inbox under test. Each call returns a new
   * handler on the same data.
   */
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

  final Handler billingGroupInboxHandler(InTransaction<T> work) {
    return inboxHandler("billing", work);
  }

  final Received messageWithId(String id) {
    return ReceivedMessageFactory.withStamp(topic, "key", id);
  }

  /** Counts a handler call and writes one effect row for the message. */
  final void applyEffect(Received message, T transaction) throws Exception {
    handlerCalls.incrementAndGet();
    writeEffect(transaction, effectName(message));
  }

  /** A name for the effect of a message that no database treats as equal to another one. */
  private static String effectName(Received message) {
    return message.topic()
        + " "
        + UUID.nameUUIDFromBytes(ReceivedMessageFactory.utf8Bytes(message.id()));
  }

  final int countCommittedEffects(Received message) throws Exception {
    return committedEffects(effectName(message));
  }

  /** Calls the handler until it returns normally, as a consumer that keeps retrying would. */
  static void handleWithRetries(Handler handler, Received message) throws Exception {
    Exception last = null;
    for (int attempt = 0; attempt < MAX_HANDLER_ATTEMPTS; attempt++) {
      try {
        handler.handle(message);
        return;
      } catch (Exception failure) {
        last = failure;
      }
    }
    throw new AssertionError("It failed " + MAX_HANDLER_ATTEMPTS + " times", last);
  }

  @Test
  final void anEffectHappensOnceHoweverOftenItsMessageComes() throws Exception {
    Handler handler = billingGroupInboxHandler(this::applyEffect);
    for (int delivery = 0; delivery < 3; delivery++) {
      handler.handle(messageWithId("m"));
      assertEquals(1, countCommittedEffects(messageWithId("m")));
    }
    assertEquals(1, handlerCalls.get());
  }

  @Test
  final void theNextProcessSkipsProcessedMessages() throws Exception {
    billingGroupInboxHandler(this::applyEffect).handle(messageWithId("m"));
    billingGroupInboxHandler(this::applyEffect).handle(messageWithId("m"));
    assertEquals(1, countCommittedEffects(messageWithId("m")));
  }

  @Test
  final void anExceptionOfTheEffectPropagatesAndRollsBack() throws Exception {
    IllegalStateException thrown = new IllegalStateException("a test");
    Handler failing =
        billingGroupInboxHandler((message, transaction) -> {
          applyEffect(message, transaction);
          throw thrown;
        });
    assertSame(
        thrown,
        assertThrows(IllegalStateException.class, () -> failing.handle(messageWithId("m"))));
    assertEquals(0, countCommittedEffects(messageWithId("m")));
    billingGroupInboxHandler(this::applyEffect).handle(messageWithId("m"));
    assertEquals(1, countCommittedEffects(messageWithId("m")), "it was not done before");
  }

  @Test
  final void anUnprocessableMessageIsReportedAsUnprocessable() throws Exception {
    Unprocessable thrown = new Unprocessable("a test");
    Handler failing =
        billingGroupInboxHandler((_, _) -> {
          throw thrown;
        });
    assertSame(thrown, assertThrows(Unprocessable.class, () -> failing.handle(messageWithId("m"))));
    // The message comes again, as after a replay.
    handleWithRetries(billingGroupInboxHandler(this::applyEffect), messageWithId("m"));
    assertEquals(1, countCommittedEffects(messageWithId("m")));
  }

  @Test
  final void messagesOfOneKeyAreDistinguished() throws Exception {
    Handler handler = billingGroupInboxHandler(this::applyEffect);
    handler.handle(messageWithId("m1"));
    handler.handle(messageWithId("m2"));
    assertEquals(1, countCommittedEffects(messageWithId("m2")));
  }

  @Test
  final void groupsAndTopicsKnowNothingOfEachOther() throws Exception {
    billingGroupInboxHandler(this::applyEffect).handle(messageWithId("m"));
    inboxHandler("shipping", this::applyEffect).handle(messageWithId("m"));
    assertEquals(2, countCommittedEffects(messageWithId("m")));
    Received elsewhere = ReceivedMessageFactory.withStamp(topic + "-2", "key", "m");
    billingGroupInboxHandler(this::applyEffect).handle(elsewhere);
    assertEquals(1, countCommittedEffects(elsewhere));
  }

  @Test
  final void idsMayBeLongAndOfAnyLetters() throws Exception {
    Handler handler = billingGroupInboxHandler(this::applyEffect);
    String longOne = "m 'quoted' \u00e4\u4e2d\ud83e\uded8 \\ % _" + "x".repeat(300);
    List<String> ids =
        List.of(
            "m", "M", "m ", " m", "\u00e4", "a", longOne, longOne + "x", "x\0y", "x?y", "$$NOW");
    for (String id : ids) {
      handler.handle(messageWithId(id));
      handler.handle(messageWithId(id));
      assertEquals(1, countCommittedEffects(messageWithId(id)), id);
    }
  }

  @Test
  final void aMessageWithoutStampIsKnownByTheBrokersId() throws Exception {
    Handler handler = billingGroupInboxHandler(this::applyEffect);
    for (String id : List.of(topic + "/0/1", topic + "/0/1", topic + "/0/2")) {
      handler.handle(ReceivedMessageFactory.withoutStamp(topic, id));
    }
    assertEquals(
        1, countCommittedEffects(ReceivedMessageFactory.withoutStamp(topic, topic + "/0/1")));
    assertEquals(
        1, countCommittedEffects(ReceivedMessageFactory.withoutStamp(topic, topic + "/0/2")));
  }

  @Test
  final void aMessageThatComesTwiceAtOnceTakesEffectOnce() throws Exception {
    deliverTwiceConcurrently(false);
    assertEquals(1, handlerCalls.get(), "calls of the handler");
  }

  @Test
  final void ifTheFirstOfTwoFailsTheOtherDoesTheWork() throws Exception {
    deliverTwiceConcurrently(true);
  }

  private void deliverTwiceConcurrently(boolean firstFails) throws Exception {
    CountDownLatch inside = new CountDownLatch(1);
    CountDownLatch proceed = new CountDownLatch(1);
    Handler first =
        billingGroupInboxHandler((message, transaction) -> {
          applyEffect(message, transaction);
          inside.countDown();
          assertTrue(proceed.await(Patience.limit().toSeconds(), TimeUnit.SECONDS));
          if (firstFails) {
            throw new IllegalStateException("a test");
          }
        });
    Handler second = billingGroupInboxHandler(this::applyEffect);
    CountDownLatch begun = new CountDownLatch(1);
    ExecutorService threads = Executors.newFixedThreadPool(2);
    try {
      Future<?> one = threads.submit(() -> callHandler(first, messageWithId("m")));
      assertTrue(inside.await(Patience.limit().toSeconds(), TimeUnit.SECONDS));
      Future<?> other =
          threads.submit(() -> {
            begun.countDown();
            return callHandler(second, messageWithId("m"));
          });
      assertTrue(begun.await(Patience.limit().toSeconds(), TimeUnit.SECONDS));
      assertFalse(
          returnsWithinOneSecond(other), "it was acknowledged before its effect was committed");
      proceed.countDown();
      assertEquals(!firstFails, awaitNormalReturn(one));
      if (!awaitNormalReturn(other)) {
        handleWithRetries(billingGroupInboxHandler(this::applyEffect), messageWithId("m"));
      }
      assertEquals(1, countCommittedEffects(messageWithId("m")));
    } finally {
      proceed.countDown();
      threads.shutdownNow();
    }
  }

  private static boolean callHandler(Handler handler, Received message) throws Exception {
    handler.handle(message);
    return true;
  }

  /**
   * Waits for a handler call, and returns whether it ended without an exception. An inbox may throw
   * so that the message is redelivered.
   */
  private static boolean awaitNormalReturn(Future<?> call) throws InterruptedException {
    try {
      call.get();
      return true;
    } catch (ExecutionException _) {
      return false;
    }
  }

  /** Whether the call returns normally within a second. */
  private static boolean returnsWithinOneSecond(Future<?> call) throws InterruptedException {
    try {
      call.get(1, TimeUnit.SECONDS);
      return true;
    } catch (ExecutionException | TimeoutException _) {
      return false;
    }
  }

  @Test
  final void copiesThatComeAtOnceAndFailAtRandomTakeEffectOnce() throws Exception {
    long seed = Seed.value();
    List<Received> copies = new ArrayList<>();
    for (int i = 0; i < MESSAGES * COPIES_PER_MESSAGE; i++) {
      copies.add(messageWithId("m" + i % MESSAGES));
    }
    Random seeds = new Random(seed);
    Collections.shuffle(copies, seeds);
    // Each copy of a message gets a random seed. Consecutive seeds give similar first numbers,
    // so that no handler call might fail at all.
    long[] ofCopies = LongStream.generate(seeds::nextLong).limit(copies.size()).toArray();
    ConcurrentTaskRunner.run(
        THREADS,
        thread -> {
          for (int i = thread; i < copies.size(); i += THREADS) {
            Random random = new Random(ofCopies[i]);
            handleWithRetries(
                billingGroupInboxHandler(
                    (message, c) -> applyEffectWithRandomFailures(message, c, random)),
                copies.get(i));
          }
        });
    for (int i = 0; i < MESSAGES; i++) {
      assertEquals(1, countCommittedEffects(messageWithId("m" + i)), "seed " + seed);
    }
  }

  private void applyEffectWithRandomFailures(Received message, T transaction, Random random)
      throws Exception {
    // Two of three calls fail, so for some of the 40 messages the first call of every copy
    // fails.
    int draw = random.nextInt(6);
    if (draw < 2) {
      throw new IllegalStateException("before");
    }
    applyEffect(message, transaction);
    if (draw < 4) {
      throw new IllegalStateException("after");
    }
  }

  @Test
  final void tenTimesTheHistoryCostsAtMostHalfAsMuchAgain() throws Exception {
    Assumptions.assumeTrue(reads().isPresent(), "the database does not count what it reads");
    Handler handler = billingGroupInboxHandler((_, _) -> {});
    handleNumberedMessages(handler, 0, 20);
    long young = measureReadsOfTenMessages(handler, 20);

    handleNumberedMessages(handler, 30, 200);
    long old = measureReadsOfTenMessages(handler, 200);

    assertTrue(2 * old <= 3 * young, young + " reads after 20 messages, " + old + " after 200");
  }

  /**
   * Handles ten new messages and a duplicate of each, and returns how many database reads that
   * took.
   */
  private long measureReadsOfTenMessages(Handler handler, int firstNumber) throws Exception {
    long before = reads().orElseThrow();
    handleNumberedMessages(handler, firstNumber, firstNumber + 10);
    handleNumberedMessages(handler, firstNumber, firstNumber + 10);
    return reads().orElseThrow() - before;
  }

  private void handleNumberedMessages(Handler handler, int from, int to) throws Exception {
    for (int i = from; i < to; i++) {
      handleWithRetries(handler, messageWithId("m" + i));
    }
  }
}
