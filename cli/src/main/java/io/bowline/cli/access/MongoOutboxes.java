// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import com.mongodb.client.MongoClient;
import io.bowline.cli.repair.Outboxes;
import io.bowline.jdbc.OutboxLedger;
import io.bowline.mongodb.MongoOutbox;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The outboxes of a database of MongoDB. */
record MongoOutboxes(MongoClient client, String database) implements Outboxes {
  @Override
  public List<String> names(int most) {
    return MongoOutbox.names(client, database).stream().limit(most).toList();
  }

  @Override
  public boolean has(String name) {
    return MongoOutbox.names(client, database).contains(name);
  }

  @Override
  public MongoOutbox open(String name, @Nullable String source) {
    MongoOutbox outbox = MongoOutbox.in(client, database, name);
    return source == null ? outbox : outbox.keySequences(source);
  }

  @Override
  public String token(String name, String topic, String key) {
    return open(name, null).token(topic, key);
  }

  @Override
  public boolean park(String name, String topic, String key, String reason) {
    return open(name, null).park(topic, key, reason);
  }

  @Override
  public boolean isNumberedBy(String name, String token, @Nullable String source) {
    return open(name, source).knowsNumbersOf(token);
  }

  @Override
  public OutboxLedger sentLedger(String name, @Nullable String source) {
    throw new IllegalArgumentException(
        "An outbox on MongoDB keeps no sent messages, so it cannot send them again");
  }
}
