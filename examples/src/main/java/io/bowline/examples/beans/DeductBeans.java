// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.beans;

import io.bowline.codec.jackson.JacksonCodec;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Codec;

/**
 * The order to deduct beans for a trade. The user is its key, so each user's orders are handled in
 * sequence, while those of different users run in parallel.
 */
@BowlineEvent(topic = "beans.deduct", key = "user", type = "beans.deduct")
public record DeductBeans(String trade, String user, int beans) {
  /** Writes and reads the event as JSON. */
  public static final Codec<DeductBeans> JSON = JacksonCodec.of(DeductBeans.class);
}
