// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.backlog.BacklogMonitor;
import io.bowline.consumer.engine.disposition.ParkedKeys;
import io.bowline.consumer.engine.framework.CallLimits;
import io.bowline.consumer.engine.health.ConsumerHealthMonitor;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.health.StoreOutageDetector;
import io.bowline.consumer.engine.scheduling.ArrivalListener;
import io.bowline.consumer.engine.scheduling.HandlerThreadPool;
import io.bowline.consumer.engine.scheduling.RedeliveryTracker;
import io.bowline.engine.MemoryBudget;
import io.bowline.engine.machine.Machine;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a consumer that outlive its subscriptions. The engine hands them to each new poll
 * loop, which gives its stages only those that they use.
 */
record ConsumerComponents(
    CallLimits limits,
    HandlerThreadPool threads,
    KeyQueueRunner queueRunner,
    List<ArrivalListener> arrivalListeners,
    @Nullable ParkedKeys parkedKeys,
    StoreOutageDetector storeOutageDetector,
    CallAdmissionGate gate,
    ConsumerHealthMonitor healthMonitor,
    ConsumerMeters meters,
    BacklogMonitor backlogMonitor,
    Machine machine,
    RedeliveryTracker earlierDeliveries,
    BooleanSupplier hasInbox,
    MemoryBudget.MemoryQuota memoryShare) {}
