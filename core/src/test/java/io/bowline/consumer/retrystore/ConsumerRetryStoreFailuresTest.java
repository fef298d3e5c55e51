// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.retrystore;

import static io.bowline.consumer.retrystore.RetryStoreFixture.HOUR;
import static io.bowline.consumer.retrystore.RetryStoreFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.retrystore.RetryStoreFixture.Member;
import io.bowline.engine.machine.Machine;
import io.bowline.retry.Retry;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryQueues.Append;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.StoredMessage.Content;
import io.bowline.transport.Await;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A retry store that fails or is full loses nothing.
 *
 * <p>A text such as "a2" is the second message of key a. A message is accepted, that is
 * acknowledged to the broker, once it is handled or stored.
 */
class ConsumerRetryStoreFailuresTest {
  private static final Retry EACH_MILLISECOND =
      Retry.forever().backoff(Duration.ofMillis(1), Duration.ofMillis(1));

  private final RetryStoreFixture fixture = new RetryStoreFixture();
  private final TroubledRetryStore store = fixture.store;
  private final RuntimeException outage = new IllegalStateException("the database is away");

  @AfterEach
  void close() {
    fixture.close();
  }

  /** Retries are quick, and each of them should wait in the store. */
  private ConsumerBuilder storingEveryRetry() {
    return fixture.builder().retry(EACH_MILLISECOND).retryStore(store, Duration.ZERO);
  }

  @Test
  void aStoreThatCannotBeUsedIsReportedAtTheStart() {
    store.failAllCalls(outage);

    assertSame(outage, assertThrows(IllegalStateException.class, fixture::start));
  }

  @Test
  void whileTheStoreIsAwayItsMessagesStayAtTheBrokerAndOthersContinue() {
    Member member = fixture.startAsOwnerOfLane(fixture.builder());
    store.failAllCalls(outage);
    fixture.fail("a1");

    member.deliver("a1", "a2", "b1");
    member.awaitDegraded("retry store has been unreachable");
    member.awaitAccepted("z1", "b1");

    store.repair();
    member.awaitAccepted("z1", "b1", "a1", "a2");
    fixture.recover();
    fixture.awaitEmpty();
    assertEquals(List.of("a1", "a2"), fixture.handled("a"));
  }

  @Test
  void whileTheStoreIsAwayANewFailureIsRetriedFromMemory() {
    Member member = fixture.startAsOwnerOfLane(storingEveryRetry());
    store.failAllCalls(outage);
    member.awaitDegraded("unreachable");

    fixture.fail("a1");
    member.deliver("a1");
    Await.until("it is retried", () -> fixture.calls("a1") > 1);

    fixture.failing.clear();
    member.awaitAccepted("z1", "a1");
  }

  @Test
  void aNewLaneWaitsForAStoreThatIsAwayAndIsNeverStuck() {
    Member member = fixture.start(fixture.builder().stuckAfter(Duration.ofMillis(100)));
    store.failAllCalls(outage);

    member.deliver("a1");
    member.awaitDegraded("their keys wait for the retry store");
    assertEquals(0, fixture.calls("a1"));

    store.repair();
    member.awaitAccepted("a1");
  }

  @Test
  void aStoreThreadThatDiesIsStuck() {
    Machine machine = machineOnWhichTheStoreThreadDiesWhenItBacksOff();
    ConsumerBuilder builder =
        new ConsumerBuilder(fixture.broker.connected().machine(machine), "orders", "billing")
            .retryStore(store, Duration.ZERO);
    ReliableConsumer consumer = fixture.startAsOwnerOfLane(builder).consumer();

    store.failAllCalls(outage);

    Await.until("it is stuck", () -> consumer.health().status() == Health.Status.STUCK);
    String reason = consumer.health().reason();
    assertTrue(reason.contains("retry store died of java.lang.OutOfMemoryError"), reason);
  }

  private static Machine machineOnWhichTheStoreThreadDiesWhenItBacksOff() {
    InvocationHandler withoutMemory =
        (_, method, arguments) -> {
          if (method.getName().equals("await")
              && Thread.currentThread().getName().contains("retrystore")) {
            throw new OutOfMemoryError("while it backs off");
          }
          return method.invoke(Machine.REAL, arguments);
        };
    Class<?>[] types = {Machine.class};
    return (Machine) Proxy.newProxyInstance(Machine.class.getClassLoader(), types, withoutMemory);
  }

  @Test
  void theReasonOfAStoredKeyNamesTheRootCause() {
    fixture.failing.put(
        "a1", new IllegalStateException("call failed", new ConnectException("refused")));
    Member member = fixture.start();

    member.deliver("a1");
    member.awaitAccepted("a1");

    assertEquals(
        "java.lang.IllegalStateException: call failed, caused by java.net.ConnectException:"
            + " refused",
        fixture.keys.find("a").orElseThrow().reason());
  }

