// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.gaps.Numbers;
import io.bowline.gap.Gap;
import io.bowline.gap.Gap.State;
import io.bowline.gap.engine.SequenceCheckResult;
import io.bowline.message.Stamp;
import io.bowline.message.engine.Digest;
import io.bowline.message.engine.StampCodec;
import io.bowline.telemetry.Telemetry;
import io.bowline.telemetry.engine.MeterSet;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What is measured of missing numbers. */
class GapMetersTest {
  private static final Instant NOW = Instant.parse("2026-11-22T00:00:00Z");

  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final ScriptedTransport broker = new ScriptedTransport().topic("orders", 2);
  private final List<AutoCloseable> opened = new ArrayList<>();

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : opened) {
      each.close();
    }
  }

  private ScriptedSubscription start() throws InterruptedException {
    broker.lateness(Duration.ofMillis(20));
    opened.add(
        new ConsumerBuilder(
                broker.connected().telemetry(Telemetry.NONE.meters(registry)), "orders", "billing")
            .start(_ -> {}));
    return broker.nextSubscription();
  }

  private double gauge(String name) {
    return registry.get(name).tags("group", "billing", "topic", "orders").gauge().value();
  }

  private double count(String name) {
    return registry.get(name).tags("group", "billing", "topic", "orders").counter().count();
  }

  private double numbers(String change) {
    return registry.get("bowline.consumer.gaps").tag("change", change).counter().count();
  }

  private double seen(String sight) {
    return registry.get("bowline.consumer.numbers").tag("seen", sight).counter().count();
  }

  @Test
  void openGapsAreShownAndTheirChangesCounted() throws InterruptedException {
    ScriptedSubscription member = start();
    Numbers.deliver(member, 1, 2, 3, 6);
    Await.until("it shows", () -> gauge("bowline.consumer.gaps.open") == 2);
    assertEquals(0, gauge("bowline.consumer.gaps.suspect"));
    Await.until("it ages", () -> gauge("bowline.consumer.gaps.age") > 0);
    Numbers.deliver(member, 4, 4);
    Await.until("one is filled", () -> gauge("bowline.consumer.gaps.open") == 1);
    assertEquals(2, numbers("found"));
    assertEquals(1, numbers("filled"));
    assertEquals(0, numbers("voided"));
    assertEquals(
        List.of(1.0, 1.0, 1.0), List.of(seen("baseline"), seen("late"), seen("duplicate")));
  }

  @Test
  void suspectedGapsHaveTheirOwnGauge() throws InterruptedException {
    broker.lateness(Duration.ofHours(1));
    opened.add(
        new ConsumerBuilder(
                broker.connected().telemetry(Telemetry.NONE.meters(registry)), "orders", "billing")
            .start(_ -> {}));
    Numbers.deliver(broker.nextSubscription(), 1, 2, 3, 7);
    Await.until("it shows", () -> gauge("bowline.consumer.gaps.suspect") == 3);
    assertEquals(0, gauge("bowline.consumer.gaps.open"));
    assertEquals(0, gauge("bowline.consumer.gaps.age"));
  }

  @Test
  void stampsOfOtherMessagesAreCounted() throws InterruptedException {
    long digest = new Digest("orders").of(new byte[] {'a'});
    Stamp stamp = new Stamp("order-1", "shop", 1, null, null, digest);
    ScriptedSubscription member = start();
    for (String body : List.of("a", "b", "c")) {
      member.deliver(0, "k", body, Map.of(StampCodec.HEADER, StampCodec.write(stamp)));
    }
    Await.until("all are acknowledged", () -> member.accepted().size() == 3);
    assertEquals(2, count("bowline.consumer.stamps.mismatched"));
  }

  @Test
  void stampsThatCannotBeReadAreCounted() throws InterruptedException {
    ScriptedSubscription member = start();
    member.deliver(0, "k", "a", Map.of(StampCodec.HEADER, "not a stamp"));
    Await.until("it is counted", () -> count("bowline.consumer.stamps.garbled") == 1);
  }

  @Test
  void noMoreGapsAreShownThanIsBoundAndAllAreCounted() {
    OpenGapView view = new OpenGapView(Clock.fixed(NOW.plusSeconds(90), ZoneOffset.UTC));
    Gap.Chain chain = new Gap.Chain("orders", "billing", "shop", 1, 0);
    List<Gap> many = new ArrayList<>();
    for (int i = 0; i <= OpenGapView.MAX_LISTED_GAPS; i++) {
      many.add(new Gap(chain, 3L * i + 1, 3L * i + 2, List.of(), NOW.plusSeconds(i), State.GAP));
    }
    view.setSequenceGaps(many);
    assertEquals(many.subList(0, OpenGapView.MAX_LISTED_GAPS), view.gaps());
    assertEquals(2.0 * many.size(), view.missingMessageCount());
    assertEquals(90, view.oldestGapAgeSeconds());
  }

  @Test
  void noMoreDismissalsWaitThanIsBound() {
    OpenGapView view = new OpenGapView(Clock.systemUTC());
    Gap.Chain chain = new Gap.Chain("orders", "billing", "shop", 1, 0);
    Gap gap = new Gap(chain, 1, 1, List.of(), NOW, State.GAP);
    for (int i = 0; i < OpenGapView.MAX_PENDING_DISMISSALS; i++) {
      assertTrue(!view.requestDismissal(gap, "r").isDone());
    }
    assertTrue(view.requestDismissal(gap, "r").isCompletedExceptionally());
    assertTrue(view.pollDismissal() != null);
    assertTrue(!view.requestDismissal(gap, "r").isDone());
    view.close();
    assertTrue(view.pollDismissal() == null);
  }

  @Test
  void withoutARegistryNothingIsKept() {
    GapMeters none = new GapMeters(new MeterSet(null), Tags.empty());
    none.countGarbledStamp();
    none.countSequenceAnomaly(SequenceCheckResult.DUPLICATE);
    none.registerGauges(new OpenGapView(Clock.systemUTC()));
    Gap.Chain chain = new Gap.Chain("orders", "billing", "shop", 1, 0);
    none.countGap(new Gap(chain, 1, 1, List.of(), NOW, State.GAP));
    assertEquals(List.of(), registry.getMeters());
  }
}
