// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.Module;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.cfg.MutableCoercionConfig;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import io.bowline.message.engine.EventFieldMapping;
import io.bowline.message.engine.GeneratedClassAdvice;
import io.bowline.message.engine.JsonBodyCheck;
import io.bowline.message.engine.MisnamedFieldCheck;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Values as JSON by the application's mapper of Jackson 2. Errors name the type and the place, and
 * show nothing of the body. Thread-safe.
 */
public final class Jackson2Codec implements Codec<Object> {
  private static final String BOOT_3_SETTINGS_CLASS =
      "org.springframework.boot.autoconfigure.jackson.JacksonProperties";

  private static final ObjectMapper PLAIN_MAPPER = new ObjectMapper();

  private final ObjectMapper mapper;
  private final JavaType type;
  private final ObjectReader reader;
  private final JsonBodyCheck bodyCheck;
  private final MisnamedFieldCheck nameCheck;
  private final boolean isPolymorphic;

  public Jackson2Codec(ObjectMapper mapper, Type type, Environment environment) {
    this.type = mapper.constructType(type);
    var eventCheck = new Jackson2EventDataLossCheck(mapper, this.type.getRawClass());
    this.mapper =
        Jackson2TimeUnitCheck.copyWithChecks(
            mapper, new SimpleModule("bowline-events").setSerializerModifier(eventCheck));
    this.bodyCheck = new JsonBodyCheck(eventCheck::mappingOf);
    this.isPolymorphic = eventCheck.isPolymorphic(this.type);
    JacksonSettings settings = new JacksonSettings(environment);
    boolean requiresPrimitives =
        settings
            .valueOf(JacksonSettings.NULL_FOR_PRIMITIVES)
            .orElseGet(() -> writesZeros(mapper, this.type));
    this.nameCheck =
        new MisnamedFieldCheck(eventCheck::mappingOf, Jackson2Codec::parse, requiresPrimitives);
    if (JacksonSettings.isReadStrictly(type)) {
      if (!this.mapper.equals(mapper)) { // the application's own must stay as it is
        refuseChangedScalars(this.mapper, settings);
      }
      this.reader =
          withoutChangedValues(this.mapper, settings, requiresPrimitives).forType(this.type);
    } else {
      this.reader = this.mapper.readerFor(this.type);
    }
  }

