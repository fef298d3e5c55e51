// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.Postponed;
import io.bowline.consumer.TypeRoutes;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import io.bowline.spring.engine.listener.Listener.MethodInvoker;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the method for a message without a type by the class that a Kafka deserializer makes of
 * it, since senders with a schema registry write no type header. Thread-safe.
 *
 * @param takingDeleteMarkers the methods that get null for an empty body
 * @param methodsByType the routes of all other messages
 * @param skipLog present if the group skips unknown types
 * @param hasDeadLetters whether the group has a topic for messages that cannot be read
 */
record DecodedClassRouter(
    Codec<?> deserializer,
    Map<Class<?>, MethodInvoker> methodsByClass,
    Set<MethodInvoker> takingDeleteMarkers,
    TypeRoutes<MethodInvoker> methodsByType,
    Optional<SkippedTypeLog> skipLog,
    boolean hasDeadLetters)
    implements MethodInvoker {

  /** How Spring's JSON deserializers begin their error for a message that names no class. */
  private static final String NO_TYPE_ERROR = "No type information in headers";

  @Override
  public CompletionStage<?> invoke(List<Received> messages, @Nullable Connection connection)
      throws Exception {
    return chooseMethod(messages.getFirst()).invoke(messages, connection);
  }

  private MethodInvoker chooseMethod(Received message) {
    // Protobuf writes no byte for a value whose fields all have their defaults.
    boolean isEmpty = message.body().length == 0;
    if (message.type().isPresent() || (isEmpty && mayBeDeleteMarker(message))) {
      return methodsByType.of(message);
    }
    Class<?> decoded;
    try {
      decoded = message.body(deserializer).getClass();
    } catch (Postponed outage) {
      throw outage;
    } catch (RuntimeException unreadable) {
      if (isEmpty || countsAsUnknownType(unreadable)) {
        return methodsByType.of(message);
      }
      throw unreadable;
    }
    return methodsByClass.entrySet().stream()
        .filter(one -> one.getKey().isAssignableFrom(decoded))
        .reduce((one, other) -> one.getKey().isAssignableFrom(other.getKey()) ? other : one)
        .map(Map.Entry::getValue)
        .map(method ->
            isEmpty && takingDeleteMarkers.contains(method) ? methodsByType.of(message) : method)
        .orElseGet(() -> skipOrReject(message, decoded));
  }

  /**
   * Whether an empty body may be no event. RabbitMQ and RocketMQ deliver a delete marker as an
   * empty body, of which a deserializer with a fixed class would make an event. So an empty body is
   * an event only if the deserializer needs the message's headers to read it.
   */
  private boolean mayBeDeleteMarker(Received message) {
    if (!message.raw().hasBody()) {
      return true;
    }
    try {
      var _ = Received.of(message.origin(), null, Map.of(), new byte[0]).body(deserializer);
      return true;
    } catch (Postponed outage) {
      throw outage;
    } catch (RuntimeException _) {
      return false;
    }
  }

  /** A bad body is skipped only where it would block its key, and never if a retry may read it. */
  private boolean countsAsUnknownType(RuntimeException unreadable) {
    return String.valueOf(unreadable.getMessage()).startsWith(NO_TYPE_ERROR)
        || (unreadable instanceof Undecodable && skipLog.isPresent() && !hasDeadLetters);
  }

  private MethodInvoker skipOrReject(Received message, Class<?> decoded) {
    if (skipLog.isEmpty()) {
      throw new Unprocessable(
          "Message %s of %s has no type header and was read as a %s, but there are methods only for %s. Add a method, or check the deserializer's settings"
              .formatted(
                  message.id(),
                  message.topic(),
                  decoded.getName(),
                  methodsByClass.keySet().stream().map(Class::getName).toList()));
    }
    skipLog.get().report(message, decoded.getName());
    return (_, _) -> Listener.COMPLETED_STAGE;
  }
}
