// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.spring.engine.lifecycle.ServiceTopicCreator;
import io.bowline.spring.engine.lifecycle.TopicRequirement;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the topics of listeners to the service, and checks them against their events.
 *
 * @param hasCustomizer whether a customizer may give a consumer a start position or dead letters
 * @param hasInterceptor whether an interceptor may keep messages from a listener
 */
record ListenerTopicRegistrar(
    ServiceTopicCreator topicCreator, boolean hasCustomizer, boolean hasInterceptor) {
  private static final Logger log = LoggerFactory.getLogger(Listener.class);

  /** The usual names of dead-letter topics, for those that another service writes. */
  private static final String DEAD_LETTER_TOPIC_REGEX = "(?i).*[._-](dead|dlt|dlq)";

  void registerAndValidate(List<Listener> listeners) {
    listeners.forEach(one -> registerTopicsForCreation(one.settings()));
    for (Listener listener : listeners) {
      listener
          .eventTopics()
          .forEach((method, topic) ->
              requireReadsEventTopic(
                  method, listener.settings().annotationValues().topics(), topic));
      if (listener.settings().deadLetters().isEmpty()) {
        checkListenerLackingDeadLetters(listener);
      }
    }
  }

  private void registerTopicsForCreation(ListenerSettings listener) {
    ListenerSettings.AnnotationValues declared = listener.annotationValues();
    ListenerTopics topics = declared.topics();
    // Creating a group gives it a position, so a consumer that chooses one creates its group
    // itself.
    List<String> groups = listener.hasStartPosition() ? List.of() : List.of(declared.group());
    boolean mayChooseStart = hasCustomizer && listener.isAutoStartup();
    topicCreator.recordListenerTopics(topics.names(), listener.deadLetters());
    if (topics.isPattern() || (!topics.queues().isEmpty() && !topicCreator.isBrokerInMemory())) {
      listener
          .deadLetters()
          .ifPresent(dead ->
              topicCreator.registerForCreation(
                  new TopicRequirement(
                      declared.brokerBeanName(),
                      new TopicSpec(dead, 1, List.of(TopicSpec.replayGroup(declared.group()))),
                      false)));
      return;
    }
    for (String topic : topics.names()) {
      Optional<String> dead =
          listener.deadLetters().filter(one -> !one.equals(topic) && !one.isBlank());
      topicCreator.registerForCreation(
          new TopicRequirement(
              declared.brokerBeanName(),
              new TopicSpec(topic, TopicSpec.DEFAULT_LANES, groups, dead),
              mayChooseStart));
    }
  }

  private void requireReadsEventTopic(
      ListenerMethod method, ListenerTopics listenerTopics, String eventTopic) {
    boolean onlyQueues =
        !listenerTopics.queues().isEmpty()
            && listenerTopics
                .names()
                .equals(listenerTopics.queues()); // the queues' exchanges are not known
    boolean readsDeadLetters =
        listenerTopics.names().stream()
            .anyMatch(
                one -> topicCreator.isDeadLetterTopic(one) || one.matches(DEAD_LETTER_TOPIC_REGEX));
    if (!onlyQueues && !readsDeadLetters && !listenerTopics.includes(eventTopic)) {
      throw method.declarationError(
          "it reads %s, but the @BowlineEvent of its value has the topic %s: remove the topic from the listener, or take a Received. For a topic that differs by environment, put a placeholder into the event's topic"
              .formatted(
                  listenerTopics.isPattern() ? listenerTopics.pattern() : listenerTopics.names(),
                  eventTopic));
    }
  }

  private void checkListenerLackingDeadLetters(Listener listener) {
    ListenerSettings settings = listener.settings();
    List<String> unhandled = listener.unhandledTypes();
    if (!unhandled.isEmpty()) {
      String why =
          "its topic also has the types %s, which no method of group %s takes, and such a message would block its key: add a method, which may be empty, or set deadLetters. With bowline.listeners[%s].unknown-types=skip, types that are added later are dropped too"
              .formatted(unhandled, listener.group(), settings.annotationValues().id());
      boolean selects =
          listener.filter().isPresent()
              || !settings.tags().passesAll()
              || settings.mayReadForeignQueue()
              || topicCreator.usesExistingRabbitQueues();
      if (!hasCustomizer && !hasInterceptor && !selects) {
        throw listener.methods().getFirst().declarationError(why);
      }
      log.warn(
          "Check {}, unless its filter, queue, interceptor or customizer covers this: {}",
          listener,
          why);
    } else if (!hasCustomizer) {
      listener.eventTopics().values().stream()
          .distinct()
          .filter(settings.annotationValues().topics()::includes)
          .flatMap(topic -> topicCreator.configuredDeadLetterTopic(topic).stream())
          .forEach(dead ->
              log.warn(
                  "{} has no deadLetters, so a message that keeps failing blocks its key."
                      + " bowline.topics only creates {}: name it on the listener too",
                  listener,
                  dead));
    }
  }
}
