// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.metrics;

import io.bowline.producer.SendContext;
import io.bowline.telemetry.Messaging;
import io.micrometer.common.KeyValues;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationConvention;

/**
 * The names and attributes of observations of sends, unless the user's registry has another
 * convention.
 */
final class SendObservationConvention implements ObservationConvention<SendContext> {
  static final String OBSERVATION_NAME = "bowline.send";
  static final String RETRY_EVENT_NAME = "bowline.retry";
  static final String NO_OUTCOME = "none";

  @Override
  public boolean supportsContext(Observation.Context context) {
    return context instanceof SendContext;
  }

  @Override
  public String getName() {
    return OBSERVATION_NAME;
  }

  @Override
  public String getContextualName(SendContext context) {
    return "send " + context.message().topic();
  }

  @Override
  public KeyValues getLowCardinalityKeyValues(SendContext context) {
    return attributes(
        context.sender(),
        context.message().topic(),
        context.outcome().map(TopicSendMeters::toTagValue).orElse(NO_OUTCOME));
  }

  static KeyValues attributes(SendContext.Sender sender, String topic, String outcome) {
    return KeyValues.of(
        Messaging.SYSTEM,
        sender.system(),
        Messaging.OPERATION_TYPE,
        "send",
        Messaging.OPERATION_NAME,
        "send",
        Messaging.DESTINATION,
        topic,
        Messaging.SOURCE,
        sender.source(),
        Messaging.OUTCOME,
        outcome);
  }

  /**
   * The attributes leave out the key, which may be personal data, and everything of the body but
   * its size.
   */
  @Override
  public KeyValues getHighCardinalityKeyValues(SendContext context) {
    KeyValues known =
        KeyValues.of(
            Messaging.BODY_SIZE, Integer.toString(context.message().body().length),
            Messaging.MESSAGE_ID, context.message().id().orElse(""));
    return context
        .receipt()
        .map(receipt -> known.and(Messaging.LANE, Integer.toString(receipt.lane())))
        .orElse(known);
  }
}
