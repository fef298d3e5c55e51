// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.ContextualKeyDeserializer;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.bowline.message.engine.WrongTimeUnitDetector;
import java.io.IOException;
import java.time.DateTimeException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses values and keys of maps that are {@linkplain WrongTimeUnitDetector times in a wrong
 * unit}.
 */
final class Jackson2TimeUnitCheck extends BeanDeserializerModifier {
  private static final long serialVersionUID = 1;
  private static final Logger log = LoggerFactory.getLogger(Jackson2TimeUnitCheck.class);

  private Jackson2TimeUnitCheck() {}

  /**
   * A copy of the mapper with this check and that of events; the application's own is unchanged.
   */
  static ObjectMapper copyWithChecks(ObjectMapper mapper, SimpleModule eventCheck) {
    ObjectMapper copy;
    try {
      copy = mapper.copy();
    } catch (IllegalStateException _) {
      log.warn(
          "Times in messages are not checked for their unit, so milliseconds may be read as"
              + " seconds, and events are not checked for getters. Override copy() in {}",
          mapper.getClass().getName());
      return mapper;
    }
    return copy.registerModules(
        eventCheck,
        new SimpleModule("bowline-times").setDeserializerModifier(new Jackson2TimeUnitCheck()));
  }

  /** Thrown for a time in a wrong unit. Its original message contains nothing of the body. */
  static final class WrongUnit extends MismatchedInputException {
    private static final long serialVersionUID = 1;

    private WrongUnit(JsonParser parser, String problem) {
      super(parser, problem);
    }
  }

  @Override
  public JsonDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription type, JsonDeserializer<?> deserializer) {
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
      public @Nullable Object deserializeKey(String key, DeserializationContext context)
          throws IOException {
        return requireRightUnit(
            context.getParser(), key, deserializer.deserializeKey(key, context));
      }
    };
  }

  private static @Nullable Object requireRightUnit(
      JsonParser parser, String text, @Nullable Object time) throws WrongUnit {
    Optional<String> problem = WrongTimeUnitDetector.findUnitError(text, time);
    if (problem.isPresent()) {
      throw new WrongUnit(parser, problem.get());
    }
    return time;
  }

  private static final class UnitCheckingDeserializer extends DelegatingDeserializer {
    private static final long serialVersionUID = 1;

    UnitCheckingDeserializer(JsonDeserializer<?> timeDeserializer) {
      super(timeDeserializer);
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> contextual) {
      return new UnitCheckingDeserializer(contextual);
    }

    @Override
    public @Nullable Object deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      JsonToken token = parser.currentToken();
      String text = token != null && token.isScalarValue() ? parser.getText() : "";
      try {
        return requireRightUnit(parser, text, super.deserialize(parser, context));
      } catch (DateTimeException | ArithmeticException _) {
        throw new WrongUnit(parser, "a time that is out of range");
      }
    }
  }
}
