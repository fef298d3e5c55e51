// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.OutboxStore;
import io.bowline.retry.SteadyClock;
import java.util.concurrent.Executor;

/**
 * What the lanes of a relay share. All of it is thread-safe.
 *
 * @param threads run the tasks of the lanes
 * @param wakeReader notifies the reader of a request that should not wait for its next poll
 */
record RelayParts(
    OutboxStore store,
    SteadyClock clock,
    Executor threads,
    LeaseTerm term,
    RelayMemory memory,
    Destinations destinations,
    RowSender sender,
    BrokerContact contact,
    BatchedDeletes deletes,
    ReadPace pace,
    OutboxMeters meters,
    RelayLog log,
    Runnable wakeReader) {
  long nanos() {
    return clock.nanos();
  }
}
