// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds out how an existing queue was declared. AMQP has no request for that, but a broker that
 * refuses a declaration names one difference. So the queue is declared again with the named value,
 * until the broker accepts. The queue is not changed.
 */
final class QueueArgumentReader {
  /** The flags of a declaration, by the names in the broker's refusals. */
  static final String DURABLE = "durable";

  static final String AUTO_DELETE = "auto_delete";

  /**
   * Matches a refusal such as {@code inequivalent arg 'x-expires' for queue 'q' in vhost '/':
   * received … but …}.
   */
  private static final Pattern INEQUIVALENT_ARGUMENT_PATTERN =
      Pattern.compile(
          "inequivalent arg '([^']+)' for .* but current is"
              + " (?:none|'([^']*)'|the value '(.*)' of type '(\\w+)')");

  private QueueArgumentReader() {}

  /**
   * Declares a queue, which creates it if it does not exist.
   *
   * @return its arguments, and its flags where they differ from a durable queue's
   * @throws IOException or a ShutdownSignalException, if the broker refuses it for another reason
   */
  static Map<String, Object> declareAndReadArguments(
      AmqpChannels channels, String queue, Map<String, Object> arguments) throws IOException {
    Map<String, Object> found = new HashMap<>(arguments);
    Set<String> named = new HashSet<>();
    while (true) {
      try {
        declareQueue(channels, queue, found);
        if (!"quorum".equals(found.get("x-queue-type"))) {
          // Only quorum queues have a delivery limit; the others accept any value for it.
          found.remove("x-delivery-limit");
        }
        return found;
      } catch (IOException | ShutdownSignalException refused) {
        Matcher difference =
            INEQUIVALENT_ARGUMENT_PATTERN.matcher(RabbitErrorClassifier.describe(refused));
        if (!difference.find() || !named.add(difference.group(1))) {
          throw refused;
        }
        adoptCurrentValue(difference, found);
      }
    }
  }

  private static void declareQueue(
      AmqpChannels channels, String queue, Map<String, Object> argumentsAndFlags)
      throws IOException {
    Map<String, Object> arguments = new HashMap<>(argumentsAndFlags);
    boolean durable = !Boolean.FALSE.equals(arguments.remove(DURABLE));
    boolean autoDelete = Boolean.TRUE.equals(arguments.remove(AUTO_DELETE));
    channels.runRequestWithRawErrors(
        channel -> channel.queueDeclare(queue, durable, false, autoDelete, arguments));
  }

  private static void adoptCurrentValue(Matcher difference, Map<String, Object> argumentsAndFlags) {
    Object value = parseCurrentValue(difference);
    if (value == null) {
      argumentsAndFlags.remove(difference.group(1));
    } else {
      argumentsAndFlags.put(difference.group(1), value);
    }
  }

  private static @Nullable Object parseCurrentValue(Matcher difference) {
    String untyped = difference.group(2); // a flag, or a value of the type that was declared
    String text = difference.group(3);
    if (text == null) {
      if (untyped == null) {
        return null;
      }
      return untyped.matches("true|false") ? Boolean.valueOf(untyped) : numberOrText(untyped);
    }
    return switch (difference.group(4)) {
      case "bool" -> Boolean.valueOf(text);
      case "longstr" -> text;
      default -> numberOrText(text);
    };
  }

  private static Object numberOrText(String text) {
    return text.matches("-?\\d{1,18}") ? Long.valueOf(text) : text;
  }
}
