// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

/** Numbers the shared queries, of which one runs at a time. Thread-safe. */
final class QueryCounter {
  private volatile long begun;
  private volatile long done;

  /** A query starts; called by one thread. */
  void begin() {
    begun = begun() + 1;
  }

  /** The result of the query was passed to the lanes. */
  void end() {
    done = begun;
  }

  /** The latest query that started: later ones do not return what is deleted now. */
  long begun() {
    return begun;
  }

  /** The latest query that has ended, as have all before it. */
  long done() {
    return done;
  }
}
