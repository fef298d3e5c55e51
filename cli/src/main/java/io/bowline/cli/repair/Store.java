// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.repair.engine.RepairRequest;
import java.util.List;
import java.util.function.Function;
import javax.sql.DataSource;

/** A database or a Redis that a command or the console uses. Thread-safe. */
public interface Store {
  /** The kind of server at a store's address. */
  enum Kind {
    /** A SQL database, which can hold every kind of store. */
    SQL,
    /** A MongoDB, which can hold outboxes, inboxes and gaps. */
    MONGODB,
    /** A Redis, which can hold gaps and a dedupe store. */
    REDIS
  }

  /** The address as it was given; it may contain secrets. */
  String address();

  Kind kind();

  /** The databases of those stores that are of SQL. */
  static List<DataSource> databasesOf(List<? extends Store> stores) {
    return stores.stream().filter(one -> one.kind() == Kind.SQL).map(Store::database).toList();
  }

  /** Opens the outboxes of this store, without using them yet. */
  default Outboxes outboxes() {
    return new SqlOutboxes(database());
  }

  /** Opens a SQL database, without using it yet. */
  DataSource database();

  /** The address of a Redis, with its password. */
  default String redisAddress() {
    return address();
  }

  /** What the senders of some gaps of a group must run; nothing unless this store has its inbox. */
  default List<RepairRequest> readRepairRequests(List<Gap> gaps) {
    if (kind() != Kind.SQL || gaps.stream().noneMatch(RepairRequest::covers)) {
      return List.of();
    }
    Gap any = gaps.getFirst();
    return RepairRequest.read(JdbcRepair.openReceiver(database(), any.topic(), any.group()), gaps);
  }

  /** Runs a query on the gap store at this address. */
  <T> T gaps(Function<GapStore, T> query);
}
