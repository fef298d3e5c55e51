// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import com.mongodb.client.MongoClient;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;

/** Creates Bowline's collections and indexes. Their names begin with {@code bowline_}. */
public final class MongoSchema {
  private MongoSchema() {}

  /**
   * Creates what is missing. Any number of instances may call this at each start. The account needs
   * the role {@code readWrite}.
   *
   * @throws IllegalStateException if the server is standalone, or older than 6.0
   * @throws MongoStoreException if MongoDB fails
   */
  public static void create(MongoClient client, String database) {
    new MongoStoreDatabase(client, database).createCollections();
  }
}
