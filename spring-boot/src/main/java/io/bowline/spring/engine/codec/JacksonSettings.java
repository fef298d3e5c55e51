// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import io.bowline.message.engine.DeclaredEvent;
import java.lang.reflect.Type;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;

/**
 * What the application has set for Jackson 2 or 3. A mapper does not show whether a feature is on
 * by default or on purpose, so Boot's properties decide.
 */
record JacksonSettings(Environment environment) {
  static final String FLOAT_AS_INT = "deserialization.accept-float-as-int";
  static final String NUMBERS_FOR_ENUMS = "datatype.enum.fail-on-numbers-for-enums";
  static final String NUMBERS_FOR_ENUMS_IN_JACKSON_2 = "deserialization.fail-on-numbers-for-enums";
  static final String SCALAR_COERCION = "mapper.allow-coercion-of-scalars";
  static final String TRAILING_TOKENS = "deserialization.fail-on-trailing-tokens";
  static final String NULL_FOR_PRIMITIVES = "deserialization.fail-on-null-for-primitives";

  /** Whether a type is read by the rules of plain Java's codec, as far as nothing else is set. */
  static boolean isReadStrictly(Type type) {
    return DeclaredEvent.allInHierarchy(ResolvableType.forType(type).toClass())
        .findAny()
        .isPresent();
  }

  Optional<Boolean> valueOf(String feature) {
    Binder properties = Binder.get(environment);
    return Stream.of("spring.jackson2.", "spring.jackson.")
        .map(prefix -> properties.bind(prefix + feature, Boolean.class))
        .filter(result -> result.isBound())
        .map(result -> result.get())
        .findFirst();
  }

  boolean isUnset(String feature) {
    return valueOf(feature).isEmpty();
  }
}
