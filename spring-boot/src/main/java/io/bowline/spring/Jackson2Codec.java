// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Type;

/**
 * Values as JSON by the application's mapper of Jackson 2. Errors name the type and the place, and
 * show nothing of the body. Thread-safe.
 */
final class Jackson2Codec implements Codec<Object> {
  private final ObjectMapper mapper;
  private final JavaType type;

  Jackson2Codec(ObjectMapper mapper, Type type) {
    this.mapper = Jackson2TimeUnitCheck.addedTo(mapper);
    this.type = mapper.constructType(type);
  }

  /** A mapper with the settings of Boot's, for services that have none. */
  static ObjectMapper mapper() {
    return JsonMapper.builder()
        .findAndAddModules()
        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
        .disable(SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
        .build();
  }

  @Override
  public String contentType() {
    return "application/json";
  }

  @Override
  public byte[] encode(Object value) {
    try {
      return mapper.writerFor(type).writeValueAsBytes(value);
    } catch (JsonProcessingException failure) {
      throw new IllegalArgumentException(
          "A value of " + type.toCanonical() + " cannot be written as JSON: " + kind(failure));
    }
  }

  @Override
  public Object decode(Received message) {
    Object value;
    try {
      value = mapper.readValue(message.body(), type);
    } catch (InvalidDefinitionException undefined) {
      throw new IllegalStateException(
          "Jackson cannot create a " + type.toCanonical() + " as the type is defined");
    } catch (JsonProcessingException failure) {
      throw new Undecodable(message, no() + kind(failure));
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible); // of a byte array
    }
    if (value == null) {
      throw new Undecodable(message, no() + "it is null");
    }
    return value;
  }

  private String no() {
    return "no " + type.toCanonical() + ": ";
  }

  /** Jackson's messages quote values. */
  private static String kind(JsonProcessingException failure) {
    JsonLocation at = failure.getLocation();
    boolean ours = failure instanceof Jackson2TimeUnitCheck.WrongUnit;
    return (ours ? failure.getOriginalMessage() : failure.getClass().getSimpleName())
        + (at == null ? "" : " at line " + at.getLineNr() + ", column " + at.getColumnNr());
  }

  @Override
  public String toString() {
    return "JSON of " + type.toCanonical();
  }
}
