// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.outbox;

import io.bowline.engine.LogSafeText;
import io.bowline.message.Message;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.store.OutboxCodec;
import io.bowline.outbox.engine.store.OutboxMessages;
import java.util.Collection;
import java.util.List;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.bson.types.Binary;
import org.jspecify.annotations.Nullable;

/**
 * A message in the collection {@code bowline_outbox}.
 *
 * <p>Its field {@code id} is inserted as an empty timestamp, which the server replaces with the
 * next time of the cluster. So ids ascend without a counter, for which all appends would conflict.
 *
 * @param keyDigest identifies its key
 * @param encodedMessage null if it has not been read
 */
record OutboxRowDocument(
    long id,
    int lane,
    Binary keyDigest,
    long keyNumber,
    String messageId,
    int bodySizeBytes,
    byte @Nullable [] encodedMessage) {
  /** Row ids count seconds from this epoch second, so that they stay positive until 2088. */
  private static final long ID_BASE_EPOCH_SECOND = 1_600_000_000L;

  /** The most bytes of an encoded message together with its id; a document may have 16 MiB. */
  private static final int MAX_MESSAGE_BYTES = 15 << 20;

  /** The most code points of a key or message id in a field that is only for display. */
  static final int MAX_DISPLAY_CODE_POINTS = 255;

  static OutboxRowDocument of(Document stored) {
    return new OutboxRowDocument(
        toRowId(stored.get("id", BsonTimestamp.class)),
        stored.getInteger("lane"),
        stored.get("line", Binary.class),
        stored.getLong("number"),
        stored.getString("messageId"),
        stored.getInteger("size"),
        stored.containsKey("message") ? MongoStoreDatabase.readBytes(stored, "message") : null);
  }

  /**
   * A document to insert, without a number.
   *
   * @throws IllegalArgumentException if the message is too large
   */
  static Document toNewDocument(String outbox, Message message) {
    return messageFields(outbox, message)
        .append("id", new BsonTimestamp())
        .append("outbox", outbox)
        .append("lane", OutboxMessages.lane(message))
        .append("line", new Binary(OutboxMessages.keyDigest(message)))
        .append("number", 0L)
        .append("topic", message.topic())
        .append("key", truncate(message.key().orElse(""), MAX_DISPLAY_CODE_POINTS));
  }

  /** The fields that hold the message, which the correction of a parked message replaces. */
  static Document messageFields(String outbox, Message message) {
    byte[] encoded = OutboxCodec.encode(message);
    String id = message.id().orElseThrow();
    if (encoded.length + 3L * id.length() > MAX_MESSAGE_BYTES) {
      throw new IllegalArgumentException(
          "Message %s for topic %s is not added to outbox %s: it has %,d bytes, and a document of MongoDB has room for %,d. Store the data elsewhere, and send a reference"
              .formatted(
                  LogSafeText.truncateAndEscape(id, MAX_DISPLAY_CODE_POINTS),
                  message.topic(),
                  outbox,
                  encoded.length,
                  MAX_MESSAGE_BYTES));
    }
    return new Document("messageId", id)
        .append("size", message.body().length)
        .append("message", new Binary(encoded));
  }

  static String truncate(String text, int maxCodePoints) {
    int count = Math.min(maxCodePoints, text.codePointCount(0, text.length()));
    return text.substring(0, text.offsetByCodePoints(0, count));
  }

  static long toRowId(BsonTimestamp time) {
    return time.getValue() - (ID_BASE_EPOCH_SECOND << Integer.SIZE);
  }

  static BsonTimestamp toTimestamp(long id) {
    return new BsonTimestamp(id + (ID_BASE_EPOCH_SECOND << Integer.SIZE));
  }

  static List<BsonTimestamp> toTimestamps(Collection<Long> ids) {
    return ids.stream().map(OutboxRowDocument::toTimestamp).toList();
  }

  /** The sum of row ids modulo 2^64, from their count and the sums of their timestamps' parts. */
  static long sumOfRowIds(long count, long sumOfSeconds, long sumOfIncrements) {
    return ((sumOfSeconds - count * ID_BASE_EPOCH_SECOND) << Integer.SIZE) + sumOfIncrements;
  }

  /** When a row was appended, in milliseconds since 1970, rounded down to a second. */
  static long appendedAtMillis(BsonTimestamp time) {
    return Integer.toUnsignedLong(time.getTime()) * 1_000;
  }

  /** The negative lane to which the rows of a lane's parked keys are moved aside. */
  static int parkingLaneOf(int lane) {
    return -1 - lane;
  }

  /**
   * @throws IllegalStateException if the message cannot be decoded, or has not been read
   */
  OutboxRow decodeRow() {
    if (encodedMessage == null) {
      throw new IllegalStateException("It has no field message");
    }
    return new OutboxRow(id, keyNumber, OutboxCodec.decode(encodedMessage));
  }
}
