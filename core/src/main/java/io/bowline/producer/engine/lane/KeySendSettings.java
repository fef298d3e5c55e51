// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

/**
 * The rules for all keys of a producer.
 *
 * @param maxInFlight how many messages of a key may be in flight
 * @param storeAssignsNumbers whether a store assigns their numbers; otherwise each queue counts
 */
record KeySendSettings(int maxInFlight, boolean storeAssignsNumbers) {}
