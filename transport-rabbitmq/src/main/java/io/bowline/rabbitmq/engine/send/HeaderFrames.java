// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.impl.ContentHeaderPropertyWriter;
import com.rabbitmq.client.impl.Frame;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.RabbitMessages;
import io.bowline.transport.Outgoing;
import java.io.IOException;
import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Writes the content header frame of an ordinary message (AMQP 0-9-1, section 4.2.6.1), with the
 * properties of {@link RabbitMessages#properties}. The client would copy the headers twice and
 * encode each twice, which is 1.5 kB of garbage. All other messages are left to it. Not
 * thread-safe.
 */
final class HeaderFrames {
  /** The largest frame that is written here, in bytes. */
  private static final int LARGEST = 1_024;

  private static final short BASIC_CLASS = 60;

  /** The flags of {@code headers}, {@code delivery-mode} and {@code message-id}. */
  private static final short PRESENT = 1 << 13 | 1 << 12 | 1 << 7;

  private static final byte LONG_STRING = 'S';

  private final ByteBuffer frame = ByteBuffer.allocate(LARGEST);
  private final BiConsumer<String, byte[]> header = this::header;

  /** The properties to publish a message with; valid until the next call. */
  AMQP.BasicProperties properties(Outgoing message, Map<String, Object> ofRoute) {
    if (ofRoute.isEmpty() && RabbitMessages.isOrdinary(message)) {
      try {
        write(message);
        return new Written(message, frame);
      } catch (BufferOverflowException tooLong) {
        // The client writes it, or says why it cannot.
      }
    }
    return RabbitMessages.properties(message, ofRoute);
  }

  private void write(Outgoing message) {
    frame.clear().putShort(BASIC_CLASS).putShort((short) 0).putLong(message.body().length);
    int table = frame.putShort(PRESENT).putInt(0).position();
    message.eachHeader(header);
    if (message.key() != null) {
      header(RabbitMessages.KEY, message.key().getBytes(UTF_8));
    }
    frame.putInt(table - Integer.BYTES, frame.position() - table);
    frame.put((byte) RabbitMessages.PERSISTENT);
    shortString(message.messageId());
  }

  private void header(String name, byte[] value) {
    shortString(name);
    frame.put(LONG_STRING).putInt(value.length).put(value);
  }

  private void shortString(String text) {
    int start = frame.put((byte) 0).position();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c > Byte.MAX_VALUE) { // ASCII needs no array
        frame.put(text.substring(i).getBytes(UTF_8));
        break;
      }
      frame.put((byte) c);
    }
    int length = frame.position() - start;
    if (length > RabbitNames.MAX_BYTES) {
      throw new BufferOverflowException();
    }
    frame.put(start - 1, (byte) length);
  }

  /** Properties that have their frame. A client that writes them in another way gets them whole. */
  private static final class Written extends AMQP.BasicProperties {
    private final Outgoing message;
    private final ByteBuffer payload;

    Written(Outgoing message, ByteBuffer payload) {
      this.message = message;
      this.payload = payload;
    }

    @Override
    public Frame toFrame(int channelNumber, long bodySize) throws IOException {
      Frame outgoing = new Frame(AMQP.FRAME_HEADER, channelNumber);
      outgoing.getOutputStream().write(payload.array(), payload.arrayOffset(), payload.position());
      return outgoing;
    }

    @Override
    public void writePropertiesTo(ContentHeaderPropertyWriter writer) throws IOException {
      RabbitMessages.properties(message, Map.of()).writePropertiesTo(writer);
    }

    @Override
    public Builder builder() {
      return RabbitMessages.properties(message, Map.of()).builder();
    }
  }
}
