// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import io.bowline.jdbc.engine.sql.RowKey;
import java.util.HexFormat;
import java.util.UUID;

/** A group of a topic, and the keys of its rows. Immutable. */
final class Group {
  final String topic;
  final String name;
  final byte[] key;
  private final String prefix;

  Group(String topic, String name) {
    this.topic = topic;
    this.name = name;
    this.key = WholeText.key(topic, name);
    this.prefix = HexFormat.of().formatHex(key);
  }

  byte[] laneKey(int lane) {
    return RowKey.of(prefix, lane);
  }

  /** The id of the queue of a key: its {@code queue_key} in hexadecimal digits. */
  String queue(int lane, String messageKey) {
    return HexFormat.of().formatHex(WholeText.key(prefix, Integer.toString(lane), messageKey));
  }

  /** The id of a new queue for a message without a key. */
  String queueAlone() {
    return HexFormat.of().formatHex(RowKey.of(prefix, UUID.randomUUID()));
  }

  @Override
  public String toString() {
    return "group " + RowKey.shown(name) + " of " + RowKey.shown(topic) + " in the retry store";
  }
}
