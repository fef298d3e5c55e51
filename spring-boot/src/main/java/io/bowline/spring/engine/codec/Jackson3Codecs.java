// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import io.bowline.codec.jackson.JacksonCodec;
import io.bowline.message.Codec;
import io.bowline.spring.ValueCodecs;
import java.lang.reflect.Type;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.cfg.CoercionAction;
import tools.jackson.databind.cfg.CoercionInputShape;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.cfg.MutableCoercionConfig;
import tools.jackson.databind.json.JsonMapper;

/**
 * Values as JSON by a mapper of Jackson 3, which is not needed before the first value.
 *
 * @param classLoader that of the application, which the thread of the first value may not have
 */
public record Jackson3Codecs(
    Supplier<JsonMapper> mapper, Environment environment, @Nullable ClassLoader classLoader)
    implements ValueCodecs {

  @Override
  public Codec<?> of(Type type) {
    if (!ClassUtils.isPresent("io.bowline.codec.jackson.JacksonCodec", classLoader)) {
      throw new IllegalStateException(
          "JSON of %s needs bowline-codec-jackson, which the starter depends on: do not exclude it"
              .formatted(type.getTypeName()));
    }
    TypeReference<Object> reference =
        new TypeReference<>() {
          @Override
          public Type getType() {
            return type;
          }
        };
    return JacksonCodec.of(
        reference,
        JacksonSettings.isReadStrictly(type) ? withoutChangedValues(mapper.get()) : mapper.get());
  }

  /** A copy that refuses a value instead of changing it to fit its field. */
  private JsonMapper withoutChangedValues(JsonMapper usual) {
    JacksonSettings settings = new JacksonSettings(environment);
    JsonMapper.Builder strict = usual.rebuild();
    if (settings.isUnset(JacksonSettings.FLOAT_AS_INT)) {
      strict.disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT);
    }
    if (settings.isUnset(JacksonSettings.NUMBERS_FOR_ENUMS)
        && !usual.serializationConfig().isEnabled(EnumFeature.WRITE_ENUMS_USING_INDEX)) {
      strict.enable(EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS);
    }
    if (settings.isUnset(JacksonSettings.SCALAR_COERCION)
        && usual.isEnabled(MapperFeature.ALLOW_COERCION_OF_SCALARS)) {
      strict
          .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
          .withCoercionConfigDefaults(Jackson3Codecs::acceptQuotedValues);
    }
    return strict.build();
  }

  private static void acceptQuotedValues(MutableCoercionConfig coercions) {
    if (coercions.findAction(CoercionInputShape.String) == null) {
      coercions.setCoercion(CoercionInputShape.String, CoercionAction.TryConvert);
    }
  }
}
