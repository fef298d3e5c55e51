// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

/**
 * The broker's confirmation that it stored a message as durably as it is configured to. A send in a
 * transaction gets one at once, which only {@linkplain #awaitsCommit awaits the commit}.
 *
 * @param messageId the id of the message
 * @param topic its topic
 * @param lane its lane; -1 if it awaits a commit
 * @param position the broker's name for the position: an offset on Kafka, a message id on RocketMQ;
 *     empty if the broker does not report one
 */
public record Receipt(String messageId, String topic, int lane, String position) {
  /**
   * Whether the message was sent in a transaction, or appended to an outbox just after one, so that
   * the broker had not seen it yet. It is sent if that transaction commits, and dropped by a
   * rollback.
   */
  public boolean awaitsCommit() {
    return lane < 0;
  }
}
