// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.engine.LogSafeText;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import java.lang.annotation.Annotation;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What {@link BowlineEvent} says about a class, with its supertypes. Immutable. */
public final class DeclaredEvent {
  /** The most characters of a sender's type name in an error. */
  private static final int MAX_SHOWN_TYPE_LENGTH = 200;

  private static final ClassValue<Optional<DeclaredEvent>> DECLARATIONS_BY_CLASS =
      new ClassValue<>() {
        @Override
        protected Optional<DeclaredEvent> computeValue(Class<?> type) {
          List<BowlineEvent> annotations = annotationsOf(type).toList();
          return annotations.isEmpty()
              ? Optional.empty()
              : Optional.of(new DeclaredEvent(type, annotations));
        }
      };

  /** The type names of all declarations that were read in this JVM. */
  private static final Set<String> KNOWN_TYPE_NAMES = ConcurrentHashMap.newKeySet();

  private final Class<?> eventClass;
  private final String topic;
  private final String declaredTypeName;
  private final Optional<String> tag;
  private final @Nullable EventKeyReader keyReader;
  private final Map<String, Class<?>> classesByTypeName = new TreeMap<>();

  private DeclaredEvent(Class<?> eventClass, List<BowlineEvent> nearestFirst) {
    this.eventClass = eventClass;
    BowlineEvent own = eventClass.getDeclaredAnnotation(BowlineEvent.class);
    this.declaredTypeName = own == null ? "" : own.type();
    this.topic = requireSingleTopic(nearestFirst);
    this.tag =
        distinctAttributeValues(nearestFirst, BowlineEvent::tag)
            .findFirst()
            .map(this::requireLiteral);
    boolean isAbstract = Modifier.isAbstract(eventClass.getModifiers()) && !eventClass.isEnum();
    List<String> names = ownTypeNames(own, isAbstract);
    this.keyReader =
        isAbstract
            ? null
            : distinctAttributeValues(nearestFirst, BowlineEvent::key)
                .findFirst()
                .map(property -> EventKeyReader.of(eventClass, property))
                .orElse(null);
    names.forEach(one -> classesByTypeName.put(one, eventClass));
    KNOWN_TYPE_NAMES.addAll(names);
    if (eventClass.isSealed() && !eventClass.isEnum()) {
      for (Class<?> subclass : eventClass.getPermittedSubclasses()) {
        of(subclass).orElseThrow().addClassesTo(classesByTypeName);
      }
    }
  }

  /**
   * The declaration of a class; empty if neither it nor a supertype has one.
   *
   * @throws IllegalArgumentException if it is wrong
   */
  public static Optional<DeclaredEvent> of(Class<?> type) {
    return DECLARATIONS_BY_CLASS.get(type);
  }

  /** The declaration of a value's class, as {@link #of}. */
  public static Optional<DeclaredEvent> ofValue(Object value) {
    return of(value instanceof Enum<?> constant ? constant.getDeclaringClass() : value.getClass());
  }

  /**
   * The declaration of an event that is sent without a topic.
   *
   * @throws IllegalArgumentException if it has none, or a wrong one
   */
  public static DeclaredEvent require(Object event) {
    return ofValue(event)
        .orElseThrow(() ->
            new IllegalArgumentException(
                "A value of %s is not sent, since its topic is not known. %s"
                    .formatted(
                        event.getClass().getName(),
                        event instanceof Iterable<?>
                            ? "Pass each event by itself"
                            : "Declare it with @BowlineEvent on that class, or pass the"
                                + " topic")));
  }

  /** As {@link #of}, but empty for a wrong declaration too, whose class can never be sent. */
  public static Optional<DeclaredEvent> ifValid(Class<?> type) {
    try {
      return of(type);
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /** The declared classes with a type name among this one and, if it is sealed, its subclasses. */
  public static Stream<DeclaredEvent> allInHierarchy(Class<?> type) {
    Stream<Class<?>> subclasses =
        type.isSealed() && !type.isEnum() ? Stream.of(type.getPermittedSubclasses()) : Stream.of();
    return Stream.concat(
        ifValid(type).filter(one -> !one.declaredTypeName.isEmpty()).stream(),
        subclasses.flatMap(DeclaredEvent::allInHierarchy));
  }

  /** The events that share a sealed supertype and the topic with this one. */
  public Stream<DeclaredEvent> siblingsOnSameTopic() {
    return withSupertypes(eventClass)
        .filter(Class::isSealed)
        .flatMap(DeclaredEvent::allInHierarchy)
        .filter(other -> other.topic.equals(topic));
  }

  private static Stream<Class<?>> withSupertypes(Class<?> type) {
    Stream<Class<?>> supertypes =
        Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()));
    return Stream.concat(Stream.of(type), supertypes.flatMap(DeclaredEvent::withSupertypes));
  }

