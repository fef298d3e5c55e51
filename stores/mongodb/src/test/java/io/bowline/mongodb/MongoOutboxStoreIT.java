// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import io.bowline.message.Message;
import io.bowline.testkit.OutboxStoreConformance;
import java.util.List;
import java.util.OptionalLong;

final class MongoOutboxStoreIT extends OutboxStoreConformance {
  private final MongoClient client = TestDatabase.client();

  @Override
  protected MongoOutbox open(String name) {
    return MongoOutbox.in(client, TestDatabase.NAME, name).keySequences(name);
  }

  @Override
  protected void append(String name, List<Message> messages) {
    try (ClientSession session = client.startSession()) {
      session.withTransaction(() -> open(name).append(session, messages));
    }
  }

  @Override
  protected AutoCloseable appendWithoutCommit(String name, Message message) {
    ClientSession session = client.startSession();
    session.startTransaction();
    open(name).append(session, message);
    return session;
  }

  @Override
  protected OptionalLong reads() {
    return OptionalLong.of(TestDatabase.reads());
  }
}
