// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.outbox;

import static com.mongodb.client.model.Filters.eq;

import com.mongodb.client.ClientSession;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import com.mongodb.client.model.ReturnDocument;
import com.mongodb.client.model.Updates;
import io.bowline.engine.store.RowKeyDigest;
import io.bowline.mongodb.engine.client.MongoStoreCollection;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import io.bowline.sequence.SequenceKey;
import java.util.Objects;
import org.bson.Document;
import org.bson.conversions.Bson;

/** The last number of each key of a source, in the collection {@code bowline_key_sequence}. */
record MongoKeyNumberCounters(MongoStoreDatabase mongo, String source) {
  boolean hasCounter(ClientSession session, SequenceKey key) {
    return mongo
            .collectionForTransaction(MongoStoreCollection.KEY_SEQUENCES)
            .find(session, filterOf(key))
            .first()
        != null;
  }

  private Bson filterOf(SequenceKey key) {
    return eq(RowKeyDigest.of(source, key.topic(), key.key()));
  }

  /** Adds to the counter of a key, which is created if missing, and returns its new value. */
  long addAndGet(ClientSession session, SequenceKey key, long count) {
    Bson update =
        Updates.combine(
            Updates.inc("last", count),
            Updates.setOnInsert("source", source),
            Updates.setOnInsert("topic", key.topic()),
            Updates.setOnInsert(
                "key",
                OutboxRowDocument.truncate(key.key(), OutboxRowDocument.MAX_DISPLAY_CODE_POINTS)),
            Updates.currentDate("usedAt"));
    FindOneAndUpdateOptions options =
        new FindOneAndUpdateOptions().upsert(true).returnDocument(ReturnDocument.AFTER);
    Document counter =
        mongo
            .collectionForTransaction(MongoStoreCollection.KEY_SEQUENCES)
            .findOneAndUpdate(session, filterOf(key), update, options);
    return Objects.requireNonNull(counter).getLong("last");
  }
}
