// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.limits;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.FakeDatabase;
import io.bowline.consumer.TimeSkipper;
import io.bowline.consumer.retrystore.RetryStoreFixture;
import io.bowline.consumer.retrystore.RetryStoreFixture.Member;
import io.bowline.consumer.retrystore.TroubledRetryStore;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.retrystore.RetryQueues.Append;
import io.bowline.transport.Await;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The backlog of a hanging resource meets a retry store that fails or reaches a limit. The resource
 * of a message is the first letter of its text, and only lane 0 is congested.
 */
final class BulkheadOverflowFailuresTest {
  private static final int SECONDS_UNTIL_BACKLOG_MOVES = 3;
  private static final int MESSAGES_PER_KEY = 4;
  private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

  @AutoClose private final RetryStoreFixture fixture = new RetryStoreFixture();
  private final TroubledRetryStore store = fixture.store;
  private final TimeSkipper time = new TimeSkipper();
  private final CountDownLatch hangingCall = new CountDownLatch(1);
  private final List<String> permitRequests = new CopyOnWriteArrayList<>();
  private final ConsumerBuilder builder =
      new ConsumerBuilder(fixture.broker.connected().machine(time.machine()), "orders", "billing")
          .retry(Retry.attempts(2).backoff(RETRY_DELAY, RETRY_DELAY).jitter(0))
          .retryStore(store, Duration.ofSeconds(1))
          .leaveWithin(Await.limit())
          .concurrency(1);
  private int markerCount;

  private Member startWithHangingCall(int handlerThreads) {
    fixture.held.put("a0", hangingCall);
    Member member =
        fixture.joined(
            builder.start(
                FakeDatabase.routed(
                    message ->
                        fixture.handle(message.withBody(message.text().strip().getBytes(UTF_8))),
                    this::recordPermitRequest,
                    handlerThreads)));
    member.broker().limit(0, "the lane is full");
    member.deliver("a0");
    Await.until("the call hangs", () -> fixture.calls("a0") == 1);
    return member;
  }

  private String recordPermitRequest(Received message) {
    permitRequests.add(message.text().strip());
    return message.text().substring(0, 1);
  }

  private void awaitPermitRequests(String text, int count) {
    Await.until(
        text + " asks for a permit", () -> Collections.frequency(permitRequests, text) >= count);
  }

  /** With one free handler thread, a request is queued once a later message has been handled. */
  private void awaitQueuedForPermit(Member member, String text, int requestCount) {
    awaitPermitRequests(text, requestCount);
    String marker = "z" + ++markerCount;
    member.deliver(marker);
    fixture.awaitHandled(marker);
  }

  private void deliverBacklog(Member member, String key, int paddingBytes) {
    for (String text : RetryStoreFixture.run(key, MESSAGES_PER_KEY)) {
      member.broker().deliver(key, text + " ".repeat(paddingBytes));
    }
    awaitQueuedForPermit(member, key + 1, 1);
  }

  private void passSeconds(Member member, int seconds) {
    for (int second = 0; second < seconds; second++) {
      time.skip(Duration.ofSeconds(1));
      int polls = member.broker().polls();
      Await.until("the lanes are checked", () -> member.broker().polls() >= polls + 2);
      time.runPeriodicTasks();
    }
  }

  private static long countAccepted(Member member, String prefix) {
    return member.broker().accepted().stream().filter(text -> text.startsWith(prefix)).count();
  }

  private static void awaitBacklogAccepted(Member member, String key) {
    Await.until(key + " is accepted", () -> countAccepted(member, key) == MESSAGES_PER_KEY);
  }

