// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.retries;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport.Sent;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever a handler throws costs neither a message, nor a key, nor the consumer. */
class ConsumerFailuresTest {
  private final ConsumerFixture fixture = new ConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aFatalFailureIsDeadLetteredAtOnce() throws InterruptedException {
    fixture.builder.deadLetters("dead").fatal(IllegalStateException.class);
    fixture.fail("a", new CompletionException(new IllegalStateException("for good")));
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    Sent copy = fixture.broker.nextSend();
    copy.confirm();
    awaitAccepted(member, "a");
    assertEquals(List.of("a"), fixture.begun);
    assertEquals(
        IllegalStateException.class.getName(),
        copy.message().headers().get("bowline-dead-exception"));
  }

  @Test
  void onlyWhatIsRetryableIsTriedAgainWhereAllElseIsFatal() throws InterruptedException {
    fixture.builder.deadLetters("dead").fatal(Throwable.class).retryable(IOException.class);
    fixture.fail("a", new EOFException());
    fixture.fail("b", new Exception());
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    member.deliver("k", "b");
    fixture.broker.nextSend().confirm();
    awaitAccepted(member, "a", "b");
    assertEquals(List.of("a", "a", "b"), fixture.begun);
  }

  /** The worst that a handler can throw, each class twice, on one thread. */
  @ParameterizedTest
  @ValueSource(
      classes = {
        OutOfMemoryError.class,
        StackOverflowError.class,
        NoClassDefFoundError.class,
        ExceptionInInitializerError.class,
        AssertionError.class,
        InterruptedException.class,
        Throwable.class
      })
  void anyThrowableIsTriedAgain(Class<? extends Throwable> type) throws InterruptedException {
    fixture.builder.concurrency(1);
    List<String> begun = new CopyOnWriteArrayList<>();
    Handler handler =
        message -> {
          begun.add(message.text());
          if (message.attempt() < 3) {
            ConsumerFixture.raise(made(type));
          }
        };
    try (var _ = fixture.builder.start(handler)) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.deliver("k", "a");
      member.deliver("k", "b");
      member.deliver("other", "c");
      Await.until("all are accepted", () -> member.accepted().size() == 3);
      assertEquals(List.of("a", "a", "a", "b", "b", "b"), ofKey(begun));
    }
  }

  private static List<String> ofKey(List<String> begun) {
    return begun.stream().filter(text -> !text.equals("c")).toList();
  }

  private static Throwable made(Class<? extends Throwable> type) {
    try {
      return type.getConstructor().newInstance();
    } catch (ReflectiveOperationException impossible) {
      throw new LinkageError("cannot be: made by the test", impossible);
    }
  }

  /** A stack that is full while the handler unwinds is empty again where the engine catches. */
  @Test
  void aRealStackOverflowIsTriedAgain() throws InterruptedException {
    fixture.builder.concurrency(1);
    List<Integer> attempts = new CopyOnWriteArrayList<>();
    Handler handler =
        message -> {
          attempts.add(message.attempt());
          if (message.attempt() == 1) {
            assertTrue(endless(1) > 0);
          }
        };
    try (var _ = fixture.builder.start(handler)) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.deliver("k", "a");
      awaitAccepted(member, "a");
      assertEquals(List.of(1, 2), attempts);
    }
  }

  private static int endless(int depth) {
    return depth == 0 ? 0 : endless(depth + 1) + 1;
  }

  /**
   * What an interrupted handler returns or throws counts for nothing: its message is redelivered.
   */
  @Test
  void aHandlerThatReturnsWhenTheClosingInterruptsItAcknowledgesNothing()
      throws InterruptedException {
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch ended = new CountDownLatch(1);
    ReliableConsumer consumer =
        fixture
            .builder
            .retry(io.bowline.retry.Retry.attempts(1))
            .deadLetters("dead")
            .start(_ -> {
              begun.countDown();
              try {
                new CountDownLatch(1).await();
              } catch (InterruptedException _) {
                ended.countDown();
              }
            });
    ScriptedSubscription member = fixture.broker.nextSubscription();
    member.deliver("k", "a");
    begun.await();
    ConsumerFixture.assertLeft(0, 1, 1, consumer.close(Duration.ofMillis(10)));
    ended.await();
    assertEquals(List.of(), member.accepted());
    assertEquals(0, fixture.broker.sendsWaiting());
  }
}
