// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The threads on which handlers run. */
class VirtualThreadsTest {
  private final ConsumerFixture fixture = new ConsumerFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private Thread handlersThread() throws InterruptedException {
    AtomicReference<Thread> thread = new AtomicReference<>();
    try (ReliableConsumer _ = fixture.builder.start(_ -> thread.set(Thread.currentThread()))) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.deliver("k", "a");
      awaitAccepted(member, "a");
    }
    return java.util.Objects.requireNonNull(thread.get());
  }

  @Test
  void handlersRunOnPlatformThreadsByDefault() throws InterruptedException {
    assertFalse(handlersThread().isVirtual());
  }

  @Test
  void handlersRunOnVirtualThreadsIfThatIsSet() throws InterruptedException {
    fixture.builder.virtualThreads(true);
    Thread thread = handlersThread();
    assertTrue(thread.isVirtual());
    assertEquals("bowline-handler-billing", thread.getName());
  }

  @Test
  void concurrencyBoundsThemToo() throws InterruptedException {
    fixture.builder.virtualThreads(true).concurrency(3);
    List<String> keys = List.of("a", "b", "c", "d", "e");
    keys.forEach(fixture::hold);
    ScriptedSubscription member = fixture.start();
    keys.forEach(key -> member.deliver(key, key));
    Await.until("three are at work", () -> fixture.running.get() == 3);
    ConsumerFixture.turns(member, 3);
    assertEquals(3, fixture.running.get());
    keys.forEach(fixture::release);
    Await.until("all are accepted", () -> member.accepted().size() == keys.size());
    assertEquals(3, fixture.mostRunning.get());
  }

  @Test
  void aHungOneIsInterruptedAtTheClosing() throws InterruptedException {
    fixture.builder.virtualThreads(true);
    fixture.hold("a");
    ScriptedSubscription member = fixture.start();
    member.deliver("k", "a");
    fixture.awaitBegun("a");
    ConsumerFixture.assertLeft(0, 1, 1, fixture.consumer().close(Duration.ofMillis(20)));
    fixture.interrupted.await();
  }
}
