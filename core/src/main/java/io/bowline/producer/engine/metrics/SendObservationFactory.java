// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.metrics;

import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.producer.SendContext;
import io.bowline.producer.SendException;
import io.bowline.telemetry.Messaging;
import io.bowline.telemetry.Telemetry;
import io.bowline.telemetry.engine.ObservationTimers;
import io.bowline.telemetry.engine.Watched;
import io.bowline.transport.Receipt;
import io.micrometer.common.KeyValues;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;

/** Observes sends, if the user gave a registry for that. Thread-safe. */
public final class SendObservationFactory {
  private static final SendObservationConvention CONVENTION = new SendObservationConvention();

  private final @Nullable ObservationRegistry registry;
  private final SendContext.Sender sender;
  private final Telemetry telemetry;
  private final ObservationTimers.@Nullable OperationTimers timers;

  /** A send of which only the meters are recorded. */
  private record TimerOnlyObservation(Message message, ObservationTimers.TimerSample sample)
      implements SendObservation {
    @Override
    public void onRetry() {
      sample.countEvent(SendObservationConvention.RETRY_EVENT_NAME);
    }

    @Override
    public void onConfirmed(Receipt receipt) {
      sample.stop(null);
    }

    @Override
    public void onFailed(SendException failure) {
      sample.stop(failure, outcomeAttribute(failure.outcome()));
    }
  }

  public SendObservationFactory(Telemetry telemetry, SendContext.Sender sender) {
    this.registry = telemetry.observations().orElse(Watched.AGENT_FALLBACK_REGISTRY);
    this.sender = sender;
    this.telemetry = telemetry;
    ObservationTimers all = telemetry.timers();
    this.timers =
        all == null
            ? null
            : all.forName(
                SendObservationConvention.OBSERVATION_NAME,
                topic ->
                    SendObservationConvention.attributes(
                        sender, topic, SendObservationConvention.NO_OUTCOME),
                outcomeAttribute(Outcome.CONFIRMED));
  }

  private static KeyValues outcomeAttribute(Outcome outcome) {
    return KeyValues.of(Messaging.OUTCOME, TopicSendMeters.toTagValue(outcome));
  }

  /** Whether sends have real observations, which may add headers to their messages. */
  public boolean usesObservationRegistry() {
    return registry != null && telemetry.timers() == null;
  }

  /** Starts the timers that replace the observation of a send; null if there are none. */
  public @Nullable SendObservation startTimersOnly(Message message) {
    ObservationTimers.TimerSample sample = timers == null ? null : timers.start(message.topic());
    return sample == null ? null : new TimerOnlyObservation(message, sample);
  }

  /**
   * Starts the observation of a send, as a child of the calling thread's current observation; null
   * if sends are not observed.
   *
   * @param message the message with its id
   */
  public @Nullable SendObservation beginObservation(Message message) {
    if (registry == null) {
      return null;
    }
    SendContext context = new SendContext(sender, message);
    ObservationRegistry to = registry;
    Watched watched =
        Watched.start(() -> Observation.createNotStarted(null, CONVENTION, () -> context, to));
    return watched == null ? null : new RegistrySendObservation(watched, context);
  }
}
