// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.codec;

import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import io.bowline.message.engine.DeclaredEvent;
import io.bowline.message.engine.KeylessEventCheck;
import java.nio.charset.StandardCharsets;
import java.util.EventObject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;

/**
 * The classes with {@code @BowlineEvent} that a service has found at its start or used since.
 * Thread-safe.
 */
public final class EventClassRegistry {
  private static final Logger log = LoggerFactory.getLogger(EventClassRegistry.class);

  /** Finds the property {@code source} of an {@code ApplicationEvent} in a JSON or XML body. */
  private static final Pattern SERIALIZED_SOURCE_FIELD =
      Pattern.compile("(?i)\"source\" *:|<source[ >]");

  private final Function<DeclaredEvent, String> topicResolver;
  private final Function<String, CompletableFuture<?>> topicCreator;
  private final KeylessEventCheck keylessEvents = new KeylessEventCheck();
  private final Map<DeclaredEvent, String> topicsByEvent = new ConcurrentHashMap<>();
  private final Map<String, Map<String, Class<?>>> classesByTopicAndName =
      new ConcurrentHashMap<>();

  /**
   * Creates a registry that has no event class yet.
   *
   * @param topicResolver returns the topic of an event, without placeholders
   * @param topicCreator gets the topic of each event before that is sent
   */
  public EventClassRegistry(
      Function<DeclaredEvent, String> topicResolver,
      Function<String, CompletableFuture<?>> topicCreator) {
    this.topicResolver = topicResolver;
    this.topicCreator = topicCreator;
  }

  /**
   * Checks the declaration of a class, if it has one.
   *
   * @throws IllegalArgumentException if it is wrong, or another class of its topic has one of its
   *     type names
   */
  public void register(Class<?> type) {
    DeclaredEvent.of(type).ifPresent(this::registerAndGetTopic);
  }

  /** The topic of an event, whose class is {@linkplain #register registered} at its first use. */
  public String registerAndGetTopic(DeclaredEvent event) {
    return topicsByEvent.computeIfAbsent(event, this::validateAndResolveTopic);
  }

  /**
   * Returns the topic of an event that is about to be sent, and creates it if the service does.
   *
   * @param awaitsBroker whether to wait for a slow creation
   */
  String resolveAndCreateTopic(DeclaredEvent event, boolean awaitsBroker) {
    String topic = registerAndGetTopic(event);
    CompletableFuture<?> creation = topicCreator.apply(topic);
    try {
      if (awaitsBroker || creation.isDone()) {
        creation.join();
      }
    } catch (CompletionException failure) {
      throw failure.getCause() instanceof RuntimeException refusal ? refusal : failure;
    }
    return topic;
  }

  /** The topic of an event, without a check of its class. */
  public String resolveTopic(DeclaredEvent event) {
    String known = topicsByEvent.get(event);
    return known == null ? topicResolver.apply(event) : known;
  }

  /** Whether the service has a class for this type name on a topic. */
  public boolean hasClassFor(String topic, String typeName) {
    return classesByTopicAndName.getOrDefault(topic, Map.of()).containsKey(typeName);
  }

  public Set<String> topics() {
    return new TreeSet<>(topicsByEvent.values());
  }

  private String validateAndResolveTopic(DeclaredEvent event) {

    String topic = topicResolver.apply(event);
    event.addClassesTo(
        classesByTopicAndName.computeIfAbsent(topic, _ -> new ConcurrentHashMap<>()));
    keylessEvents.checkEvent(event, topic);
    if (!event.typeName().isEmpty() && event.eventClass().getTypeParameters().length > 0) {
      log.warn(
          "{} has type parameters, but all its messages have the type {}, so receivers cannot"
              + " distinguish their contents. Declare a class for each event",
          event.eventClass().getName(),
          event.typeName());
    }
    return topic;
  }

  /**
   * Refuses an {@code ApplicationEvent} whose source bean was serialized with it. The body is
   * inspected, since a mix-in or another codec can hide the source without annotations.
   */
  static void rejectSerializedEventSource(Class<?> type, Message serialized) {
    if (EventObject.class.isAssignableFrom(type)
        && DeclaredEvent.of(type).isPresent()
        && SERIALIZED_SOURCE_FIELD
            .matcher(new String(serialized.body(), StandardCharsets.ISO_8859_1))
            .find()
        && !hidesEventSourceFromJackson(type)) {
      throw DeclaredEvent.declarationError(
          type,
          "the bean that is its source would be sent too: do not extend ApplicationEvent, or add"
              + " @JsonIgnoreProperties(\"source\")");
    }
  }

  /**
   * Whether an annotation keeps Jackson from writing the source of an {@code ApplicationEvent}.
   * Annotations are compared by name, since Jackson is optional.
   */
  private static boolean hidesEventSourceFromJackson(Class<?> type) {
    return Stream.of(type, ClassUtils.getMethod(type, "getSource"))
        .flatMap(place -> MergedAnnotations.from(place, SearchStrategy.TYPE_HIERARCHY).stream())
        .anyMatch(one ->
            switch (one.getType().getSimpleName()) {
              case "JsonIgnore", "JsonIncludeProperties", "JsonSerialize" -> true;
              case "JsonIgnoreProperties" ->
                  List.of(one.getStringArray("value")).contains("source");
              case "JsonAutoDetect" ->
                  one.getValue("getterVisibility").orElseThrow().toString().equals("NONE");
              default -> false;
            });
  }

  /**
   * Refuses a message whose type name means another class on its topic, as in a dead-letter topic
   * that several topics share.
   *
   * @throws Undecodable if it does
   */
  public void requireTypeNameMatchesClass(Received message, Class<?> targetClass) {
    Class<?> meant =
        classesByTopicAndName
            .getOrDefault(message.originalTopic(), Map.of())
            .get(message.type().orElse(""));
    if (meant != null && !targetClass.isAssignableFrom(meant)) {
      throw new Undecodable(
          message,
          "no %s: on topic %s, its type is that of %s"
              .formatted(targetClass.getName(), message.originalTopic(), meant.getName()));
    }
  }
}
