// SPDX-License-Identifier: Apache-2.0
package io.bowline.retrystore.engine;

import io.bowline.message.RawMessage;
import io.bowline.transport.Delivery;
import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Everything of a delivery except its body, as bytes; the format is in {@code
 * docs/internals/wire-format.md}. What is read back has the same id, and makes the same dead
 * letter. Thread-safe.
 */
public final class RetryEnvelopeCodec {
  private static final int VERSION = 1;
  private static final int FIRST_DELIVERY = 1;

  private static final int KIND_ABSENT = 0;
  private static final int KIND_TEXT = 1;
  private static final int KIND_BYTES = 2;
  private static final int KIND_CLIENT_VALUE = 3;

  private RetryEnvelopeCodec() {}

  /**
   * The envelope of a delivery.
   *
   * @param clientValueEncoder encodes header values that are neither text nor bytes
   */
  public static byte[] encode(Delivery delivery, Function<Object, byte[]> clientValueEncoder) {
    Writer out = new Writer(clientValueEncoder);
    out.write(VERSION);
    out.writeValue(delivery.topic());
    out.writeInt(delivery.lane());
    out.writeValue(delivery.position());
    out.writeValue(delivery.nativeId());
    OptionalLong logged = delivery.logTimestamp();
    out.writeValue(logged.isEmpty() ? null : Long.toString(logged.getAsLong()));
    out.writeValue(delivery.key());
    out.writeTextMap(delivery.headers());
    RawMessage raw = delivery.raw();
    out.writeValue(raw.key().orElse(null));
    out.writeInt(raw.headers().size());
    for (RawMessage.Header header : raw.headers()) {
      out.writeValue(header.name());
      out.writeValue(header.value().orElse(null));
    }
    out.write(raw.hasBody() ? 1 : 0);
    out.writeTextMap(raw.properties());
    return out.toByteArray();
  }

  /**
   * Adds the name of the database that a message belongs to, unless it is empty. It stands where
   * earlier releases do not read.
   */
  public static byte[] withDatabase(byte[] envelope, String database) {
    if (database.isEmpty()) {
      return envelope;
    }
    Writer out = new Writer(_ -> new byte[0]);
    out.writeBytes(envelope);
    out.writeValue(database);
    return out.toByteArray();
  }

  /**
   * As {@link #withDatabase}, and then records that the broker had not delivered the message
   * before.
   */
  public static byte[] withDatabaseAndMarkAsFirst(byte[] envelope, String database) {
    Writer out = new Writer(_ -> new byte[0]);
    out.writeBytes(envelope);
    out.writeValue(database);
    out.write(FIRST_DELIVERY);
    return out.toByteArray();
  }

  /** Whether a delivery was decoded from an envelope with that mark. */
  public static boolean isMarkedAsFirst(Delivery delivery) {
    return delivery instanceof StoredDelivery stored && stored.lastFields.isFirstDelivery;
  }

  /**
   * The database that an envelope names; empty if it names none or cannot be read. Messages with
   * one id are duplicates only if this is equal too, since each database has its own inbox.
   */
  public static String databaseOf(byte[] envelope) {
    Reader in = new Reader(ByteBuffer.wrap(envelope), bytes -> bytes);
    try {
      return readDelivery(in, new byte[0]).lastFields.database;
    } catch (IllegalArgumentException _) {
      return "";
    }
  }

  /**
   * The delivery of an envelope, at its first attempt.
   *
   * @param clientValueDecoder decodes header values that are neither text nor bytes
   * @throws IllegalArgumentException if the envelope cannot be read
   */
  public static Delivery decode(
      byte[] envelope, byte[] body, Function<byte[], Object> clientValueDecoder) {
    return readDelivery(new Reader(ByteBuffer.wrap(envelope), clientValueDecoder), body);
  }

