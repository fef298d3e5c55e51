// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.client;

import com.mongodb.client.ClientSession;
import io.bowline.engine.store.UnitOfWork;
import java.util.Optional;

/** The transaction of an inbox, while its handler runs. */
public record JoinableSession(MongoStoreDatabase database, ClientSession session) {
  /** The session of the handler on this thread, if its inbox is in this database. */
  public static Optional<ClientSession> find(MongoStoreDatabase database) {
    return UnitOfWork.findResource(JoinableSession.class)
        .filter(open -> open.database.isSameDatabase(database))
        .map(JoinableSession::session);
  }
}
