// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Chooses the application's JSON mapper for Jackson 2 or 3, and fails instead of ignoring a mapper
 * or a setting.
 */
public final class JacksonMapperSelector {
  private JacksonMapperSelector() {}

  /**
   * The primary or only mapper for JSON among the beans; empty if there is none.
   *
   * @throws IllegalStateException if there are several
   */
  public static <T> Optional<T> chooseMapper(ObjectProvider<T> mappers, Predicate<T> isJson) {
    T primary = mappers.getIfUnique();
    if (primary != null && isJson.test(primary)) {
      return Optional.of(primary);
    }
    List<T> all = mappers.stream().filter(isJson).toList();
    if (all.size() > 1) {
      throw new IllegalStateException(
          "The application has %d mappers for JSON: mark the one for messages with @Primary, or declare a bean of type ValueCodecs"
              .formatted(all.size()));
    }
    return all.stream().findFirst();
  }

  /**
   * Fails if {@code spring.jackson.*} is set, since a mapper that Boot did not configure would
   * ignore it.
   */
  public static void requireNoJacksonProperties(Environment environment) {
    for (String prefix : List.of("spring.jackson", "spring.jackson2")) {
      if (Binder.get(environment)
          .bind(prefix, Bindable.mapOf(String.class, Object.class))
          .isBound()) {
        throw new IllegalStateException(
            "%s.* is set, and Boot has created no mapper from it: add %s"
                .formatted(
                    prefix,
                    prefix.endsWith("2") ? "spring-boot-jackson2" : "spring-boot-starter-jackson"));
      }
    }
  }
}