  private static Stream<BowlineEvent> annotationsOf(Class<?> type) {
    withSupertypes(type).forEach(one -> requireNoComposedAnnotation(type, one, new HashSet<>()));
    return withSupertypes(type)
        .flatMap(one -> Stream.ofNullable(one.getDeclaredAnnotation(BowlineEvent.class)));
  }

  private static void requireNoComposedAnnotation(
      Class<?> type, Class<?> annotated, Set<Class<?>> visited) {
    for (Annotation annotation : annotated.getDeclaredAnnotations()) {
      Class<?> composed = annotation.annotationType();
      if (composed.isAnnotationPresent(BowlineEvent.class)) {
        throw declarationError(
            type,
            "it is inside @%s, where it has no effect: put it on the class, or on an interface that the events share"
                .formatted(composed.getSimpleName()));
      }
      if (visited.add(composed)) {
        requireNoComposedAnnotation(type, composed, visited);
      }
    }
  }

  /**
   * Refuses to read a declared {@code Envelope<OrderPlaced>}, since an envelope with any other
   * content has the same type name.
   *
   * @throws IllegalArgumentException if the type is such a one
   */
  public static void rejectAmbiguousGenericType(Type targetType) {
    if (targetType instanceof ParameterizedType generic
        && generic.getRawType() instanceof Class<?> raw
        && allInHierarchy(raw).anyMatch(one -> one.eventClass.getTypeParameters().length > 0)
        && Stream.of(generic.getActualTypeArguments())
            .anyMatch(DeclaredEvent::isConcreteApplicationType)) {
      throw declarationError(
          raw,
          "its type parameters are not part of its type name, so any content would be read as %s: declare a class without type parameters for each event, or read the content as a JsonNode"
              .formatted(targetType.getTypeName()));
    }
  }

  /**
   * Whether the type is or contains a concrete class of the application, into which a JSON mapper
   * would read any object.
   */
  private static boolean isConcreteApplicationType(Type content) {
    if (content instanceof ParameterizedType generic) {
      return isConcreteApplicationType(generic.getRawType())
          || Stream.of(generic.getActualTypeArguments())
              .anyMatch(DeclaredEvent::isConcreteApplicationType);
    }
    if (content instanceof WildcardType wildcard) {
      return isConcreteApplicationType(wildcard.getUpperBounds()[0]);
    }
    return content instanceof Class<?> one
        && !Modifier.isAbstract(one.getModifiers())
        && !one.isEnum()
        && !Iterable.class.isAssignableFrom(one)
        && !one.getName().startsWith("java.");
  }

  private static Stream<String> distinctAttributeValues(
      List<BowlineEvent> annotations, Function<BowlineEvent, String> attribute) {
    return annotations.stream().map(attribute).filter(text -> !text.isEmpty()).distinct();
  }

  private String requireSingleTopic(List<BowlineEvent> annotations) {
    List<String> topics = distinctAttributeValues(annotations, BowlineEvent::topic).toList();
    if (topics.size() != 1) {
      throw declarationError(
          eventClass,
          topics.isEmpty()
              ? "it has no topic: set topic, here or on a supertype"
              : "it and its supertypes name several topics, " + topics + ": keep one");
    }
    String only = topics.getFirst();
    if (only.contains("#{")) {
      throw declarationError(
          eventClass, "its topic '" + only + "' has an expression: write a name, or ${property}");
    }
    return only.contains("${") ? only : requireLiteral(only);
  }

  private List<String> ownTypeNames(@Nullable BowlineEvent ownAnnotation, boolean isAbstract) {
    List<String> names =
        new ArrayList<>(ownAnnotation == null ? List.of() : List.of(ownAnnotation.formerTypes()));
    if (isAbstract) {
      if (!declaredTypeName.isEmpty() || !names.isEmpty()) {
        throw declarationError(
            eventClass, "it is abstract: move type and formerTypes to its classes");
      }
      return names;
    }
    if (declaredTypeName.isEmpty()) {
      throw declarationError(
          eventClass,
          "it has no type name: give it @BowlineEvent(type = \"%s\"), or another name that never changes"
              .formatted(eventClass.getSimpleName()));
    }
    names.add(declaredTypeName);
    names.forEach(this::requireLiteral);
    return names;
  }

  private String requireLiteral(String text) {
    if (text.isBlank() || text.contains("${") || text.contains("#{") || text.equals("*")) {
      throw declarationError(
          eventClass,
          "'" + text + "' is no name: write it out, without placeholders or expressions");
    }
    return text;
  }

