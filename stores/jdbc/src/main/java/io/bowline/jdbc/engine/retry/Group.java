// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import io.bowline.jdbc.engine.sql.RowKey;
import java.util.HexFormat;
import java.util.UUID;

/**
 * Computes the row keys and queue ids of one consumer group of a topic in the retry store.
 * Immutable.
 */
final class Group {
  final String topic;
  final String name;
  final byte[] groupKey;
  private final String groupKeyHex;

  Group(String topic, String name) {
    this.topic = topic;
    this.name = name;
    this.groupKey = WholeText.rowKeyOf(topic, name);
    this.groupKeyHex = HexFormat.of().formatHex(groupKey);
  }

  byte[] laneKey(int lane) {
    return RowKey.of(groupKeyHex, lane);
  }

  /** The id of the queue of a key: its {@code queue_key} in hexadecimal digits. */
  String queueId(int lane, String messageKey) {
    return HexFormat.of()
        .formatHex(WholeText.rowKeyOf(groupKeyHex, Integer.toString(lane), messageKey));
  }

  /** The id of a new queue for a message without a key. */
  String newKeylessQueueId() {
    return HexFormat.of().formatHex(RowKey.of(groupKeyHex, UUID.randomUUID()));
  }

  @Override
  public String toString() {
    return "group "
        + RowKey.truncateName(name)
        + " of "
        + RowKey.truncateName(topic)
        + " in the retry store";
  }
}
