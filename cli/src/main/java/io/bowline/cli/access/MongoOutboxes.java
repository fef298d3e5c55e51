// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import com.mongodb.client.MongoClient;
import io.bowline.cli.repair.Outboxes;
import io.bowline.jdbc.OutboxLedger;
import io.bowline.mongodb.MongoOutbox;
import io.bowline.outbox.engine.store.RelayRegistration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The outboxes of a database of MongoDB. */
record MongoOutboxes(MongoClient client, String database) implements Outboxes {
  @Override
  public List<String> names(int limit) {
    return MongoOutbox.names(client, database).stream().limit(limit).toList();
  }

  @Override
  public boolean has(String outboxName) {
    return MongoOutbox.names(client, database).contains(outboxName);
  }

  @Override
  public MongoOutbox open(String name, @Nullable String source) {
    MongoOutbox outbox = MongoOutbox.in(client, database, name);
    return source == null ? outbox : outbox.keySequences(source);
  }

  @Override
  public List<RelayRegistration> relays(String outboxName) {
    return open(outboxName, null).relays();
  }

  @Override
  public String parkedKeyToken(String outboxName, String topic, String key) {
    return open(outboxName, null).token(topic, key);
  }

  @Override
  public boolean park(String outboxName, String topic, String key, String reason) {
    return open(outboxName, null).park(topic, key, reason);
  }

  @Override
  public boolean canContinueKeyNumbers(
      String outboxName, String keyToken, @Nullable String source) {
    return open(outboxName, source).knowsNumbersOf(keyToken);
  }

  @Override
  public List<String> keySequenceSources() {
    return MongoOutbox.sources(client, database);
  }

  @Override
  public OutboxLedger sentLedger(String outboxName, @Nullable String source) {
    throw new IllegalArgumentException(
        "An outbox on MongoDB keeps no sent messages, so it cannot send them again");
  }
}
