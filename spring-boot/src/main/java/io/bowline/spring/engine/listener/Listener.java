// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.TypeRoutes;
import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.message.engine.DeclaredEvent;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.engine.event.ReceivedEventTracker;
import java.lang.reflect.Type;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.ResolvableType;

/**
 * The methods that one consumer calls: a single one, or those of a topic and group that take
 * different types. Immutable.
 */
public final class Listener {
  private static final Logger log = LoggerFactory.getLogger(Listener.class);

  /** The result of a call that has already finished. */
  static final CompletionStage<?> COMPLETED_STAGE = CompletableFuture.completedFuture(null);

  /** In {@link BowlineListener#types}: all types that no other method takes. */
  private static final String ALL_OTHER_TYPES = "*";

  private final ListenerSettings settings;
  private final List<ResolvedMethod> listenerMethods;
  private final TypeRoutes<MethodInvoker> callsByMessageType;
  private final Optional<SingleMethodTypeFilter> singleMethodTypeFilter;

  /** What is called for a message, or for several if the method takes a list. */
  interface MethodInvoker {
    CompletionStage<?> invoke(List<Received> messages, @Nullable Connection connection)
        throws Exception;
  }

  /**
   * One of the methods that share the consumer.
   *
   * @param annotatedTypeNames those that its annotation names
   */
  private record ResolvedMethod(
      ListenerMethod method,
      ListenerSettings settings,
      ListenerArgumentResolver arguments,
      List<String> annotatedTypeNames,
      Optional<Predicate<Received>> filter)
      implements MethodInvoker {
    @Override
    public CompletionStage<?> invoke(List<Received> messages, @Nullable Connection connection)
        throws Exception {
      @Nullable Object[] values = arguments.resolveAll(messages, connection);
      List<Object> received = new ArrayList<>();
      for (Object value : ReceivedEventTracker.payloadsOfArgument(Arrays.asList(values)).toList()) {
        // From another topic or broker, publishing forwards an event, and need not be a loop.
        boolean loops =
            settings.annotationValues().brokerBeanName().isEmpty()
                && arguments.isEventDeclaredForTopic(messages.getFirst().topic(), value);
        if (loops) {
          ReceivedEventTracker.remember(value);
        }
        if (loops || arguments.declaredEvent().isPresent()) {
          received.add(value);
        }
      }
      return received.isEmpty()
          ? method.invoke(values)
          : ReceivedEventTracker.callWithReceivedEvents(received, () -> method.invoke(values));
    }
  }

  /** What is needed to turn methods into listeners. */
  public record Factory(
      ListenerPlaceholderResolver placeholderResolver,
      ListenerProperties properties,
      Supplier<ListenerArgumentResolver.ArgumentSources> argumentSources) {
    /**
     * The listeners of these methods.
     *
     * @throws IllegalStateException if a method is declared wrongly, or a message could reach the
     *     wrong one
     */
    public List<Listener> createListeners(List<ListenerMethod> methods) {
      Map<List<Object>, List<ResolvedMethod>> sharing = new LinkedHashMap<>();
      for (ListenerMethod method : methods) {
        ResolvedMethod member = resolveMethod(method);
        sharing
            .computeIfAbsent(
                member.settings.annotationValues().subscriptionKey(), _ -> new ArrayList<>())
            .add(member);
      }
      List<Listener> listeners = new ArrayList<>();
      for (List<ResolvedMethod> members : sharing.values()) {
        members.forEach(one -> requireSameFilters(one, members.getFirst()));
        if (members.stream().allMatch(one -> takesSameMessages(one, members.getFirst()))) {
          rejectOrWarnOfCompetingMethods(members);
          members.forEach(
              one -> listeners.add(new Listener(List.of(one), argumentSources.get().values())));
        } else {
          listeners.add(new Listener(members, argumentSources.get().values()));
        }
      }
      return listeners;
    }

    private ResolvedMethod resolveMethod(ListenerMethod method) {
      ListenerArgumentResolver arguments =
          new ListenerArgumentResolver(method, argumentSources.get());
      Optional<String> eventTopic = arguments.eventTopic();
      ListenerSettings settings =
          new ListenerSettings(
              ListenerSettings.AnnotationValues.of(method, placeholderResolver, eventTopic),
              properties);
      if (!settings.hasInbox() && method.takesConnection()) {
        throw method.declarationError("it has a Connection, which only inbox = true provides");
      }
      if (settings.hasInbox() && method.isAsynchronous()) {
        throw method.declarationError(
            "an inbox commits when the method returns, so its work must not be asynchronous: make"
                + " it void, without @Async or suspend");
      }
      List<String> types =
          Arrays.stream(method.annotation().types())
              .map(type -> placeholderResolver.resolveAnnotationValue(method, type))
              .toList();
      arguments.declaredEvent().ifPresent(event -> requireTypesComeFromEvent(method, event, types));
      return new ResolvedMethod(
          method,
          settings,
          arguments,
          types,
          ListenerFilterResolver.of(
              method,
              settings.annotationValues().filterBeanName(),
              placeholderResolver.beans(),
              argumentSources.get().values()));
    }
  }

