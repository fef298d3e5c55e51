// SPDX-License-Identifier: Apache-2.0
/**
 * Simulations of producers, consumers and a failing broker in virtual time, repeatable by their
 * seed.
 *
 * <p>Under crashes and faults of the broker, each run checks the guarantees on outcomes,
 * acknowledgements, order, limits and false alarms. A relay may send only while it has its lease
 * and no move has gone on without it, and may park a key only at its first unsent message. If one
 * relay is cut off, a healthy one must take over in time.
 *
 * <p>Features that disturb each other seldom lose a message. More often they stop healthy keys,
 * overload a partner or report something untrue. So each episode of a combination has just one kind
 * of trouble, and counters, health and the gap report must agree with what happened.
 *
 * <p>Threads switch only where one waits, begins or ends, so races between those points need other
 * tests. So do real transports, full windows, blocked brokers, interrupted handlers and frozen
 * producers. The combinations leave out the starting position of a group and virtual threads. The
 * inbox and the version guard are models that skip duplicates and check stamps, so their SQL needs
 * other tests.
 */
@NullMarked
package io.bowline.testkit.simulation;

import org.jspecify.annotations.NullMarked;
