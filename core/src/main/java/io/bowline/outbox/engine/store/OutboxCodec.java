// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.message.Message;
import io.bowline.message.RawMessage;
import io.bowline.message.engine.BinaryHeaderCodec;
import io.bowline.message.engine.BinaryKeyCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * The format of a message in an outbox, version 1: topic, id; whether there is a key, and the key;
 * the number of headers, and the headers; the body. Each text and the body has its length in 4
 * bytes before it; text is UTF-8, and the byte order is big-endian.
 *
 * <p>Then follow whether the message has a body, the number of its binary, null or repeated
 * headers, and their names and bytes; null has the length -1. The last 4 bytes are the CRC-32C of
 * all before them. Older rows end after the body, or before the checksum.
 */
public final class OutboxCodec {
  private static final int VERSION = 1;
  private static final int NULL_LENGTH = -1;

  private OutboxCodec() {}

  /** Encodes a message that has an id. */
  public static byte[] encode(Message given) {
    // A copy of another client's message lacks the header that marks a binary key.
    Message message =
        given
            .raw()
            .flatMap(RawMessage::key)
            .filter(key -> !BinaryHeaderCodec.isText(key))
            .map(given::binaryKey)
            .orElse(given);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(message.body().length + 256);
    CRC32C checksum = new CRC32C();
    try (DataOutputStream out = new DataOutputStream(new CheckedOutputStream(bytes, checksum))) {
      out.writeByte(VERSION);
      writeWithLength(out, message.topic().getBytes(UTF_8));
      writeWithLength(out, message.id().orElseThrow().getBytes(UTF_8));
      out.writeBoolean(message.key().isPresent());
      writeWithLength(out, message.key().orElse("").getBytes(UTF_8));
      out.writeInt(message.headers().size());
      for (Map.Entry<String, String> header : message.headers().entrySet()) {
        writeWithLength(out, header.getKey().getBytes(UTF_8));
        writeWithLength(out, header.getValue().getBytes(UTF_8));
      }
      writeWithLength(out, message.body());
      if (message.raw().isPresent()) {
        writeNonTextParts(out, message.raw().get(), message.headers().keySet());
      } else {
        out.writeBoolean(true);
        out.writeInt(0);
      }
      out.writeInt((int) checksum.getValue());
      return bytes.toByteArray();
    } catch (IOException e) {
      throw new UncheckedIOException("Writing to a byte array failed", e);
    }
  }

  private static void writeNonTextParts(
      DataOutputStream out, RawMessage raw, Set<String> headerNames) throws IOException {
    Set<String> seen = new HashSet<>();
    Set<String> beyondText = new HashSet<>();
    for (RawMessage.Header header : raw.headers()) {
      if (!seen.add(header.name()) || header.bytes().filter(BinaryHeaderCodec::isText).isEmpty()) {
        beyondText.add(header.name());
      }
    }
    beyondText.retainAll(headerNames);
    List<RawMessage.Header> kept =
        raw.headers().stream().filter(header -> beyondText.contains(header.name())).toList();
    out.writeBoolean(raw.hasBody());
    out.writeInt(kept.size());
    for (RawMessage.Header header : kept) {
      writeWithLength(out, header.name().getBytes(UTF_8));
      Optional<byte[]> value = header.bytes();
      if (value.isPresent()) {
        writeWithLength(out, value.get());
      } else {
        out.writeInt(NULL_LENGTH);
      }
    }
  }

  private static void writeWithLength(DataOutputStream out, byte[] bytes) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  /**
   * Decodes a message.
   *
   * @throws IllegalStateException if this version does not know the format, or the bytes are
   *     damaged
   */
  public static Message decode(byte[] bytes) {
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      int version = in.readUnsignedByte();
      if (version != VERSION) {
        throw new IllegalStateException(
            "A message in an outbox is of version "
                + version
                + ", but this relay knows version "
                + VERSION
                + ": it was appended by a later Bowline, so update the relay");
      }
      Message message = Message.to(readText(in)).id(readText(in));
      boolean keyed = in.readBoolean();
      String key = readText(in);
      int headers = in.readInt();
      Map<String, String> all = new LinkedHashMap<>();
      for (int i = 0; i < headers; i++) {
        all.put(readText(in), readText(in));
      }
      Message whole = message.headers(all).body(readWithLength(in));
      whole = in.available() > 0 ? readNonTextParts(whole, in) : whole;
      if (in.available() > 0) {
        requireChecksum(bytes, in);
      }
      if (!keyed) {
        return whole;
      }
      byte[] binary = BinaryKeyCodec.parseBinaryKey(key, all).orElse(null);
      return binary == null ? whole.key(key) : whole.binaryKey(binary);
    } catch (IOException e) {
      throw new IllegalStateException("A message in an outbox is incomplete", e);
    }
  }

  private static void requireChecksum(byte[] bytes, DataInputStream rest) throws IOException {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, 0, bytes.length - rest.available());
    if (rest.readInt() != (int) checksum.getValue()) {
      throw new IllegalStateException(
          "A message in an outbox was changed after it was stored, since its checksum is wrong");
    }
  }

  private static Message readNonTextParts(Message textMessage, DataInputStream in)
      throws IOException {
    Message message = in.readBoolean() ? textMessage : textMessage.withoutBody();
    Set<String> seen = new HashSet<>();
    for (int left = in.readInt(); left > 0; left--) {
      String name = readText(in);
      int length = in.readInt();
      message = seen.add(name) ? message.withoutHeaders(name::equals) : message;
      message = message.appendHeader(name, length == NULL_LENGTH ? null : readBytes(in, length));
    }
    return message;
  }

  private static String readText(DataInputStream in) throws IOException {
    return new String(readWithLength(in), UTF_8);
  }

  private static byte[] readWithLength(DataInputStream in) throws IOException {
    return readBytes(in, in.readInt());
  }

  private static byte[] readBytes(DataInputStream in, int length) throws IOException {
    if (length < 0 || length > in.available()) {
      throw new IOException("A part of " + length + " bytes, where " + in.available() + " follow");
    }
    return in.readNBytes(length);
  }
}