  private static void requireTypesComeFromEvent(
      ListenerMethod method, DeclaredEvent event, List<String> types) {
    if (!types.isEmpty()) {
      throw method.declarationError(
          "it has types, but its value has a @BowlineEvent, which names them: move further names to"
              + " its formerTypes");
    }
    if (event.classesByTypeName().isEmpty()) {
      throw method.declarationError(
          "its value is abstract and not sealed, so its classes are not known: seal it, or write a"
              + " method for each class");
    }
  }

  /**
   * Methods of one group need the same filter and tags, since a consumer acknowledges filtered
   * messages for the whole group.
   */
  private static void requireSameFilters(ResolvedMethod member, ResolvedMethod first) {
    if (!member
        .settings
        .annotationValues()
        .filterBeanName()
        .equals(first.settings.annotationValues().filterBeanName())) {
      throw member.method.declarationError(
          "it shares group %s with %s, whose filter differs, so each would drop messages of the other: give each method its own group, or both the same filter"
              .formatted(first.settings.annotationValues().group(), first.method));
    }
    if (!member.settings.tags().equals(first.settings.tags())) {
      throw member.method.declarationError(
          "it shares group %s with %s, whose tags differ, so each would drop messages of the other: give each method its own group, or both the same tags"
              .formatted(first.settings.annotationValues().group(), first.method));
    }
  }

  /** Whether two methods take the same messages: then they are two members of their group. */
  private static boolean takesSameMessages(ResolvedMethod one, ResolvedMethod other) {
    return one.annotatedTypeNames.equals(other.annotatedTypeNames)
        && Objects.equals(one.arguments.valueType(), other.arguments.valueType());
  }

  /**
   * Different methods that take the same messages each get only some. That is intended for several
   * beans of one class, and for a method that is started in the place of another.
   */
  private static void rejectOrWarnOfCompetingMethods(List<ResolvedMethod> methodsForSameMessages) {
    List<ResolvedMethod> running =
        methodsForSameMessages.stream().filter(one -> one.settings.isAutoStartup()).toList();
    for (ResolvedMethod member : running) {
      ListenerMethod first = running.getFirst().method;
      if (member.method.beanClass() != first.beanClass()
          || !member.method.declaredMethod().equals(first.declaredMethod())) {
        String why =
            "%s of group %s takes the same messages, so each method gets only some of them: give each its own group"
                .formatted(first, member.settings.annotationValues().group());
        if (!member.arguments.possibleEvents().isEmpty()) {
          throw member.method.declarationError(why);
        }
        log.warn("{} may miss messages, since {}", member.method, why);
      }
    }
  }

  private Listener(List<ResolvedMethod> listenerMethods, ListenerValueDecoderFactory values) {
    ResolvedMethod first = listenerMethods.getFirst();
    this.listenerMethods = listenerMethods;
    this.settings = first.settings;
    SkippedTypeLog skipLog =
        new SkippedTypeLog(
            settings.annotationValues().group(),
            listenerMethods.stream()
                .flatMap(one -> one.arguments.possibleEvents().stream())
                .toList(),
            values.events());
    boolean takesAll = listenerMethods.size() == 1 && first.annotatedTypeNames.isEmpty();
    this.callsByMessageType =
        takesAll
            ? TypeRoutes.<MethodInvoker>empty().otherwise(first)
            : buildRoutes(listenerMethods, skipLog, values.kafkaDeserializer());
    Type value = first.arguments.valueType();
    this.singleMethodTypeFilter =
        takesAll && value != null
            ? SingleMethodTypeFilter.of(
                first.method, settings, ResolvableType.forType(value).toClass(), skipLog::report)
            : Optional.empty();
    if (takesAll && singleMethodTypeFilter.isEmpty() && settings.skipsUnknownTypes()) {
      log.warn(
          "unknown-types=skip has no effect on {}: its parameters name no type, so it gets every"
              + " message. Add types = \"name\" to skip the others",
          first.method);
    }
  }

