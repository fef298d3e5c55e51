// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.caller;

import io.bowline.message.Message;
import io.bowline.producer.SendResult;
import java.time.Duration;
import java.util.List;

/** Sends the messages that a transaction has staged, while its commit waits. */
public interface CommitSender {
  /** Sends messages that have ids, and returns their outcomes within this time. */
  List<SendResult> sendAndAwait(List<Message> messages, Duration timeout);
}
