// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.retrystore;

import static io.bowline.consumer.retrystore.RetryStoreFixture.HOUR;
import static io.bowline.consumer.retrystore.RetryStoreFixture.attempts;
import static io.bowline.consumer.retrystore.RetryStoreFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.retrystore.RetryStoreFixture.Member;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.retrystore.StoredKey;
import io.bowline.telemetry.Telemetry;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedTransport.Sent;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Long retries wait in the retry store, in the order of their keys. */
class ConsumerRetryStoreTest {
  private final RetryStoreFixture fixture = new RetryStoreFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aWaitingKeyLeavesTheMemoryAndItsLaneContinues() {
    fixture.fail("a1");
    Member member = fixture.start(fixture.builder().maxInMemory(50, 1 << 20));
    String[] followers = run("a", 3_000);
    member.deliver(followers);
    member.deliver("b1");
    member.awaitAccepted(3_001);
    assertEquals(List.of("b1"), fixture.handled());
    StoredKey stored = fixture.keys.find("a").orElseThrow();
    assertEquals(3_000, stored.messages());
    assertEquals("java.lang.IllegalStateException: the partner is down", stored.reason());

    fixture.recover();
    fixture.awaitEmpty();
    assertEquals(List.of(followers), fixture.handled("a"));
  }

  @Test
  void aShortDelayIsSpentInMemory() {
    fixture.fail("a1");
    Duration brief = Duration.ofMillis(1);
    Member member =
        fixture.start(
            fixture
                .builder()
                .retry(Retry.forever().backoff(brief, HOUR).jitter(0))
                .retryStore(fixture.store, Duration.ofMillis(5)));
    member.deliver("a1");
    member.awaitAccepted(1);
    assertEquals(4, fixture.calls("a1"), "the fourth delay is the first one above 5 ms");
  }

  @Test
  void aKeyThatHasLeftTheStoreIsHandledDirectlyAgain() {
    fixture.fail("a1");
    Member member = fixture.start();
    member.deliver("a1");
    member.awaitAccepted(1);
    fixture.recover();
    fixture.awaitEmpty();
    member.deliver("a2");
    fixture.awaitHandled("a2");
    long appends = fixture.store.calls("append");
    member.deliver("a3");
    member.awaitAccepted(3);
    assertEquals(List.of("a1", "a2", "a3"), fixture.handled());
    assertEquals(appends, fixture.store.calls("append"));
  }

  @Test
  void aMessageThatArrivesWhileTheLastStoredOneRunsWaitsForIt() {
    fixture.fail("a1");
    Member member = fixture.start();
    member.deliver("a1");
    member.awaitAccepted(1);
    CountDownLatch running = new CountDownLatch(1);
    fixture.held.put("a1", running);
    fixture.recover();
    Await.until("it runs again", () -> fixture.calls("a1") == 2);
    member.deliver("a2");
    member.awaitAccepted(2);
    assertEquals(0, fixture.calls("a2"));
    running.countDown();
    fixture.awaitEmpty();
    assertEquals(List.of("a1", "a2"), fixture.handled());
  }

  @Test
  void theNextOwnerOfALaneOvertakesNoStoredMessage() {
    fixture.fail("a1");
    Member first = fixture.start();
    first.deliver("a1");
    first.awaitAccepted(1);
    first.consumer().close();
    Member second = fixture.start();
    second.deliver("a2", "b1");
    second.awaitAccepted(2);
    assertEquals(List.of("b1"), fixture.handled());
    fixture.recover();
    fixture.awaitEmpty();
    assertEquals(List.of("a1", "a2"), fixture.handled("a"));
  }

  @Test
  void aLaneThatReturnsIsLoadedAgain() {
    Member first = fixture.start();
    first.deliver("b1");
    first.awaitAccepted(1);
    first.broker().inPoll(() -> first.broker().listener().revoking(Set.of(0))).join();
    fixture.fail("a1");
    Member second = fixture.start();
    second.deliver("a1");
    second.awaitAccepted(1);
    first.broker().inPoll(() -> first.broker().listener().assigned(Set.of(0))).join();
    first.deliver("a2");
    first.awaitAccepted(2);
    assertEquals(0, fixture.calls("a2"));
  }

  @Test
  void aMemberSeesKeysThatAnotherOneStoredOfASharedLane() {
    fixture.broker.shareLanesInTurns();
    Member first = fixture.start();
    Member second = fixture.start();
    first.deliver("b1");
    first.awaitAccepted(1);
    fixture.fail("a1");
    second.deliver("a1");
    second.awaitAccepted(1);
    first.deliver("a2");
    first.awaitAccepted(2);
    assertEquals(0, fixture.calls("a2"));
    fixture.recover();
    fixture.awaitEmpty();
    assertEquals(List.of("a1", "a2"), fixture.handled("a"));
  }

  @Test
  void healthyMessagesCostNoCallOfTheStore() {
    Member member = fixture.start();
    for (int number = 1; number <= 20; number++) {
      member.deliver("a" + number);
      member.awaitAccepted(number);
    }
    assertEquals(1, fixture.store.calls("claim"));
    assertEquals(0, fixture.store.calls("append"));
    assertEquals(1, fixture.store.calls("entered"), "once, for keys under other lanes");
  }

