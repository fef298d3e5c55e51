// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.id.UuidV7Ids;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** How old the oldest message in memory is, look by look. */
class OldestMessageAgeTest {
  private static final Instant NOW = Instant.parse("2025-06-01T12:00:00Z");

  private final AtomicLong nanos = new AtomicLong();
  private final OldestMessageAge age = new OldestMessageAge(new SteadyClock(NOW, nanos::get));
  private final ConsumerMessageBuffer held = new ConsumerMessageBuffer();

  private static String idOf(Instant time) {
    return new UuidV7Ids(Clock.fixed(time, ZoneOffset.UTC), new Random(1)).next();
  }

  private InFlightMessage arrives(int lane, String id) {
    InFlightMessage inFlight = Arrivals.stamped(held.getOrCreateLane(lane), id);
    held.addArrived(inFlight);
    return inFlight;
  }

  private double update() {
    age.findOldestMessage(held);
    return age.ageSeconds();
  }

  @Test
  void itIsThatOfTheOldestFrontOfALaneAndGrows() {
    assertEquals(0, age.ageSeconds());
    arrives(0, idOf(NOW.minusSeconds(3)));
    InFlightMessage oldest = arrives(1, idOf(NOW.minusSeconds(7)));
    arrives(2, idOf(NOW.minusSeconds(1)));
    assertEquals(7, update());
    nanos.addAndGet(Duration.ofMillis(1_500).toNanos());
    assertEquals(8.5, age.ageSeconds());
    held.removeSettled(oldest);
    assertEquals(4.5, update());
  }

  @Test
  void withNothingInMemoryItIsNone() {
    held.removeSettled(arrives(0, idOf(NOW.minusSeconds(3))));
    assertEquals(0, update());
    arrives(0, idOf(NOW.minusSeconds(3)));
    assertEquals(3, update());
    held.removeLanes(List.of(0));
    assertEquals(0, update());
  }

  @Test
  void anIdWithoutTimeHasNoAge() {
    arrives(0, "order-17");
    held.addArrived(Arrivals.of(held.getOrCreateLane(1), "k", 1));
    assertTrue(Double.isNaN(update()));
    arrives(2, idOf(NOW.minusSeconds(2)));
    assertEquals(2, update());
  }

  @Test
  void aClockThatIsAheadMakesNoAgeBelowNone() {
    arrives(0, idOf(NOW.plusSeconds(60)));
    assertEquals(0, update());
  }
}
