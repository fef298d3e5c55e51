// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.FakeDatabase;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.engine.MemoryBudget;
import io.bowline.message.Received;
import io.bowline.transport.Await;
import io.bowline.transport.ManualMachine;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a consumer holds is bounded. */
class ConsumerBoundsTest {
  private final ConsumerFixture fixture = new ConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void neverMoreThanTheBoundIsPolledAndPollsGoOn() throws InterruptedException {
    fixture.builder.maxInMemory(4, 1 << 30);
    fixture.hold("0");
    ScriptedSubscription member = fixture.start();
    assertEquals(4, member.spec().maxUnsettled());
    for (int i = 0; i < 20; i++) {
      member.deliver("k", "" + i);
    }
    Await.until("it is full", () -> member.handedOut() == 4);
    ConsumerFixture.turns(member, 3);
    assertEquals(4, member.handedOut());
    fixture.release("0");
    Await.until("all are accepted", () -> member.accepted().size() == 20);
  }

  @Test
  void bytesAreBoundedToo() throws InterruptedException {
    fixture.builder.maxInMemory(1_000, 10);
    fixture.hold("0123456789");
    ScriptedSubscription member = fixture.start();
    for (int i = 0; i < 5; i++) {
      member.deliver("k", "0123456789");
    }
    Await.until("it is full", () -> member.handedOut() == 1);
    ConsumerFixture.turns(member, 3);
    assertEquals(1, member.handedOut());
    fixture.release("0123456789");
    Await.until("all are accepted", () -> member.accepted().size() == 5);
  }

  @Test
  void aConsumerTakesMemoryFromOthersOnlyWhileItHoldsMessages() throws InterruptedException {
    Connected connected = fixture.broker.connected();
    MemoryBudget.MemoryQuota other = connected.state().memory().newMessageQuota(Long.MAX_VALUE, 1);
    long before = other.currentLimitBytes();
    CountDownLatch released = new CountDownLatch(1);
    ReliableConsumer consumer =
        new ConsumerBuilder(connected, "orders", "billing").start(_ -> released.await());
    try {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      assertEquals(before, other.currentLimitBytes());
      member.deliver("k", "x".repeat(10_000));
      long counted = 10_000 + MemoryBudget.MESSAGE_OVERHEAD_BYTES;
      Await.until("it counts", () -> other.currentLimitBytes() <= before - counted / 2);
      released.countDown();
      Await.until("it is free again", () -> other.currentLimitBytes() == before);
    } finally {
      consumer.close();
    }
  }

  @Test
  void howFarALaneMayRunAheadIsPassedToTheTransport() throws InterruptedException {
    assertEquals(100_000, fixture.start().spec().maxSpan());
    fixture.consumer().close();
    fixture.builder.maxSpan(7);
    assertEquals(7, fixture.start().spec().maxSpan());
  }

  @Test
  void onlyWhatAnInboxWouldSkipIsCommittedLateUnlessTheUserHasSetAnInterval()
      throws InterruptedException {
    fixture.builder.deadLetters("dead");
    Handler inbox = new FakeDatabase().inbox(ConsumerBoundsTest::refuseBadMessage);
    Handler guard = new FakeDatabase().versionGuard(ConsumerBoundsTest::refuseBadMessage);
    assertEquals(List.of("within 250 ms", "bad promptly"), commitRequestsOf(inbox));
    assertEquals(List.of(), commitRequestsOf(guard));
    fixture.builder.commitInterval(Duration.ofMillis(10));
    assertEquals(List.of(), commitRequestsOf(inbox));
  }

  private List<String> commitRequestsOf(Handler handler) throws InterruptedException {
    ReliableConsumer consumer = fixture.builder.start(handler);
    ScriptedSubscription member = fixture.broker.nextSubscription();
    try (consumer) {
      List.of("good", "bad", "later").forEach(text -> member.deliver("a", text));
      fixture.broker.nextSend().confirm();
      Await.until("all are acknowledged", () -> member.accepted().size() == 3);
    }
    return member.commitRequests();
  }

  private static void refuseBadMessage(Received message) {
    if (message.text().equals("bad")) {
      throw new Unprocessable("refused by the test");
    }
  }

  @Test
  void theCommitIntervalIsPassedToTheTransport() throws InterruptedException {
    assertEquals(Duration.ofMillis(10), fixture.start().spec().commitInterval());
    fixture.consumer().close();
    fixture.builder.commitInterval(Duration.ofSeconds(1));
    assertEquals(Duration.ofSeconds(1), fixture.start().spec().commitInterval());
  }

  @Test
  void aFullConsumerPollsAtLeastOnceASecond() throws InterruptedException {
    ManualMachine machine = new ManualMachine();
    ConsumerBuilder full =
        new ConsumerBuilder(fixture.broker.connected().machine(machine), "orders", "billing")
            .maxInMemory(1, 1);
    ReliableConsumer consumer = full.start(_ -> new CountDownLatch(1).await());
    try {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.deliver("k", "a");
      for (int second = 0; second < 5; second++) {
        Await.until("it waits for its handler", machine::isPolling);
        int before = member.polls();
        machine.advance(Duration.ofSeconds(1));
        Await.until("it polls after a second", () -> member.polls() > before);
      }
    } finally {
      machine.runUntilDone(consumer::close);
    }
  }

  @Test
  void nonsenseIsRefused() {
    for (int bad : List.of(0, -1)) {
      assertThrows(IllegalArgumentException.class, () -> fixture.builder.concurrency(bad));
      assertThrows(IllegalArgumentException.class, () -> fixture.builder.maxSpan(bad));
      assertThrows(IllegalArgumentException.class, () -> fixture.builder.maxInMemory(bad, 1));
      assertThrows(IllegalArgumentException.class, () -> fixture.builder.maxInMemory(1, bad));
    }
    assertThrows(IllegalArgumentException.class, () -> fixture.builder.deadLetters(" "));
    Duration negative = Duration.ofNanos(-1);
    assertThrows(IllegalArgumentException.class, () -> fixture.builder.commitInterval(negative));
  }

  @Test
  void waitsOfAgesAreNoError() throws InterruptedException {
    Duration ages = Duration.ofSeconds(Long.MAX_VALUE);
    fixture.builder.leaveWithin(ages);
    fixture.hold("a");
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    fixture.awaitBegun("a");
    var revoked = member.inPoll(() -> member.listener().revoking(java.util.Set.of(0, 1)));
    fixture.release("a");
    revoked.join();
    ConsumerFixture.awaitAccepted(member, "a");
    ConsumerFixture.assertLeft(1, 0, 0, fixture.consumer().close(ages));
  }
}
