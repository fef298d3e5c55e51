// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.service;

import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.transport.TopicSpec;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/**
 * The names and the messages of a run. Key, body and failures of a message follow from its number.
 * Immutable.
 *
 * @param runId eight random hexadecimal digits, which are part of every name
 * @param messagesPerSecond messages per second, of all senders together
 * @param bodyBytes bytes of a body
 * @param maxBatchSize the most messages in one call of a handler
 */
public record ProofWorkload(
    String prefix,
    String runId,
    int messagesPerSecond,
    int keyCount,
    int bodyBytes,
    int lanes,
    int maxBatchSize) {
  /**
   * The number of sender processes. Each sender has its own keys, since order is promised for one
   * sender.
   */
  public static final int SENDER_COUNT = 2;

  private static final String NUMBER_HEADER = "prove-number";
  private static final String ID_PREFIX = "message-";

  public String topic() {
    return prefix + "-" + runId;
  }

  public String group() {
    return topic() + "-group";
  }

  /** The group that reads only at the end, so that the broker must keep every message for it. */
  public String groupReadingAtEnd() {
    return topic() + "-late";
  }

  public String deadLetterTopic() {
    return topic() + "-dead";
  }

  public TopicSpec spec() {
    return TopicSpec.of(topic())
        .lanes(lanes)
        .groups(group(), groupReadingAtEnd())
        .deadLetters(deadLetterTopic());
  }

  public TopicSpec deadLetterSpec() {
    return TopicSpec.of(deadLetterTopic())
        .lanes(1)
        .groups(TopicSpec.replayGroup(group()), TopicSpec.replayGroup(groupReadingAtEnd()));
  }

  /** The number of a message; empty for the SDK's own records, such as watermarks. */
  public static OptionalLong parseMessageNumber(Map<String, String> headers) {
    String number = headers.getOrDefault(NUMBER_HEADER, "");
    return number.matches("\\d{1,18}")
        ? OptionalLong.of(Long.parseLong(number))
        : OptionalLong.empty();
  }

  static long numberOfId(String id) {
    return Long.parseLong(id.substring(ID_PREFIX.length()));
  }

  /**
   * Returns the number of a message's key. The keys are skewed: a hundredth of them get a tenth of
   * the messages.
   */
  int keyOf(long message) {
    int sender = (int) (message % SENDER_COUNT);
    int own = (keyCount - sender + SENDER_COUNT - 1) / SENDER_COUNT;
    double draw = new SplittableRandom(message).nextDouble();
    int rank = (int) (draw * draw * own);
    return rank * SENDER_COUNT + sender;
  }

  Message message(long number) {
    return Message.to(topic())
        .id(ID_PREFIX + number)
        .key("key-" + keyOf(number))
        .header(NUMBER_HEADER, Long.toString(number))
        .body(bodyOf(number));
  }

  boolean isIntact(long number, Received message) {
    return message.key().equals(Optional.of("key-" + keyOf(number)))
        && Arrays.equals(bodyOf(number), message.body());
  }

  private byte[] bodyOf(long message) {
    byte[] body = new byte[bodyBytes];
    new SplittableRandom(message).nextBytes(body);
    return body;
  }

  /**
   * Whether the handler always fails for this message, as for about one in 1,000. The divisor is
   * odd, so that both senders have such messages.
   */
  static boolean isPoison(long message) {
    return message % 997 == 50;
  }

  /**
   * Returns how often the handler fails on purpose for a message. About one message in 100 fails
   * once, and one in 1,000 often enough to enter the retry store.
   */
  static int plannedFailureCount(long message) {
    if (message % 991 == 70) {
      return 4;
    }
    return message % 101 == 30 ? 1 : 0;
  }
}
