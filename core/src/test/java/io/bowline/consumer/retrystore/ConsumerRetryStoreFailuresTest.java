// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.retrystore;

import static io.bowline.consumer.retrystore.RetryStoreFixture.HOUR;
import static io.bowline.consumer.retrystore.RetryStoreFixture.run;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.retrystore.RetryStoreFixture.Member;
import io.bowline.machine.Machine;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryQueues.Append;
import io.bowline.retrystore.RetryQueues.Progress;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.StoredMessage.Content;
import io.bowline.transport.Await;
import io.bowline.transport.ManualMachine;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.ScriptedTransport.Sent;
import io.bowline.transport.Verdict;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A retry store that fails, is full or is used by a stale member loses nothing. */
class ConsumerRetryStoreFailuresTest {
  private final RetryStoreFixture fixture = new RetryStoreFixture();
  private final TroubledRetryStore store = fixture.store;
  private final RetryQueues otherMember = store.intact.queues("orders", "billing");
  private final RuntimeException away = new IllegalStateException("the database is away");

  @AfterEach
  void close() {
    fixture.close();
  }

  private void goAway() {
    store.before =
        (method, arguments) -> {
          throw away;
        };
  }

  private void comeBack() {
    store.before = (method, arguments) -> {};
  }

  /** A member whose lane 0 is claimed. */
  private Member running(ConsumerBuilder builder) {
    Member member = fixture.start(builder);
    member.deliver("z1");
    member.awaitAccepted(1);
    return member;
  }

  @Test
  void aStoreThatCannotBeUsedIsReportedAtTheStart() {
    goAway();
    assertSame(away, assertThrows(IllegalStateException.class, fixture::start));
  }

  @Test
  void whileTheStoreIsAwayItsMessagesStayAtTheBrokerAndOthersContinue() {
    Member member = running(fixture.builder());
    goAway();
    fixture.fail("a1");
    member.deliver("a1", "a2", "b1");
    member.awaitDegraded("retry store has been unreachable");
    member.awaitAccepted(2);
    assertEquals(List.of("z1", "b1"), member.broker().accepted());
    comeBack();
    member.awaitAccepted(4);
    fixture.recover();
    fixture.awaitEmpty();
    assertEquals(List.of("a1", "a2"), fixture.handled("a"));
  }

  @Test
  void whileTheStoreIsAwayANewFailureIsRetriedFromMemory() {
    Retry quick = Retry.forever().backoff(Duration.ofMillis(1), Duration.ofMillis(1));
    Member member = running(fixture.builder().retry(quick).retryStore(store, Duration.ZERO));
    goAway();
    member.awaitDegraded("unreachable");
    fixture.fail("a1");
    member.deliver("a1");
    Await.until("it is retried", () -> fixture.calls("a1") > 1);
    fixture.failing.clear();
    member.awaitAccepted(2);
  }

  @Test
  void aNewLaneWaitsForAStoreThatIsAwayAndIsNeverStuck() {
    Member member = fixture.start(fixture.builder().stuckAfter(Duration.ofMillis(100)));
    goAway();
    member.deliver("a1");
    member.awaitDegraded("their keys wait for the retry store");
    assertEquals(0, fixture.calls("a1"));
    comeBack();
    member.awaitAccepted(1);
  }

  @Test
  void aStoreThreadThatDiesIsStuck() {
    InvocationHandler withoutMemory =
        (proxy, method, arguments) -> {
          if (method.getName().equals("await")
              && Thread.currentThread().getName().contains("retrystore")) {
            throw new OutOfMemoryError("while it backs off");
          }
          return method.invoke(Machine.REAL, arguments);
        };
    Class<?>[] types = {Machine.class};
    Machine machine =
        (Machine) Proxy.newProxyInstance(getClass().getClassLoader(), types, withoutMemory);
    ConsumerBuilder builder =
        new ConsumerBuilder(fixture.broker.connected().machine(machine), "orders", "billing");
    ReliableConsumer consumer = running(builder.retryStore(store, Duration.ZERO)).consumer();
    goAway();
    Await.until("it is stuck", () -> consumer.health().status() == Health.Status.STUCK);
    String reason = consumer.health().reason();
    assertTrue(reason.contains("retry store died of java.lang.OutOfMemoryError"), reason);
  }

