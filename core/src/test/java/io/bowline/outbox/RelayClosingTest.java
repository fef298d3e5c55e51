// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.machine.LastingWork;
import io.bowline.producer.ProducerBuilder;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedTransport;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RelayClosingTest {
  private final LastingWork renewal = new LastingWork();
  private final List<String> calls = new CopyOnWriteArrayList<>();

  private final class SlowOutbox extends EmptyOutbox {
    @Override
    public Standing beat(String relay, Duration lease) {
      renewal.run();
      calls.add("beat");
      return super.beat(relay, lease);
    }

    @Override
    public void leave(String relay) {
      calls.add("leave");
    }
  }

  /** Releases its first lane slowly, and lends the second one late. */
  private static final class TwoLanes extends EmptyOutbox {
    final LastingWork releasing = new LastingWork();
    final LastingWork taking = new LastingWork();
    final AtomicInteger beats = new AtomicInteger();
    private final List<LaneLease> lent = new CopyOnWriteArrayList<>();

    @Override
    public int lanes() {
      return 2;
    }

    @Override
    public Standing beat(String relay, Duration lease) {
      beats.incrementAndGet();
      return new Standing(lent, 1, lanes() - lent.size());
    }

    @Override
    public List<LaneLease> take(String relay, int most, Duration lease) {
      if (!lent.isEmpty()) {
        taking.run();
      }
      LaneLease next = new LaneLease(lent.size(), relay, 1);
      lent.add(next);
      return List.of(next);
    }

    @Override
    public void giveBack(List<LaneLease> leases) {
      releasing.run();
    }
  }

  private static boolean isIn(Thread closing, String method) {
    return Arrays.stream(closing.getStackTrace())
        .anyMatch(frame -> frame.getMethodName().equals(method));
  }

  private static OutboxRelayBuilder relay(OutboxStore store) {
    ScriptedTransport broker = new ScriptedTransport();
    return OutboxRelay.of(store, new ProducerBuilder(broker.connected(), "trades"));
  }

  @Test
  void closingWaitsForARunningRenewal() throws InterruptedException {
    OutboxRelay relay = relay(new SlowOutbox()).start();
    renewal.awaitBegun();
    Thread closing = new Thread(() -> relay.close(Await.limit()));
    closing.start();
    Await.until("closing waits", () -> !closing.isAlive() || isIn(closing, "awaitTermination"));
    renewal.endUninterrupted();
    closing.join();

    assertEquals(List.of("beat", "leave"), calls);
  }

  @Test
  void closingEndsThoughTheStoreDoesNotAnswer() {
    LastingWork silence = new LastingWork();
    OutboxRelay relay =
        relay(
                new EmptyOutbox() {
                  @Override
                  public Pending pending() {
                    silence.run();
                    return super.pending();
                  }

                  @Override
                  public void leave(String relay) {
                    calls.add("leave");
                    silence.run();
                  }
                })
            .start();
    Thread closing = new Thread(() -> relay.close(Duration.ofMillis(10)));
    closing.start();
    try {
      Await.until("it deregisters beside the count that hangs", () -> calls.contains("leave"));
      Await.until("it is closed", () -> !closing.isAlive());
    } finally {
      silence.endUninterrupted();
    }
  }

  @Test
  void anInterruptedThreadWaitsUntilTheLeasesAreReleased() throws InterruptedException {
    LastingWork leaving = new LastingWork();
    OutboxRelay relay =
        relay(
                new EmptyOutbox() {
                  @Override
                  public void leave(String relay) {
                    leaving.run();
                    calls.add("leave");
                  }
                })
            .start();
    Thread closing =
        new Thread(() -> {
          Thread.currentThread().interrupt();
          relay.close(Await.limit());
          calls.add("interrupted: " + Thread.interrupted());
        });
    closing.start();
    leaving.awaitBegun();
    Await.until(
        "closing waits",
        () -> !closing.isAlive() || closing.getState() == Thread.State.TIMED_WAITING);
    leaving.endUninterrupted();
    closing.join();

    assertEquals(List.of("leave", "interrupted: true"), calls.subList(0, 2));
  }

  /** Its database may be closed after the relay. */
  @Test
  void closingWaitsForARunningCount() {
    LastingWork count = new LastingWork();
    OutboxRelay relay =
        relay(
                new EmptyOutbox() {
                  @Override
                  public Pending pending() {
                    count.run();
                    return super.pending();
                  }
                })
            .start();
    count.awaitBegun();
    Duration timeout = Duration.ofMillis(500);
    long begun = System.nanoTime();
    relay.close(timeout);
    long waited = System.nanoTime() - begun;
    count.endUninterrupted();
    assertTrue(waited >= timeout.toNanos(), "it closed during a count");
  }

  @Test
  void aLaneThatIsLentDuringTheClosingHoldsNothingUp() {
    TwoLanes outbox = new TwoLanes();
    OutboxRelay relay = relay(outbox).threads(1).lease(Duration.ofSeconds(1)).start();
    outbox.taking.awaitBegun();
    AtomicBoolean all = new AtomicBoolean();
    Thread closing = new Thread(() -> all.set(relay.close(Await.limit())));
    closing.start();
    Await.until("closing waits for the lanes", () -> isIn(closing, "endLanesAndWait"));
    outbox.releasing.awaitBegun();
    int beats = outbox.beats.get();
    outbox.taking.endUninterrupted();
    Await.until("the lane is lent", () -> outbox.beats.get() > beats);
    outbox.releasing.endUninterrupted();
    Await.until("it is closed", () -> !closing.isAlive());
    assertTrue(all.get(), "it gave up waiting");
  }
}
