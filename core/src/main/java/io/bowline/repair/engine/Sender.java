// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.move.engine.TopicBrokerPlacement;
import java.util.List;
import java.util.function.Supplier;

/**
 * What an outbox knows of one topic.
 *
 * @param placements reads the brokers to which the outbox sends; empty if that is not known
 */
public record Sender(
    String outbox,
    KeptMessages kept,
    KeptNumbers numbers,
    Supplier<List<TopicBrokerPlacement>> placements) {

  /** A time since which no sent message was deleted. Older versions purge without a note. */
  long findWholeSince() {
    return Math.max(kept.findKeptSince(), kept.findOldestSentAt().orElse(Long.MAX_VALUE));
  }
}