  /** The error for a mistake in the declaration of a class. */
  public static IllegalArgumentException declarationError(Class<?> type, String why) {
    return new IllegalArgumentException(
        "The @BowlineEvent of %s is wrong, since %s".formatted(type.getName(), why));
  }

  /**
   * Adds the {@link #classesByTypeName} of this event to a map of classes by type name.
   *
   * @throws IllegalArgumentException if two classes then have one name
   */
  public void addClassesTo(Map<String, Class<?>> target) {
    classesByTypeName.forEach((typeName, one) -> {
      Class<?> other = target.putIfAbsent(typeName, one);
      if (other != null && other != one) {
        throw declarationError(
            one,
            "%s has the type name %s too: give each class its own"
                .formatted(other.getName(), typeName));
      }
    });
  }

  public Class<?> eventClass() {
    return eventClass;
  }

  boolean hasKey() {
    return keyReader != null;
  }

  /** Whether an event class that is in use in this JVM declares this type name. */
  public static boolean isKnownTypeName(String name) {
    return KNOWN_TYPE_NAMES.contains(name);
  }

  /**
   * The topic, for use outside Spring, where placeholders are not resolved.
   *
   * @throws IllegalArgumentException if it has a placeholder
   */
  public String topic() {
    if (topic.contains("${")) {
      throw new IllegalArgumentException(
          "An event of %s is not sent, since its topic '%s' has a placeholder, which only the Spring starter's beans resolve. Name the topic yourself: Message.to(topic).key(key).body(event, codec)"
              .formatted(eventClass.getName(), topic));
    }
    return topic;
  }

  /**
   * The topic, with its placeholders resolved.
   *
   * @throws IllegalArgumentException if one has no value
   */
  public String topic(UnaryOperator<String> placeholderResolver) {
    String resolved;
    try {
      resolved = topic.contains("${") ? placeholderResolver.apply(topic) : topic;
    } catch (IllegalArgumentException _) {
      resolved = topic;
    }
    if (resolved.isBlank() || resolved.contains("${")) {
      throw declarationError(
          eventClass,
          "the placeholder in its topic '" + topic + "' has no value: set the property");
    }
    return resolved;
  }

  /** The type name that is written; empty for an abstract type. */
  public String typeName() {
    return declaredTypeName;
  }

  /** The tag that is written, unless the sender sets one. */
  public Optional<String> tag() {
    return tag;
  }

  /** The class for each accepted type name: this class, or a subclass if this one is sealed. */
  public Map<String, Class<?>> classesByTypeName() {
    return Collections.unmodifiableMap(classesByTypeName);
  }

  /**
   * The key of an event of this class; empty if it declares none.
   *
   * @throws IllegalArgumentException if it is null, or cannot be read
   */
  public Optional<Object> keyOf(Object event) {
    return keyReader == null ? Optional.empty() : Optional.of(keyReader.read(event));
  }

  /**
   * Refuses a decoded event whose key is missing, which shows that the body was of another type.
   *
   * @param isKeyExpected whether a correct body would have given the value the key of this name
   * @throws Undecodable if the value is such a declared event
   */
  public static void requireKey(Received message, Object value, Predicate<String> isKeyExpected) {
    EventKeyReader key = ifValid(value.getClass()).map(declared -> declared.keyReader).orElse(null);
    if (key != null && key.isMissingIn(value) && isKeyExpected.test(key.property())) {
      throw new Undecodable(
          message,
          "no %s: its key '%s' is null. Check that the sender writes the event's fields, without an envelope around them"
              .formatted(value.getClass().getName(), key.property()));
    }
  }

  /** A message for a topic with the key of an event of this class; see {@link #keyOf}. */
  public Message newKeyedMessage(String resolvedTopic, Object event) {
    Message message = Message.to(resolvedTopic);
    Object value = keyOf(event).orElse(null);
    if (value == null) {
      return message;
    }
    return value instanceof byte[] bytes
        ? message.binaryKey(bytes)
        : message.key(value instanceof Enum<?> constant ? constant.name() : value.toString());
  }

  /** Why a message must not be read into this class; empty if it has one of its types, or none. */
  public Optional<String> findTypeMismatch(Received message) {
    return message
        .type()
        .filter(given -> !classesByTypeName.containsKey(given))
        .map(given ->
            "it has the type '%s', but %s takes only %s"
                .formatted(
                    LogSafeText.truncateAndEscape(given, MAX_SHOWN_TYPE_LENGTH),
                    eventClass.getName(),
                    classesByTypeName.keySet()));
  }
}
