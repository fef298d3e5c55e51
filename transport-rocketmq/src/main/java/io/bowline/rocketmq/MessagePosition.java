// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.java.message.MessageViewImpl;

/**
 * The position of a message. Two deliveries with the same place are the same message, even after
 * its topic was created again, because the id is part of it.
 *
 * @param queue broker and queue: {@code broker-a/3}; the id itself if they are unknown
 * @param offset the offset in the queue
 * @param messageId the broker's id of the message
 */
record MessagePosition(String queue, long offset, String messageId) {

  /**
   * A delivery by the broker.
   *
   * @param place the position of the message
   * @param popTime when the broker delivered it: the same for all messages of a queue that were
   *     delivered together
   * @param ordered whether the group is ordered: then the queue delivers nothing more until all of
   *     these are settled
   */
  record Popped(MessagePosition place, String popTime, boolean ordered) {}

  /** The revive queue in the handles of ordered groups. */
  private static final String IN_ORDER = "999";

  /**
   * Reads the receipt handle: start offset, pop time, invisible time, revive queue, topic kind,
   * broker, queue, offset. A message with another handle format gets a place of its own.
   */
  static Popped of(MessageView view) {
    String id = view.getMessageId().toString();
    String handle = view instanceof MessageViewImpl known ? known.getReceiptHandle() : "";
    String[] parts = handle.split(" ", -1);
    if (parts.length < 8 || !parts[6].matches("\\d{1,9}") || !parts[7].matches("\\d{1,18}")) {
      return new Popped(new MessagePosition(id, 0, id), handle, false);
    }
    MessagePosition place =
        new MessagePosition(parts[5] + "/" + parts[6], Long.parseLong(parts[7]), id);
    return new Popped(place, parts[1], parts[3].equals(IN_ORDER));
  }

  /** The queue's number, or 0 if unknown. */
  int queueNumber() {
    String number = queue.substring(queue.lastIndexOf('/') + 1);
    return number.matches("\\d{1,9}") ? Integer.parseInt(number) : 0;
  }

  @Override
  public String toString() {
    return queue.equals(messageId) ? messageId : queue + "@" + offset + " " + messageId;
  }
}
