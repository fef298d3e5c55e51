// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.outbox.OutboxRow;
import org.jspecify.annotations.Nullable;

/**
 * Identifies rows that are sent in order: those of one key in one topic. A row without a key forms
 * a group of its own.
 *
 * @param key null for a row without a key
 * @param keylessRowId the id of a row without a key; otherwise 0
 */
public record RowOrderingKey(String topic, @Nullable String key, long keylessRowId)
    implements KeyOrDestination {
  public static RowOrderingKey of(OutboxRow row) {
    String key = row.message().key().orElse(null);
    return new RowOrderingKey(row.message().topic(), key, key == null ? row.id() : 0);
  }
}
