// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.metrics;

import io.bowline.engine.LogSafeText;
import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.producer.SendContext;
import io.bowline.producer.SendException;
import io.bowline.telemetry.engine.Watched;
import io.bowline.transport.Receipt;
import io.micrometer.observation.Observation;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A send that is reported to the handlers of an observation registry. Thread-safe. */
final class RegistrySendObservation implements SendObservation {
  private static final Logger log = LoggerFactory.getLogger(RegistrySendObservation.class);
  private static final Observation.Event RETRY_EVENT =
      Observation.Event.of(SendObservationConvention.RETRY_EVENT_NAME, "retry");

  private final Watched observation;
  private final SendContext context;
  private final Message messageWithTraceHeaders;

  RegistrySendObservation(Watched observation, SendContext context) {
    this.observation = observation;
    this.context = context;
    this.messageWithTraceHeaders = withTraceHeaders(context);
  }

  @Override
  public Message message() {
    return messageWithTraceHeaders;
  }

  /**
   * Adds the trace headers to the message. They replace headers with the same names, such as those
   * of a forwarded message.
   */
  private static Message withTraceHeaders(SendContext context) {
    Map<String, String> headers = context.getCarrier();
    if (headers == null) {
      return context.message();
    }
    try {
      return context.message().headers(headers);
    } catch (RuntimeException notCarried) { // a name that brokers do not carry, or no value
      log.debug(
          "The trace headers of message {} could not be added",
          LogSafeText.formatName(context.message().id()),
          notCarried);
      return context.message();
    }
  }

  @Override
  public void onRetry() {
    observation.recordEvent(RETRY_EVENT);
  }

  @Override
  public void onConfirmed(Receipt receipt) {
    context.ended(Outcome.CONFIRMED, receipt);
    observation.stop(null);
  }

  @Override
  public void onFailed(SendException failure) {
    context.ended(failure.outcome(), null);
    observation.stop(failure);
  }
}
