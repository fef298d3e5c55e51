// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import io.bowline.rocketmq.engine.connect.GrpcMessageConverter;
import io.bowline.rocketmq.engine.message.MessagePosition;
import io.bowline.rocketmq.engine.message.RocketMessageConverter.MessageContent;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.sysflag.MessageSysFlag;

/** Reads messages from a broker's own port as a proxy and its client would deliver them. */
public final class StoredMessageDecoder {
  private StoredMessageDecoder() {}

  public static MessagePosition positionOf(GroupQueueClient queue, MessageExt message) {
    return new MessagePosition(queue.toString(), message.getQueueOffset(), message.getMsgId());
  }

  public static MessageContent toContent(MessageExt message) {
    Map<String, String> properties = new HashMap<>(message.getProperties());
    properties.keySet().removeAll(MessageConst.STRING_HASH_SET);
    String keys = message.getKeys();
    return new MessageContent(
        message.getTags(),
        keys == null ? List.of() : List.of(keys.split(MessageConst.KEY_SEPARATOR)),
        properties,
        message.getProperty(MessageConst.PROPERTY_SHARDING_KEY),
        decompressBody(message));
  }

  /**
   * Returns a message's body, decompressed if it is flagged as compressed. A body that cannot be
   * decompressed is returned as stored, as RocketMQ's client does.
   */
  private static byte[] decompressBody(MessageExt message) {
    byte[] stored = message.getBody() == null ? new byte[0] : message.getBody();
    if ((message.getSysFlag() & MessageSysFlag.COMPRESSED_FLAG) == 0) {
      return stored;
    }
    try {
      return GrpcMessageConverter.decompress(stored);
    } catch (IOException | RuntimeException _) {
      return stored;
    }
  }
}
