// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.producer.SendContext;
import io.bowline.producer.SendException;
import io.bowline.telemetry.Observed;
import io.bowline.telemetry.Telemetry;
import io.bowline.transport.Receipt;
import io.micrometer.common.KeyValues;
import io.micrometer.observation.GlobalObservationConvention;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

final class SendObservationFactoryTest {
  private static final SendContext.Sender SHOP = new SendContext.Sender("kafka", "shop");

  private final Observed observed = new Observed();
  private final Telemetry telemetry = Telemetry.NONE.observations(observed.registry);
  private final SendObservationFactory observations = new SendObservationFactory(telemetry, SHOP);
  private final Message order = Message.to("orders").id("id-1").key("user-7").text("100");

  private SendObservation begin(Message message) {
    return Objects.requireNonNull(observations.beginObservation(message));
  }

  private static SendException failure(Outcome outcome) {
    return new SendException(outcome, "id-1", 1, "failed by the test", null);
  }

  @Test
  void theTraceGoesOutInTheHeaders() {
    SendObservation send = begin(order.header("h", "v"));
    assertEquals(Map.of("h", "v", Observed.HEADER, "00-trace-span-01"), send.message().headers());
    assertEquals("id-1", send.message().id().orElseThrow());
  }

  @Test
  void forwardedTraceHeadersAreReplaced() {
    SendObservation send = begin(order.header(Observed.HEADER, "of the message before"));
    assertEquals("00-trace-span-01", send.message().headers().get(Observed.HEADER));
  }

  @Test
  void aConfirmedSendReportsWhereItWent() {
    begin(order).onConfirmed(new Receipt("id-1", "orders", 3, "42"));
    Observation.Context reported = observed.ended.getFirst();
    assertEquals("bowline.send", reported.getName());
    assertEquals("send orders", reported.getContextualName());
    assertNull(reported.getError());
    assertEquals(
        Map.of(
            "messaging.system", "kafka",
            "messaging.operation.type", "send",
            "messaging.operation.name", "send",
            "messaging.destination.name", "orders",
            "messaging.destination.partition.id", "3",
            "messaging.message.id", "id-1",
            "messaging.message.body.size", "3",
            "bowline.source", "shop",
            "bowline.outcome", "confirmed"),
        Observed.reported(reported));
  }

  @Test
  void aFailureIsTheObservationsError() {
    SendException failure = failure(Outcome.UNKNOWN);
    begin(order).onFailed(failure);
    assertSame(failure, observed.ended.getFirst().getError());
    assertEquals("unknown", Observed.reported(observed.ended.getFirst()).get("bowline.outcome"));
  }

  @Test
  void aRetryIsAnEvent() {
    SendObservation send = begin(order);
    send.onRetry();
    send.onFailed(failure(Outcome.REJECTED));
    assertEquals(List.of("bowline.retry"), observed.events);
    assertEquals("rejected", Observed.reported(observed.ended.getFirst()).get("bowline.outcome"));
  }

  @Test
  void aSendIsAChildOfTheCallersObservation() {
    Observation caller = Observation.start("caller", observed.registry);
    caller.scoped(() -> begin(order).onConfirmed(new Receipt("id-1", "orders", 3, "42")));
    assertSame(
        caller.getContext(),
        Objects.requireNonNull(observed.ended.getFirst().getParentObservation()).getContextView());
  }

  @Test
  void aUsersConventionTakesThePlaceOfOurs() {
    observed.registry.observationConfig().observationConvention(new OnlyTheTopic());
    begin(order).onConfirmed(new Receipt("id-1", "orders", 3, "42"));
    assertEquals("mine", observed.ended.getFirst().getName());
    assertEquals(Map.of("topic", "orders"), Observed.reported(observed.ended.getFirst()));
  }

  private static final class OnlyTheTopic implements GlobalObservationConvention<SendContext> {
    @Override
    public boolean supportsContext(Observation.Context context) {
      return context instanceof SendContext;
    }

    @Override
    public String getName() {
      return "mine";
    }

    @Override
    public KeyValues getLowCardinalityKeyValues(SendContext context) {
      return KeyValues.of("topic", context.message().topic());
    }
  }

  @Test
  void aBrokenHandlerCostsNoSend() {
    SendObservation before = begin(order);
    observed.breakDown();
    assertNull(observations.beginObservation(order));
    before.onRetry();
    before.onConfirmed(new Receipt("id-1", "orders", 3, "42"));
  }

  @Test
  void headersThatNoBrokerCarriesAreLeftOut() {
    observed.registry.observationConfig().observationHandler(new OddHeaders());
    assertFalse(begin(order).message().headers().containsKey("with space"));
  }

  private static final class OddHeaders
      implements io.micrometer.observation.ObservationHandler<SendContext> {
    @Override
    public void onStart(SendContext context) {
      Objects.requireNonNull(context.getCarrier()).put("with space", "x");
    }

    @Override
    public boolean supportsContext(Observation.Context context) {
      return context instanceof SendContext;
    }
  }

  @Test
  void withoutARegistryNothingIsObserved() {
    SendObservationFactory none = new SendObservationFactory(Telemetry.NONE, SHOP);
    assertFalse(none.usesObservationRegistry());
    assertNull(none.beginObservation(order));
    Telemetry noop = Telemetry.NONE.observations(ObservationRegistry.NOOP);
    assertTrue(noop.observations().isEmpty());
  }
}