  private static StoredDelivery readDelivery(Reader in, byte[] body) {
    try {
      int version = in.bytes.get();
      if (version != VERSION) {
        throw new IllegalArgumentException(
            "A stored message has format %d, and this version of Bowline reads format %d: upgrade it"
                .formatted(version, VERSION));
      }
      return new StoredDelivery(
          in.readText(),
          in.bytes.getInt(),
          in.readText(),
          in.readText(),
          in.readValue() instanceof String at
              ? OptionalLong.of(Long.parseLong(at))
              : OptionalLong.empty(),
          (String) in.readValue(),
          in.readTextMap(),
          in.readRawMessage(),
          new LastFields(
              in.bytes.hasRemaining() ? in.readText() : "",
              in.bytes.hasRemaining() && in.bytes.get() == FIRST_DELIVERY),
          body);
    } catch (BufferUnderflowException | ClassCastException garbled) {
      throw new IllegalArgumentException("The envelope of a stored message is damaged", garbled);
    }
  }

  /** The fields that an envelope may lack. */
  private record LastFields(String database, boolean isFirstDelivery) {}

  @SuppressWarnings("ArrayRecordComponent") // the body is not copied, and not compared
  private record StoredDelivery(
      String topic,
      int lane,
      String position,
      String nativeId,
      OptionalLong logTimestamp,
      @Nullable String key,
      Map<String, String> headers,
      RawMessage raw,
      LastFields lastFields,
      byte[] body)
      implements Delivery {

    @Override
    public int attempt() {
      return 1;
    }

    @Override
    public String toString() {
      return topic + "/" + lane + "/" + position;
    }
  }

  private static final class Writer extends ByteArrayOutputStream {
    private final Function<Object, byte[]> clientValueEncoder;

    Writer(Function<Object, byte[]> clientValueEncoder) {
      super(512);
      this.clientValueEncoder = clientValueEncoder;
    }

    void writeInt(int number) {
      writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(number).array());
    }

    void writeValue(@Nullable Object value) {
      switch (value) {
        case String text ->
            writeWithKindAndLength(KIND_TEXT, text.getBytes(StandardCharsets.UTF_8));
        case byte[] bytes -> writeWithKindAndLength(KIND_BYTES, bytes);
        case null -> write(KIND_ABSENT);
        default -> writeWithKindAndLength(KIND_CLIENT_VALUE, clientValueEncoder.apply(value));
      }
    }

    private void writeWithKindAndLength(int kind, byte[] bytes) {
      write(kind);
      writeInt(bytes.length);
      writeBytes(bytes);
    }

    void writeTextMap(Map<String, String> texts) {
      writeInt(texts.size());
      texts.forEach((name, text) -> {
        writeValue(name);
        writeValue(text);
      });
    }
  }

  private record Reader(ByteBuffer bytes, Function<byte[], Object> clientValueDecoder) {

    @Nullable Object readValue() {
      int kind = bytes.get();
      if (kind == KIND_ABSENT) {
        return null;
      }
      int size = bytes.getInt();
      if (size < 0 || size > bytes.remaining()) {
        throw new BufferUnderflowException();
      }
      byte[] value = new byte[size];
      bytes.get(value);
      return switch (kind) {
        case KIND_TEXT -> new String(value, StandardCharsets.UTF_8);
        case KIND_BYTES -> value;
        case KIND_CLIENT_VALUE -> clientValueDecoder.apply(value);
        default -> throw new ClassCastException("A value of kind " + kind);
      };
    }

    String readText() {
      if (readValue() instanceof String text) {
        return text;
      }
      throw new ClassCastException("A text is missing");
    }

    Map<String, String> readTextMap() {
      Map<String, String> texts = new LinkedHashMap<>();
      for (int left = bytes.getInt(); left > 0; left--) {
        texts.put(readText(), readText());
      }
      return Collections.unmodifiableMap(texts);
    }

    RawMessage readRawMessage() {
      Optional<byte[]> key = Optional.ofNullable((byte[]) readValue());
      List<RawMessage.Header> headers = new ArrayList<>();
      for (int left = bytes.getInt(); left > 0; left--) {
        headers.add(new RawMessage.Header(readText(), Optional.ofNullable(readValue())));
      }
      return new RawMessage(key, headers, bytes.get() != 0, readTextMap());
    }
  }
}
