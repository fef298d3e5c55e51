// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import io.bowline.gap.GapStore;
import io.bowline.testkit.GapStoreConformance;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import java.util.Optional;
import java.util.OptionalLong;

final class MongoGapStoreIT extends GapStoreConformance {
  @Override
  protected GapStore open() {
    return MongoGapStore.in(TestDatabase.client(), TestDatabase.NAME);
  }

  /** The full check kills and freezes the database of a gap store only on PostgreSQL and Redis. */
  @Override
  protected Optional<BrokerServer> server() {
    return Boolean.getBoolean("bowline.long") ? Optional.of(Servers.mongoDb()) : Optional.empty();
  }

  @Override
  protected OptionalLong reads() {
    return OptionalLong.of(TestDatabase.reads());
  }
}
