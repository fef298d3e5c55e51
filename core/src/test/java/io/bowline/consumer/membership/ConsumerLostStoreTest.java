// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.retrystore.TroubledRetryStore;
import io.bowline.engine.store.RequiredStore;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import io.bowline.transport.ManualMachine;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** A member that is cut off from a store leaves its lanes to others until the store answers. */
class ConsumerLostStoreTest {
  private final ScriptedTransport broker = new ScriptedTransport().topic("orders", 2);
  private final ManualMachine machine = new ManualMachine();
  private final AtomicInteger joins = new AtomicInteger();
  private final AtomicInteger failedCalls = new AtomicInteger();
  private final ConsumerBuilder builder =
      new ConsumerBuilder(broker.connected().machine(machine), "orders", "billing")
          .retry(Retry.forever().backoff(Duration.ofHours(1), Duration.ofHours(1)))
          .stuckAfter(Duration.ofMillis(20)); // stores are probed four times as often
  private volatile boolean cutOff;

  private final class Inbox implements Handler, HandlerStores.Source, RequiredStore {
    private final HandlerStores stores =
        new HandlerStores(
            HandlerStores.Kind.INBOX,
            null,
            new HandlerStores.Database(
                this, null, HandlerStores.NO_PURGE, (_, _) -> () -> {}, true),
            null);

    @Override
    public void handle(Received message) {
      HandlerCallContext.registerStores(stores);
      probe();
    }

    @Override
    public HandlerStores stores() {
      return stores;
    }

    @Override
    public String name() {
      return "database";
    }

    @Override
    public void probe() {
      callStore();
    }

    @Override
    public boolean couldOutageExplainStall(StalledConsumerState standstill) {
      return !standstill.handlerRunning();
    }
  }

  private void callStore() {
    if (cutOff) {
      failedCalls.incrementAndGet();
      throw new Postponed("no route to host");
    }
  }

  private void assertLeavesAndReturns(String store, ReliableConsumer consumer)
      throws InterruptedException {
    try {
      ScriptedSubscription first = broker.nextSubscription();
      broker.subscribing(joins::incrementAndGet);
      cutOff = true;
      first.deliver("a", "a1");
      Await.until("a call has failed", () -> failedCalls.get() > 0);
      machine.runUntil("it has left", first::isClosed);
      int failed = failedCalls.get();
      machine.runUntil("it has asked the store again", () -> failedCalls.get() > failed + 3);
      assertEquals(0, joins.get());
      assertEquals(List.of(), first.accepted());
      Await.until(
          "health says why", () -> consumer.health().reason().contains("cannot use its " + store));

      cutOff = false;
      machine.runUntil("it has joined again", () -> joins.get() > 0);

      ScriptedSubscription second = broker.nextSubscription();
      second.redeliver("a", "a1", 0);
      ConsumerFixture.awaitAccepted(second, "a1");
    } finally {
      machine.runUntilDone(consumer::close);
    }
  }

  @Test
  void itLeavesWithoutTheDatabaseOfItsInbox() throws InterruptedException {
    assertLeavesAndReturns("database", builder.start(new Inbox()));
  }

  @Test
  void itLeavesWithoutTheDatabaseOfAnInboxInsideItsHandler() throws InterruptedException {
    Inbox inbox = new Inbox();

    assertLeavesAndReturns("database", builder.start(message -> inbox.handle(message)));
  }

  @Test
  void itLeavesWithoutItsRetryStore() throws InterruptedException {
    TroubledRetryStore store = new TroubledRetryStore();
    store.before = (_, _) -> callStore();

    assertLeavesAndReturns("retry store", builder.retryStore(store, Duration.ZERO).start(_ -> {}));
  }

  @Test
  void storedKeysAreNotLeasedWhileItIsOutOfItsGroup() throws InterruptedException {
    TroubledRetryStore store = new TroubledRetryStore();
    AtomicInteger callsSinceLease = new AtomicInteger();
    store.before =
        (method, _) -> callsSinceLease.updateAndGet(n -> method.equals("lease") ? 0 : n + 1);
    ReliableConsumer consumer = builder.drainRetryStore(store).start(new Inbox());
    try {
      cutOff = true;
      ScriptedSubscription first = broker.nextSubscription();
      first.deliver("a", "a1");
      machine.runUntil("it only counts", () -> first.isClosed() && callsSinceLease.get() > 10);
      long leases = store.calls("lease");

      cutOff = false;

      machine.runUntil("it leases again", () -> store.calls("lease") > leases);
    } finally {
      machine.runUntilDone(consumer::close);
    }
  }
}