  @Test
  void attemptsContinueInTheStoreAndEndInADeadLetter() throws InterruptedException {
    fixture.fail("a1");
    Member member = fixture.start(fixture.builder().deadLetters("dead"));
    member.broker().deliver(0, "a", "a1", Map.of("tenant", "north"));
    member.deliver("a2");
    member.awaitAccepted(2);
    fixture.store.advance(HOUR);
    fixture.awaitAttempts("a", 2);
    fixture.store.advance(HOUR);
    Sent letter = fixture.broker.nextSend();
    assertEquals("a1", letter.text());
    assertEquals("north", letter.message().headers().get("tenant"));
    assertEquals("3", letter.message().headers().get(DeadLetterHeaders.ATTEMPTS));
    assertEquals(List.of(1, 2, 3), fixture.calls.stream().map(Received::attempt).toList());
    assertEquals(1, fixture.calls.stream().map(Received::id).distinct().count());
    assertEquals(2, fixture.keys.summary().messages(), "it stays until its copy is confirmed");
    letter.confirm();
    fixture.awaitEmpty();
    assertEquals(List.of("a2"), fixture.handled());
  }

  @Test
  void storedDuplicatesOfADeadLetterGetNoAttemptsOfTheirOwn() throws InterruptedException {
    fixture.fail("a1");
    Member member = fixture.start(fixture.builder().retry(attempts(2)).deadLetters("dead"));
    member.deliver("a1");
    member.broker().redeliver("a", "a1", 0);
    member.deliver("a2");
    member.awaitAccepted(3);
    fixture.store.advance(HOUR);
    fixture.broker.nextSend().confirm();
    fixture.broker.nextSend().confirm();
    fixture.awaitEmpty();
    assertEquals(2, fixture.calls("a1"));
    assertEquals(List.of("a2"), fixture.handled());
  }

  @Test
  void aPostponedMessageIsStoredWithoutUsingUpAnAttempt() {
    fixture.failing.put("a1", new Postponed("the database is read-only"));
    Member member = fixture.start(fixture.builder().retry(attempts(1)).deadLetters("dead"));
    member.deliver("a1");
    member.awaitAccepted(1);
    fixture.store.advance(HOUR);
    Await.until(
        "it was put off twice",
        () -> fixture.keys.messages("a", 1).getFirst().content().deferrals() == 2);
    assertEquals(0, fixture.keys.find("a").orElseThrow().attempts());
    fixture.recover();
    fixture.awaitHandled("a1");
  }

  @Test
  void aStoredMessageThatIsOutOfTurnLetsLaterOnesPass() {
    fixture.fail("a1");
    Member member =
        fixture.joined(
            fixture
                .builder()
                .start(message -> {
                  if (message.text().equals("a3") && !fixture.handled().contains("a2")) {
                    throw new OutOfTurn("a2 is missing");
                  }
                  fixture.handle(message);
                }));
    member.deliver("a1", "a3", "a2");
    member.awaitAccepted(3);
    fixture.recover();
    fixture.awaitEmpty();
    assertEquals(List.of("a1", "a2", "a3"), fixture.handled());
  }

  @Test
  void messagesWithoutAKeyWaitAlone() {
    fixture.fail("one");
    fixture.fail("two");
    Member member = fixture.start();
    List.of("one", "two", "three").forEach(text -> member.broker().deliver(null, text));
    member.awaitAccepted(3);
    assertEquals(List.of("three"), fixture.handled());
    assertEquals(2, fixture.keys.summary().keys());
    fixture.failing.remove("two");
    fixture.store.advance(HOUR);
    fixture.awaitHandled("two");
  }

  @Test
  void aFailedBatchIsStoredOneByOneAndUntriedMessagesFormBatchesAgain() {
    fixture.fail("a1");
    List<Integer> sizes = new CopyOnWriteArrayList<>();
    Member member =
        fixture.joined(
            fixture
                .builder()
                .startBatches(
                    10,
                    batch -> {
                      for (Received message : batch) {
                        fixture.handle(message);
                      }
                      sizes.add(batch.size());
                    }));
    member.deliver(run("a", 21));
    member.awaitAccepted(21);
    fixture.recover();
    fixture.awaitEmpty();
    assertEquals(List.of(run("a", 21)), fixture.handled());
    assertEquals(List.of(1, 10, 10), sizes);
  }

  @Test
  void aDrainingMemberFollowsAndRunsStoredKeysButStoresNoOther() {
    fixture.fail("a1");
    fixture.fail("b1");
    Member storing = fixture.start();
    storing.deliver("a1");
    storing.awaitAccepted(1);
    storing.consumer().close();
    Member draining = fixture.start(fixture.builder().drainRetryStore(fixture.store));
    draining.deliver("b1");
    Await.until("b1 has failed", () -> fixture.calls("b1") == 1);
    draining.deliver("a2");
    draining.awaitAccepted(1);
    fixture.recover();
    fixture.awaitEmpty();
    assertEquals(List.of("a1", "a2"), fixture.handled());
    assertEquals(List.of("a2"), draining.broker().accepted());
  }

