// SPDX-License-Identifier: Apache-2.0
package io.bowline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.backlog.BacklogAdvice;
import io.bowline.backlog.BacklogAdvisor;
import io.bowline.backlog.BacklogRates;
import io.bowline.backlog.BacklogView;
import io.bowline.backlog.Team;
import io.bowline.gap.GapDetector;
import io.bowline.gap.Sight;
import io.bowline.gap.engine.ArrivalKind;
import io.bowline.message.Digest;
import io.bowline.message.Names;
import io.bowline.retry.LeaseMargin;
import io.bowline.telemetry.MeterSet;
import io.bowline.telemetry.Watched;
import io.bowline.transport.BrokerMeters;
import io.bowline.transport.OncePerMinute;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Released types whose code has moved to an engine keep working. */
@SuppressWarnings("deprecation")
final class ForwardersTest {
  @Test
  void functionsReturnTheirResults() {
    assertEquals("orders", Names.required("topic", "orders"));
    assertThrows(IllegalArgumentException.class, () -> Names.required("topic", " "));
    assertEquals(5_000_000_000L, LeaseMargin.usableNanos(Duration.ofSeconds(6)));
    assertEquals(0xE3069283L, new Digest("123456789").of(new byte[0]));
  }

  @Test
  void aWarningIsAllowedOnce() {
    OncePerMinute warnings = new OncePerMinute();
    assertTrue(warnings.allows("cause"));
    assertFalse(warnings.allows("cause"));
  }

  @Test
  void anUnknownBacklogHasAnUnknownLimit() {
    BacklogView view = BacklogView.unknown("no broker", 0, Optional.empty());
    BacklogAdvice advice =
        BacklogAdvisor.advise(
            view, new BacklogRates().rates(), new Team(1, 1, 1, 1, ""), Duration.ofMinutes(1));
    assertEquals(BacklogAdvice.Limit.UNKNOWN, advice.limit());
  }

  @Test
  void aDetectorStartsWithoutGapsAndCanNameEveryArrival() {
    GapDetector detector = new GapDetector("orders", "billing", GapDetector.DEFAULT_GRACE);
    assertEquals(List.of(), detector.due(0));
    assertEquals(Arrays.toString(ArrivalKind.values()), Arrays.toString(Sight.values()));
  }

  @Test
  void metersAreRegisteredUntilClosed() {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    try (MeterSet set = new MeterSet(registry);
        BrokerMeters broker = new BrokerMeters(registry, "kafka")) {
      set.add(Counter.builder("own")::register).increment();
      broker.lost("sending", "reset");
      assertEquals(1, registry.get("own").counter().count());
      assertEquals(1, registry.get("bowline.connection.lost").counter().count());
    }
    assertEquals(List.of(), registry.getMeters());
  }

  @Test
  void anObservationStartsAndStops() {
    Watched watched = Watched.start(() -> Observation.NOOP);
    assertNotNull(watched);
    watched.open().close();
    watched.stop(null);
  }

  @Test
  void aLateStartClosesItsResource() {
    AtomicBoolean closed = new AtomicBoolean();
    try (LateStart<AutoCloseable> late = LateStart.now("relay", () -> () -> closed.set(true))) {
      assertTrue(late.started().isPresent());
    }
    assertTrue(closed.get());
  }
}