  private static TypeRoutes<MethodInvoker> buildRoutes(
      List<ResolvedMethod> members, SkippedTypeLog skipLog, Optional<Codec<?>> deserializer) {
    ResolvedMethod first = members.getFirst();
    MethodInvoker skip =
        (messages, _) -> {
          skipLog.report(messages.getFirst());
          return COMPLETED_STAGE;
        };
    TypeRoutes<MethodInvoker> routes = TypeRoutes.empty();
    routes = first.settings.skipsUnknownTypes() ? routes.otherwise(skip) : routes;
    Map<String, ResolvedMethod> taken = new HashMap<>();
    for (ResolvedMethod member : members) {
      requireSharableConsumer(member, first);
      for (String type : acceptedTypeNamesOf(member)) {
        ResolvedMethod other = taken.put(type, member);
        if (other != null) {
          throw member.method.declarationError(
              "%s of group %s also takes the type %s: give each method its own %s"
                  .formatted(
                      other.method,
                      first.settings.annotationValues().group(),
                      type,
                      member.arguments.possibleEvents().isEmpty() ? "types = …" : "group"));
        }
        routes = type.equals(ALL_OTHER_TYPES) ? routes.otherwise(member) : routes.on(type, member);
      }
    }
    Map<Class<?>, MethodInvoker> byClass = methodsByValueClass(members);
    if (deserializer.isEmpty() || byClass.isEmpty() || taken.containsKey(ALL_OTHER_TYPES)) {
      return routes;
    }
    return TypeRoutes.<MethodInvoker>empty()
        .otherwise(
            new DecodedClassRouter(
                deserializer.get(),
                byClass,
                members.stream()
                    .filter(one -> one.arguments.takesDeleteMarkers())
                    .collect(Collectors.toSet()),
                routes,
                first.settings.skipsUnknownTypes() ? Optional.of(skipLog) : Optional.empty(),
                first.settings.deadLetters().isPresent()));
  }

  /** The methods that select their messages by a class, and not by names in {@code types}. */
  private static Map<Class<?>, MethodInvoker> methodsByValueClass(List<ResolvedMethod> members) {
    Map<Class<?>, MethodInvoker> methods = new LinkedHashMap<>();
    for (ResolvedMethod member : members) {
      if (member.annotatedTypeNames.isEmpty()) {
        methods.put(ResolvableType.forType(member.arguments.valueType()).toClass(), member);
      }
    }
    return methods;
  }

  private static void requireSharableConsumer(ResolvedMethod member, ResolvedMethod first) {
    ListenerSettings.AnnotationValues declared = member.settings.annotationValues();
    if (member.arguments.takesBatches()) {
      throw member.method.declarationError(
          "the messages of group %s are dispatched by type, and a list could have several types: take one message, or use one method for all"
              .formatted(declared.group()));
    }
    if (!declared.equals(first.settings.annotationValues())) {
      throw member.method.declarationError(
          "it shares the consumer of group %s with %s, so id, orderPerLane, deadLetters, concurrency and inbox must be the same on both"
              .formatted(declared.group(), first.method));
    }
  }

  private static Set<String> acceptedTypeNamesOf(ResolvedMethod member) {
    Set<String> names = new LinkedHashSet<>(member.annotatedTypeNames);
    member
        .arguments
        .declaredEvent()
        .ifPresent(event -> names.addAll(event.classesByTypeName().keySet()));
    if (names.isEmpty()) {
      if (!(member.arguments.valueType() instanceof Class<?> type)
          || type.isArray()
          || type.getName().startsWith("java.")) {
        throw member.method.declarationError(
            "other methods of group %s read the same topic, and its parameters name no type of message: add types = \"name\", or types = \"*\" for all others"
                .formatted(member.settings.annotationValues().group()));
      }
      names.addAll(ListenerValueDecoderFactory.classesByTypeName(type).keySet());
    }
    return names;
  }

  public ListenerSettings settings() {
    return settings;
  }

  public List<ListenerMethod> methods() {
    return listenerMethods.stream().map(ResolvedMethod::method).toList();
  }

