// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.engine.deleting.BatchedDeletes;
import io.bowline.outbox.engine.reading.ReadPace;
import io.bowline.outbox.engine.sending.BrokerContact;
import io.bowline.outbox.engine.sending.Destinations;
import io.bowline.outbox.engine.sending.RowSender;
import io.bowline.retry.SteadyClock;
import java.util.concurrent.Executor;

/**
 * What the lanes of a relay share. All of it is thread-safe.
 *
 * @param threads run the tasks of the lanes
 * @param wakeReader notifies the reader of a request that should not wait for its next poll
 */
public record RelayParts(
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