  @Test
  void aFrozenStoreTakesNoHandler() {
    Member member = fixture.startAsOwnerOfLane(fixture.builder().concurrency(1));
    CompletableFuture<Void> thawed = new CompletableFuture<>();
    store.before = (_, _) -> thawed.join();
    try {
      fixture.fail("a1");
      fixture.fail("b1");
      member.deliver("a1", "b1", "c1");

      member.awaitAccepted("z1", "c1"); // the only handler was free for c1
      member.awaitDegraded("has not answered");
    } finally {
      thawed.complete(null);
    }
    member.awaitAccepted("z1", "c1", "a1", "b1");
  }

  @Test
  void aWriteWhoseAnswerIsLostIsRepeatedAndTheKeyEndsOnItsNewestMessage() {
    Member member = fixture.startAsOwnerOfLane(fixture.builder());
    AtomicBoolean isFirstWrite = new AtomicBoolean(true);
    store.runAfter(
        "append",
        () -> {
          if (isFirstWrite.getAndSet(false)) {
            throw outage;
          }
        });

    // a1 fails only after a2 has arrived, so that the first write has both.
    CountDownLatch failureOfA1 = fixture.holdHandlerOf("a1");
    fixture.fail("a1");
    member.deliver("a1", "a2", "b1");
    member.awaitAccepted("z1", "b1");
    failureOfA1.countDown();
    member.awaitAccepted("z1", "b1", "a1", "a2");

    fixture.recover();
    fixture.awaitEmpty();
    assertEquals(List.of("a1", "a2", "a1", "a2"), fixture.handled("a"));
  }

  @Test
  void aMessageThatTheStoreNeverAcceptsIsHandledInItsTurnAndHarmsNoOtherKey() {
    store.refuseToStore("a3"::equals);
    fixture.fail("a1");
    fixture.fail("b1");
    Member member = fixture.start();

    member.deliver("a1", "a2", "a3", "a4", "b1", "b2");
    member.awaitAccepted("a1", "a2", "b1", "b2");
    member.awaitDegraded("failed to write to the retry store");

    fixture.recover();
    member.awaitAccepted("a1", "a2", "a3", "a4", "b1", "b2");
    assertEquals(List.of("a1", "a2", "a3", "a4"), fixture.handled("a"));
  }

  @Test
  void aFullStoreLeavesMessagesAtTheBrokerUntilItHasRoom() {
    String[] twelveOfKeyA = run("a", 12);
    fixture.fail("a1");
    Member member = fixture.start(fixture.builder().maxStored(10, 5));

    member.deliver(twelveOfKeyA);
    member.awaitDegraded("the retry store is full");
    member.deliver("b1");
    member.awaitAccepted("a1", "a2", "a3", "a4", "a5", "b1");
    assertEquals(5, fixture.keys.summary().messages());

    fixture.recover();
    member.awaitAccepted(twelveOfKeyA.length + 1);
    fixture.awaitEmpty();
    assertEquals(List.of(twelveOfKeyA), fixture.handled("a"));
  }

  @Test
  void aKeyThatFindsNoRoomIsRetriedFromMemory() {
    fixture.fail("a1");
    fixture.fail("b1");
    Member member = fixture.start(storingEveryRetry().maxStored(1, 100));
    member.deliver("a1"); // takes the room for the only key
    member.awaitAccepted("a1");

    member.deliver("b1");

    Await.until("it is retried", () -> fixture.calls("b1") > 2);
    assertEquals(List.of("a1"), member.broker().accepted());
  }

  @Test
  void aMessageOfANewerFormatStaysAndHarmsNoOtherKey() {
    storeMessageOfNewerFormat("n");
    fixture.startAndStore("a1");

    fixture.recover();

    fixture.awaitHandled("a1");
    Await.until(
        "it says why", () -> fixture.keys.find("n").orElseThrow().reason().contains("upgrade"));
  }

  private void storeMessageOfNewerFormat(String key) {
    byte[] envelopeOfVersion2 = {2};
    Content message = new Content("id", envelopeOfVersion2, new byte[0], 0, 0);
    Wait due = new Wait(Optional.of(Duration.ZERO), "");
    RetryQueues newerMember = store.intact.queues("orders", "billing");
    newerMember.claim(1);
    newerMember.append(1, OptionalLong.empty(), List.of(new Append(key, List.of(message), due)));
  }

  @Test
  void overdueKeysAndOldMessagesAreReported() {
    fixture.fail("a1");
    Member member = fixture.start(fixture.builder().replayedFor(Duration.ofHours(2)));
    member.deliver("a1");
    member.awaitAccepted("a1");

    member.consumer().pause(); // so that the key is not retried while the hours pass

    Await.until(
        "both are reported",
        () -> {
          store.advance(HOUR);
          String reason = member.consumer().health().reason();
          return reason.contains("has been due for") && reason.contains("longer than replayedFor");
        });
  }
}
