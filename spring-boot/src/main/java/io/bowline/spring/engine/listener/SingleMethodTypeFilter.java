// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.Unprocessable;
import io.bowline.engine.LogSafeText;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.engine.DeclaredEvent;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which messages the only method of a group gets, if its annotation names no types.
 * Messages without a type always reach it. So do those that another client has given another type,
 * if the method's class is not declared and {@code unknown-types} is not set: Spring's serializers
 * name the sender's class, and ported listeners ignore that name. Thread-safe.
 */
final class SingleMethodTypeFilter {
  private static final Logger log = LoggerFactory.getLogger(Listener.class);

  /** The most names of other types that are warned of. */
  private static final int MAX_WARNED_TYPES = 100;

  /** The most characters of a sender's type name in a log line or an error. */
  private static final int MAX_SHOWN_TYPE_LENGTH = 200;

  private final ListenerMethod method;
  private final ListenerSettings settings;
  private final Class<?> valueClass;
  private final Set<String> acceptedTypeNames;
  private final boolean isDeclaredEvent;
  private final Consumer<Received> onSkipped;
  private final Set<String> warnedTypes = ConcurrentHashMap.newKeySet();

  private SingleMethodTypeFilter(
      ListenerMethod method,
      ListenerSettings settings,
      Class<?> valueClass,
      Consumer<Received> onSkipped) {
    this.method = method;
    this.settings = settings;
    this.valueClass = valueClass;
    this.acceptedTypeNames = ListenerValueDecoderFactory.classesByTypeName(valueClass).keySet();
    this.isDeclaredEvent = DeclaredEvent.of(valueClass).isPresent();
    this.onSkipped = onSkipped;
  }

  /**
   * Empty if the class of the method's value stands for no particular type, as a String or a tree
   * of JSON does.
   *
   * @param onSkipped called for each message that is acknowledged without a call
   */
  static Optional<SingleMethodTypeFilter> of(
      ListenerMethod method,
      ListenerSettings settings,
      Class<?> valueClass,
      Consumer<Received> onSkipped) {
    boolean general =
        valueClass.isArray()
            || valueClass.isPrimitive()
            || valueClass.getName().startsWith("java.")
            || Iterable.class.isAssignableFrom(valueClass)
            || (Modifier.isAbstract(valueClass.getModifiers()) && !valueClass.isSealed());
    return general && DeclaredEvent.of(valueClass).isEmpty()
        ? Optional.empty()
        : Optional.of(new SingleMethodTypeFilter(method, settings, valueClass, onSkipped));
  }

  /**
   * The messages for the method, without those that are skipped.
   *
   * @throws Unprocessable if one is to become a dead letter
   */
  List<Received> selectAcceptedMessages(List<Received> messages) {
    if (messages.size() == 1) {
      return acceptSkipOrRejectByType(messages.getFirst()) ? messages : List.of();
    }
    return messages.stream().filter(this::acceptSkipOrRejectByType).toList();
  }

  private boolean acceptSkipOrRejectByType(Received message) {
    String type = message.type().orElse(null);
    if (type == null || isAcceptedType(type)) {
      return true;
    }
    if (settings.skipsUnknownTypes()) {
      onSkipped.accept(message);
      return false;
    }
    String shown = LogSafeText.truncateAndEscape(type, MAX_SHOWN_TYPE_LENGTH);
    if (isDeclaredEvent
        || settings.hasUnknownTypesSetting()
        || message.headers().containsKey(Message.TYPE)) {
      throw new Unprocessable(
          "Message %s of %s has the type '%s', but %s takes %s, whose types are %s. Add a method for it, which may be empty; for batches, take a List of a sealed interface of all types instead. Only if it is the same event under another name, add that name to %s"
              .formatted(
                  message.id(),
                  message.topic(),
                  shown,
                  method,
                  valueClass.getName(),
                  acceptedTypeNames,
                  isDeclaredEvent ? "formerTypes" : "the listener's types"));
    }
    if (warnedTypes.size() < MAX_WARNED_TYPES && warnedTypes.add(shown)) {
      log.warn(
          "{} gets messages of the type '{}' from {}, and reads them as a {}. If they are another"
              + " event, declare that class with @BowlineEvent, or set unknown-types. If they are"
              + " the same, add the name to the listener's types. Logged once for each type",
          method,
          shown,
          message.topic(),
          valueClass.getName());
    }
    return true;
  }

  /**
   * Whether the method takes messages with this type name. For a class without
   * {@code @BowlineEvent} the package is ignored, since Spring's serializers send a class's full
   * name, and a receiver's copy has another package.
   */
  private boolean isAcceptedType(String type) {
    if (acceptedTypeNames.contains(type)) {
      return true;
    }
    String simple = type.substring(Math.max(type.lastIndexOf('.'), type.lastIndexOf('$')) + 1);
    return !isDeclaredEvent && simple.equals(valueClass.getSimpleName());
  }
}
