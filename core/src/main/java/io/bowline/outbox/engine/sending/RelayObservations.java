// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.message.Message;
import io.bowline.producer.engine.RelayProducer.NumberedMessage;
import io.bowline.telemetry.Messaging;
import io.bowline.telemetry.Telemetry;
import io.bowline.telemetry.engine.ObservationTimers;
import io.bowline.telemetry.engine.Watched;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Continues the trace that the headers of a stored message name, so that the send joins that trace.
 * Otherwise the producer would replace these headers with those of a new trace. Thread-safe.
 */
final class RelayObservations {
  private static final String OBSERVATION_NAME = "bowline.relay";

  private final @Nullable ObservationRegistry registry;
  private final Telemetry telemetry;

  RelayObservations(Telemetry telemetry) {
    this.registry = telemetry.observations().orElse(Watched.AGENT_FALLBACK_REGISTRY);
    this.telemetry = telemetry;
  }

  /** Passes a message to the producer, within an observation if there is a registry. */
  <T> T observeSend(Message message, Supplier<T> send) {
    ObservationTimers timers = telemetry.timers();
    if (timers != null) {
      return runTimed(timers, message.topic(), send, _ -> 1);
    }
    ObservationRegistry to = registry;
    Watched watched = to == null ? null : Watched.start(() -> newObservation(to, message));
    if (watched == null) {
      return send.get();
    }
    Watched.Scope scope = watched.openScope();
    try {
      return send.get();
    } finally {
      scope.close();
      watched.stop(null); // the outcome belongs to the observation of the send
    }
  }

  /** Passes messages of one topic to the producer's batch path, with timers but without traces. */
  <T> List<T> observeBatch(List<NumberedMessage> messages, Supplier<List<T>> send) {
    ObservationTimers timers = telemetry.timers();
    return timers == null || messages.isEmpty()
        ? send.get()
        : runTimed(timers, messages.getFirst().message().topic(), send, List::size);
  }

  private static <T> T runTimed(
      ObservationTimers timers, String topic, Supplier<T> send, ToIntFunction<T> countMessages) {
    ObservationTimers.TimerSample sample = timers.forName(OBSERVATION_NAME).start(topic);
    int passed = 1;
    try {
      T result = send.get();
      passed = countMessages.applyAsInt(result);
      return result;
    } finally {
      if (sample != null) {
        sample.stopAsBatch(passed);
      }
    }
  }

  private static Observation newObservation(ObservationRegistry registry, Message message) {
    ReceiverContext<Map<String, String>> context = new ReceiverContext<>(Map::get, Kind.CONSUMER);
    context.setCarrier(message.headers());
    return Observation.createNotStarted(OBSERVATION_NAME, () -> context, registry)
        .contextualName("relay " + message.topic())
        .lowCardinalityKeyValue(Messaging.DESTINATION, message.topic());
  }
}