  @Test
  void theReasonOfAStoredKeyNamesTheRootCause() {
    fixture.failing.put(
        "a1", new IllegalStateException("call failed", new ConnectException("refused")));
    Member member = fixture.start();
    member.deliver("a1");
    member.awaitAccepted(1);
    assertEquals(
        "java.lang.IllegalStateException: call failed, caused by java.net.ConnectException:"
            + " refused",
        fixture.keys.find("a").orElseThrow().reason());
  }

  @Test
  void aFrozenStoreTakesNoHandler() {
    Member member = running(fixture.builder().concurrency(1));
    CompletableFuture<Void> thawed = new CompletableFuture<>();
    store.before = (method, arguments) -> thawed.join();
    try {
      fixture.fail("a1");
      fixture.fail("b1");
      member.deliver("a1", "b1", "c1");
      member.awaitAccepted(2);
      member.awaitDegraded("has not answered");
    } finally {
      thawed.complete(null);
    }
    member.awaitAccepted(4);
  }

  @Test
  void aWriteWhoseAnswerIsLostIsRepeatedAndTheKeyEndsOnItsNewestMessage() {
    Member member = running(fixture.builder());
    CountDownLatch arrived = new CountDownLatch(1);
    fixture.held.put("a1", arrived);
    fixture.fail("a1");
    AtomicBoolean once = new AtomicBoolean();
    store.after =
        (method, arguments) -> {
          if (method.equals("append") && once.compareAndSet(false, true)) {
            throw away;
          }
        };
    member.deliver("a1", "a2", "b1");
    member.awaitAccepted(2);
    arrived.countDown();
    member.awaitAccepted(4);
    fixture.recover();
    fixture.awaitEmpty();
    assertEquals(List.of("a1", "a2", "a1", "a2"), fixture.handled("a"));
  }

  @Test
  void aRedeliveryEndsOnTheNewestMessageAlthoughItsStoredCopyWasHandledDuringAPause() {
    fixture.fail("a1");
    Member member = fixture.start();
    member.deliver("a1", "a2");
    member.awaitAccepted(2);
    CountDownLatch running = new CountDownLatch(1);
    fixture.held.put("a2", running);
    fixture.recover();
    Await.until("a2 runs", () -> fixture.calls("a2") == 1);
    member.consumer().pause();
    long updates = store.calls("update");
    Await.until("its lease is stopped", () -> store.calls("update") > updates + 1);
    running.countDown();
    fixture.awaitEmpty();
    member.consumer().resume();
    member.broker().redeliver("a", "a1", 0);
    member.broker().redeliver("a", "a2", 1);
    member.awaitAccepted(4);
    assertEquals(List.of("a1", "a2", "a1", "a2"), fixture.handled());
  }

  @Test
  void aMessageThatTheStoreNeverAcceptsIsHandledInItsTurnAndHarmsNoOtherKey() {
    store.before =
        (method, arguments) -> {
          if (method.equals("append") && contains(arguments, "a3")) {
            throw new IllegalArgumentException("too large");
          }
        };
    fixture.fail("a1");
    fixture.fail("b1");
    Member member = fixture.start();
    member.deliver("a1", "a2", "a3", "a4", "b1", "b2");
    member.awaitAccepted(4);
    assertEquals(Set.of("a1", "a2", "b1", "b2"), Set.copyOf(member.broker().accepted()));
    member.awaitDegraded("failed to write to the retry store");
    fixture.recover();
    member.awaitAccepted(6);
    assertEquals(List.of(run("a", 4)), fixture.handled("a"));
  }

  private static boolean contains(List<Object> arguments, String text) {
    return ((List<?>) arguments.get(2))
        .stream()
            .flatMap(append -> ((Append) append).messages().stream())
            .anyMatch(message -> new String(message.body(), UTF_8).equals(text));
  }

