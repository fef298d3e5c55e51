// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.retry.Retry;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.engine.access.SpringProject;
import io.bowline.spring.engine.ported.SpringAmqpRejectionPolicy;
import io.bowline.transport.TagFilter;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.AnnotationUtils;

/**
 * The settings of one listener. Each is the first that is set of: the properties for its id, its
 * annotation, the properties for all listeners, and the default of a consumer.
 */
public final class ListenerSettings {
  /** The highest {@code messages-per-transaction}. */
  private static final int MAX_MESSAGES_PER_TRANSACTION = 1_000;

  private final AnnotationValues annotationValues;
  private final ListenerProperties.@Nullable Settings perListenerProperties;
  private final ListenerProperties.Settings allListenersProperties;
  private final ListenerRetryStoreSettings retryStore;

  /** The Spring project that the service was ported from; null unless it is ported. */
  private final @Nullable SpringProject portedFrom;

  /**
   * What annotations say, with placeholders filled in.
   *
   * @param tags empty if not said
   * @param deadLetters empty if not said
   * @param concurrency 0 if not said
   */
  record AnnotationValues(
      String id,
      String brokerBeanName,
      ListenerTopics topics,
      String group,
      String filterBeanName,
      Set<String> tags,
      String deadLetters,
      int concurrency,
      boolean inbox,
      boolean orderPerLane) {

    static AnnotationValues of(
        ListenerMethod method, ListenerPlaceholderResolver texts, Optional<String> eventTopic) {
      BowlineListener listener = method.annotation();
      ListenerTopics topics = ListenerTopics.of(method, texts, eventTopic);
      String usual =
          topics.queues().isEmpty()
              ? "${spring.kafka.consumer.group-id:}"
              : topics.queues().getFirst();
      String group =
          texts.resolveAnnotationValue(
              method, listener.group().isEmpty() ? usual : listener.group());
      if (group.isBlank()) {
        throw method.declarationError(
            "its group is empty: set group, or spring.kafka.consumer.group-id");
      }
      if (listener.concurrency() < 0 || listener.batch() < 1) {
        throw method.declarationError("its concurrency is negative, or its batch is less than 1");
      }
      String id = texts.resolveAnnotationValue(method, listener.id());
      return new AnnotationValues(
          id.isEmpty() ? group : id,
          texts.resolveAnnotationValue(method, listener.broker()),
          topics,
          group,
          texts.resolveAnnotationValue(method, listener.filter()),
          Arrays.stream(listener.tags())
              .map(tag -> texts.resolveAnnotationValue(method, tag))
              .collect(Collectors.toCollection(LinkedHashSet::new)),
          texts.resolveAnnotationValue(method, listener.deadLetters()),
          listener.concurrency(),
          listener.inbox(),
          listener.orderPerLane());
    }

    /** Returns a copy of an annotation with these values, and with its resolved types. */
    BowlineListener toAnnotation(BowlineListener written, List<String> types) {
      Map<String, Object> values = new HashMap<>(AnnotationUtils.getAnnotationAttributes(written));
      boolean listsTopics = written.topics().length > 0 && topics.queues().isEmpty();
      boolean namesOnlyQueues = written.topic().isEmpty() && !topics.queues().isEmpty();
      boolean hasTopic = !listsTopics && !namesOnlyQueues && topics.names().size() == 1;
      values.put("topic", hasTopic ? topics.names().getFirst() : "");
      values.put("topics", listsTopics ? topics.names().toArray(String[]::new) : new String[0]);
      values.put("topicPattern", topics.pattern());
      values.put("queues", topics.queues().toArray(String[]::new));
      values.put("group", group);
      values.put("filter", filterBeanName);
      values.put("id", id);
      values.put("types", types.toArray(String[]::new));
      values.put("tags", tags.toArray(String[]::new));
      values.put("deadLetters", deadLetters);
      values.put("broker", brokerBeanName);
      return AnnotationUtils.synthesizeAnnotation(values, BowlineListener.class, null);
    }

    /** A key that is equal for methods that share the messages of a topic. */
    List<Object> subscriptionKey() {
      return List.of(brokerBeanName, topics, group);
    }
  }