  @Test
  void aPausedMemberLeavesItsStoredKeysToAnother() {
    fixture.fail("a1");
    Member paused = fixture.start();
    paused.deliver("a1", "a2", "a3");
    paused.awaitAccepted(3);
    CountDownLatch running = new CountDownLatch(1);
    fixture.held.put("a2", running);
    fixture.recover();
    Await.until("a2 runs", () -> fixture.calls("a2") == 1);
    paused.consumer().pause();
    running.countDown();
    Await.until(
        "the key is released",
        () ->
            fixture
                .keys
                .find("a")
                .filter(key -> key.messages() == 1 && !key.running())
                .isPresent());
    assertEquals(0, fixture.calls("a3"));
    fixture.start();
    fixture.awaitEmpty();
    assertEquals(List.of("a1", "a2", "a3"), fixture.handled());
  }

  @Test
  void closingSavesTheProgressOfStoredKeysAndReleasesThem() {
    fixture.fail("a1");
    Member member = fixture.start();
    member.deliver("a1", "a2", "a3");
    member.awaitAccepted(3);
    CountDownLatch running = new CountDownLatch(1);
    fixture.held.put("a2", running);
    fixture.recover();
    Await.until("a2 runs", () -> fixture.calls("a2") == 1);
    member.broker().whileClosing(running::countDown);
    assertEquals(0, member.consumer().close(Await.limit()).stillRunning());
    StoredKey left = fixture.keys.find("a").orElseThrow();
    assertEquals(List.of(1L, false), List.of(left.messages(), left.running()));
  }

  @Test
  void aStoredMessageWhoseHandlerHangsIsReportedAsStuck() {
    fixture.fail("a1");
    Member member = fixture.start(fixture.builder().stuckAfter(Duration.ofMillis(200)));
    member.deliver("a1");
    member.awaitAccepted(1);
    fixture.held.put("a1", new CountDownLatch(1));
    fixture.recover();
    Await.until("it is reported", () -> member.consumer().health().reason().contains("at work"));
  }

  @Test
  void storedMessagesAreCountedOnceAsStoredAndOnceAsProcessed() {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    fixture.fail("a1");
    ConsumerBuilder measured =
        new ConsumerBuilder(
                fixture.broker.connected().telemetry(Telemetry.NONE.meters(registry)),
                "orders",
                "billing")
            .retry(attempts(3))
            .retryStore(fixture.store, Duration.ZERO);
    fixture.start(measured).deliver("a1", "a2");
    Await.until(
        "two are counted",
        () ->
            registry.get("bowline.retrystore.stored").counter().count() == 2
                && registry.get("bowline.retrystore.messages").gauge().value() == 2);
    assertEquals(0, registry.get("bowline.consumer.acknowledged").counter().count());
    assertEquals(0, registry.get("bowline.consumer.deadlettered").counter().count());
    fixture.recover();
    Await.until(
        "both are processed",
        () ->
            registry.get("bowline.consumer.acknowledged").counter().count() == 2
                && registry.get("bowline.retrystore.keys").gauge().value() == 0);
  }

  @Test
  void lanesThatAreClaimedTogetherShareOneSearchForMovedKeys() {
    CompletableFuture<Void> arrived = new CompletableFuture<>();
    fixture.store.before =
        (method, _) -> {
          if (method.equals("claim")) {
            arrived.join();
          }
        };
    Member member = fixture.start();
    member
        .broker()
        .inPoll(() -> {
          for (int lane = 0; lane < 20; lane++) {
            member.broker().deliver(lane, "k" + lane, "m" + lane, Map.of());
          }
        })
        .join();
    member.broker().inPoll(() -> arrived.complete(null)).join();
    member.awaitAccepted(20);
    assertEquals(20, fixture.store.calls("claim"));
    // The store's thread may have begun a round while the lanes were being added.
    assertTrue(fixture.store.calls("entered") <= 2, fixture.store.calls("entered") + " searches");
  }

  @Test
  void settingsWithoutEffectAreRefused() {
    assertRefused("would never be used", fixture.builder().retryStore(fixture.store, HOUR));
    assertRefused(
        "it has none",
        new ConsumerBuilder(fixture.broker.connected(), "orders", "billing").maxStored(1, 1));
    assertRefused("deadLetters", fixture.builder().parkKey());
    Duration negative = Duration.ofSeconds(-1);
    ConsumerBuilder builder = fixture.builder();
    assertThrows(IllegalArgumentException.class, () -> builder.retryStore(fixture.store, negative));
    assertThrows(IllegalArgumentException.class, () -> builder.maxStored(0, 1));
  }

  private void assertRefused(String reason, ConsumerBuilder builder) {
    IllegalStateException refused =
        assertThrows(IllegalStateException.class, () -> fixture.start(builder));
    assertTrue(String.valueOf(refused.getMessage()).contains(reason), refused.getMessage());
  }
}
