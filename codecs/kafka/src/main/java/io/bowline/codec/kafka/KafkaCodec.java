// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.kafka;

import io.bowline.consumer.Postponed;
import io.bowline.engine.CauseChain;
import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.ContextClassLoaderSwitch;
import io.bowline.message.Codec;
import io.bowline.message.Message;
import io.bowline.message.RawMessage;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;

/**
 * A codec made of Kafka's {@link Serializer} and {@link Deserializer}, on any broker. They get the
 * topic and the headers as from Kafka's clients, and for a dead letter the topic of its original.
 *
 * <pre>{@code
 * KafkaCodec<Order> orders = KafkaCodec.of(serializer, deserializer);
 * producer.send(Message.to("orders").body(order, orders));
 * }</pre>
 *
 * <p>The codec adds no header of its own. Repeated and null headers are sent as {@link
 * Message#appendHeader} describes. A null body becomes a {@linkplain Message#withoutBody
 * tombstone}. A message that the deserializer reads as null is {@link Undecodable}: where
 * tombstones are expected, check {@code message.raw().hasBody()} first.
 *
 * <p>Thread-safe. As in Kafka's clients, the serializer is called concurrently, and the
 * deserializer by one thread at a time, unless the codec is {@link #concurrent}. Close the codec
 * after its consumers.
 *
 * @param <T> the type of the values
 */
public final class KafkaCodec<T> implements Codec<T>, AutoCloseable {

  /** What becomes of a message whose deserializer throws. */
  public enum Failure {
    /**
     * Retried without limit and without using up an attempt, see {@link Postponed}: by default if a
     * schema registry does not answer, fails, throttles or refuses the login. That is recognised
     * for the clients of Apicurio, Confluent and the JDK, and by {@code SocketException}, timeouts,
     * Kafka's {@code RetriableException} and {@link Postponed} among the causes.
     */
    POSTPONED,
    /**
     * Dead-lettered at once, see {@link Undecodable}: by default for a wrong magic byte, an unknown
     * schema id, and truncated or malformed Avro, Protobuf or CloudEvents.
     */
    UNDECODABLE,
    /**
     * Retried like any exception of a handler, until the attempts are used up: the default for all
     * other exceptions.
     */
    RETRIED
  }

  private static final String TOMBSTONE_REASON =
      "it is a tombstone: check raw().hasBody() before decoding";

  private record FailureRule(Predicate<Throwable> applies, Failure failure) {}

  private final SerializerPair<T> serializers;
  private final List<FailureRule> failureRules;
  private final boolean deserializesConcurrently;

  private KafkaCodec(SerializerPair<T> serializers) {
    this(serializers, List.of(), false);
  }

  private KafkaCodec(
      SerializerPair<T> serializers,
      List<FailureRule> failureRules,
      boolean deserializesConcurrently) {
    this.deserializesConcurrently = deserializesConcurrently;
    this.serializers = serializers;
    this.failureRules = failureRules;
  }

  /**
   * A codec of configured instances, which it closes when it is closed.
   *
   * @param serializer null for a codec that only reads
   * @param deserializer null for a codec that only writes
   * @throws IllegalArgumentException if both are null
   */
  public static <T> KafkaCodec<T> of(
      @Nullable Serializer<T> serializer, @Nullable Deserializer<T> deserializer) {
    return new KafkaCodec<>(new SerializerPair<>(serializer, deserializer, false));
  }

  /**
   * A codec of the classes that the properties of a Kafka client name in {@code value.serializer},
   * {@code value.deserializer} or both. They are created and configured with all the properties.
   *
   * @throws IllegalArgumentException if neither is named, or one cannot be created or configured
   */
  public static <T> KafkaCodec<T> configured(Map<String, ?> properties) {
    return ContextClassLoaderSwitch.runWithLoaderOf(
        KafkaCodec.class,
        () -> new KafkaCodec<T>(SerializerPair.fromProperties(properties, false)));
  }

  /**
   * A codec for keys, of the classes in {@code key.serializer}, {@code key.deserializer} or both.
   * Its {@link #write} sets the {@linkplain Message#binaryKey key} of a message instead of the
   * body, and {@link #decode} reads the key. A message without one is {@link Undecodable}.
   *
   * @throws IllegalArgumentException if neither is named, or one cannot be created or configured
   */
  public static <T> KafkaCodec<T> forKeys(Map<String, ?> properties) {
    return ContextClassLoaderSwitch.runWithLoaderOf(
        KafkaCodec.class, () -> new KafkaCodec<T>(SerializerPair.fromProperties(properties, true)));
  }

  /**
   * Returns a codec that treats an exception as this kind of failure if the condition holds for it
   * or one of its causes. Such rules apply in the order of their adding, before the built-in ones.
   * The default is the built-in rules. It shares the serializers with this codec: closing one
   * closes both.
   */
  @CheckReturnValue
  public KafkaCodec<T> when(Predicate<Throwable> condition, Failure failure) {
    List<FailureRule> more = new ArrayList<>(failureRules);
    more.add(new FailureRule(Objects.requireNonNull(condition), Objects.requireNonNull(failure)));
    return new KafkaCodec<>(serializers, List.copyOf(more), deserializesConcurrently);
  }