  /** The annotation of its first method, without placeholders. */
  BowlineListener resolvedAnnotation() {
    ResolvedMethod first = listenerMethods.getFirst();
    return settings
        .annotationValues()
        .toAnnotation(first.method.annotation(), first.annotatedTypeNames);
  }

  /** By method, the topic that the class of its value declares. */
  Map<ListenerMethod, String> eventTopics() {
    Map<ListenerMethod, String> topics = new LinkedHashMap<>();
    listenerMethods.forEach(
        one -> one.arguments.eventTopic().ifPresent(topic -> topics.put(one.method, topic)));
    return topics;
  }

  /**
   * The types for which this listener has no method, although a sealed supertype of its events has
   * them on the same topic.
   */
  List<String> unhandledTypes() {
    if (eventTopics().isEmpty() || settings.skipsUnknownTypes()) {
      return List.of();
    }
    List<String> taken =
        listenerMethods.stream().flatMap(one -> acceptedTypeNamesOf(one).stream()).toList();
    return listenerMethods.stream()
        .flatMap(one -> one.arguments.possibleEvents().stream())
        .flatMap(DeclaredEvent::siblingsOnSameTopic)
        .map(DeclaredEvent::typeName)
        .filter(type -> !taken.contains(type) && !taken.contains(ALL_OTHER_TYPES))
        .distinct()
        .toList();
  }

  Optional<Predicate<Received>> filter() {
    return listenerMethods.getFirst().filter;
  }

  /** Whether the listener's method takes a list of messages. */
  boolean takesBatches() {
    return listenerMethods.getFirst().arguments.takesBatches();
  }

  /** Whether no method blocks, so that calls need no threads of their own. */
  boolean isAsynchronous() {
    return listenerMethods.stream().allMatch(one -> one.method.isAsynchronous());
  }

  /**
   * Calls the method for these messages, and returns a future that completes when its work is done.
   */
  CompletionStage<?> handleAsync(List<Received> messages, @Nullable Connection connection)
      throws Exception {
    return dispatchByType(selectAcceptedMessages(messages), connection);
  }

  private List<Received> selectAcceptedMessages(List<Received> messages) {
    return singleMethodTypeFilter.isPresent()
        ? singleMethodTypeFilter.get().selectAcceptedMessages(messages)
        : messages;
  }

  private CompletionStage<?> dispatchByType(
      List<Received> selected, @Nullable Connection connection) throws Exception {
    return selected.isEmpty()
        ? COMPLETED_STAGE
        : callsByMessageType.of(selected.getFirst()).invoke(selected, connection);
  }

  public String group() {
    return settings().annotationValues().group();
  }

  /** Refuses a method with a JDBC connection, for an inbox in another kind of database. */
  public void requireNoConnectionParameter() {
    for (ListenerMethod method : methods()) {
      if (method.takesConnection()) {
        throw method.declarationError(
            "it has a Connection, but its inbox is not in a SQL database");
      }
    }
  }

  /**
   * The error for a listener whose messages cannot share a transaction.
   *
   * @param why the obstacle, and how to remove it
   */
  IllegalStateException transactionSharingError(String why) {
    return methods()
        .getFirst()
        .declarationError(
            "it has messages-per-transaction=%d, but %s, or set bowline.listeners[%s].messages-per-transaction=1"
                .formatted(
                    settings.messagesPerTransaction(), why, settings.annotationValues().id()));
  }

  /** Calls the method for these messages, and waits for the end of its work. */
  public void handle(List<Received> messages, @Nullable Connection connection) throws Exception {
    // An index in a failure refers to this list.
    List<Received> selected = selectAcceptedMessages(messages);
    try {
      dispatchByType(selected, connection).toCompletableFuture().get();
    } catch (Exception thrown) {
      throw takesBatches()
          ? BatchFailureTranslator.translate(
              thrown,
              selected,
              settings.hasInbox() || listenerMethods.getFirst().method.isTransactional())
          : thrown;
    }
  }

  /** Starts a consumer that forms batches as this listener's annotation and settings ask. */
  ReliableConsumer startBatchConsumer(ConsumerBuilder builder, BatchHandler handler) {
    BowlineListener annotation = methods().getFirst().annotation();
    return annotation.acrossKeys() || settings().batchesByLaneAcrossKeys()
        ? builder.startBatchesAcrossKeys(annotation.batch(), handler)
        : builder.startBatches(annotation.batch(), handler);
  }

  @Override
  public String toString() {
    return methods().stream().map(Object::toString).collect(Collectors.joining(", "));
  }
}
