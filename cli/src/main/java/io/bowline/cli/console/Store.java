// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.Outboxes;
import io.bowline.cli.repair.SqlOutboxes;
import io.bowline.gap.GapStore;
import java.util.function.Function;
import javax.sql.DataSource;

/** A database or a Redis that the console reads. Thread-safe. */
public interface Store {
  /** What is at an address. */
  enum Kind {
    /** Has all stores. */
    SQL,
    /** Has outboxes, inboxes and gaps. */
    MONGODB,
    /** Has gaps and a dedupe store. */
    REDIS
  }

  /** The address as it was given; it may contain secrets. */
  String address();

  /** Whether it is a SQL database. */
  boolean isDatabase();

  /** What it is. By default, Redis is the only store that is no SQL database. */
  default Kind kind() {
    return isDatabase() ? Kind.SQL : Kind.REDIS;
  }

  /** Opens its outboxes, without using them yet. */
  default Outboxes outboxes() {
    return new SqlOutboxes(database());
  }

  /** Opens a SQL database, without using it yet. */
  DataSource database();

  /** Runs a query on its gap store. */
  <T> T gaps(Function<GapStore, T> question);
}
