// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.message.Message;
import io.bowline.telemetry.Messaging;
import io.bowline.telemetry.Telemetry;
import io.bowline.telemetry.engine.Watched;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Continues the trace that the headers of a stored message name, so that its send is a part of it.
 * The producer would replace these headers with those of a new trace. Thread-safe.
 */
final class RelayObservations {
  private final @Nullable ObservationRegistry registry;

  RelayObservations(Telemetry telemetry) {
    this.registry = telemetry.observations().orElse(Watched.WITHOUT_REGISTRY);
  }

  /** Passes a message to the producer, within an observation if there is a registry. */
  <T> T around(Message message, Supplier<T> send) {
    ObservationRegistry to = registry;
    Watched watched = to == null ? null : Watched.start(() -> observation(to, message));
    if (watched == null) {
      return send.get();
    }
    Watched.Scope scope = watched.open();
    try {
      return send.get();
    } finally {
      scope.close();
      watched.stop(null); // the outcome belongs to the observation of the send
    }
  }

  private static Observation observation(ObservationRegistry registry, Message message) {
    ReceiverContext<Map<String, String>> context = new ReceiverContext<>(Map::get, Kind.CONSUMER);
    context.setCarrier(message.headers());
    return Observation.createNotStarted("bowline.relay", () -> context, registry)
        .contextualName("relay " + message.topic())
        .lowCardinalityKeyValue(Messaging.DESTINATION, message.topic());
  }
}
