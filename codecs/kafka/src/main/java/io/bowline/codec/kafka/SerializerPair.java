// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.kafka;

import io.bowline.consumer.Postponed;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;

/** Owns a serializer and a deserializer: creates, lends and closes them. Thread-safe. */
final class SerializerPair<T> {
  private static final String SERIALIZER_PROPERTY_SUFFIX = "serializer";
  private static final String DESERIALIZER_PROPERTY_SUFFIX = "deserializer";

  /** Whether the serializers convert keys rather than values. */
  final boolean forKeys;

  private final @Nullable Serializer<T> serializer;
  private final @Nullable Deserializer<T> deserializer;
  private final AtomicBoolean closed = new AtomicBoolean();

  /**
   * Lets one thread at a time call the deserializer, which need not be thread-safe because Kafka's
   * consumer has one thread.
   */
  private final ReentrantLock deserializerLock = new ReentrantLock();

  SerializerPair(
      @Nullable Serializer<T> serializer, @Nullable Deserializer<T> deserializer, boolean forKeys) {
    this.forKeys = forKeys;
    if (serializer == null && deserializer == null) {
      throw new IllegalArgumentException(
          "A codec needs a serializer, a deserializer or both (%s, %s), but it got neither"
              .formatted(
                  propertyName(forKeys, SERIALIZER_PROPERTY_SUFFIX),
                  propertyName(forKeys, DESERIALIZER_PROPERTY_SUFFIX)));
    }
    this.serializer = serializer;
    this.deserializer = deserializer;
  }

  @SuppressWarnings("unchecked") // as in Kafka's clients, properties say nothing about the type
  static <T> SerializerPair<T> fromProperties(Map<String, ?> properties, boolean forKeys) {
    Serializer<T> serializer =
        createAndConfigure(
            properties,
            propertyName(forKeys, SERIALIZER_PROPERTY_SUFFIX),
            Serializer.class,
            one -> one.configure(properties, forKeys));
    try {
      return new SerializerPair<T>(
          serializer,
          createAndConfigure(
              properties,
              propertyName(forKeys, DESERIALIZER_PROPERTY_SUFFIX),
              Deserializer.class,
              one -> one.configure(properties, forKeys)),
          forKeys);
    } catch (RuntimeException failure) {
      try (serializer) {
        throw failure;
      }
    }
  }

  private static <S> @Nullable S createAndConfigure(
      Map<String, ?> properties,
      String classProperty,
      Class<S> expectedType,
      Consumer<S> configure) {
    Object named = properties.get(classProperty);
    if (named == null) {
      return null;
    }
    S instance;
    try {
      Class<?> type = named instanceof Class<?> given ? given : loadClass(named.toString().strip());
      instance = type.asSubclass(expectedType).getConstructor().newInstance();
    } catch (ReflectiveOperationException | ClassCastException | LinkageError failure) {
      throw new IllegalArgumentException(
          "%s %s cannot be created (%s). Name a %s with a public constructor without parameters, and add its library"
              .formatted(classProperty, named, failure, expectedType.getName()),
          failure);
    }
    try {
      configure.accept(instance);
    } catch (RuntimeException failure) {
      throw new IllegalArgumentException(
          "%s %s refused its properties: see the cause".formatted(classProperty, named), failure);
    }
    return instance;
  }

  private static String propertyName(boolean forKeys, String suffix) {
    return (forKeys ? "key." : "value.") + suffix;
  }

  private static Class<?> loadClass(String name) throws ClassNotFoundException {
    return Class.forName(name, true, Thread.currentThread().getContextClassLoader());
  }

  Serializer<T> serializer() {
    return requireUsable(serializer, "write", SERIALIZER_PROPERTY_SUFFIX);
  }

  /** Runs the function with the deserializer, under a lock unless {@code concurrent} is set. */
  T withDeserializer(boolean concurrent, Function<Deserializer<T>, T> read) {
    if (concurrent) {
      return read.apply(requireUsable(deserializer, "read", DESERIALIZER_PROPERTY_SUFFIX));
    }
    try {
      deserializerLock.lockInterruptibly();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new Postponed(this + " was interrupted while it read another message", interrupted);
    }
    try {
      return read.apply(requireUsable(deserializer, "read", DESERIALIZER_PROPERTY_SUFFIX));
    } finally {
      deserializerLock.unlock();
    }
  }

  private <S> S requireUsable(
      @Nullable S serializerOrDeserializer, String operation, String propertySuffix) {
    if (serializerOrDeserializer == null) {
      throw new IllegalStateException(
          "%s cannot %s: give it a %s"
              .formatted(this, operation, propertyName(forKeys, propertySuffix)));
    }
    if (closed.get()) { // a closed codec is not the message's fault
      throw new Postponed(this + " is closed. Close it after its consumers and senders");
    }
    return serializerOrDeserializer;
  }

  void close() {
    if (closed.compareAndSet(false, true)) {
      try (var _ = serializer;
          var _ = deserializer) {}
    }
  }

  @Override
  public String toString() {
    return Stream.of(serializer, deserializer)
        .filter(Objects::nonNull)
        .map(part -> part.getClass().getName().replaceFirst(".*\\.", ""))
        .collect(Collectors.joining(" and ", "Codec of ", ""));
  }
}
