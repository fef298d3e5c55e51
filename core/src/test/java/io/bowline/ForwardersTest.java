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
import io.bowline.gap.Gap;
import io.bowline.gap.GapDetector;
import io.bowline.gap.Sight;
import io.bowline.gap.engine.SequenceCheckResult;
import io.bowline.message.Digest;
import io.bowline.message.LaneNumber;
import io.bowline.message.Names;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.StampCodec;
import io.bowline.retry.LeaseMargin;
import io.bowline.telemetry.MeterSet;
import io.bowline.telemetry.Watched;
import io.bowline.transport.BrokerMeters;
import io.bowline.transport.OncePerMinute;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.ObservationTextPublisher;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
  void aDetectorReportsAGapAndCanNameEveryArrival() {
    GapDetector detector = new GapDetector("orders", "billing", Duration.ofMillis(10));
    detector.restore(0, List.of(), 0);
    assertEquals(Sight.BASELINE, detector.arrived(0, numbered(1), false, 0));
    assertEquals(Sight.AHEAD, detector.arrived(0, numbered(3), false, 0));
    detector.completed(0, numbered(1), false);
    assertTrue(detector.isCompleted(0, numbered(1)));
    assertEquals(List.of(), detector.due(9));
    List<Gap> gaps = detector.due(10);
    assertEquals(List.of(2L), gaps.stream().map(Gap::from).toList());
    assertEquals(gaps, detector.open());
    assertEquals(Set.of(0), detector.takeChanged().keySet());
    assertTrue(detector.explain(gaps.get(0), Gap.State.DISMISSED));
    assertEquals(List.of(), detector.open());
    assertEquals(Arrays.toString(SequenceCheckResult.values()), Arrays.toString(Sight.values()));
  }

  private static Received numbered(long number) {
    LaneNumber lane = new LaneNumber(0, number, 0, List.of(), 1, LaneNumber.NOT_KNOWN);
    Stamp stamp = new Stamp("m" + number, "shop", 1, null, lane, Stamp.NO_DIGEST);
    return Received.of(
        new Received.Origin("orders", 0, "" + number, stamp.id()),
        null,
        Map.of(StampCodec.HEADER, StampCodec.write(stamp)),
        new byte[0]);
  }

  @Test
  void metersAreRegisteredUntilClosed() {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    try (MeterSet set = new MeterSet(registry);
        BrokerMeters broker = new BrokerMeters(registry, "kafka")) {
      set.add(Counter.builder("own")::register).increment();
      set.addGauge(gauge("sum"), () -> 2);
      set.addGauge(gauge("sum"), () -> 3);
      set.addLargest(gauge("largest"), () -> 2);
      set.addLargest(gauge("largest"), () -> 3);
      broker.lost("sending", "reset");
      broker.restored("sending");
      broker.blocked("alarm", "disk");
      broker.unblocked("alarm");
      assertEquals(5, registry.get("sum").gauge().value());
      assertEquals(3, registry.get("largest").gauge().value());
      assertEquals(1, registry.get("bowline.connection.restored").counter().count());
      assertEquals(1, registry.get("bowline.broker.blocked").timer().count());
      assertEquals(1, registry.get("own").counter().count());
      assertEquals(1, registry.get("bowline.connection.lost").counter().count());
    }
    assertEquals(List.of(), registry.getMeters());
  }

  private static Meter.Id gauge(String name) {
    return new Meter.Id(name, Tags.empty(), null, null, Meter.Type.GAUGE);
  }

  @Test
  void anObservationReportsEachStep() {
    List<String> seen = new ArrayList<>();
    ObservationRegistry registry = ObservationRegistry.create();
    registry
        .observationConfig()
        .observationHandler(
            new ObservationTextPublisher(line -> seen.add(line.strip().split(" ", 2)[0])));
    Watched watched = Watched.start(() -> Observation.createNotStarted("own", registry));
    assertNotNull(watched);
    watched.open().close();
    watched.event(Observation.Event.of("retry"));
    watched.stop(new IllegalStateException());
    assertEquals(List.of("START", "OPEN", "CLOSE", "EVENT", "ERROR", "STOP"), seen);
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