  private void assertHandledOnceAndInOrder(String key) {
    fixture.awaitHandled(key + MESSAGES_PER_KEY);
    assertEquals(List.of(RetryStoreFixture.run(key, MESSAGES_PER_KEY)), fixture.handled(key));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aBacklogStaysAtTheBrokerWhileTheStoreIsAwayAndMovesWhenItReturns(boolean awayBeforeWrite) {
    Member member = startWithHangingCall(2);
    AtomicBoolean away = new AtomicBoolean(awayBeforeWrite);
    store.before =
        (method, _) -> {
          if (away.get() || method.equals("append")) {
            away.set(true);
            throw new IllegalStateException("the database is away");
          }
        };
    if (awayBeforeWrite) {
      member.awaitDegraded("retry store has been unreachable");
    }
    deliverBacklog(member, "ax", 0);
    passSeconds(member, SECONDS_UNTIL_BACKLOG_MOVES);
    member.awaitDegraded("retry store has been unreachable");
    assertEquals(0, countAccepted(member, "ax"));

    store.before = (_, _) -> {};
    Await.until(
        "the store is back", () -> !member.consumer().health().reason().contains("unreachable"));
    passSeconds(member, 1);

    awaitBacklogAccepted(member, "ax");
    hangingCall.countDown();
    fixture.awaitEmpty();
    assertHandledOnceAndInOrder("ax");
  }

  @Test
  void aBacklogIsHandledFromMemoryWhileTheStoreIsFrozen() {
    Member member = startWithHangingCall(2);
    CompletableFuture<Void> thawed = new CompletableFuture<>();
    AtomicBoolean frozen = new AtomicBoolean();
    store.before =
        (_, _) -> {
          frozen.set(true);
          thawed.join();
        };
    try {
      Await.until("a call of the store hangs", frozen::get);
      time.skip(Duration.ofSeconds(5));
      member.awaitDegraded("has not answered");
      deliverBacklog(member, "ax", 0);
      passSeconds(member, SECONDS_UNTIL_BACKLOG_MOVES);

      hangingCall.countDown();

      awaitBacklogAccepted(member, "ax");
      assertHandledOnceAndInOrder("ax");
    } finally {
      thawed.complete(null);
    }
  }

  @Test
  void largeMessagesOfASlowResourceLeaveRoomForTheRetryOfAnother() {
    int messageBytes = 100_000;
    builder.maxInMemory(1_000, 10L * messageBytes); // three messages exhaust the share of leases
    CountDownLatch secondHangingCall = new CountDownLatch(1);
    fixture.held.put("ax2", secondHangingCall);
    Member member = startWithHangingCall(10);
    passSeconds(member, SECONDS_UNTIL_BACKLOG_MOVES);
    deliverBacklog(member, "ax", messageBytes);
    awaitBacklogAccepted(member, "ax");
    hangingCall.countDown();
    Await.until("the second lease of the key hangs", () -> fixture.calls("ax2") == 1);
    deliverBacklog(member, "ay", messageBytes);
    awaitPermitRequests("ay1", 2); // the second request comes from its lease
    fixture.fail("b1");
    member.deliver("b1");
    fixture.awaitAttempts("b", 1);

    fixture.failing.clear();
    store.advance(RETRY_DELAY);

    fixture.awaitHandled("b1");
    secondHangingCall.countDown();
    assertHandledOnceAndInOrder("ax");
    assertHandledOnceAndInOrder("ay");
  }

  @ParameterizedTest
  @CsvSource({"1, 100", "2, 2"})
  void aKeyThatFindsTheStoreFullKeepsItsPlaceAmongTheWaitingKeys(int maxKeys, int maxMessages) {
    builder.maxStored(maxKeys, maxMessages);
    Member member = startWithHangingCall(2);
    fixture.fail("b1");
    member.deliver("b1", "b2");
    member.awaitAccepted(2);
    deliverBacklog(member, "ax", 0);

    assertNoLaterKeyOvertakes(member);
  }

  @Test
  void aKeyThatTheStoreHasRefusedKeepsItsPlaceAmongTheWaitingKeys() {
    store.before =
        (method, arguments) -> {
          if (method.equals("append")
              && !((Append) ((List<?>) arguments.get(2)).getFirst()).messages().isEmpty()) {
            throw new IllegalStateException("the message is too large");
          }
        };
    Member member = startWithHangingCall(2);
    deliverBacklog(member, "ax", 0);
    passSeconds(member, SECONDS_UNTIL_BACKLOG_MOVES);
    awaitQueuedForPermit(member, "ax1", 2);

    assertNoLaterKeyOvertakes(member);
  }

  /** A key that lost its place at each check would get no call for as long as others arrive. */
  private void assertNoLaterKeyOvertakes(Member member) {
    member.broker().deliver(1, "ay", "ay1", Map.of());
    awaitQueuedForPermit(member, "ay1", 1);
    passSeconds(member, SECONDS_UNTIL_BACKLOG_MOVES);

    hangingCall.countDown();

    assertHandledOnceAndInOrder("ax");
    assertEquals(List.of("a0", "ax1", "ay1"), fixture.handled("a").subList(0, 3));
  }
}