  ListenerSettings(AnnotationValues annotationValues, ListenerProperties properties) {
    this.annotationValues = annotationValues;
    this.perListenerProperties = properties.settingsForListener(annotationValues.id);
    this.allListenersProperties = properties.listener();
    this.portedFrom = properties.ported() ? properties.portedFrom() : null;
    this.retryStore = new ListenerRetryStoreSettings(annotationValues.id, properties);
  }

  AnnotationValues annotationValues() {
    return annotationValues;
  }

  private <T> Optional<T> resolveSetting(
      Function<ListenerProperties.Settings, @Nullable T> setting) {
    return resolveSetting(setting, null);
  }

  private <T> Optional<T> resolveSetting(
      Function<ListenerProperties.Settings, @Nullable T> setting, @Nullable T annotationValue) {
    T value = perListenerProperties == null ? null : setting.apply(perListenerProperties);
    if (value == null) {
      value = annotationValue != null ? annotationValue : setting.apply(allListenersProperties);
    }
    return Optional.ofNullable(value);
  }

  public boolean isAutoStartup() {
    return resolveSetting(one -> one.autoStartup()).orElse(true);
  }

  /**
   * How long running calls have when the listener is stopped: at least as long as in a rebalance.
   */
  Duration closeTimeout(Duration defaultTimeout) {
    return resolveSetting(one -> one.leaveWithin())
        .filter(set -> set.compareTo(defaultTimeout) > 0)
        .orElse(defaultTimeout);
  }

  /** Whether a new group is to start elsewhere than at the oldest message. */
  boolean hasStartPosition() {
    return resolveSetting(one -> one.from())
        .filter(from -> !from.strip().equalsIgnoreCase("oldest"))
        .isPresent();
  }

  /**
   * Whether bindings or a dead-letter exchange that Bowline has not made may apply to the
   * listener's queue.
   */
  boolean mayReadForeignQueue() {
    return !annotationValues.topics.queues().isEmpty() || portedFrom == SpringProject.RABBITMQ;
  }

  boolean hasInbox() {
    return resolveSetting(one -> one.inbox(), annotationValues.inbox ? Boolean.TRUE : null)
        .orElse(false);
  }

  /**
   * The most messages that share a transaction of its inbox.
   *
   * @throws IllegalStateException if the value is out of range
   */
  int messagesPerTransaction() {
    int most = resolveSetting(one -> one.messagesPerTransaction()).orElse(1);
    if (most < 1 || most > MAX_MESSAGES_PER_TRANSACTION) {
      throw new IllegalStateException(
          "messages-per-transaction of listener %s is %d: set it to a number from 1 to %d"
              .formatted(annotationValues.id, most, MAX_MESSAGES_PER_TRANSACTION));
    }
    return most;
  }

  boolean sharesTransactions() {
    return messagesPerTransaction() > 1;
  }

  /**
   * Whether the messages of a lane are handled one at a time. That is the default after a port from
   * Spring Kafka, and from Spring AMQP only with a concurrency of 1, since its threads share a
   * queue.
   */
  boolean keepsOrderPerLane() {
    return resolveSetting(
            one -> one.orderPerLane(), annotationValues.orderPerLane ? Boolean.TRUE : null)
        .orElse(
            portedFrom == SpringProject.KAFKA
                || (portedFrom != null && configuredConcurrency().orElse(1) == 1));
  }

  /**
   * Whether a batch has consecutive messages of one lane, whatever their keys, as it had with
   * Spring Kafka or Spring AMQP.
   */
  boolean batchesByLaneAcrossKeys() {
    return portedFrom != null && keepsOrderPerLane();
  }

  /**
   * The listener's concurrency; empty unless that is set, or the listener had one thread before it
   * was ported.
   */
  Optional<Integer> concurrency() {
    return configuredConcurrency()
        .or(() -> portedFrom != null && keepsOrderPerLane() ? Optional.of(1) : Optional.empty());
  }

  /** Whether the listener stands in for the single thread that read a queue before the port. */
  boolean keepsOrderOfPortedQueue() {
    return portedFrom != null
        && portedFrom != SpringProject.KAFKA
        && keepsOrderPerLane()
        && configuredConcurrency().orElse(1) == 1;
  }

