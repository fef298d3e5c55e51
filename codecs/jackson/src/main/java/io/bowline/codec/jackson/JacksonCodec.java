// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.jackson;

import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import io.bowline.message.engine.DeclaredEvent;
import io.bowline.message.engine.JsonBodyCheck;
import io.bowline.message.engine.MisnamedFieldCheck;
import java.util.Objects;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * Reads and writes values of one type as JSON in UTF-8, {@code application/json}.
 *
 * <p>With {@linkplain #mapper() the default mapper} unknown properties are ignored, so that newer
 * producers may add some. Everything else that does not match is {@link Undecodable}: a missing
 * number, a fraction instead of a whole number, a field in another spelling, an unknown enum
 * constant, or {@code null} for the whole value. Times of {@code java.time} are ISO 8601 texts. A
 * body cannot select the class that is created, unless annotations of the type allow that. For a
 * class with {@link io.bowline.message.BowlineEvent}, a message that names another type or lacks
 * its fields is undecodable too, and an event with data that would become {@code {}} is not
 * written. Any other field that would not arrive is named in a warning. A structured CloudEvent is
 * undecodable unless the type can hold its envelope.
 *
 * <p>Errors never contain parts of the body, so messages of Jackson and of constructors are not
 * included. They contain the type, line, column and path, with {@code *} for names from the body,
 * such as a map's keys.
 *
 * <p>Immutable and thread-safe. Create one per type and reuse it.
 *
 * @param <T> the type of the values, without null
 */
public final class JacksonCodec<T> implements Codec<T> {
  private final JavaType type;
  private final ObjectReader reader;
  private final ObjectWriter writer;
  private final JacksonFailureDescriber failureDescriber;
  private final JsonBodyCheck bodyCheck;
  private final MisnamedFieldCheck nameCheck;
  private final boolean isPolymorphic;
  private final Optional<DeclaredEvent> declaredEvent;

  private JacksonCodec(JavaType type, JsonMapper mapper) {
    var eventCheck = new EventDataLossCheck(mapper, type.getRawClass());
    JsonMapper silent =
        mapper
            .rebuild()
            .disable(StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION)
            .addModule(TimeUnitCheck.newJacksonModule())
            .addModule(new SimpleModule("bowline-events").setSerializerModifier(eventCheck))
            .build();
    this.type = type;
    this.reader = silent.readerFor(type);
    this.writer = silent.writerFor(type);
    this.failureDescriber = new JacksonFailureDescriber(type, silent);
    this.bodyCheck = new JsonBodyCheck(eventCheck::mappingOf);
    this.nameCheck =
        new MisnamedFieldCheck(
            eventCheck::mappingOf, JacksonCodec::parse, eventCheck.requiresPrimitives(type));
    this.isPolymorphic = eventCheck.isPolymorphic(type);
    this.declaredEvent = DeclaredEvent.of(type.getRawClass());
    requireSupportedType();
  }

  /**
   * A codec for a class.
   *
   * @throws IllegalArgumentException if Jackson does not support the class
   */
  public static <T> JacksonCodec<T> of(Class<T> type) {
    return of(type, mapper());
  }

  /**
   * A codec for a type with parameters: {@code of(new TypeReference<List<Order>>() {})}.
   *
   * @throws IllegalArgumentException if Jackson does not support the type
   */
  public static <T> JacksonCodec<T> of(TypeReference<T> type) {
    return of(type, mapper());
  }

  /**
   * A codec for a class with your own mapper, which then decides what is accepted and written. Two
   * things are changed in a copy of it: error locations have no source, and a time is refused if
   * its number was read in a wrong unit, such as milliseconds as seconds.
   *
   * @throws IllegalArgumentException if Jackson does not support the class
   */
  public static <T> JacksonCodec<T> of(Class<T> type, JsonMapper mapper) {
    return new JacksonCodec<>(mapper.constructType(Objects.requireNonNull(type)), mapper);
  }

  /**
   * A codec for a type with parameters, with your own mapper; see {@link #of(Class, JsonMapper)}.
   *
   * @throws IllegalArgumentException if Jackson does not support the type
   */
  public static <T> JacksonCodec<T> of(TypeReference<T> type, JsonMapper mapper) {
    DeclaredEvent.rejectAmbiguousGenericType(type.getType());
    return new JacksonCodec<>(mapper.constructType(type), mapper);
  }

  /**
   * The default mapper; immutable. To change some of its settings, use {@code mapper().rebuild()}.
   *
   * @throws IllegalStateException if the jars of Jackson do not fit together
   */
  public static JsonMapper mapper() {
    return StrictMapperFactory.getOrBuild();
  }

  /**
   * Deserializes the JSON text {@code null}, which makes Jackson check the codec's type without
   * creating an object.
   */
  private void requireSupportedType() {
    try {
      reader.readValue("null");
    } catch (InvalidDefinitionException undefined) {
      throw new IllegalArgumentException(
          "Jackson cannot read or write " + type.toCanonical() + " as it is defined", undefined);
    } catch (JacksonException _) {
      // A valid type may refuse null, so this failure is expected.
    }
  }

  @Override
  public String contentType() {
    return ContentTypes.JSON;
  }

  @Override
  public byte[] encode(T value) {
    Objects.requireNonNull(value, "value");
    try {
      return writer.writeValueAsBytes(value);
    } catch (JacksonException failure) {
      throw failureDescriber.writeFailure(failure);
    }
  }

  @Override
  public T decode(Received message) {
    Optional<String> mismatch = declaredEvent.flatMap(event -> event.findTypeMismatch(message));
    if (mismatch.isPresent()) {
      throw new Undecodable(message, mismatch.get());
    }
    String given = message.headers().get(CONTENT_TYPE);
    if (given != null && !ContentTypes.mayBeJson(given)) {
      throw new Undecodable(message, failureDescriber.describeWrongContentType(given));
    }
    if (!isPolymorphic) {
      bodyCheck.rejectCloudEventEnvelope(message, type.getRawClass());
    }
    T value;
    try {
      value = reader.readValue(message.body());
    } catch (InvalidDefinitionException undefined) {
      throw failureDescriber.invalidDefinitionError(undefined);
    } catch (JacksonException failure) {
      throw new Undecodable(message, failureDescriber.describeReadFailure(failure));
    }
    if (value == null) {
      throw new Undecodable(message, failureDescriber.describeNullBody());
    }
    if (isPolymorphic) {
      bodyCheck.rejectCloudEventEnvelope(message, value.getClass());
    }
    nameCheck.check(message, value);
    bodyCheck.checkKey(message, value);
    return value;
  }

  private static Optional<Object> parse(byte[] body) {
    try {
      return Optional.ofNullable(mapper().readValue(body, Object.class));
    } catch (JacksonException _) {
      return Optional.empty(); // the application's mapper may accept more than JSON
    }
  }

  @Override
  public String toString() {
    return "JacksonCodec of " + type.toCanonical();
  }
}
