// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.engine.deleting.ConfirmedRowDeleter;
import io.bowline.outbox.engine.reading.OutboxReadScheduler;
import io.bowline.outbox.engine.sending.RelayDestinationRegistry;
import java.util.function.LongSupplier;

/**
 * The parts of a relay that all of its lanes share. Each is thread-safe.
 *
 * @param steadyTrafficThreads serve a lane while its reads return few rows
 * @param backlogThreads serve a lane while it is behind, when work in parallel pays
 * @param wakeReader notifies the reader of a request that should not wait for its next poll
 */
public record RelayLaneContext(
    OutboxStore store,
    RelayLeaseValidity leaseValidity,
    OutboxReadScheduler readScheduler,
    RelayMemoryLimit memory,
    RelayDestinationRegistry destinations,
    RowSendDispatcher sendDispatcher,
    ConfirmedRowDeleter rowDeleter,
    OutboxMeters meters,
    RelayWarningLog log,
    RelayLaneExecutors steadyTrafficThreads,
    RelayLaneExecutors backlogThreads,
    LongSupplier nanoClock,
    Runnable wakeReader) {
  long nowNanos() {
    return nanoClock.getAsLong();
  }
}
