// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import io.bowline.jdbc.engine.sql.statement.RowKey;
import java.util.HexFormat;
import java.util.UUID;

/**
 * Computes the row keys and queue ids of one consumer group of a topic in the retry store.
 * Immutable.
 */
final class RetryGroupKeys {
  final String topic;
  final String groupName;
  final byte[] groupKey;
  private final String groupKeyHex;

  RetryGroupKeys(String topic, String groupName) {
    this.topic = topic;
    this.groupName = groupName;
    this.groupKey = LosslessTextCodec.rowKeyOf(topic, groupName);
    this.groupKeyHex = HexFormat.of().formatHex(groupKey);
  }

  byte[] laneRowKey(int lane) {
    return RowKey.of(groupKeyHex, lane);
  }

  /** The id of the queue of a key: its {@code queue_key} in hexadecimal digits. */
  String queueId(int lane, String messageKey) {
    return HexFormat.of()
        .formatHex(LosslessTextCodec.rowKeyOf(groupKeyHex, Integer.toString(lane), messageKey));
  }

  /** The id of a new queue for a message without a key. */
  String newKeylessQueueId() {
    return HexFormat.of().formatHex(RowKey.of(groupKeyHex, UUID.randomUUID()));
  }

  @Override
  public String toString() {
    return "group "
        + RowKey.truncateName(groupName)
        + " of "
        + RowKey.truncateName(topic)
        + " in the retry store";
  }
}
