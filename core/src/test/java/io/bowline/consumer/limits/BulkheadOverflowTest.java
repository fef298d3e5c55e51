// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.FakeDatabase;
import io.bowline.consumer.Health;
import io.bowline.consumer.retrystore.RetryStoreFixture;
import io.bowline.consumer.retrystore.RetryStoreFixture.Member;
import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Bulkheads with a retry store. The resource of a message is the first letter of its text. */
final class BulkheadOverflowTest {
  private static final int MORE_KEYS_THAN_LEASES = 100;

  @AutoClose private final RetryStoreFixture fixture = new RetryStoreFixture();
  private final CountDownLatch hangingCall = new CountDownLatch(1);

  private Member startWithHangingCall(ConsumerBuilder builder) {
    fixture.held.put("a0", hangingCall);
    Member member =
        fixture.joined(
            builder
                .concurrency(1)
                .start(
                    FakeDatabase.routed(
                        fixture::handle, message -> message.text().substring(0, 1), 10)));
    member.deliver("a0");
    Await.until("the call hangs", () -> fixture.calls("a0") == 1);
    for (String text : RetryStoreFixture.run("a", MORE_KEYS_THAN_LEASES)) {
      member.broker().deliver(text, text);
    }
    return member;
  }

  private void endHangAndAwaitAll() {
    hangingCall.countDown();
    Await.until(
        "all are handled once",
        () -> {
          fixture.store.advance(Duration.ofMillis(10));
          return fixture.handled("a").size() >= MORE_KEYS_THAN_LEASES + 1;
        });
    assertEquals(MORE_KEYS_THAN_LEASES + 1, Set.copyOf(fixture.handled("a")).size());
  }

  @Test
  void theStoredKeysOfAHangingResourceDoNotHoldUpTheRetryOfAnother() {
    Member member =
        startWithHangingCall(
            fixture
                .builder()
                .maxInMemory(32, 1 << 20)
                .retry(
                    Retry.attempts(2)
                        .backoff(Duration.ofSeconds(6), Duration.ofSeconds(6))
                        .jitter(0)));
    member.awaitAccepted(MORE_KEYS_THAN_LEASES);
    assertEquals(
        "The calls for database a are slow", fixture.keys.find("a9").orElseThrow().reason());
    fixture.fail("b1");
    member.deliver("b1");
    fixture.awaitAttempts("b", 1);

    fixture.failing.clear();
    fixture.store.advance(Duration.ofSeconds(7));

    fixture.awaitHandled("b1");
    assertEquals(List.of(), fixture.handled("a"));
    endHangAndAwaitAll();
  }

  @Test
  void keysThatFindTheStoreFullAreHandledFromMemory() {
    startWithHangingCall(fixture.builder().maxInMemory(32, 1 << 20).maxStored(3, 3))
        .awaitAccepted(3);

    endHangAndAwaitAll();
  }

  @Test
  void aBacklogThatLeavesRoomInItsLaneStaysInMemory() {
    Member member = startWithHangingCall(fixture.builder().stuckAfter(Duration.ofSeconds(6)));
    Await.until(
        "the call has hung for long",
        () -> member.consumer().health().status() == Health.Status.STUCK);

    assertEquals(0, fixture.keys.summary().keys());
    endHangAndAwaitAll();
  }
}
