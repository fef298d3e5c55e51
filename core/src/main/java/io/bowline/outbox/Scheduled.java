// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import java.time.Instant;

/**
 * A message that waits in an outbox for its due time. A database cuts each text after 255
 * characters.
 *
 * @param messageId the id, by which it is rescheduled or cancelled
 * @param topic the topic
 * @param key the key; empty for a message without one
 * @param due when it is released, by the clock of the store, in whole milliseconds
 */
public record Scheduled(String messageId, String topic, String key, Instant due) {}
