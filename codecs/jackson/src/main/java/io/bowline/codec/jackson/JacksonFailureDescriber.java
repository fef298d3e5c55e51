// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.jackson;

import io.bowline.message.engine.EventFieldMapping;
import io.bowline.message.engine.GeneratedClassAdvice;
import java.util.Map;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.exc.UnrecognizedPropertyException;
import tools.jackson.databind.exc.ValueInstantiationException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Describes Jackson's exceptions by kind, type and position. Jackson's own messages are not used,
 * since they quote values.
 */
final class JacksonFailureDescriber {
  private static final int MAX_CONTENT_TYPE_LENGTH = 100;

  /**
   * Matches Jackson's messages for a missing or null value, which have no exception types of their
   * own.
   */
  private static final Pattern MISSING_VALUE_MESSAGE =
      Pattern.compile("Missing required |Cannot map `null`");

  private final JavaType valueType;
  private final JsonMapper mapper;

  JacksonFailureDescriber(JavaType valueType, JsonMapper mapper) {
    this.valueType = valueType;
    this.mapper = mapper;
  }

  /** Describes why a body could not be read. */
  String describeReadFailure(JacksonException failure) {
    return errorMessagePrefix()
        + describeProblem(failure)
        + describeLocation(failure)
        + GeneratedClassAdvice.of(valueType.getRawClass());
  }

  String describeNullBody() {
    return errorMessagePrefix() + "the whole body is null";
  }

  String describeWrongContentType(String contentType) {
    String shown =
        contentType.length() <= MAX_CONTENT_TYPE_LENGTH
            ? contentType
            : contentType.substring(0, MAX_CONTENT_TYPE_LENGTH) + "…";
    return errorMessagePrefix()
        + "its content-type is '"
        + shown
        + "', which is not JSON"
        + GeneratedClassAdvice.of(valueType.getRawClass());
  }

  private String errorMessagePrefix() {
    return "no " + valueType.toCanonical() + ": ";
  }

  /**
   * Creates the error for a Java type that Jackson cannot construct. The message may be fine, so it
   * is not dead-lettered at once.
   */
  IllegalStateException invalidDefinitionError(InvalidDefinitionException failure) {
    return new IllegalStateException(
        "Jackson cannot make a "
            + valueType.toCanonical()
            + " of any JSON, as the type is defined"
            + describePath(failure)
            + "; give it a constructor, or the annotations that it needs"
            + GeneratedClassAdvice.of(valueType.getRawClass()));
  }

  /**
   * The error for a value that cannot be written. It keeps a cause only if the value's own code
   * threw it.
   */
  IllegalArgumentException writeFailure(JacksonException failure) {
    if (failure.getCause() instanceof EventFieldMapping.Unwritable refused) {
      return refused;
    }
    Throwable own = failure.getCause() instanceof JacksonException ? null : failure.getCause();
    return new IllegalArgumentException(
        "A value of "
            + valueType.toCanonical()
            + " cannot be written as JSON: "
            + failure.getClass().getSimpleName()
            + describePath(failure)
            + GeneratedClassAdvice.of(valueType.getRawClass()),
        own);
  }

  private static String describeProblem(JacksonException failure) {
    if (failure instanceof UnrecognizedPropertyException) {
      return "an unknown property";
    }
    if (failure instanceof ValueInstantiationException refused) {
      return "values that " + refused.getType().toCanonical() + " refuses";
    }
    if (failure instanceof TimeUnitCheck.WrongUnit) {
      return failure.getOriginalMessage();
    }
    if (failure instanceof MismatchedInputException mismatched) {
      Class<?> target = mismatched.getTargetType();
      if (target != null
          && target.isPrimitive()
          && MISSING_VALUE_MESSAGE
              .matcher(String.valueOf(failure.getOriginalMessage()))
              .lookingAt()) {
        return "a missing or null value for a primitive " + target.getName();
      }
      return target == null
          ? "a value that does not fit"
          : "a value that is no " + target.getName();
    }
    if (failure instanceof StreamConstraintsException) {
      return "JSON that is nested too deep, or has too long a name, number or text,";
    }
    return failure instanceof StreamReadException
        ? "malformed JSON"
        : failure.getClass().getSimpleName();
  }

  private String describeLocation(JacksonException failure) {
    TokenStreamLocation at = failure.getLocation();
    String line = at == null ? "" : " at line " + at.getLineNr() + ", column " + at.getColumnNr();
    return line + describePath(failure);
  }

  private String describePath(JacksonException failure) {
    StringBuilder path = new StringBuilder();
    for (JacksonException.Reference step : failure.getPath()) {
      if (step.getIndex() >= 0) {
        path.append('[').append(step.getIndex()).append(']');
      } else {
        path.append(path.isEmpty() ? "" : ".")
            .append(isDeclaredProperty(step) ? step.getPropertyName() : "*");
      }
    }
    return path.isEmpty() ? "" : ", in " + path;
  }

  /**
   * Whether a step of an error's JSON path names a property of the Java class. Other names come
   * from the body, and must not be shown.
   */
  private boolean isDeclaredProperty(JacksonException.Reference pathStep) {
    Object from = pathStep.from();
    if (from == null || from instanceof Map || pathStep.getPropertyName() == null) {
      return false;
    }
    Class<?> owner = from instanceof Class<?> type ? type : from.getClass();
    try {
      var context = mapper._deserializationContext();
      var deserializer = context.findRootValueDeserializer(context.constructType(owner));
      var names = deserializer.getKnownPropertyNames();
      return names != null && names.contains(pathStep.getPropertyName());
    } catch (JacksonException _) {
      return false;
    }
  }
}
