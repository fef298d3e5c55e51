// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.producer.SendContext;
import io.bowline.producer.SendException;
import io.bowline.telemetry.Telemetry;
import io.bowline.transport.Receipt;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler.IgnoredMeters;
import io.micrometer.core.instrument.simple.SimpleConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.GlobalObservationConvention;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler.FirstMatchingCompositeObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.ObservationRegistry.ObservationConfig;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A registry that only keeps meters gets them without observations. */
@SuppressWarnings("deprecation") // Spring Boot before 4.2 creates the handler by its constructors
final class SendTimersTest {
  private static final SendContext.Sender SHOP = new SendContext.Sender("kafka", "shop");
  private static final Receipt RECEIPT = new Receipt("id-1", "orders", 3, "42");

  private final MockClock clock = new MockClock();

  private static ObservationRegistry metering(MeterRegistry meters, IgnoredMeters... ignored) {
    ObservationRegistry registry = ObservationRegistry.create();
    registry
        .observationConfig()
        .observationHandler(
            new FirstMatchingCompositeObservationHandler(
                new DefaultMeterObservationHandler(meters, ignored)));
    return registry;
  }

  private static SendObservationFactory sends(ObservationRegistry registry) {
    return new SendObservationFactory(Telemetry.NONE.observations(registry), SHOP);
  }

  /** Sends with each outcome, and one that has none yet. */
  private void send(Function<String, SendObservation> toTopic) {
    for (String topic : List.of("orders", "orders", "invoices")) {
      SendObservation send = toTopic.apply(topic);
      clock.add(Duration.ofMillis(7));
      send.onRetry();
      send.onConfirmed(RECEIPT);
    }
    for (Outcome outcome : List.of(Outcome.REJECTED, Outcome.UNKNOWN)) {
      toTopic.apply("refunds").onFailed(new SendException(outcome, "id-1", 1, "failed", null));
    }
    var _ = toTopic.apply("orders");
    clock.add(Duration.ofMillis(3));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theMetersAreThoseOfRealObservations(boolean timesActive) {
    IgnoredMeters[] ignored = timesActive ? new IgnoredMeters[0] : IgnoredMeters.values();
    SimpleMeterRegistry expected = new SimpleMeterRegistry(SimpleConfig.DEFAULT, clock);
    SendObservationFactory real = sends(metering(expected, ignored));
    send(topic -> Objects.requireNonNull(real.beginObservation(Message.to(topic).id("id-1"))));
    String recorded = expected.getMetersAsString();

    SimpleMeterRegistry actual = new SimpleMeterRegistry(SimpleConfig.DEFAULT, clock);
    SendObservationFactory timed = sends(metering(actual, ignored));
    send(topic -> Objects.requireNonNull(timed.startTimersOnly(Message.to(topic))));

    assertFalse(timed.usesObservationRegistry());
    assertEquals(timesActive ? 9 : 6, actual.getMeters().size());
    assertEquals(recorded, actual.getMetersAsString());
  }

  @Test
  void anAdditionOfTheUserGetsRealObservationsAlsoIfItComesLate() {
    GlobalObservationConvention<Observation.Context> convention = _ -> true;
    List<Consumer<ObservationConfig>> additions =
        List.of(
            config -> config.observationHandler(_ -> true),
            config -> config.observationPredicate((_, _) -> true),
            config -> config.observationFilter(context -> context),
            config -> config.observationConvention(convention));
    for (Consumer<ObservationConfig> addition : additions) {
      ObservationRegistry registry = metering(new SimpleMeterRegistry());
      SendObservationFactory earlier = sends(registry);
      assertFalse(earlier.usesObservationRegistry());
      addition.accept(registry.observationConfig());
      assertTrue(earlier.usesObservationRegistry());
      assertTrue(sends(registry).usesObservationRegistry());
    }
  }

  @Test
  void metersThatWereRemovedAreRegisteredAgain() {
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    SendObservationFactory timed = sends(metering(meters));
    Objects.requireNonNull(timed.startTimersOnly(Message.to("orders"))).onConfirmed(RECEIPT);
    meters.clear();
    Objects.requireNonNull(timed.startTimersOnly(Message.to("orders"))).onConfirmed(RECEIPT);
    assertEquals(1, meters.get("bowline.send").timer().count());
    assertEquals(0, meters.get("bowline.send.active").longTaskTimer().activeTasks());
  }

  @Test
  void aSubclassOfTheMeterHandlerGetsRealObservations() {
    ObservationRegistry registry = ObservationRegistry.create();
    registry
        .observationConfig()
        .observationHandler(new DefaultMeterObservationHandler(new SimpleMeterRegistry()) {});
    assertTrue(sends(registry).usesObservationRegistry());
  }

  @Test
  void aFailingMeterRegistryDoesNotAffectASend() {
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    SendObservationFactory timed = sends(metering(meters));
    SendObservation begun = Objects.requireNonNull(timed.startTimersOnly(Message.to("orders")));
    meters
        .config()
        .meterFilter(
            new MeterFilter() {
              @Override
              public Meter.Id map(Meter.Id id) {
                throw new IllegalStateException("failed by the test");
              }
            });
    begun.onRetry();
    begun.onConfirmed(RECEIPT);
    assertNull(timed.startTimersOnly(Message.to("invoices")));
    assertEquals(0, meters.get("bowline.send.active").longTaskTimer().activeTasks());
  }
}
