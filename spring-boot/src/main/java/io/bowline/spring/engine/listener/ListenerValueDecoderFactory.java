// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.Unprocessable;
import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.message.engine.DeclaredEvent;
import io.bowline.message.engine.JsonBodyCheck;
import io.bowline.spring.ValueCodecs;
import io.bowline.spring.engine.codec.EventClassRegistry;
import io.bowline.spring.engine.codec.KafkaSerializerCodecs;
import io.bowline.spring.engine.codec.TextConvertingCodecs;
import io.bowline.spring.engine.ported.JsonStringUnquoter;
import io.bowline.spring.engine.ported.PortedServiceCodecs;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedArrayType;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.messaging.Message;
import org.springframework.validation.BeanPropertyBindingResult;
import org.springframework.validation.Errors;
import org.springframework.validation.FieldError;
import org.springframework.validation.ObjectError;
import org.springframework.validation.SmartValidator;
import org.springframework.validation.Validator;
import org.springframework.validation.annotation.ValidationAnnotationUtils;

/** Reads the values of messages for a parameter: decodes them, and validates them if it says so. */
public record ListenerValueDecoderFactory(
    ObjectProvider<ValueCodecs> codecs,
    ObjectProvider<Validator> validators,
    boolean ported,
    EventClassRegistry events) {
  private static final Logger log = LoggerFactory.getLogger(ListenerValueDecoderFactory.class);

  /** The headers of a message, as a listener gets them. */
  Map<String, String> headers(Received message) {
    return ported ? JsonStringUnquoter.unquoteHeaders(message.headers()) : message.headers();
  }

  /**
   * The reader for a parameter; it throws {@link Unprocessable} for a value that is not valid.
   *
   * @throws IllegalStateException if the application has nothing to decode or to validate it
   */
  Function<Received, Object> createValidatingDecoder(
      ListenerMethod method, MethodParameter parameter, Type type) {
    Function<Received, Object> decoder = createDecoder(method, type);
    List<Annotation> annotations = new ArrayList<>(List.of(parameter.getParameterAnnotations()));
    addElementAnnotations(parameter.getParameter().getAnnotatedType(), annotations);
    for (Annotation annotation : annotations) {
      Object[] groups = ValidationAnnotationUtils.determineValidationHints(annotation);
      if (groups != null) {
        ResolvableType valueType = ResolvableType.forType(type);
        Validator validator = findValidator(valueType);
        if (validator == null) {
          reportMissingValidator(
              method, valueType, parameter.hasParameterAnnotation(annotation.annotationType()));
          return decoder;
        }
        return message -> requireValid(message, decoder.apply(message), validator, groups);
      }
    }
    return decoder;
  }

  /**
   * Adds the annotations of the value in a {@code Collection<@Valid T>}, a {@code Message<@Valid
   * T>} or an array.
   */
  private static void addElementAnnotations(AnnotatedType type, List<Annotation> annotations) {
    Class<?> raw = ResolvableType.forType(type.getType()).toClass();
    AnnotatedType element = null;
    if (type instanceof AnnotatedArrayType array) {
      element = array.getAnnotatedGenericComponentType();
    } else if ((Collection.class.isAssignableFrom(raw) || raw == Message.class)
        && type instanceof AnnotatedParameterizedType generic) {
      element = generic.getAnnotatedActualTypeArguments()[0];
    }
    if (element != null) {
      annotations.addAll(List.of(element.getAnnotations()));
      addElementAnnotations(element, annotations);
    }
  }

  /** The codec of the service's Kafka deserializer, which chooses a value's class by itself. */
  Optional<Codec<?>> kafkaDeserializer() {
    ValueCodecs values = codecs.getIfUnique();
    if (values instanceof KafkaSerializerCodecs own && own.hasDeserializer()) {
      return Optional.of(own.of(Object.class));
    }
    return values instanceof PortedServiceCodecs legacy && legacy.hasDeserializer()
        ? Optional.of(legacy.of(Object.class))
        : Optional.empty();
  }

  Function<Received, Object> createDecoder(ListenerMethod method, Type type) {
    if (type == String.class && !(codecs.getIfUnique() instanceof TextConvertingCodecs)) {
      return Received::text;
    }
    if (type == byte[].class) {
      return Received::body;
    }
    ValueCodecs values = codecs.getIfAvailable();
    if (values == null) {
      throw method.declarationError(
          "its value is neither String nor byte[], and there is nothing to read it: add Jackson, or"
              + " a bean of type ValueCodecs");
    }
    if (values instanceof KafkaSerializerCodecs serializers && !serializers.hasDeserializer()) {
      throw method.declarationError(
          "there is nothing to read its value: set bowline.values.deserializer");
    }
    Class<?> declared = ResolvableType.forType(type).toClass();
    events.register(declared);
    // Fails on an unset placeholder.
    DeclaredEvent.allInHierarchy(declared).forEach(events::resolveTopic);
    DeclaredEvent.rejectAmbiguousGenericType(type);
    Codec<?> codec = values.of(type);
    Map<String, Codec<?>> subclasses = new HashMap<>();
    classesByTypeName(declared)
        .forEach((name, subclass) -> {
          if (subclass != declared) {
            subclasses.put(name, values.of(subclass));
          }
        });
    Function<Received, Object> decoder =
        subclasses.isEmpty()
            ? message -> message.body(codec)
            : message -> message.body(subclasses.getOrDefault(message.type().orElse(""), codec));
    if (DeclaredEvent.allInHierarchy(declared).findAny().isEmpty()) {
      return decoder;
    }
    return message -> {
      events.requireTypeNameMatchesClass(message, declared);
      Object event = decoder.apply(message);
      // Any codec may leave out the key, or return null or an empty event for a tombstone.
      if (event != null && message.type().isEmpty()) {
        DeclaredEvent.requireKey(
            message,
            event,
            key -> message.body().length > 0 && JsonBodyCheck.areOtherFieldsUnset(event, key));
      }
      return event;
    };
  }

  /**
   * A class and, if it is sealed, its subclasses: each by the type names that it declares, or else
   * by its full and its simple name.
   */
  static Map<String, Class<?>> classesByTypeName(Class<?> type) {
    Optional<DeclaredEvent> declared = DeclaredEvent.of(type);
    if (declared.isPresent()) {
      return declared.get().classesByTypeName();
    }
    Map<String, Class<?>> classes = new LinkedHashMap<>();
    classes.put(type.getName(), type);
    classes.put(type.getSimpleName(), type);
    if (type.isSealed() && !type.isEnum()) {
      for (Class<?> subclass : type.getPermittedSubclasses()) {
        classes.putAll(classesByTypeName(subclass));
      }
    }
    return classes;
  }

  private @Nullable Validator findValidator(ResolvableType valueType) {
    Validator validator = validators.getIfUnique();
    ResolvableType element = elementTypeOf(valueType);
    return validator != null
            && (validator.supports(valueType.toClass())
                || (element.resolve() != null && validator.supports(element.toClass())))
        ? validator
        : null;
  }

  private static ResolvableType elementTypeOf(ResolvableType valueType) {
    return valueType.isArray()
        ? valueType.getComponentType()
        : valueType.asCollection().getGeneric();
  }

  /**
   * Refuses the listener, unless only the elements of its value are annotated. Such a listener has
   * worked without a validator up to 1.9.0.
   */
  private static void reportMissingValidator(
      ListenerMethod method, ResolvableType valueType, boolean isParameterAnnotated) {
    String problem =
        "it has @Valid or @Validated, and there is no single or primary bean of Spring's type Validator for %s: add spring-boot-starter-validation"
            .formatted(valueType.toClass().getName());
    if (isParameterAnnotated || elementTypeOf(valueType).resolve() == null) {
      throw method.declarationError(problem);
    }
    log.warn("{} gets its values unchecked, since {}", method, problem);
  }

  private static Object requireValid(
      Received message, Object value, Validator validator, Object[] validationGroups) {
    List<String> violations = findViolations("", value, validator, validationGroups);
    if (!violations.isEmpty()) {
      throw new Unprocessable(
          "Message %s of %s is no valid %s: %s"
              .formatted(message.id(), message.topic(), value.getClass().getName(), violations));
    }
    return value;
  }

  /**
   * The violations of a value, or else those of its first invalid element, since a validator does
   * not look into an array or a collection.
   *
   * @param path the value's place in the message, such as {@code [2]}; empty for the whole
   */
  private static List<String> findViolations(
      String path, Object value, Validator validator, Object[] validationGroups) {
    Errors errors = new BeanPropertyBindingResult(value, "value");
    Object[] elements =
        value instanceof Collection<?> collection
            ? collection.toArray()
            : value instanceof Object[] array ? array : null;
    boolean isContainerOrElement = elements != null || !path.isEmpty();
    if (!isContainerOrElement || validator.supports(value.getClass())) {
      if (validator instanceof SmartValidator smart) {
        smart.validate(value, errors, validationGroups);
      } else {
        validator.validate(value, errors);
      }
    }
    List<String> violations =
        errors.getAllErrors().stream().map(one -> describeViolation(path, one)).sorted().toList();
    for (int i = 0; elements != null && i < elements.length && violations.isEmpty(); i++) {
      if (elements[i] != null) {
        violations = findViolations(path + "[" + i + "]", elements[i], validator, validationGroups);
      }
    }
    return violations;
  }

  /**
   * Describes a violation without the value, and without the constraint's message, which may quote
   * it.
   */
  private static String describeViolation(String path, ObjectError error) {
    String where =
        error instanceof FieldError field
            ? (path.isEmpty() ? "" : path + ".") + field.getField()
            : "the value" + path;
    return where.replaceAll("\\[[^]]*[^]0-9][^]]*]", "[…]") + " violates " + error.getCode();
  }
}
