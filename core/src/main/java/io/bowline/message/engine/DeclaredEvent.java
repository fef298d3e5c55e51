// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.engine.UserText;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Message;
import io.bowline.message.Received;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What {@link BowlineEvent} says about a class, with its supertypes. Immutable. */
public final class DeclaredEvent {
  /** The most characters of a sender's type name in an error. */
  private static final int LONGEST_SHOWN = 200;

  private static final ClassValue<Optional<DeclaredEvent>> KNOWN =
      new ClassValue<>() {
        @Override
        protected Optional<DeclaredEvent> computeValue(Class<?> type) {
          List<BowlineEvent> annotations = annotationsOf(type).toList();
          return annotations.isEmpty()
              ? Optional.empty()
              : Optional.of(new DeclaredEvent(type, annotations));
        }
      };

  private final Class<?> type;
  private final String topic;
  private final String name;
  private final @Nullable EventKey key;
  private final Map<String, Class<?>> classes = new TreeMap<>();

  private DeclaredEvent(Class<?> type, List<BowlineEvent> nearestFirst) {
    this.type = type;
    BowlineEvent own = type.getDeclaredAnnotation(BowlineEvent.class);
    this.name = own == null ? "" : own.type();
    this.topic = onlyTopic(nearestFirst);
    boolean isAbstract = Modifier.isAbstract(type.getModifiers()) && !type.isEnum();
    List<String> names = ownNames(own, isAbstract);
    this.key =
        isAbstract
            ? null
            : texts(nearestFirst, BowlineEvent::key)
                .findFirst()
                .map(property -> EventKey.of(type, property))
                .orElse(null);
    names.forEach(one -> classes.put(one, type));
    if (type.isSealed() && !type.isEnum()) {
      for (Class<?> subclass : type.getPermittedSubclasses()) {
        of(subclass).orElseThrow().addClassesTo(classes);
      }
    }
  }

  /**
   * The declaration of a class; empty if neither it nor a supertype has one.
   *
   * @throws IllegalArgumentException if it is wrong
   */
  public static Optional<DeclaredEvent> of(Class<?> type) {
    return KNOWN.get(type);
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
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "A value of %s is not sent, since its topic is not known. %s"
                        .formatted(
                            event.getClass().getName(),
                            event instanceof Iterable<?>
                                ? "Pass each event by itself"
                                : "Declare it with @BowlineEvent on that class, or pass the"
                                    + " topic")));
  }

  private static Stream<BowlineEvent> annotationsOf(Class<?> type) {
    Stream<Class<?>> supertypes =
        Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()));
    return Stream.concat(
        Stream.ofNullable(type.getDeclaredAnnotation(BowlineEvent.class)),
        supertypes.flatMap(DeclaredEvent::annotationsOf));
  }

  private static Stream<String> texts(
      List<BowlineEvent> annotations, Function<BowlineEvent, String> attribute) {
    return annotations.stream().map(attribute).filter(text -> !text.isEmpty()).distinct();
  }

  private String onlyTopic(List<BowlineEvent> annotations) {
    List<String> topics = texts(annotations, BowlineEvent::topic).toList();
    if (topics.size() != 1) {
      throw refuse(
          type,
          topics.isEmpty()
              ? "it has no topic: set topic, here or on a supertype"
              : "it and its supertypes name several topics, " + topics + ": keep one");
    }
    return requireLiteral(topics.get(0));
  }

  private List<String> ownNames(@Nullable BowlineEvent own, boolean isAbstract) {
    List<String> names = new ArrayList<>(own == null ? List.of() : List.of(own.formerTypes()));
    if (isAbstract) {
      if (!name.isEmpty() || !names.isEmpty()) {
        throw refuse(type, "it is abstract: move type and formerTypes to its classes");
      }
      return names;
    }
    if (name.isEmpty()) {
      throw refuse(
          type,
          "it has no type name: give it @BowlineEvent(type = \"%s\"), or another name that never changes"
              .formatted(type.getSimpleName()));
    }
    names.add(name);
    names.forEach(this::requireLiteral);
    return names;
  }

  private String requireLiteral(String text) {
    if (text.isBlank() || text.contains("${") || text.contains("#{") || text.equals("*")) {
      throw refuse(
          type, "'" + text + "' is no name: write it out, without placeholders or expressions");
    }
    return text;
  }

  static IllegalArgumentException refuse(Class<?> type, String why) {
    return new IllegalArgumentException(
        "The @BowlineEvent of %s is wrong, since %s".formatted(type.getName(), why));
  }

  /**
   * Adds its {@link #classes} to others.
   *
   * @throws IllegalArgumentException if two classes then have one name
   */
  public void addClassesTo(Map<String, Class<?>> all) {
    classes.forEach(
        (typeName, one) -> {
          Class<?> other = all.putIfAbsent(typeName, one);
          if (other != null && other != one) {
            throw refuse(
                one,
                "%s has the type name %s too: give each class its own"
                    .formatted(other.getName(), typeName));
          }
        });
  }

  public String topic() {
    return topic;
  }

  /** The type name that is written; empty for an abstract type. */
  public String name() {
    return name;
  }

  /** By each name that is read, its class: this one, or a subclass if this one is sealed. */
  public Map<String, Class<?>> classes() {
    return Collections.unmodifiableMap(classes);
  }

  /**
   * The key of an event of this class; empty if it declares none.
   *
   * @throws IllegalArgumentException if it is null, or cannot be read
   */
  public Optional<Object> keyOf(Object event) {
    return key == null ? Optional.empty() : Optional.of(key.read(event));
  }

  /** A message with the topic and the key of an event of this class; see {@link #keyOf}. */
  public Message address(Object event) {
    Message message = Message.to(topic);
    Object value = keyOf(event).orElse(null);
    if (value == null) {
      return message;
    }
    return value instanceof byte[] bytes
        ? message.binaryKey(bytes)
        : message.key(value instanceof Enum<?> constant ? constant.name() : value.toString());
  }

  /** Why a message must not be read into this class; empty if it has one of its types, or none. */
  public Optional<String> mismatch(Received message) {
    return message
        .type()
        .filter(given -> !classes.containsKey(given))
        .map(
            given ->
                "it has the type '%s', but %s takes only %s"
                    .formatted(
                        UserText.shown(given, LONGEST_SHOWN), type.getName(), classes.keySet()));
  }
}
