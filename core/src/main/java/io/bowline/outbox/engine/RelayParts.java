// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.OutboxStore;
import io.bowline.retry.SteadyClock;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What the lanes of a relay share. All of it is thread-safe.
 *
 * @param threads run the tasks of the lanes
 * @param skipped how many rows all lanes skip
 * @param wakeReader has the reader poll soon
 */
record RelayParts(
    OutboxStore store,
    SteadyClock clock,
    Executor threads,
    LeaseTerm term,
    RelayMemory memory,
    Destinations destinations,
    RowSender sender,
    BatchedDeletes deletes,
    SearchBudget searches,
    AtomicLong skipped,
    OutboxMeters meters,
    RelayLog log,
    Runnable wakeReader) {
  long nanos() {
    return clock.nanos();
  }
}
