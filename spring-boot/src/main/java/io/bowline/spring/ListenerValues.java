// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.consumer.Unprocessable;
import io.bowline.message.Codec;
import io.bowline.message.Received;
import java.lang.annotation.Annotation;
import java.lang.reflect.Type;
import java.util.function.Function;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.validation.BeanPropertyBindingResult;
import org.springframework.validation.Errors;
import org.springframework.validation.FieldError;
import org.springframework.validation.ObjectError;
import org.springframework.validation.SmartValidator;
import org.springframework.validation.Validator;
import org.springframework.validation.annotation.ValidationAnnotationUtils;

/** Reads the values of messages for a parameter: decodes them, and validates them if it says so. */
record ListenerValues(ObjectProvider<ValueCodecs> codecs, ObjectProvider<Validator> validators) {

  /**
   * The reader for a parameter; it throws {@link Unprocessable} for a value that is not valid.
   *
   * @throws IllegalStateException if the application has nothing to decode or to validate it
   */
  Function<Received, Object> reader(ListenerMethod method, MethodParameter parameter, Type type) {
    Function<Received, Object> decoder = decoder(method, type);
    for (Annotation annotation : parameter.getParameterAnnotations()) {
      Object[] groups = ValidationAnnotationUtils.determineValidationHints(annotation);
      if (groups != null) {
        Validator validator = validator(method, ResolvableType.forType(type).toClass());
        return message -> valid(message, decoder.apply(message), validator, groups);
      }
    }
    return decoder;
  }

  private Function<Received, Object> decoder(ListenerMethod method, Type type) {
    if (type == String.class) {
      return Received::text;
    }
    if (type == byte[].class) {
      return Received::body;
    }
    ValueCodecs values = codecs.getIfAvailable();
    if (values == null) {
      throw method.refused(
          "its value is neither String nor byte[], and there is nothing to read it: add Jackson, or"
              + " a bean of type ValueCodecs");
    }
    Codec<?> codec = values.of(type);
    return message -> message.body(codec);
  }

  private Validator validator(ListenerMethod method, Class<?> type) {
    Validator validator = validators.getIfUnique();
    if (validator == null || !validator.supports(type)) {
      throw method.refused(
          "it has @Valid or @Validated, and there is no single or primary bean of Spring's type Validator for %s: add spring-boot-starter-validation"
              .formatted(type.getName()));
    }
    return validator;
  }

  private static Object valid(
      Received message, Object value, Validator validator, Object[] groups) {
    Errors errors = new BeanPropertyBindingResult(value, "value");
    if (validator instanceof SmartValidator smart) {
      smart.validate(value, errors, groups);
    } else {
      validator.validate(value, errors);
    }
    if (errors.hasErrors()) {
      throw new Unprocessable(
          "Message %s of %s is no valid %s: %s"
              .formatted(
                  message.id(),
                  message.topic(),
                  value.getClass().getName(),
                  errors.getAllErrors().stream().map(ListenerValues::rule).sorted().toList()));
    }
    return value;
  }

  /** Without the value and the message of the constraint, which may quote it. */
  private static String rule(ObjectError error) {
    String where = error instanceof FieldError field ? field.getField() : "the value";
    return where.replaceAll("\\[[^]]*[^]0-9][^]]*]", "[…]") + " violates " + error.getCode();
  }
}
