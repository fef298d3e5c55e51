// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.retrystore.RetryQueues;
import io.bowline.transport.Transport;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The collaborators that all classes of a consumer's retry store engine share.
 *
 * @param transport encodes header values of its client
 * @param leaseLimits how much is leased at the same time; it follows the consumer's memory
 * @param onMessageRemoved counts a stored message that is done
 * @param onThreadDied gets the failure that has ended the store's thread
 */
record RetryStoreComponents(
    String group,
    RetryStoreSettings settings,
    RetryQueues queues,
    RetryStoreMonitor state,
    Supplier<RetryQueues.Limits> leaseLimits,
    Transport transport,
    CallAdmissionGate gate,
    Machine machine,
    SteadyClock clock,
    Consumer<InFlightMessage> onMessageRemoved,
    Consumer<Throwable> onThreadDied) {}
