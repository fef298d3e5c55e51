// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.PropertyNamingStrategy;
import com.fasterxml.jackson.databind.cfg.ConstructorDetector;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.lang.reflect.Field;
import java.text.DateFormat;
import java.text.SimpleDateFormat;
import java.util.TimeZone;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.autoconfigure.jackson.JacksonProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Applies {@code spring.jackson.*} of Boot 3, which does so itself only with spring-web. */
final class Jackson2MapperConfigurer {
  private Jackson2MapperConfigurer() {}

  static void apply(Environment environment, JsonMapper.Builder mapper) {
    JacksonProperties settings =
        Binder.get(environment).bindOrCreate("spring.jackson", JacksonProperties.class);
    applyFeatures(settings, mapper);
    if (settings.getDefaultPropertyInclusion() != null) {
      JsonInclude.Include included = settings.getDefaultPropertyInclusion();
      mapper.defaultPropertyInclusion(JsonInclude.Value.construct(included, included));
    }
    if (settings.getPropertyNamingStrategy() != null) {
      mapper.propertyNamingStrategy(toNamingStrategy(settings.getPropertyNamingStrategy()));
    }
    if (settings.getConstructorDetector() != null) {
      mapper.constructorDetector(
          switch (settings.getConstructorDetector()) {
            case DEFAULT -> ConstructorDetector.DEFAULT;
            case USE_PROPERTIES_BASED -> ConstructorDetector.USE_PROPERTIES_BASED;
            case USE_DELEGATING -> ConstructorDetector.USE_DELEGATING;
            case EXPLICIT_ONLY -> ConstructorDetector.EXPLICIT_ONLY;
          });
    }
    applyTimeSettings(settings, mapper);
  }

  private static void applyFeatures(JacksonProperties settings, JsonMapper.Builder mapper) {
    settings.getVisibility().forEach(mapper::visibility);
    settings.getSerialization().forEach(mapper::configure);
    settings.getDeserialization().forEach(mapper::configure);
    settings.getMapper().forEach(mapper::configure);
    settings.getParser().forEach(mapper::configure);
    settings.getGenerator().forEach(mapper::configure);
    settings.getDatatype().getEnum().forEach(mapper::configure);
    settings.getDatatype().getJsonNode().forEach(mapper::configure);
  }

  private static void applyTimeSettings(JacksonProperties settings, JsonMapper.Builder mapper) {
    if (settings.getDateFormat() != null) {
      mapper.defaultDateFormat(toDateFormat(settings.getDateFormat()));
    }
    if (settings.getTimeZone() != null) {
      mapper.defaultTimeZone(settings.getTimeZone());
    }
    if (settings.getLocale() != null) {
      mapper.defaultLocale(settings.getLocale());
    }
    if (settings.getDefaultLeniency() != null) {
      mapper.defaultLeniency(settings.getDefaultLeniency());
    }
  }

  private static DateFormat toDateFormat(String classOrPattern) {
    if (ClassUtils.isPresent(classOrPattern, null)) {
      return instantiateClass(classOrPattern, DateFormat.class);
    }
    DateFormat format = new SimpleDateFormat(classOrPattern);
    format.setTimeZone(TimeZone.getTimeZone("UTC")); // UTC is Jackson's default
    return format;
  }

  private static PropertyNamingStrategy toNamingStrategy(String classOrConstant) {
    if (ClassUtils.isPresent(classOrConstant, null)) {
      return instantiateClass(classOrConstant, PropertyNamingStrategy.class);
    }
    Field constant = ReflectionUtils.findField(PropertyNamingStrategies.class, classOrConstant);
    if (constant != null
        && ReflectionUtils.getField(constant, null) instanceof PropertyNamingStrategy naming) {
      return naming;
    }
    throw new IllegalStateException(
        "spring.jackson.property-naming-strategy is %s: write a constant of PropertyNamingStrategies, such as SNAKE_CASE, or the name of a class"
            .formatted(classOrConstant));
  }

  private static <T> T instantiateClass(String name, Class<T> type) {
    return BeanUtils.instantiateClass(ClassUtils.resolveClassName(name, null), type);
  }
}
