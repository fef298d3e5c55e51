// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.handlers;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.AsyncHandler;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Handlers whose work continues after they returned. */
class AsyncHandlingTest {
  private final AsyncConsumerFixture fixture = new AsyncConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aMessageIsAcceptedOnlyAfterItsStageCompleted() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    CompletableFuture<String> stage = fixture.stage("a");
    ConsumerFixture.turns(member, 3);
    assertEquals(List.of(), member.accepted());
    stage.complete("done");
    awaitAccepted(member, "a");
  }

  @Test
  void aKeyWaitsForItsOpenStageAndOthersGoOn() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a1");
    member.deliver("k", "a2");
    member.deliver("other", "b");
    fixture.stage("b").complete("");
    awaitAccepted(member, "b");
    assertFalse(fixture.begun.contains("a2"));
    fixture.stage("a1").complete("");
    fixture.stage("a2").complete("");
    awaitAccepted(member, "b", "a1", "a2");
  }

  @Test
  void aStageThatFailsIsTriedAgainAndThenDeadLettered() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    member.deliver("k", "b");
    for (int attempt = 1; attempt <= 3; attempt++) {
      fixture.awaitBegun(attempt, "a");
      fixture.stage("a").completeExceptionally(new Exception("attempt " + attempt));
    }
    var copy = fixture.broker.nextSend();
    assertEquals("attempt 3", copy.message().headers().get("bowline-dead-reason"));
    assertEquals("3", copy.message().headers().get("bowline-dead-attempts"));
    assertFalse(fixture.begun.contains("b"));
    copy.confirm();
    fixture.stage("b").complete("");
    awaitAccepted(member, "a", "b");
  }

  /** What a stage of a chain fails with is wrapped; the class of what it wraps counts. */
  @Test
  void aStageWithAFatalFailureIsNotRetried() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    ScriptedSubscription member =
        fixture.start(message -> {
          fixture.begun.add(message.text());
          return CompletableFuture.runAsync(
                  () -> {
                    throw new Unprocessable("no such bean");
                  })
              .thenRun(() -> {});
        });
    member.deliver("k", "a");
    var copy = fixture.broker.nextSend();
    copy.confirm();
    awaitAccepted(member, "a");
    assertEquals(List.of("a"), fixture.begun);
    assertEquals("no such bean", copy.message().headers().get("bowline-dead-reason"));
  }

  @Test
  void aNullStageAndACallThatThrowsAreFailures() throws InterruptedException {
    ScriptedSubscription member =
        fixture.start(message -> {
          fixture.begun.add(message.text());
          return switch (message.attempt()) {
            case 1 -> nothing();
            case 2 -> throw new StackOverflowError();
            default -> CompletableFuture.completedFuture("");
          };
        });
    member.deliver("k", "a");
    member.deliver("k", "b");
    awaitAccepted(member, "a", "b");
    assertEquals(List.of("a", "a", "a", "b", "b", "b"), fixture.begun);
  }

  @SuppressWarnings("NullAway") // the mistake of a handler that is not checked for nulls
  private static CompletionStage<?> nothing() {
    return null;
  }

  @Test
  void stagesThatAreDoneAtOnceKeepTheOrderOfTheKey() throws InterruptedException {
    ScriptedSubscription member =
        fixture.start(message -> {
          fixture.begun.add(message.text());
          return CompletableFuture.completedFuture(message);
        });
    for (int i = 0; i < 300; i++) {
      member.deliver("k", "m" + i);
    }
    Await.until("all are accepted", () -> member.accepted().size() == 300);
    assertEquals(fixture.begun, member.accepted());
  }

  @Test
  void aStageThatEndsTwiceCountsOnce() throws InterruptedException {
    ScriptedSubscription member = fixture.start(_ -> new Echo());
    member.deliver("k", "a");
    member.deliver("k", "b");
    awaitAccepted(member, "a", "b");
    ConsumerFixture.turns(member, 3);
    assertEquals(List.of("a", "b"), member.accepted());
  }

  @Test
  void aStageThatRefusesItsListenerIsAFailure() throws InterruptedException {
    CompletableFuture<String> refusing =
        new CompletableFuture<>() {
          @Override
          public CompletableFuture<String> whenComplete(
              BiConsumer<? super String, ? super Throwable> action) {
            throw new IllegalStateException("made by the test");
          }
        };
    fixture.builder.deadLetters("dead");
    ScriptedSubscription member = fixture.start(_ -> refusing);
    member.deliver("k", "a");
    fixture.broker.nextSend().confirm();
    awaitAccepted(member, "a");
  }

  /** A stage that reports its end twice, and then fails. */
  private static final class Echo extends CompletableFuture<String> {
    @Override
    public CompletableFuture<String> whenComplete(
        BiConsumer<? super String, ? super Throwable> action) {
      action.accept("once", null);
      action.accept("twice", null);
      throw new IllegalStateException("made by the test");
    }
  }

  @Test
  void valuesAreDecodedAndWhatIsUndecodableIsDeadLettered() throws InterruptedException {
    fixture.builder.deadLetters("dead");
    List<String> values = new CopyOnWriteArrayList<>();
    ScriptedSubscription member =
        fixture.start(
            AsyncHandler.typed(
                new Refusing(),
                (value, message) -> {
                  values.add(value + "/" + message.text());
                  return CompletableFuture.completedFuture("");
                }));
    member.deliver("k", "bad");
    member.deliver("k", "good");
    fixture.broker.nextSend().confirm();
    awaitAccepted(member, "bad", "good");
    assertEquals(List.of("GOOD/good"), values);
    assertTrue(fixture.broker.sendsWaiting() == 0);
  }

  /** Reads texts as capitals, and {@code bad} not at all. */
  private static final class Refusing implements Codec<String> {
    @Override
    public String contentType() {
      return "text/plain";
    }

    @Override
    public byte[] encode(String value) {
      return Codec.text().encode(value);
    }

    @Override
    public String decode(Received message) {
      if (message.text().equals("bad")) {
        throw new io.bowline.message.Undecodable(message, "no capitals");
      }
      return message.text().toUpperCase(java.util.Locale.ROOT);
    }
  }
}
