// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.Outboxes;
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

  Kind kind();

  /** Opens its outboxes, without using them yet. */
  Outboxes outboxes();

  /** Opens a SQL database, without using it yet. */
  DataSource database();

  /** Runs a query on its gap store. */
  <T> T gaps(Function<GapStore, T> question);
}
