// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import com.mongodb.client.ClientSession;
import io.bowline.message.Message;
import io.bowline.testkit.OutboxStoreConformance;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.condition.EnabledIf;

@EnabledIf("io.bowline.testkit.servers.Servers#hasMongoDb")
final class MongoOutboxStoreIT extends OutboxStoreConformance {
  @Override
  protected MongoOutbox open(String name) {
    return MongoOutbox.in(TestDatabase.CLIENT, TestDatabase.NAME, name).keySequences(name);
  }

  @Override
  protected void append(String name, List<Message> messages) {
    try (ClientSession session = TestDatabase.CLIENT.startSession()) {
      session.withTransaction(() -> open(name).append(session, messages));
    }
  }

  @Override
  protected OptionalLong reads() {
    return OptionalLong.of(TestDatabase.reads());
  }
}
