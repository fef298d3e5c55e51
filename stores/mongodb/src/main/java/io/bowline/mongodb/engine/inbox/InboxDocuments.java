// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.inbox;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.in;

import com.mongodb.bulk.BulkWriteUpsert;
import com.mongodb.client.ClientSession;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Sorts;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.UpdateOptions;
import io.bowline.consumer.Unprocessable;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.store.RowKeyDigest;
import io.bowline.engine.store.StoreRetention;
import io.bowline.inbox.engine.FurtherIdRecorder;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.inbox.engine.InboxDedupeIds;
import io.bowline.inbox.engine.InboxGapStore;
import io.bowline.message.Received;
import io.bowline.mongodb.engine.client.MongoStoreCollection;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.Document;

/**
 * The documents of one group's inbox in the collection {@code bowline_inbox}, one for each
 * processed message and CloudEvent. A TTL index deletes them. Thread-safe.
 */
public final class InboxDocuments {
  /** Is true in the documents of a member that saves its progress in a gap store. */
  private static final String PROGRESS_SAVED = "progressSaved";

  private final MongoStoreDatabase mongo;
  private final String group;
  private final StoreRetention retention;
  private final Duration margin;

  /**
   * The documents of a group.
   *
   * @param margin how much longer than the retention a document stays
   */
  public InboxDocuments(
      MongoStoreDatabase mongo, String group, StoreRetention retention, Duration margin) {
    this.mongo = mongo;
    this.group = group;
    this.retention = retention;
    this.margin = margin;
  }

  private record MessageWithIds(Received message, InboxDedupeIds ids) {}

  /**
   * Records the messages. If another open transaction has recorded one of them, the call fails with
   * a write conflict.
   *
   * @return the messages that were not recorded before, in their order
   */
  List<Received> recordAndReturnNewMessages(ClientSession session, List<Received> messages) {
    List<MessageWithIds> entries =
        messages.stream().map(one -> new MessageWithIds(one, InboxDedupeIds.of(one))).toList();
    List<MessageWithIds> fresh = insertMissing(session, entries, entry -> entry.ids.ownId());
    fresh = fresh.stream().filter(entry -> !isFormerIdRecorded(session, entry)).toList();
    Set<MessageWithIds> unknown = Collections.newSetFromMap(new IdentityHashMap<>());
    unknown.addAll(recordEventIdsAndSkipRepeated(session, fresh));
    return new FurtherDocuments(session)
        .recordAndReturnNewMessages(
            entries.stream()
                .map(one ->
                    new FurtherIdRecorder.Candidate(one.message, one.ids, unknown.contains(one)))
                .toList());
  }

  private final class FurtherDocuments extends FurtherIdRecorder<RuntimeException> {
    private final ClientSession session;

    FurtherDocuments(ClientSession session) {
      this.session = session;
    }

    @Override
    protected List<Id> insertAbsent(List<Id> ids) {
      List<MessageWithIds> entries =
          ids.stream()
              .map(id -> new MessageWithIds(id.message(), InboxDedupeIds.only(id.value())))
              .toList();
      return insertMissing(session, entries, entry -> entry.ids.ownId()).stream()
          .map(entry -> new Id(entry.message, entry.ids.ownId()))
          .toList();
    }

    @Override
    protected RuntimeException unprocessable(String reason) {
      return new Unprocessable(reason);
    }

    @Override
    protected boolean isRecorded(Id id) {
      return hasDocument(session, id.message(), id.value());
    }
  }

  private boolean isFormerIdRecorded(ClientSession session, MessageWithIds entry) {
    return entry.ids.formerId().filter(id -> hasDocument(session, entry.message, id)).isPresent();
  }

  private boolean hasDocument(ClientSession session, Received message, String id) {
    return mongo
            .collectionForTransaction(MongoStoreCollection.INBOX)
            .find(session, eq(RowKeyDigest.of(message.topic(), group, id)))
            .first()
        != null;
  }

  /** Records the CloudEvents among the entries, and leaves out those that were recorded before. */
  private List<MessageWithIds> recordEventIdsAndSkipRepeated(
      ClientSession session, List<MessageWithIds> entries) {
    List<MessageWithIds> events =
        entries.stream().filter(entry -> entry.ids.eventId().isPresent()).toList();
    Set<MessageWithIds> fresh = Collections.newSetFromMap(new IdentityHashMap<>());
    fresh.addAll(insertMissing(session, events, entry -> entry.ids.eventId().orElseThrow()));
    return entries.stream()
        .filter(entry -> entry.ids.eventId().isEmpty() || fresh.contains(entry))
        .toList();
  }