  @Test
  void aFullStoreLeavesMessagesAtTheBrokerUntilItHasRoom() {
    fixture.fail("a1");
    Member member = fixture.start(fixture.builder().maxStored(10, 5));
    member.deliver(run("a", 12));
    member.awaitDegraded("the retry store is full");
    member.deliver("b1");
    member.awaitAccepted(6);
    assertEquals(5, fixture.keys.summary().messages());
    fixture.recover();
    member.awaitAccepted(13);
    fixture.awaitEmpty();
    assertEquals(List.of(run("a", 12)), fixture.handled("a"));
  }

  @Test
  void aKeyThatFindsNoRoomIsRetriedFromMemory() {
    Retry quick = Retry.forever().backoff(Duration.ofMillis(1), Duration.ofMillis(1));
    fixture.fail("a1");
    fixture.fail("b1");
    Member member =
        fixture.start(
            fixture.builder().retry(quick).retryStore(store, Duration.ZERO).maxStored(1, 100));
    member.deliver("a1");
    member.awaitAccepted(1);
    member.deliver("b1");
    Await.until("it is retried", () -> fixture.calls("b1") > 2);
    assertEquals(List.of("a1"), member.broker().accepted());
  }

  @Test
  void aFormerOwnerStoresNothingAfterTheNextOneHasClaimedTheLane() {
    Member former = running(fixture.builder());
    CompletableFuture<Void> writing = new CompletableFuture<>();
    CompletableFuture<Void> handedOver = new CompletableFuture<>();
    store.before =
        (method, arguments) -> {
          if (method.equals("append")) {
            writing.complete(null);
            handedOver.join();
          }
        };
    fixture.fail("a1");
    former.deliver("a1");
    writing.join();
    former.broker().inPoll(() -> former.broker().listener().lost(Set.of(0))).join();
    otherMember.claim(0);
    handedOver.complete(null);
    former.consumer().close(Await.limit());
    assertEquals(0, fixture.keys.summary().keys());
    assertEquals(List.of("z1"), former.broker().accepted());
  }

  @Test
  void anOwnerWhoseClaimWasTakenByAStaleMemberClaimsAgainWhileItReceives() {
    Member owner = running(fixture.builder());
    otherMember.claim(0);
    fixture.fail("a1");
    owner.deliver("a1");
    Await.until("it was refused", () -> store.calls("append") == 1);
    long leases = store.calls("lease");
    Await.until("time has passed", () -> store.calls("lease") > leases + 1);
    assertEquals(1, store.calls("claim"), "a member that is cut off from the broker stays fenced");
    owner.deliver("b1");
    owner.awaitAccepted(3);
    assertEquals(1, fixture.keys.summary().messages());
  }

  @Test
  void aBatchOfASharedLaneWaitsUntilTheKeysAreLoadedForItsLastMessage() {
    fixture.broker.shareLanesInTurns();
    Member slow =
        fixture.joined(
            fixture
                .builder()
                .concurrency(1)
                .startBatches(
                    10,
                    batch -> {
                      for (Received message : batch) {
                        fixture.handle(message);
                      }
                    }));
    CountDownLatch busy = new CountDownLatch(1);
    fixture.held.put("z1", busy);
    slow.deliver("z1");
    Await.until("its handler is busy", () -> fixture.calls("z1") == 1);
    slow.deliver("a1");
    Await.until("it has loaded its lane and the others", () -> store.calls("entered") == 2);
    long leases = store.calls("lease");
    Await.until("that is over", () -> store.calls("lease") > leases);

    fixture.fail("a1");
    Member other = fixture.start();
    other.deliver("a1", "a2");
    other.awaitAccepted(2);
    other.consumer().close();
    fixture.failing.clear();
    CompletableFuture<Void> loaded = new CompletableFuture<>();
    store.before = (method, arguments) -> loaded.join();
    try {
      slow.deliver("a3");
      Await.until("it has arrived", () -> slow.broker().handedOut() == 3);
      ConsumerFixture.turns(slow.broker(), 1);
      busy.countDown();
      slow.awaitAccepted(1);
      ConsumerFixture.turns(slow.broker(), 3);
    } finally {
      loaded.complete(null);
    }
    slow.awaitAccepted(3);
    assertEquals(0, fixture.calls("a3"));
  }

