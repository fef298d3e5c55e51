// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.metrics;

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
final class WatchedSend implements SendObservation {
  private static final Logger log = LoggerFactory.getLogger(WatchedSend.class);
  private static final Observation.Event RETRY =
      Observation.Event.of(SendConvention.RETRY, "retry");

  private final Watched watched;
  private final SendContext context;
  private final Message carried;

  WatchedSend(Watched watched, SendContext context) {
    this.watched = watched;
    this.context = context;
    this.carried = carried(context);
  }

  @Override
  public Message message() {
    return carried;
  }

  /**
   * Adds the trace headers to the message. They replace headers with the same names, such as those
   * of a forwarded message.
   */
  private static Message carried(SendContext context) {
    Map<String, String> headers = context.getCarrier();
    if (headers == null) {
      return context.message();
    }
    try {
      return context.message().headers(headers);
    } catch (RuntimeException notCarried) { // a name that brokers do not carry, or no value
      log.debug(
          "The trace headers of message {} could not be added", context.message().id(), notCarried);
      return context.message();
    }
  }

  @Override
  public void retried() {
    watched.event(RETRY);
  }

  @Override
  public void confirmed(Receipt receipt) {
    context.ended(Outcome.CONFIRMED, receipt);
    watched.stop(null);
  }

  @Override
  public void failed(SendException failure) {
    context.ended(failure.outcome(), null);
    watched.stop(failure);
  }
}
