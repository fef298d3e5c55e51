// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.engine.DeclaredEvent;
import io.bowline.spring.ValueCodecs;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/** Writes values into messages and reads them back, with the application's mapper. Thread-safe. */
public final class ValueMessageConverter {
  private final ObjectProvider<ValueCodecs> codecs;
  private final MessageKeyConverter keyConverter;
  private final Supplier<Boolean> codecsHandleTextAndBytes;

  /** A codec is kept for each class that was sent, since creating one copies the mapper. */
  private final Map<Class<?>, Codec<Object>> writeCodecsByClass = new ConcurrentHashMap<>();

  /** The codecs of the classes that a test has read. */
  private final Map<Class<?>, Codec<Object>> readCodecsByClass = new ConcurrentHashMap<>();

  private final EventClassRegistry events;

  /**
   * Creates an instance for use outside the starter's beans: keys are text, and topics have no
   * placeholders.
   */
  public ValueMessageConverter(ObjectProvider<ValueCodecs> codecs) {
    this(
        codecs,
        MessageKeyConverter.TEXT,
        new EventClassRegistry(DeclaredEvent::topic, CompletableFuture::completedFuture));
  }

  public ValueMessageConverter(
      ObjectProvider<ValueCodecs> codecs,
      MessageKeyConverter keyConverter,
      EventClassRegistry events) {
    this.events = events;
    this.keyConverter = keyConverter;
    this.codecs = codecs;
    this.codecsHandleTextAndBytes =
        SingletonSupplier.of(() -> codecs.getIfUnique() instanceof TextConvertingCodecs);
  }

  /** A message with this key, or without one for null. */
  public Message newKeyedMessage(String topic, @Nullable Object key) {
    return keyConverter.newKeyedMessage(topic, key);
  }

  /**
   * The message for an event with a declaration, complete with its body.
   *
   * @throws IllegalArgumentException if it has none, its key is null, or it cannot be written
   */
  public Message toEventMessage(Object event) {
    return toMessage(event, false);
  }

  /**
   * As {@link #toEventMessage}, and waits for the creation of its topic, since no relay repeats the
   * send.
   */
  public Message toEventMessageAwaitingTopic(Object event) {
    return toMessage(event, true);
  }

  private Message toMessage(Object event, boolean awaitsTopic) {
    Objects.requireNonNull(event, "The event is null");
    DeclaredEvent declared = DeclaredEvent.require(event);
    return withSerializedBody(
        keyConverter.newKeyedMessage(
            events.resolveAndCreateTopic(declared, awaitsTopic), declared, event),
        event);
  }

  /**
   * Returns a converter with the same codecs and key format that uses the event classes of an
   * application.
   */
  public ValueMessageConverter withEventClasses(EventClassRegistry eventClasses) {
    return eventClasses.equals(events)
        ? this
        : new ValueMessageConverter(codecs, keyConverter, eventClasses);
  }

  /**
   * The message with this value as its body. A String or byte[] is taken as it is. Any other value
   * also sets the content type and the type, unless the caller has set them.
   *
   * @throws NullPointerException if the value is null
   * @throws IllegalArgumentException if the value is a message, or cannot be written
   * @throws IllegalStateException if the application has nothing to write it
   */
  public Message withSerializedBody(Message message, Object value) {
    Objects.requireNonNull(
        value,
        () ->
            "The value for topic %s is null. For an empty body, pass a Message without a value"
                .formatted(message.topic()));
    if ((value instanceof String || value instanceof byte[]) && codecsHandleTextAndBytes.get()) {
      return message.body(
          value, writeCodecsByClass.computeIfAbsent(value.getClass(), this::createCodec));
    }
    if (value instanceof String text) {
      return message.text(text);
    }
    if (value instanceof byte[] bytes) {
      return message.body(bytes);
    }
    rejectMessageAsValue(message, value);
    Class<?> type =
        value instanceof Enum<?> constant
            ? constant.getDeclaringClass()
            : ClassUtils.getUserClass(value);
    // The headers that a copy has from its original describe another body.
    Map<String, String> own =
        message.raw().map(raw -> raw.rest(message.headers())).orElse(message.headers());
    Message written =
        message.body(value, writeCodecsByClass.computeIfAbsent(type, this::createCodec));
    EventClassRegistry.rejectSerializedEventSource(type, written);
    String contentType = own.get(Codec.CONTENT_TYPE);
    if (contentType != null) {
      written = written.header(Codec.CONTENT_TYPE, contentType);
    }
    Optional<String> named = typeNameInHeaders(own);
    if (named.isEmpty()) {
      Optional<String> afterCodec = typeNameInHeaders(written.headers());
      boolean namedByCodec =
          afterCodec.isPresent() && !afterCodec.equals(typeNameInHeaders(message.headers()));
      // Message.body has already set the type of a class with @BowlineEvent.
      boolean declared = DeclaredEvent.of(type).isPresent();
      return isUsableAsTypeName(type) && !namedByCodec && !declared
          ? written.type(type.getSimpleName())
          : written;
    }
    return named.equals(typeNameInHeaders(written.headers())) ? written : written.type(named.get());
  }

