// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.producer.ProducerBuilder;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedTransport;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** No relay sends from a lane that is being released, so each release has to end. */
class RelayReleaseTest {

  /** Has two lanes, both leased to the relay under test from the start. */
  private static final class LeasedOutbox extends EmptyOutbox {
    final Set<Integer> leased = new CopyOnWriteArraySet<>(List.of(0, 1));
    final AtomicInteger renewals = new AtomicInteger();
    final AtomicInteger failingReleases = new AtomicInteger();
    int relays = 2;
    boolean firstRenewalIsLate;

    @Override
    public int lanes() {
      return 2;
    }

    @Override
    public Standing beat(String relay, Duration lease) {
      if (renewals.incrementAndGet() == 1 && firstRenewalIsLate) {
        long end = System.nanoTime() + lease.toNanos();
        Await.until("the lease has expired", () -> System.nanoTime() - end >= 0);
      }
      return new Standing(
          leased.stream().map(lane -> new LaneLease(lane, relay, 1)).toList(), relays, 0);
    }

    @Override
    public void giveBack(List<LaneLease> leases) {
      if (failingReleases.getAndDecrement() > 0) {
        throw new IllegalStateException("the database is unavailable");
      }
      leases.forEach(lease -> leased.remove(lease.lane()));
    }

    @Override
    public void leave(String relay) {
      leased.clear();
    }
  }

  private final LeasedOutbox outbox = new LeasedOutbox();

  private OutboxRelay start() {
    ProducerBuilder producer = new ProducerBuilder(new ScriptedTransport().connected(), "trades");
    return OutboxRelay.of(outbox, producer).lease(OutboxRelayBuilder.SHORTEST_LEASE).start();
  }

  private void assertOneLaneIsReleased() {
    OutboxRelay relay = start();
    try (relay) {
      Await.until("a lane is released for the other relay", () -> outbox.leased.size() == 1);
    }
  }

  @Test
  void aLaneIsReleasedAfterALateRenewal() {
    outbox.firstRenewalIsLate = true;
    assertOneLaneIsReleased();
  }

  @Test
  void aFailedReleaseIsRetried() {
    outbox.failingReleases.set(2);
    assertOneLaneIsReleased();
  }

  @Test
  void closingDoesNotWaitForAFailedRelease() {
    outbox.relays = 1;
    OutboxRelay relay = start();
    Await.until("the relay has its lanes", () -> outbox.renewals.get() > 2);
    outbox.failingReleases.set(Integer.MAX_VALUE);

    assertTrue(relay.close(Await.limit()), "it timed out with nothing in flight");
    assertEquals(Set.of(), outbox.leased);
  }
}
