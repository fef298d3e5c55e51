// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.OutboxStore;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.retry.Retry;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The settings of a relay, as its builder describes them. */
public record RelaySettings(
    OutboxStore store,
    String label,
    ProducerInternals producer,
    Duration leaseDuration,
    int laneThreadCount,
    Duration degradedAfterAge,
    Retry retry,
    Duration minPollPause,
    boolean publishesWatermarks,
    @Nullable MeterRegistry registry) {}
