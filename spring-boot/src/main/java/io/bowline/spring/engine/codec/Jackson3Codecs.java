// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import io.bowline.codec.jackson.JacksonCodec;
import io.bowline.message.Codec;
import io.bowline.spring.ValueCodecs;
import java.lang.reflect.Type;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * Values as JSON by a mapper of Jackson 3, which is not needed before the first value.
 *
 * @param classLoader that of the application, which the thread of the first value may not have
 */
public record Jackson3Codecs(Supplier<JsonMapper> mapper, @Nullable ClassLoader classLoader)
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
    return JacksonCodec.of(reference, mapper.get());
  }
}
