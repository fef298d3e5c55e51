// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.ServerApi;
import com.mongodb.ServerApiVersion;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.bowline.testkit.servers.Servers;
import java.util.List;
import java.util.UUID;
import org.bson.Document;
import org.jspecify.annotations.Nullable;

/** A database on the shared server. Tests use distinct names. */
final class TestDatabase {
  static final String NAME = "test-" + UUID.randomUUID();

  private static @Nullable MongoClient client;
  private static @Nullable MongoClient lenient;

  private TestDatabase() {}

  static MongoClientSettings.Builder settings() {
    return MongoClientSettings.builder()
        .applyConnectionString(new ConnectionString(Servers.mongoDb().address()));
  }

  /** May use only the Stable API, so that each test shows that the stores need no more. */
  static synchronized MongoClient client() {
    if (client == null) {
      ServerApi strict = ServerApi.builder().version(ServerApiVersion.V1).strict(true).build();
      client = MongoClients.create(settings().serverApi(strict).build());
      MongoSchema.create(client, NAME);
    }
    return client;
  }

  /** May send any command. */
  static synchronized MongoClient lenient() {
    if (lenient == null) {
      lenient = MongoClients.create(settings().build());
    }
    return lenient;
  }

  static MongoCollection<Document> collection(String name) {
    return client().getDatabase(NAME).getCollection(name);
  }

  /** How many index entries and documents the server has read. */
  static long reads() {
    return queryCount("scanned") + documentsRead();
  }

  static long documentsRead() {
    return queryCount("scannedObjects");
  }

  static long requests() {
    Document status = lenient().getDatabase("admin").runCommand(new Document("serverStatus", 1));
    return status.getEmbedded(List.of("network", "numRequests"), Number.class).longValue();
  }

  private static long queryCount(String name) {
    Document status = lenient().getDatabase("admin").runCommand(new Document("serverStatus", 1));
    return status.getEmbedded(List.of("metrics", "queryExecutor", name), Number.class).longValue();
  }

  /** A new collection for business data. */
  static MongoCollection<Document> fresh() {
    String name = "data-" + UUID.randomUUID();
    client().getDatabase(NAME).createCollection(name);
    return collection(name);
  }
}
