// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.inbox;

import io.bowline.engine.BoundedMap;
import io.bowline.engine.store.RowKeyDigest;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * How long the handler of each postponed message has had conflicts. The pauses between its calls do
 * not count, so two short conflicts with an outage in between are not a long one. Thread-safe.
 */
final class ConflictDurationTracker {
  /**
   * The most messages that are remembered, far more than a consumer holds. Entries pile up only for
   * messages that went to the dead letters or to another member.
   */
  private static final int MAX_TRACKED_MESSAGES = 100_000;

  private final Map<ByteBuffer, Duration> conflictDurationByMessage =
      new BoundedMap<>(MAX_TRACKED_MESSAGES);

  /** Adds to the conflict time of each message, and returns the longest total among them. */
  synchronized Duration addAndGetLongest(List<Received> messages, Duration conflictDuration) {
    return messages.stream()
        .map(ConflictDurationTracker::messageDigest)
        .distinct()
        .map(key -> conflictDurationByMessage.merge(key, conflictDuration, Duration::plus))
        .max(Comparator.naturalOrder())
        .orElse(conflictDuration);
  }

  /** Forgets messages that are processed. */
  synchronized void remove(List<Received> messages) {
    if (!conflictDurationByMessage.isEmpty()) {
      messages.forEach(message -> conflictDurationByMessage.remove(messageDigest(message)));
    }
  }

  /** A replayed dead letter keeps its id, but its time begins again. */
  private static ByteBuffer messageDigest(Received message) {
    String replays = message.headers().getOrDefault(DeadLetterHeaders.REPLAYS, "0");
    return ByteBuffer.wrap(RowKeyDigest.of(message.topic(), message.id(), replays));
  }
}
