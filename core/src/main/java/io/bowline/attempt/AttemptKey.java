// SPDX-License-Identifier: Apache-2.0
package io.bowline.attempt;

/**
 * Identifies the message whose attempts are counted. Immutable.
 *
 * @param topic the topic it was received from
 * @param group the group that processes it
 * @param messageId its id: the same at each delivery, and for each member of the group. If a
 *     listener has several databases, the name of the message's database and a space come first
 */
public record AttemptKey(String topic, String group, String messageId) {}