  /** A reader that refuses a value instead of changing it to fit its field. */
  private static ObjectReader withoutChangedValues(
      ObjectMapper mapper, JacksonSettings settings, boolean requiresPrimitives) {
    ObjectReader reader = mapper.reader();
    if (requiresPrimitives) {
      reader = reader.with(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES);
    }
    if (settings.isUnset(JacksonSettings.FLOAT_AS_INT)) {
      reader = reader.without(DeserializationFeature.ACCEPT_FLOAT_AS_INT);
    }
    if (settings.isUnset(JacksonSettings.TRAILING_TOKENS)) {
      reader = reader.with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    }
    return settings.isUnset(JacksonSettings.NUMBERS_FOR_ENUMS_IN_JACKSON_2)
            && !mapper.isEnabled(SerializationFeature.WRITE_ENUMS_USING_INDEX)
        ? reader.with(DeserializationFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
        : reader;
  }

  /** Refuses "" for a number and 1 for a boolean. A number in quotes stays accepted. */
  private static void refuseChangedScalars(ObjectMapper copy, JacksonSettings settings) {
    if (settings.isUnset(JacksonSettings.SCALAR_COERCION)
        && copy.isEnabled(MapperFeature.ALLOW_COERCION_OF_SCALARS)) {
      copy.setConfig(
          copy.getDeserializationConfig().without(MapperFeature.ALLOW_COERCION_OF_SCALARS));
      MutableCoercionConfig coercions = copy.coercionConfigDefaults();
      if (coercions.findAction(CoercionInputShape.String) == null) {
        coercions.setCoercion(CoercionInputShape.String, CoercionAction.TryConvert);
      }
    }
  }

  private static Optional<Object> parse(byte[] body) {
    try {
      return Optional.ofNullable(PLAIN_MAPPER.readValue(body, Object.class));
    } catch (IOException _) {
      return Optional.empty(); // the application's mapper may accept more than JSON
    }
  }

  private static boolean writesZeros(ObjectMapper mapper, JavaType type) {
    var config = mapper.getSerializationConfig();
    return config
            .introspectClassAnnotations(type)
            .findPropertyInclusion(config.getDefaultPropertyInclusion(type.getRawClass()))
            .getValueInclusion()
        != JsonInclude.Include.NON_DEFAULT;
  }

  /** The application's mapper; if it has none, one as Boot would create it. */
  public static ObjectMapper findOrCreateMapper(
      ListableBeanFactory beans, Environment environment) {
    return JacksonMapperSelector.chooseMapper(
            beans.getBeanProvider(ObjectMapper.class),
            mapper -> JsonFactory.FORMAT_NAME_JSON.equals(mapper.getFactory().getFormatName()))
        .orElseGet(() -> createMapper(beans, environment));
  }

  private static ObjectMapper createMapper(ListableBeanFactory beans, Environment environment) {
    JsonMapper.Builder mapper =
        JsonMapper.builder()
            .addModules(findModules(beans))
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
            .disable(SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS);
    if (ClassUtils.isPresent(BOOT_3_SETTINGS_CLASS, Jackson2Codec.class.getClassLoader())) {
      Jackson2MapperConfigurer.apply(environment, mapper);
    } else {
      JacksonMapperSelector.requireNoJacksonProperties(environment);
    }
    return mapper.build();
  }

  /** The Jackson modules of the class path that no bean replaces, followed by the beans. */
  private static List<Module> findModules(ListableBeanFactory beans) {
    List<Module> own = beans.getBeanProvider(Module.class).orderedStream().toList();
    Stream<Module> found =
        ObjectMapper.findModules().stream()
            .filter(module -> own.stream().noneMatch(module.getClass()::isInstance));
    return Stream.concat(found, own.stream()).toList();
  }

  @Override
  public String contentType() {
    return "application/json";
  }

  @Override
  public byte[] encode(Object value) {
    try {
      return mapper.writerFor(type).writeValueAsBytes(value);
    } catch (InvalidDefinitionException undefined) { // its text names types only
      throw new IllegalArgumentException(
          "A value of %s cannot be written as JSON: %s"
                  .formatted(type.toCanonical(), undefined.getOriginalMessage())
              + GeneratedClassAdvice.of(type.getRawClass()));
    } catch (JsonProcessingException failure) {
      if (failure.getCause() instanceof EventFieldMapping.Unwritable refused) {
        throw refused;
      }
      throw new IllegalArgumentException(
          "A value of "
              + type.toCanonical()
              + " cannot be written as JSON: "
              + describeProblem(failure)
              + GeneratedClassAdvice.of(type.getRawClass()));
    }
  }

  @Override
  public Object decode(Received message) {
    if (!isPolymorphic) {
      bodyCheck.rejectCloudEventEnvelope(message, type.getRawClass());
    }
    Object value;
    try {
      value = reader.readValue(message.body());
    } catch (InvalidDefinitionException _) {
      throw new IllegalStateException(
          "Jackson cannot create a "
              + type.toCanonical()
              + " as the type is defined"
              + GeneratedClassAdvice.of(type.getRawClass()));
    } catch (JsonProcessingException failure) {
      throw new Undecodable(
          message,
          errorMessagePrefix()
              + describeProblem(failure)
              + GeneratedClassAdvice.of(type.getRawClass()));
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible); // reading a byte array cannot fail
    }
    if (value == null) {
      throw new Undecodable(message, errorMessagePrefix() + "it is null");
    }
    if (isPolymorphic) {
      bodyCheck.rejectCloudEventEnvelope(message, value.getClass());
    }
    nameCheck.check(message, value);
    bodyCheck.checkKey(message, value);
    return value;
  }

  private String errorMessagePrefix() {
    return "no " + type.toCanonical() + ": ";
  }

  /** Describes a failure without Jackson's own message, which may quote values. */
  private static String describeProblem(JsonProcessingException failure) {
    JsonLocation at = failure.getLocation();
    boolean ours = failure instanceof Jackson2TimeUnitCheck.WrongUnit;
    if (failure instanceof MismatchedInputException mismatched
        && String.valueOf(failure.getOriginalMessage()).contains("FAIL_ON_NULL_FOR_PRIMITIVES")) {
      // The last element of the JSON path to a primitive is a property name of the class, so
      // showing it reveals nothing of the body.
      String property =
          mismatched.getPath().stream()
              .reduce((_, last) -> last)
              .map(step -> step.getFieldName() == null ? "" : ", in " + step.getFieldName())
              .orElse("");
      return "a missing or null value for a primitive " + mismatched.getTargetType() + property;
    }
    return (ours ? failure.getOriginalMessage() : failure.getClass().getSimpleName())
        + (at == null ? "" : " at line " + at.getLineNr() + ", column " + at.getColumnNr());
  }

  @Override
  public String toString() {
    return "JSON of " + type.toCanonical();
  }
}
