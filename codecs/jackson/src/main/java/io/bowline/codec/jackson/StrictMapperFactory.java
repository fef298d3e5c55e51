// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.jackson;

import org.jspecify.annotations.Nullable;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;

/**
 * Configures Jackson so that nothing is guessed or lost silently. Every setting is explicit, also
 * those that are defaults of Jackson 3, since stored bodies outlive versions.
 */
final class StrictMapperFactory {
  private StrictMapperFactory() {}

  static JsonMapper build() {
    return configureTimes(configureEnums(configureStrictValues(JsonMapper.builder()))).build();
  }

  private static JsonMapper.Builder configureStrictValues(JsonMapper.Builder mapper) {
    return mapper
        .disable(StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION)
        .enable(
            MapperFeature.SORT_CREATOR_PROPERTIES_FIRST,
            MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
        .annotationIntrospector(new RequiredPrimitivesIntrospector())
        // A newer producer may add properties.
        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
        .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
        // Without these two settings, "12", 12.9 and "" would be read as 12, 12 and null.
        .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
        .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT);
  }

  /**
   * Makes primitive constructor parameters required. By default Jackson reads a missing number as
   * 0, which could be an amount that was never sent.
   */
  private static final class RequiredPrimitivesIntrospector extends JacksonAnnotationIntrospector {
    private static final long serialVersionUID = 1;

    @Override
    public @Nullable Boolean hasRequiredMarker(MapperConfig<?> config, AnnotatedMember member) {
      boolean number = member instanceof AnnotatedParameter && member.getRawType().isPrimitive();
      return number ? Boolean.TRUE : super.hasRequiredMarker(config, member);
    }
  }

  /**
   * Maps enums by name: the result of toString may change, and so do ordinals when a constant is
   * added.
   */
  private static JsonMapper.Builder configureEnums(JsonMapper.Builder mapper) {
    return mapper
        .disable(EnumFeature.WRITE_ENUMS_USING_TO_STRING)
        .disable(EnumFeature.READ_ENUMS_USING_TO_STRING)
        .enable(EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS);
  }

  /** Writes times as ISO 8601, and keeps the offset that was sent when it reads them. */
  private static JsonMapper.Builder configureTimes(JsonMapper.Builder mapper) {
    return mapper
        .addModule(TimeUnitCheck.newJacksonModule())
        .disable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS)
        .disable(DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
        .disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
  }
}
