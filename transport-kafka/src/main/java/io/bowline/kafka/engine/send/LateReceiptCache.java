// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The receipts of a lane that arrived after their sends had ended as UNKNOWN. They answer the
 * retries, which would be duplicates. They are bounded by what was in the client's buffer. Not
 * thread-safe.
 */
final class LateReceiptCache {
  private record ConfirmedMessage(Outgoing message, Receipt receipt) {}

  private final Map<String, ConfirmedMessage> receiptsByMessageId = new HashMap<>();
  private long lastAddedNanos;

  void add(Outgoing message, Receipt receipt, long now) {
    receiptsByMessageId.put(message.messageId(), new ConfirmedMessage(message, receipt));
    lastAddedNanos = now;
  }

  /** Removes and returns the receipt of this very message: others may have the same id. */
  @Nullable Receipt takeReceiptFor(Outgoing retry) {
    ConfirmedMessage stored = receiptsByMessageId.get(retry.messageId());
    if (stored == null || !areSame(stored.message, retry)) {
      return null;
    }
    receiptsByMessageId.remove(retry.messageId());
    return stored.receipt;
  }

  private static boolean areSame(Outgoing a, Outgoing b) {
    return Objects.equals(a.key(), b.key())
        && a.headers().equals(b.headers())
        && Arrays.equals(a.body(), b.body())
        && a.raw().equals(b.raw());
  }

  /** Forgets all receipts if the last one arrived before this time. */
  void clearIfOlderThan(long cutoffNanos) {
    if (!receiptsByMessageId.isEmpty() && lastAddedNanos - cutoffNanos <= 0) {
      receiptsByMessageId.clear();
    }
  }

  boolean isEmpty() {
    return receiptsByMessageId.isEmpty();
  }
}
