// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.message.Received;
import io.bowline.message.engine.LetterSources;
import io.bowline.spring.BowlineListener;
import io.bowline.transport.BrokerAdmin;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;

/**
 * What a listener reads.
 *
 * @param names its topics; empty with a pattern
 * @param queues the existing queue of each topic; empty if it names none
 * @param pattern empty if it has none
 */
record ListenerTopics(List<String> names, List<String> queues, String pattern) {
  /**
   * @param eventTopic the topic that the class of the method's value declares
   */
  static ListenerTopics of(
      ListenerMethod method, ListenerPlaceholderResolver texts, Optional<String> eventTopic) {
    BowlineListener listener = method.annotation();
    String topic = texts.resolveAnnotationValue(method, listener.topic());
    List<String> topics = texts.resolveAnnotationValues(method, listener.topics());
    List<String> queues = texts.resolveAnnotationValues(method, listener.queues());
    String pattern = texts.resolveAnnotationValue(method, listener.topicPattern());
    boolean single = !topic.isBlank();
    long ways =
        Stream.of(single, !topics.isEmpty(), !pattern.isEmpty(), queues.size() > (single ? 1 : 0))
            .filter(set -> set)
            .count();
    boolean namesNothing =
        (listener.topic() + listener.topicPattern()).isEmpty()
            && listener.topics().length + listener.queues().length == 0;
    if (namesNothing && eventTopic.isPresent()) {
      return new ListenerTopics(List.of(eventTopic.get()), List.of(), "");
    }
    if (ways != 1) {
      throw method.declarationError(
          (ways == 0 ? "its topic is empty" : "it names its topics in several ways")
              + ": set one of topic, topics, topicPattern and queues, or take a class with"
              + " @BowlineEvent");
    }
    try {
      Pattern.compile(pattern);
    } catch (PatternSyntaxException wrong) {
      throw method.declarationError(
          "its topicPattern %s is no regular expression: %s"
              .formatted(pattern, wrong.getDescription()));
    }
    List<String> several = queues.isEmpty() ? topics.stream().sorted().toList() : queues;
    return new ListenerTopics(single ? List.of(topic) : several, queues, pattern);
  }

  boolean includes(String topic) {
    return isPattern() ? topic.matches(pattern) : names.contains(topic);
  }

  /**
   * Whether a message is a dead letter or a shed copy of one that this listener reads itself, so
   * that it would take effect twice. The letters of other topics do not count, since a pattern may
   * be meant for dead-letter topics.
   */
  boolean isLetterOfOwnTopic(Received message, BrokerAdmin admin) {
    return LetterSources.isLetter(message)
        && admin.spellings(message.originalTopic()).stream().anyMatch(this::includes);
  }

  boolean isPattern() {
    return !pattern.isEmpty();
  }

  boolean mayHaveSeveralTopics() {
    return names.size() != 1;
  }

  Optional<String> queueOf(String topic) {
    return queues.isEmpty() ? Optional.empty() : Optional.of(queues.get(names.indexOf(topic)));
  }

  /**
   * Lists the topics that match a pattern, except the dead-letter topic in any spelling. They keep
   * the spelling of the broker's list, since stores have recorded their messages under it.
   */
  static List<String> listMatching(BrokerAdmin admin, String pattern, String deadLetterTopic) {
    List<String> deadLetters = admin.spellings(deadLetterTopic);
    return admin.topics().stream()
        .filter(Pattern.compile(pattern).asMatchPredicate())
        .filter(topic -> !deadLetters.contains(topic))
        .toList();
  }
}