  /**
   * Decodes the value of a message; empty if its type name belongs to another class that the
   * application has sent, or is not one that a declared event accepts.
   */
  public <T> Optional<T> readValue(Received message, Class<T> type) {
    if ((type == String.class || type == byte[].class) && !codecsHandleTextAndBytes.get()) {
      return Optional.of(type.cast(type == String.class ? message.text() : message.body()));
    }
    String name = message.type().orElse(null);
    List<Class<?>> named =
        Stream.of(List.<Class<?>>of(type), declaredClassesOf(type), writeCodecsByClass.keySet())
            .<Class<?>>flatMap(Collection::stream)
            .filter(one -> name != null && hasTypeName(one, name))
            .toList();
    if (named.isEmpty() && DeclaredEvent.of(type).isPresent() && name != null) {
      return Optional.empty();
    }
    Stream<Class<?>> candidates = named.isEmpty() ? Stream.of(type) : named.stream();
    return candidates
        .filter(type::isAssignableFrom)
        .findFirst()
        .map(one ->
            type.cast(message.body(readCodecsByClass.computeIfAbsent(one, this::createCodec))));
  }

  private static Collection<Class<?>> declaredClassesOf(Class<?> type) {
    return DeclaredEvent.of(type).map(one -> one.classesByTypeName().values()).orElse(List.of());
  }

  private static boolean hasTypeName(Class<?> type, String name) {
    return DeclaredEvent.of(type)
        .map(declared -> type.equals(declared.classesByTypeName().get(name)))
        .orElseGet(() -> type.getSimpleName().equals(name));
  }

  private static void rejectMessageAsValue(Message message, Object value) {
    if (value instanceof Message
        || value instanceof Received
        || value instanceof org.springframework.messaging.Message<?>) {
      throw new IllegalArgumentException(
          "The value for topic %s is itself a message (%s). Pass its payload as the value, or pass a Message of Bowline as the only argument; Message.copyOf makes one of a Received"
              .formatted(message.topic(), value.getClass().getName()));
    }
  }

  /** Finds the type name in any of the headers from which a receiver takes it. */
  private static Optional<String> typeNameInHeaders(Map<String, String> headers) {
    return Received.of(new Origin("none", 0, "0", "none"), null, headers, new byte[0]).type();
  }

  /**
   * Whether a class's name can serve as a message's type. That excludes anonymous classes, and the
   * JDK's collections and maps, whose class depends on their size and says nothing of their
   * content.
   */
  private static boolean isUsableAsTypeName(Class<?> type) {
    boolean container = Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type);
    return !type.isAnonymousClass() && !(container && type.getName().startsWith("java."));
  }

  @SuppressWarnings("unchecked") // the codec only gets values of this class
  private Codec<Object> createCodec(Class<?> type) {
    events.register(type);
    ValueCodecs values = codecs.getIfAvailable();
    if (values == null) {
      throw new IllegalStateException(
          "A value of %s is neither String nor byte[], and there is nothing to write it: add spring-boot-starter-jackson (on Boot 3: spring-boot-starter-json), or a bean of type ValueCodecs"
              .formatted(type.getName()));
    }
    return (Codec<Object>) values.of(type);
  }
}
