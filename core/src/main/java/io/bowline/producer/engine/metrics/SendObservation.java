// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.metrics;

import io.bowline.message.Message;
import io.bowline.producer.SendException;
import io.bowline.transport.Receipt;

/** The observation of one send, from its call to its outcome. Thread-safe. */
public interface SendObservation {
  /** The message with the headers by which consumers continue the trace. */
  Message message();

  /** Records a retry. */
  void onRetry();

  /** Records that the broker has stored the message. */
  void onConfirmed(Receipt receipt);

  /** Records that the send has ended without a confirm. */
  void onFailed(SendException failure);
}