  @Test
  void aMemberThatHasLostALeaseStartsNoFurtherMessage() {
    fixture.fail("a1");
    Member member = fixture.start();
    member.deliver("a1", "a2", "a3");
    member.awaitAccepted(3);
    CountDownLatch running = new CountDownLatch(1);
    fixture.held.put("a2", running);
    fixture.recover();
    Await.until(
        "a2 runs", () -> fixture.calls("a2") == 1 && fixture.keys.summary().messages() == 2);
    Await.until(
        "another member has the key",
        () -> {
          synchronized (otherMember) { // or the member itself could lease it again
            store.advance(Duration.ofMinutes(1));
            return !otherMember.lease(7, HOUR, new RetryQueues.Limits(1, 1, 1)).isEmpty();
          }
        });
    long updates = store.calls("update");
    Await.until("it has noticed", () -> store.calls("update") > updates + 1);
    AtomicBoolean ended = new AtomicBoolean();
    store.after =
        (method, arguments) -> {
          if (method.equals("update")
              && ((Progress) ((List<?>) arguments.get(1)).get(0)).release() != null) {
            ended.set(true);
          }
        };
    running.countDown();
    Await.until("its lease has ended", ended::get);
    assertEquals(0, fixture.calls("a3"));
    assertEquals(2, fixture.keys.summary().messages());
  }

  @Test
  void aMessageOfANewerFormatStaysAndHarmsNoOtherKey() {
    Content future = new Content("id", new byte[] {2}, new byte[0], 0, 0);
    otherMember.claim(1);
    Wait due = new Wait(Optional.of(Duration.ZERO), "");
    otherMember.append(1, OptionalLong.empty(), List.of(new Append("n", List.of(future), due)));
    fixture.fail("a1");
    Member member = fixture.start();
    member.deliver("a1");
    member.awaitAccepted(1);
    fixture.recover();
    fixture.awaitHandled("a1");
    Await.until(
        "it says why", () -> fixture.keys.find("n").orElseThrow().reason().contains("upgrade"));
  }

  @Test
  void anotherMemberContinuesAKeyWhoseDeadLetterOneCannotSend() throws InterruptedException {
    fixture.fail("a1");
    Member first = fixture.start();
    first.deliver("a1", "a2");
    first.awaitAccepted(2);
    first.consumer().close();
    store.advance(HOUR);

    ManualMachine machine = new ManualMachine();
    ScriptedTransport refusing = new ScriptedTransport().topic("orders", 2).topic("dead", 1);
    ReliableConsumer cutOff =
        new ConsumerBuilder(refusing.connected().machine(machine), "orders", "billing")
            .retry(RetryStoreFixture.attempts(2))
            .retryStore(store, Duration.ofSeconds(5))
            .deadLetters("dead")
            .start(fixture::handle);
    try {
      refusing.nextSend().fail(Verdict.REFUSED);
      refusing.nextSend().fail(Verdict.REFUSED); // the copy with shorter headers
      machine.runUntil("it is released", () -> !fixture.keys.find("a").orElseThrow().running());

      fixture.start(fixture.builder().deadLetters("dead"));
      Sent letter = fixture.broker.nextSend();
      assertEquals("a1", letter.text());
      letter.confirm();
      fixture.awaitEmpty();
      assertEquals(List.of("a2"), fixture.handled());
    } finally {
      machine.runUntilDone(cutOff::close);
    }
  }

  @Test
  void overdueKeysAndOldMessagesAreReported() {
    fixture.fail("a1");
    Member member = fixture.start(fixture.builder().replayedFor(Duration.ofHours(2)));
    member.deliver("a1");
    member.awaitAccepted(1);
    member.consumer().pause();
    Await.until(
        "both are reported",
        () -> {
          store.advance(HOUR);
          String reason = member.consumer().health().reason();
          return reason.contains("has been due for") && reason.contains("longer than replayedFor");
        });
  }
}
