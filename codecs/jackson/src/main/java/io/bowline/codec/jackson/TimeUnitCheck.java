// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.jackson;

import io.bowline.engine.EpochNumbers;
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

/** Refuses values and keys of maps that are {@linkplain EpochNumbers times in a wrong unit}. */
final class TimeUnitCheck extends ValueDeserializerModifier {
  private static final long serialVersionUID = 1;

  private TimeUnitCheck() {}

  static SimpleModule module() {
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
      DeserializationConfig config, BeanDescription.Supplier type, ValueDeserializer<?> found) {
    return EpochNumbers.isTime(type.getBeanClass()) ? new Values(found) : found;
  }

  /**
   * A contextual key deserializer is not wrapped: it is the application's own, and would lose its
   * context.
   */
  @Override
  public KeyDeserializer modifyKeyDeserializer(
      DeserializationConfig config, JavaType type, KeyDeserializer found) {
    if (!EpochNumbers.isTime(type.getRawClass()) || found instanceof ContextualKeyDeserializer) {
      return found;
    }
    return new KeyDeserializer() {
      @Override
      public @Nullable Object deserializeKey(String key, DeserializationContext context) {
        return readAndCheckUnit(context.getParser(), key, () -> found.deserializeKey(key, context));
      }
    };
  }

  private static @Nullable Object readAndCheckUnit(
      JsonParser parser, String text, Supplier<@Nullable Object> reading) {
    Object time;
    try {
      time = reading.get();
    } catch (DateTimeException | ArithmeticException tooLarge) {
      throw new WrongUnit(parser, "a time that is out of range");
    }
    Optional<String> problem = EpochNumbers.findUnitError(text, time);
    if (problem.isPresent()) {
      throw new WrongUnit(parser, problem.get());
    }
    return time;
  }

  private static final class Values extends DelegatingDeserializer {
    Values(ValueDeserializer<?> times) {
      super(times);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> contextual) {
      return new Values(contextual);
    }

    @Override
    public @Nullable Object deserialize(JsonParser parser, DeserializationContext context) {
      JsonToken token = parser.currentToken();
      String text = token != null && token.isScalarValue() ? parser.getString() : "";
      return readAndCheckUnit(parser, text, () -> super.deserialize(parser, context));
    }
  }
}