  /** Whether the group has a document. It may scan the collection. */
  public boolean hasAny() {
    return mongo.runOperation(
        "Looking for a record of group " + group,
        () ->
            mongo.collection(MongoStoreCollection.INBOX).find(eq("group", group)).first() != null);
  }

  /** Whether a committed transaction has recorded one of these messages. */
  boolean isAnyRecorded(List<Received> messages) {
    List<byte[]> keys =
        messages.stream()
            .flatMap(message -> {
              InboxDedupeIds ids = InboxDedupeIds.of(message);
              return ids.letter()
                  .map(letter -> Stream.of(letter.ofGroup()))
                  .orElseGet(() ->
                      Stream.of(Optional.of(ids.ownId()), ids.formerId(), ids.eventId())
                          .flatMap(Optional::stream))
                  .map(id -> RowKeyDigest.of(message.topic(), group, id));
            })
            .toList();
    return mongo.collection(MongoStoreCollection.INBOX).find(in("_id", keys)).first() != null;
  }

  /**
   * Whether a member that saves no progress has recorded a message of a topic since a time. Only
   * the time of expiry has an index, so that member must have remembered for as long as this one,
   * or for its minimum, as 1.10.0 did.
   */
  public boolean hasUnsavedMessages(String topic, Instant since) {
    return Stream.of(retention.remembers(), retention.findTimeToLive(topic))
        .distinct()
        .anyMatch(remembered -> hasUnsavedMessages(topic, since, remembered.plus(margin)));
  }

  private boolean hasUnsavedMessages(String topic, Instant since, Duration timeToLive) {
    Instant now = Instant.ofEpochMilli(mongo.queryNowMillis());
    return mongo
            .collection(MongoStoreCollection.INBOX)
            .aggregate(
                List.of(
                    Aggregates.match(
                        Filters.and(
                            Filters.gte("expiresAt", since.plus(timeToLive)),
                            Filters.lte("expiresAt", now.plus(timeToLive)))),
                    Aggregates.sort(Sorts.descending("expiresAt")),
                    Aggregates.limit(InboxGapStore.MAX_SEARCHED_RECORDS),
                    Aggregates.match(
                        Filters.and(
                            eq("group", group),
                            eq("topic", topic),
                            Filters.gte("doneAt", since),
                            Filters.ne(PROGRESS_SAVED, true))),
                    Aggregates.limit(1)))
            .first()
        != null;
  }

  /** Inserts and returns the missing entries. Upserts, since a duplicate key ends a transaction. */
  private List<MessageWithIds> insertMissing(
      ClientSession session,
      List<MessageWithIds> entries,
      Function<MessageWithIds, String> idOfEntry) {
    if (entries.isEmpty()) {
      return entries;
    }
    List<UpdateOneModel<Document>> upserts =
        entries.stream()
            .map(entry -> toUpsert(entry.message.topic(), idOfEntry.apply(entry)))
            .toList();
    return mongo
        .collectionForTransaction(MongoStoreCollection.INBOX)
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
        new Document("topic", MongoStoreDatabase.literal(topic))
            .append("group", MongoStoreDatabase.literal(group))
            .append("messageId", MongoStoreDatabase.literal(LogSafeText.truncateAndEscape(id, 255)))
            .append("doneAt", new Document("$ifNull", List.of("$doneAt", "$$NOW")))
            .append(
                "expiresAt",
                new Document(
                    "$ifNull",
                    List.of(
                        "$expiresAt",
                        MongoStoreDatabase.serverTimePlusExpression(
                            retention.findTimeToLive(topic).plus(margin)))));
    if (HandlerCallContext.savesProgress()) {
      fields.append(PROGRESS_SAVED, MongoStoreDatabase.literal(true));
    }
    return new UpdateOneModel<>(
        eq(RowKeyDigest.of(topic, group, id)),
        MongoStoreDatabase.setFieldsPipeline(fields),
        new UpdateOptions().upsert(true));
  }
}
