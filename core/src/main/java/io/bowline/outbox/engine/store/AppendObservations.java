// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import io.bowline.engine.LogSafeText;
import io.bowline.message.Message;
import io.bowline.telemetry.Messaging;
import io.bowline.telemetry.Telemetry;
import io.bowline.telemetry.engine.ObservationTimers;
import io.bowline.telemetry.engine.Watched;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.SenderContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The observations of one append, one for each message. They write the caller's trace context into
 * the headers that are stored, where the relay finds it. For one thread.
 */
public final class AppendObservations {
  private static final Logger log = LoggerFactory.getLogger(AppendObservations.class);

  private static final String OBSERVATION_NAME = "bowline.append";

  /** Callbacks that each end one observation, with the failure of the append if there is one. */
  private final List<Consumer<@Nullable Throwable>> stopCallbacks = new ArrayList<>();

  /** The observed action, which stores messages in an outbox. */
  public interface AppendAction<T, E extends Exception> {
    T store(List<Message> messages) throws E;
  }

  private AppendObservations() {}

  /** Runs an append, with trace headers on its messages if there is a registry. */
  public static <T, E extends Exception> T observeAppend(
      Telemetry telemetry, List<Message> messages, AppendAction<T, E> append) throws E {
    ObservationRegistry registry = telemetry.observations().orElse(Watched.AGENT_FALLBACK_REGISTRY);
    if (registry == null) {
      return append.store(messages);
    }
    AppendObservations all = new AppendObservations();
    ObservationTimers timers = telemetry.timers();
    Throwable failure = null;
    try {
      return append.store(
          timers == null
              ? messages.stream().map(one -> all.startObservation(registry, one)).toList()
              : all.startTimers(timers.forName(OBSERVATION_NAME), messages));
    } catch (Throwable thrown) {
      failure = thrown;
      throw thrown;
    } finally {
      for (Consumer<@Nullable Throwable> one : all.stopCallbacks) {
        one.accept(failure);
      }
    }
  }

  private List<Message> startTimers(
      ObservationTimers.OperationTimers timers, List<Message> messages) {
    for (Message message : messages) {
      ObservationTimers.TimerSample sample = timers.start(message.topic());
      if (sample != null) {
        stopCallbacks.add(sample::stop);
      }
    }
    return messages;
  }

  private Message startObservation(ObservationRegistry registry, Message message) {
    Map<String, String> headers = new LinkedHashMap<>();
    SenderContext<Map<String, String>> context =
        new SenderContext<>(AppendObservations::setHeader, Kind.PRODUCER);
    context.setCarrier(headers);
    Watched watched =
        Watched.start(() ->
            Observation.createNotStarted(OBSERVATION_NAME, () -> context, registry)
                .contextualName("append " + message.topic())
                .lowCardinalityKeyValue(Messaging.DESTINATION, message.topic()));
    if (watched == null) {
      return message;
    }
    stopCallbacks.add(watched::stop);
    try {
      return message.headers(headers);
    } catch (RuntimeException notCarried) { // no value, or a header name that brokers do not carry
      log.debug(
          "The trace headers of message {} could not be added",
          LogSafeText.formatName(message.id()),
          notCarried);
      return message;
    }
  }

  private static void setHeader(@Nullable Map<String, String> headers, String name, String value) {
    if (headers != null) {
      headers.put(name, value);
    }
  }
}
