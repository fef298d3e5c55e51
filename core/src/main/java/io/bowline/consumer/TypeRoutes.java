// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Names;
import io.bowline.message.Received;
import io.bowline.message.engine.DeclaredEvent;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Chooses a handler by the {@linkplain Received#type type} of a message, for a topic with several
 * types. All of them are handled by one consumer, so the order of a key holds across types.
 *
 * <pre>{@code
 * TypeRoutes<Handler> routes =
 *     TypeRoutes.<Handler>empty()
 *         .on("order.placed", Handler.typed(placed, (order, message) -> bill(order)))
 *         .on("order.cancelled", Handler.typed(cancelled, (order, message) -> refund(order)));
 * bowline.consumer("orders", "billing").start(message -> routes.of(message).handle(message));
 * }</pre>
 *
 * <p>Names are compared exactly, and no class is loaded by a name. Immutable.
 *
 * @param <H> any kind of handler
 */
public final class TypeRoutes<H> {
  /** The most characters of an unknown message type that an error message shows. */
  private static final int MAX_SHOWN_TYPE_CHARS = 200;

  private final Map<String, H> handlersByType;
  private final @Nullable H fallbackHandler;

  private TypeRoutes(Map<String, H> handlersByType, @Nullable H fallbackHandler) {
    this.handlersByType = handlersByType;
    this.fallbackHandler = fallbackHandler;
  }

  /** Returns routes that have no handler for any type yet. */
  public static <H> TypeRoutes<H> empty() {
    return new TypeRoutes<>(Map.of(), null);
  }

  /**
   * Returns a copy with a handler for this type.
   *
   * @throws IllegalArgumentException if the name is blank, or has a handler already
   */
  @CheckReturnValue
  public TypeRoutes<H> on(String type, H handler) {
    Map<String, H> more = new TreeMap<>(handlersByType);
    if (more.put(Names.required("type", type), Objects.requireNonNull(handler)) != null) {
      throw new IllegalArgumentException("Type " + type + " has a handler already");
    }
    return new TypeRoutes<>(more, fallbackHandler);
  }

  /**
   * Returns a copy with a handler for the type and the former types that a class declares with
   * {@link io.bowline.message.BowlineEvent}; for a sealed one, also for those of its subclasses.
   *
   * @throws IllegalArgumentException if the class declares no type, or one has a handler already
   */
  @CheckReturnValue
  public TypeRoutes<H> on(Class<?> event, H handler) {
    Set<String> types =
        DeclaredEvent.of(event).map(one -> one.classesByTypeName().keySet()).orElse(Set.of());
    if (types.isEmpty()) {
      throw new IllegalArgumentException(
          "%s declares no type: give it @BowlineEvent(type = …), or pass the type's name"
              .formatted(event.getName()));
    }
    TypeRoutes<H> routes = this;
    for (String type : types) {
      routes = routes.on(type, handler);
    }
    return routes;
  }

  /**
   * Returns a copy with a handler for messages of all other types, and for those without a type.
   * One that does nothing skips them.
   */
  @CheckReturnValue
  public TypeRoutes<H> otherwise(H handler) {
    return new TypeRoutes<>(handlersByType, Objects.requireNonNull(handler));
  }

  /**
   * The handler for a message.
   *
   * @throws Unprocessable if there is none: the message is dead-lettered at once
   */
  public H of(Received message) {
    String type = message.type().orElse(null);
    H handler = type == null ? null : handlersByType.get(type);
    if (handler != null) {
      return handler;
    }
    if (fallbackHandler != null) {
      return fallbackHandler;
    }
    throw new Unprocessable(
        "Message %s of %s has %s, and there are handlers only for %s. Add a handler, or let the sender name one of these"
            .formatted(
                LogSafeText.formatName(message.id()),
                message.topic(),
                describeType(type),
                handlersByType.keySet()));
  }

  private static String describeType(@Nullable String type) {
    return type == null
        ? "no type header"
        : "the type '" + LogSafeText.truncateAndEscape(type, MAX_SHOWN_TYPE_CHARS) + "'";
  }
}
