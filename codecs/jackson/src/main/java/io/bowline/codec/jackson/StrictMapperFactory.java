// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.jackson;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.bowline.engine.LibraryJars;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.cfg.CoercionAction;
import tools.jackson.databind.cfg.CoercionInputShape;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.cfg.PackageVersion;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;

/**
 * Configures Jackson so that nothing is guessed or lost silently. Every setting is explicit, also
 * those that are defaults of Jackson 3, since stored bodies outlive versions.
 */
final class StrictMapperFactory {
  /** Jackson 3.0 comes with jackson-annotations 2.20, 3.1 with 2.21, and so on. */
  private static final int ANNOTATIONS_MINOR_OF_JACKSON_3_0 = 20;

  private static @Nullable JsonMapper shared;

  private StrictMapperFactory() {}

  /** Not a constant, since the error of a static initializer would hide its message. */
  static synchronized JsonMapper getOrBuild() {
    if (shared == null) {
      try {
        shared = build();
      } catch (LinkageError unfit) {
        // A second attempt reports only the class that could not be initialized.
        if (!unfit
            .toString()
            .matches("(?s).*(fasterxml.jackson.annotation|Could not initialize).*")) {
          throw new IllegalStateException(
              "The JSON codec cannot start: "
                  + unfit
                  + ". Import tools.jackson:jackson-bom 3.1 or later, so that Jackson's jars fit"
                  + " together",
              unfit);
        }
        throw new IllegalStateException(
            "The JSON codec cannot start: Jackson %s needs com.fasterxml.jackson.core:jackson-annotations 2.%d or later, and the class path has %s. Declare that version in your build; an older Jackson 2 works with it too"
                .formatted(
                    PackageVersion.VERSION,
                    ANNOTATIONS_MINOR_OF_JACKSON_3_0 + PackageVersion.VERSION.getMinorVersion(),
                    LibraryJars.nameOf(JsonProperty.class)),
            unfit);
      }
    }
    return shared;
  }

  private static JsonMapper build() {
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
        // Without these two settings, 12.9 and "" would be read as 12 and null.
        .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
        .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
        // "12" loses nothing, and many senders write long numbers so.
        .withCoercionConfigDefaults(
            all -> all.setCoercion(CoercionInputShape.String, CoercionAction.TryConvert));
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
