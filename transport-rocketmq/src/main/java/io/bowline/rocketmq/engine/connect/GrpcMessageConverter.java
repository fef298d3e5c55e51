// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import apache.rocketmq.v2.Encoding;
import apache.rocketmq.v2.MessageQueue;
import apache.rocketmq.v2.MessageType;
import apache.rocketmq.v2.ReceiveMessageResponse;
import apache.rocketmq.v2.SendMessageRequest;
import apache.rocketmq.v2.SystemProperties;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.java.message.MessageIdCodec;
import org.apache.rocketmq.client.java.message.MessageViewImpl;
import org.apache.rocketmq.client.java.misc.Utilities;
import org.apache.rocketmq.client.java.route.MessageQueueImpl;
import org.apache.rocketmq.shaded.com.google.protobuf.ByteString;
import org.apache.rocketmq.shaded.com.google.protobuf.util.Durations;
import org.apache.rocketmq.shaded.com.google.protobuf.util.Timestamps;

/** Converts between the types of the client's API and those of the protocol, as the client does. */
public final class GrpcMessageConverter {
  private GrpcMessageConverter() {}

  /** The request that stores one message under a new id. */
  public static SendMessageRequest toSendRequest(Message message, RocketSettings settings) {
    SystemProperties.Builder properties =
        SystemProperties.newBuilder()
            .addAllKeys(message.getKeys())
            .setMessageId(MessageIdCodec.getInstance().nextMessageId().toString())
            .setBornTimestamp(Timestamps.fromMillis(System.currentTimeMillis()))
            .setBornHost(Utilities.hostName())
            .setBodyEncoding(Encoding.IDENTITY)
            .setMessageType(
                message.getMessageGroup().isPresent() ? MessageType.FIFO : MessageType.NORMAL);
    message.getTag().ifPresent(properties::setTag);
    message.getMessageGroup().ifPresent(properties::setMessageGroup);
    SendMessageRequest.Builder request = SendMessageRequest.newBuilder();
    request
        .addMessagesBuilder()
        .setTopic(RocketClient.toResource(settings, message.getTopic()))
        .setSystemProperties(properties)
        .putAllUserProperties(message.getProperties())
        .setBody(ByteString.copyFrom(message.getBody()));
    return request.build();
  }

  /** The messages in the answers to a receive from this queue. */
  public static List<MessageView> decodeMessages(
      List<ReceiveMessageResponse> answers, MessageQueue from) {
    MessageQueueImpl queue =
        new MessageQueueImpl(from.toBuilder().clearAcceptMessageTypes().build());
    return answers.stream()
        .filter(ReceiveMessageResponse::hasMessage)
        .<MessageView>map(each -> MessageViewImpl.fromProtobuf(each.getMessage(), queue))
        .toList();
  }

  /** The proxy that delivered a {@linkplain #decodeMessages decoded} message. */
  public static ProxyAddress deliveringProxy(MessageView view) {
    return new ProxyAddress(((MessageViewImpl) view).getEndpoints());
  }

  /** The receipt handle, which settles a message; empty if no proxy delivered it. */
  public static String receiptHandle(MessageView view) {
    return view instanceof MessageViewImpl received ? received.getReceiptHandle() : "";
  }

  public static void replaceReceiptHandle(MessageView view, String handle) {
    ((MessageViewImpl) view).setReceiptHandle(handle);
  }

  /** Decompresses a body in any format of RocketMQ's producers. */
  public static byte[] decompress(byte[] body) throws IOException {
    return Utilities.decompressBytes(body);
  }

  public static org.apache.rocketmq.shaded.com.google.protobuf.Duration toProtoDuration(
      Duration span) {
    return Durations.fromNanos(span.toNanos());
  }
}
