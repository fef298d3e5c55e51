// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.metrics;

import io.bowline.message.Message;
import io.bowline.producer.SendContext;
import io.bowline.telemetry.Telemetry;
import io.bowline.telemetry.engine.Watched;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;

/** Observes sends, if the user gave a registry for that. Thread-safe. */
public final class SendObservations {
  private static final SendConvention CONVENTION = new SendConvention();

  private final @Nullable ObservationRegistry registry;
  private final SendContext.Sender sender;

  public SendObservations(Telemetry telemetry, SendContext.Sender sender) {
    this.registry = telemetry.observations().orElse(Watched.WITHOUT_REGISTRY);
    this.sender = sender;
  }

  public boolean on() {
    return registry != null;
  }

  /**
   * Starts the observation of a send, as a child of the calling thread's current observation; null
   * if sends are not observed.
   *
   * @param message the message with its id
   */
  public @Nullable SendObservation begin(Message message) {
    if (registry == null) {
      return null;
    }
    SendContext context = new SendContext(sender, message);
    ObservationRegistry to = registry;
    Watched watched =
        Watched.start(() -> Observation.createNotStarted(null, CONVENTION, () -> context, to));
    return watched == null ? null : new SendObservation(watched, context);
  }
}