  /**
   * A codec that calls the deserializer from several threads at once, so that a slow call delays no
   * other key. The deserializer must be thread-safe. It shares the serializers with this codec:
   * closing one closes both. The default is one call at a time.
   */
  @CheckReturnValue
  public KafkaCodec<T> concurrent() {
    return new KafkaCodec<>(serializers, failureRules, true);
  }

  /** {@code application/octet-stream}, since the format is not known; it is not sent. */
  @Override
  public String contentType() {
    return Codec.bytes().contentType();
  }

  /**
   * Not supported, since a serializer needs a topic and headers.
   *
   * @throws UnsupportedOperationException always
   */
  @Override
  public byte[] encode(T value) {
    throw new UnsupportedOperationException(
        this + " needs a topic and headers: use Message.to(topic).body(value, codec)");
  }

  /**
   * Calls the serializer, which may wait for its registry.
   *
   * @throws Postponed if the registry is not available, or the codec is closed
   * @throws IllegalArgumentException if the serializer fails otherwise
   * @throws IllegalStateException if there is no serializer
   */
  @Override
  public Message write(@Nullable T value, Message message) {
    Serializer<T> serializer = serializers.serializer();
    SerializerHeaders headers = new SerializerHeaders(message);
    byte[] body;
    try {
      body = serializer.serialize(message.topic(), headers.mutableHeaders(), value);
    } catch (RuntimeException thrown) {
      String what =
          "%s could not write a %s for %s: %s"
              .formatted(
                  this,
                  serializers.forKeys ? "key" : "value",
                  message.topic(),
                  describeCauseClasses(thrown));
      throw classifyFailure(thrown, false) == Failure.POSTPONED
          ? new Postponed(what + ". Check its schema registry, and send again", thrown)
          : new IllegalArgumentException(what, thrown);
    }
    if (serializers.forKeys) {
      return body == null ? headers.toUpdatedMessage() : headers.toUpdatedMessage().binaryKey(body);
    }
    return body == null
        ? headers.toUpdatedMessage().withoutBody()
        : headers.toUpdatedMessage().body(body);
  }

  /**
   * Calls the deserializer. What it throws is {@linkplain Failure classified}.
   *
   * @throws Postponed if the registry is not available, or the codec is closed
   * @throws IllegalStateException if there is no deserializer
   */
  @Override
  public T decode(Received message) {
    RawMessage raw = message.raw();
    byte[] body = bytesToDeserialize(message, raw);
    Headers headers = SerializerHeaders.toKafkaHeaders(raw.headers());
    return serializers.withDeserializer(
        deserializesConcurrently,
        deserializer -> {
          T value;
          try {
            value = deserializer.deserialize(message.originalTopic(), headers, body);
          } catch (RuntimeException thrown) {
            throw decodeFailure(message, thrown, body == null);
          }
          if (value == null) {
            throw new Undecodable(
                message, body == null ? TOMBSTONE_REASON : this + " read it as null");
          }
          return value;
        });
  }

  private byte @Nullable [] bytesToDeserialize(Received message, RawMessage raw) {
    if (serializers.forKeys) {
      return message.binaryKey().orElseThrow(() -> new Undecodable(message, "it has no key"));
    }
    return raw.hasBody() || message.body().length > 0 ? message.body() : null;
  }

  private RuntimeException decodeFailure(
      Received message, RuntimeException thrown, boolean isTombstone) {
    Optional<String> defect =
        isTombstone ? Optional.of(TOMBSTONE_REASON) : SerdeFailureClassifier.findBodyDefect(thrown);
    return switch (classifyFailure(thrown, defect.isPresent())) {
      case POSTPONED ->
          new Postponed(
              "%s cannot read %s now: %s. Check its schema registry"
                  .formatted(this, message.topic(), describeCauseClasses(thrown)),
              thrown);
      case UNDECODABLE ->
          new Undecodable(
              message,
              "%s (%s threw %s)"
                  .formatted(
                      defect.orElse("a rule of the codec says so"),
                      this,
                      describeCauseClasses(thrown)));
      case RETRIED -> thrown;
    };
  }

  private Failure classifyFailure(RuntimeException thrown, boolean isBodyDefective) {
    List<Throwable> causes = CauseChain.of(thrown);
    Optional<FailureRule> own =
        failureRules.stream().filter(rule -> causes.stream().anyMatch(rule.applies)).findFirst();
    if (own.isPresent()) {
      return own.get().failure;
    }
    if (SerdeFailureClassifier.isRegistryOutage(thrown)) {
      return Failure.POSTPONED;
    }
    return isBodyDefective ? Failure.UNDECODABLE : Failure.RETRIED;
  }

  /**
   * Lists the classes of an exception and its causes without their messages, which may quote the
   * body.
   */
  private static String describeCauseClasses(Throwable thrown) {
    return CauseChain.of(thrown).stream()
        .map(cause -> cause.getClass().getSimpleName())
        .collect(Collectors.joining(", caused by "));
  }

  /** Closes serializer and deserializer, once; does not wait for running calls. */
  @Override
  public void close() {
    serializers.close();
  }

  @Override
  public String toString() {
    return serializers.toString();
  }
}
