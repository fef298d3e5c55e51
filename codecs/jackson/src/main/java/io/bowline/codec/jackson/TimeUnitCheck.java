// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.jackson;

import io.bowline.message.engine.WrongTimeUnitDetector;
import java.time.DateTimeException;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ContextualKeyDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.module.SimpleModule;

/**
 * Refuses values and keys of maps that are {@linkplain WrongTimeUnitDetector times in a wrong
 * unit}.
 */
final class TimeUnitCheck extends ValueDeserializerModifier {
  private static final long serialVersionUID = 1;

  private TimeUnitCheck() {}

  static SimpleModule newJacksonModule() {
    return new SimpleModule("bowline-times").setDeserializerModifier(new TimeUnitCheck());
  }

  /** Thrown for a time in a wrong unit. Its original message contains nothing of the body. */
  static final class WrongUnit extends MismatchedInputException {
    private static final long serialVersionUID = 1;

    private WrongUnit(JsonParser parser, String problem) {
      super(parser, problem);
    }
  }

  @Override
  public ValueDeserializer<?> modifyDeserializer(
      DeserializationConfig config,
      BeanDescription.Supplier type,
      ValueDeserializer<?> deserializer) {
    return WrongTimeUnitDetector.isTimeType(type.getBeanClass())
        ? new UnitCheckingDeserializer(deserializer)
        : deserializer;
  }

  /**
   * Adds the check of the time unit to map keys that are times. A contextual key deserializer is
   * not wrapped: it is the application's own, and would lose its context.
   */
  @Override
  public KeyDeserializer modifyKeyDeserializer(
      DeserializationConfig config, JavaType type, KeyDeserializer deserializer) {
    if (!WrongTimeUnitDetector.isTimeType(type.getRawClass())
        || deserializer instanceof ContextualKeyDeserializer) {
      return deserializer;
    }
    return new KeyDeserializer() {
      @Override
      public @Nullable Object deserializeKey(String key, DeserializationContext context) {
        return readAndCheckUnit(
            context.getParser(), key, () -> deserializer.deserializeKey(key, context));
      }
    };
  }

  private static @Nullable Object readAndCheckUnit(
      JsonParser parser, String text, Supplier<@Nullable Object> readTime) {
    Object time;
    try {
      time = readTime.get();
    } catch (DateTimeException | ArithmeticException _) {
      throw new WrongUnit(parser, "a time that is out of range");
    }
    Optional<String> problem = WrongTimeUnitDetector.findUnitError(text, time);
    if (problem.isPresent()) {
      throw new WrongUnit(parser, problem.get());
    }
    return time;
  }

  private static final class UnitCheckingDeserializer extends DelegatingDeserializer {
    UnitCheckingDeserializer(ValueDeserializer<?> timeDeserializer) {
      super(timeDeserializer);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> contextual) {
      return new UnitCheckingDeserializer(contextual);
    }

    @Override
    public @Nullable Object deserialize(JsonParser parser, DeserializationContext context) {
      JsonToken token = parser.currentToken();
      String text = token != null && token.isScalarValue() ? parser.getString() : "";
      return readAndCheckUnit(parser, text, () -> super.deserialize(parser, context));
    }
  }
}
