// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.inbox;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.in;

import com.mongodb.bulk.BulkWriteUpsert;
import com.mongodb.client.ClientSession;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.UpdateOptions;
import io.bowline.engine.NameDigest;
import io.bowline.engine.UserText;
import io.bowline.message.Received;
import io.bowline.message.engine.InboxIds;
import io.bowline.mongodb.engine.client.Mongo;
import io.bowline.mongodb.engine.client.Schema;
import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.Document;

/**
 * The documents of one group's inbox in the collection {@code bowline_inbox}, one for each of the
 * {@link InboxIds} of a processed message. A TTL index deletes them. Thread-safe.
 */
public final class InboxRecords {
  private final Mongo mongo;
  private final String group;
  private final Duration retention;

  public InboxRecords(Mongo mongo, String group, Duration retention) {
    this.mongo = mongo;
    this.group = group;
    this.retention = retention;
  }

  private record Entry(Received message, InboxIds ids) {}

  /**
   * Records the messages. If another open transaction has recorded one of them, the call fails with
   * a write conflict.
   *
   * @return the messages that were not recorded before, in their order
   */
  List<Received> recordAndReturnNewMessages(ClientSession session, List<Received> messages) {
    List<Entry> entries = messages.stream().map(one -> new Entry(one, InboxIds.of(one))).toList();
    List<Entry> fresh = insertMissing(session, entries, entry -> entry.ids.ownId());
    List<Entry> events = fresh.stream().filter(entry -> entry.ids.eventId().isPresent()).toList();
    Set<Entry> newEvents = Collections.newSetFromMap(new IdentityHashMap<>());
    newEvents.addAll(insertMissing(session, events, entry -> entry.ids.eventId().orElseThrow()));
    return fresh.stream()
        .filter(entry -> entry.ids.eventId().isEmpty() || newEvents.contains(entry))
        .map(Entry::message)
        .toList();
  }

  /** Whether a committed transaction has recorded one of these messages. */
  boolean isAnyRecorded(List<Received> messages) {
    List<byte[]> keys =
        messages.stream()
            .flatMap(
                message -> {
                  InboxIds ids = InboxIds.of(message);
                  return Stream.concat(Stream.of(ids.ownId()), ids.eventId().stream())
                      .map(id -> NameDigest.of(message.topic(), group, id));
                })
            .toList();
    return mongo.collection(Schema.INBOX).find(in("_id", keys)).first() != null;
  }

  /** Inserts and returns the missing entries. Upserts, since a duplicate key ends a transaction. */
  private List<Entry> insertMissing(
      ClientSession session, List<Entry> entries, Function<Entry, String> idOfEntry) {
    if (entries.isEmpty()) {
      return entries;
    }
    List<UpdateOneModel<Document>> upserts =
        entries.stream()
            .map(entry -> toUpsert(entry.message.topic(), idOfEntry.apply(entry)))
            .toList();
    return mongo
        .collectionForTransaction(Schema.INBOX)
        .bulkWrite(session, upserts)
        .getUpserts()
        .stream()
        .map(BulkWriteUpsert::getIndex)
        .sorted()
        .map(entries::get)
        .toList();
  }

  /** Builds the upsert that records a message id; an existing document keeps its times. */
  private UpdateOneModel<Document> toUpsert(String topic, String id) {
    Document fields =
        new Document("topic", Mongo.literal(topic))
            .append("group", Mongo.literal(group))
            .append("messageId", Mongo.literal(UserText.truncateAndEscape(id, 255)))
            .append("doneAt", new Document("$ifNull", List.of("$doneAt", "$$NOW")))
            .append(
                "expiresAt",
                new Document(
                    "$ifNull", List.of("$expiresAt", Mongo.serverTimePlusExpression(retention))));
    return new UpdateOneModel<>(
        eq(NameDigest.of(topic, group, id)),
        Mongo.setFieldsPipeline(fields),
        new UpdateOptions().upsert(true));
  }
}
