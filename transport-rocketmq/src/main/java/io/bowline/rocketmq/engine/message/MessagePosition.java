// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.message;

import io.bowline.rocketmq.engine.connect.GrpcMessageConverter;
import java.util.regex.Pattern;
import org.apache.rocketmq.client.apis.message.MessageView;

/**
 * The position of a message. Two deliveries with the same position are the same message, even after
 * its topic was created again, because the id is part of it.
 *
 * @param queue broker and queue: {@code broker-a/3}, after a prefix for a retry topic; the id
 *     itself if they are unknown
 * @param offset the offset in the queue
 * @param messageId the broker's id of the message
 */
public record MessagePosition(String queue, long offset, String messageId) {

  /**
   * What a receipt handle reveals about one delivery by the broker.
   *
   * @param position the position of the message
   * @param popTime when the broker delivered it: the same for all messages of a queue that were
   *     delivered together
   * @param ordered whether the group is ordered: then the queue delivers nothing more until all of
   *     these are settled
   * @param groupOffset the group's position in the queue when the broker read it. For a message of
   *     a retry topic, or with another handle format, its own offset
   */
  public record ReceiptHandleInfo(
      MessagePosition position, String popTime, boolean ordered, long groupOffset) {}

  /** The topic kind in the handles of messages that are not from a retry topic. */
  private static final String NON_RETRY_TOPIC_KIND = "0";

  private static final Pattern QUEUE_NUMBER_PATTERN = Pattern.compile("\\d{1,9}");
  private static final Pattern OFFSET_PATTERN = Pattern.compile("\\d{1,18}");

  /**
   * The value in a receipt handle's revive queue field by which the broker shows that the group is
   * ordered.
   */
  private static final String ORDERED_GROUP_REVIVE_QUEUE_ID = "999";

  /**
   * Reads the receipt handle: start offset, pop time, invisible time, revive queue, topic kind,
   * broker, queue, offset. A message with another handle format gets a position of its own.
   */
  public static ReceiptHandleInfo fromReceiptHandle(MessageView view) {
    String id = view.getMessageId().toString();
    String handle = GrpcMessageConverter.receiptHandle(view);
    String[] parts = handle.split(" ", -1);
    if (parts.length < 8
        || !QUEUE_NUMBER_PATTERN.matcher(parts[6]).matches()
        || !OFFSET_PATTERN.matcher(parts[7]).matches()) {
      return new ReceiptHandleInfo(new MessagePosition(id, 0, id), handle, false, 0);
    }
    boolean retry = !parts[4].equals(NON_RETRY_TOPIC_KIND);
    // A retry topic has the same queue numbers and offsets as its topic.
    String queue = (retry ? "retry" + parts[4] + "/" : "") + parts[5] + "/" + parts[6];
    long offset = Long.parseLong(parts[7]);
    long from =
        retry || !OFFSET_PATTERN.matcher(parts[0]).matches() ? offset : Long.parseLong(parts[0]);
    return new ReceiptHandleInfo(
        new MessagePosition(queue, offset, id),
        parts[1],
        parts[3].equals(ORDERED_GROUP_REVIVE_QUEUE_ID),
        from);
  }

  /**
   * The handle that settles a message after its lease was changed. In an unordered group the broker
   * records the new lease as a batch that starts at this message, and finds it only by that start.
   * A proxy in local mode (5.5.0) leaves the start of the original batch in the handle.
   */
  public static String correctRenewedHandle(String handle) {
    String[] parts = handle.split(" ", -1);
    if (parts.length < 8
        || parts[3].equals(ORDERED_GROUP_REVIVE_QUEUE_ID)
        || !OFFSET_PATTERN.matcher(parts[7]).matches()) {
      return handle;
    }
    parts[0] = parts[7];
    return String.join(" ", parts);
  }

  /** Reads the {@link #toString} of a position whose queue is known. */
  public static MessagePosition parse(String text) {
    int id = text.indexOf(' ');
    int offset = text.lastIndexOf('@', id);
    return new MessagePosition(
        text.substring(0, offset),
        Long.parseLong(text, offset + 1, id, 10),
        text.substring(id + 1));
  }

  /** The queue's number, or 0 if unknown. */
  public int queueNumber() {
    String number = queue.substring(queue.lastIndexOf('/') + 1);
    return QUEUE_NUMBER_PATTERN.matcher(number).matches() ? Integer.parseInt(number) : 0;
  }

  @Override
  public String toString() {
    return queue.equals(messageId) ? messageId : queue + "@" + offset + " " + messageId;
  }
}