  private Optional<Integer> configuredConcurrency() {
    return resolveSetting(
        one -> one.concurrency(),
        annotationValues.concurrency == 0 ? null : annotationValues.concurrency);
  }

  /**
   * The tag filter of the listener's group.
   *
   * @throws IllegalStateException if a pattern is wrong
   */
  TagFilter tags() {
    try {
      return resolveSetting(
              one -> one.tags(),
              annotationValues.tags.isEmpty() ? null : List.copyOf(annotationValues.tags))
          .map(TagFilter::of)
          .orElse(TagFilter.ALL);
    } catch (IllegalArgumentException wrong) {
      throw new IllegalStateException(
          "The tags of listener %s are wrong: %s"
              .formatted(annotationValues.id, wrong.getMessage()),
          wrong);
    }
  }

  /** Whether {@code unknown-types} is set, to either value. */
  boolean hasUnknownTypesSetting() {
    return resolveSetting(one -> one.unknownTypes()).isPresent();
  }

  boolean skipsUnknownTypes() {
    return resolveSetting(one -> one.unknownTypes())
        .equals(Optional.of(ListenerProperties.UnknownTypes.SKIP));
  }

  ListenerRetryStoreSettings retryStore() {
    return retryStore;
  }

  boolean storesGaps() {
    return resolveSetting(one -> one.gapStore()).orElse(false);
  }

  /** Whether the listener is to have no gap store, not even that of its inbox. */
  boolean refusesGapStore() {
    return !resolveSetting(one -> one.gapStore()).orElse(true);
  }

  boolean storesAttempts() {
    return resolveSetting(one -> one.attemptStore()).orElse(false);
  }

  boolean parksKeys() {
    return resolveSetting(one -> one.parkKey()).orElse(false);
  }

  private Duration firstBackoff() {
    return resolveSetting(one -> one.retry().backoff()).orElse(Retry.DEFAULT_FIRST);
  }

  Duration longestBackoff() {
    return resolveSetting(one -> one.retry().maxBackoff())
        .orElse(longerOf(firstBackoff(), Retry.DEFAULT_LONGEST));
  }

  /**
   * Applies the listener's settings to a builder, except those of the retry store.
   *
   * @param topicAppearedAfterStart whether the topic appeared while the listener ran, so that all
   *     of it is read
   * @throws IllegalStateException if a value is out of range
   */
  void applyTo(ConsumerBuilder builder, boolean topicAppearedAfterStart) {
    try {
      applyFailureHandling(builder);
      resolveSetting(one -> one.from())
          .ifPresent(from ->
              applyStartPosition(builder, topicAppearedAfterStart ? "oldest" : from.strip()));
      if (perListenerProperties == null || perListenerProperties.from() == null) {
        ConsumerInternals.of(builder).markStartPositionAsDefault();
      }
      builder.tags(tags().patterns().toArray(String[]::new));
      concurrency().ifPresent(builder::concurrency);
      if (keepsOrderPerLane()) {
        applyLaneOrder(builder);
      }
      resolveSetting(one -> one.idHeader()).ifPresent(builder::idHeader);
      resolveSetting(one -> one.rateLimit()).ifPresent(builder::rateLimit);
      resolveSetting(one -> one.leaveWithin()).ifPresent(builder::leaveWithin);
      resolveSetting(one -> one.stuckAfter()).ifPresent(builder::stuckAfter);
      resolveSetting(one -> one.redeliveredFor()).ifPresent(builder::redeliveredFor);
      int messages =
          resolveSetting(one -> one.maxInMemory().messages())
              .orElse(ConsumerBuilder.DEFAULT_MAX_MESSAGES);
      builder.maxInMemory(messages);
      resolveSetting(one -> one.maxInMemory().bytes())
          .ifPresent(size -> builder.maxInMemory(messages, size.toBytes()));
    } catch (IllegalArgumentException wrong) {
      throw new IllegalStateException(
          "A value in bowline.listener or bowline.listeners.%s is wrong: %s"
              .formatted(annotationValues.id, wrong.getMessage()),
          wrong);
    }
  }

  private void applyLaneOrder(ConsumerBuilder builder) {
    if (portedFrom == null) {
      builder.orderPerLane();
    } else if (retryStore.isUsed()) {
      throw new IllegalArgumentException(
          "a retry store lets keys pass each other, and bowline.ported keeps the order of lanes:"
              + " set order-per-lane=false");
    } else {
      ConsumerInternals.of(builder).orderAsReceived();
    }
  }

  private static void applyStartPosition(ConsumerBuilder builder, String from) {
    try {
      if (from.equalsIgnoreCase("newest")) {
        builder.fromNewest();
      } else if (from.equalsIgnoreCase("oldest")) {
        builder.fromOldest();
      } else {
        builder.from(OffsetDateTime.parse(from).toInstant());
      }
    } catch (DateTimeParseException wrong) {
      throw new IllegalArgumentException(
          "from is '%s': write oldest, newest, or a time such as 2026-03-01T12:00Z, in YAML within quotes"
              .formatted(from),
          wrong);
    }
  }

  Optional<String> deadLetters() {
    return resolveSetting(
            one -> one.deadLetters(),
            annotationValues.deadLetters.isEmpty() ? null : annotationValues.deadLetters)
        .filter(topic -> !topic.isEmpty());
  }

  private void applyFailureHandling(ConsumerBuilder builder) {
    deadLetters().ifPresent(builder::deadLetters);
    resolveSetting(one -> one.retry().attempts()).map(Retry::attempts).ifPresent(builder::retry);
    ConsumerInternals.of(builder).setBackoff(firstBackoff(), longestBackoff());
    resolveExceptionClasses(one -> one.fatal()).forEach(type -> builder.fatal(type));
    resolveExceptionClasses(one -> one.retryable()).forEach(type -> builder.retryable(type));
    if (parksKeys()) {
      builder.parkKey();
    }
    if (portedFrom == SpringProject.RABBITMQ) {
      SpringAmqpRejectionPolicy.applyTo(
          builder,
          resolveSetting(one -> one.retry().attempts()).isPresent(),
          resolveExceptionClasses(one -> one.fatal()));
    }
    applyCircuitBreaker(builder);
  }

  private void applyCircuitBreaker(ConsumerBuilder builder) {
    Optional<Integer> failures = resolveSetting(one -> one.circuitBreaker().failures());
    Optional<Duration> first = resolveSetting(one -> one.circuitBreaker().backoff());
    Optional<Duration> longest = resolveSetting(one -> one.circuitBreaker().maxBackoff());
    List<Class<? extends Throwable>> counted =
        resolveExceptionClasses(one -> one.circuitBreaker().exceptions());
    Optional<Duration> limit = resolveSetting(one -> one.circuitBreaker().giveUpAfter());
    if (failures.isEmpty()
        && (first.isPresent() || longest.isPresent() || limit.isPresent() || !counted.isEmpty())) {
      throw new IllegalArgumentException("circuit-breaker has settings, but no failures");
    }
    if (failures.orElse(0) != 0) {
      Duration wait = first.orElse(CircuitBreaker.DEFAULT_FIRST);
      CircuitBreaker rule =
          new CircuitBreaker(
              failures.orElseThrow(),
              wait,
              longest.orElse(longerOf(wait, CircuitBreaker.DEFAULT_LONGEST)),
              counted);
      limit.ifPresentOrElse(
          time -> builder.circuitBreaker(rule, time), () -> builder.circuitBreaker(rule));
    }
  }

  /**
   * Checks that each class is a Throwable, which Spring's binding does not do. It binds a stray
   * comma as null.
   */
  private List<Class<? extends Throwable>> resolveExceptionClasses(
      Function<ListenerProperties.Settings, @Nullable List<Class<? extends Throwable>>> setting) {
    List<Class<? extends Throwable>> types =
        resolveSetting(setting).orElse(List.of()).stream().filter(Objects::nonNull).toList();
    for (Class<?> type : types) {
      if (!Throwable.class.isAssignableFrom(type)) {
        throw new IllegalArgumentException(type.getName() + " is no exception");
      }
    }
    return types;
  }

  private static Duration longerOf(Duration one, Duration other) {
    return one.compareTo(other) > 0 ? one : other;
  }
}
