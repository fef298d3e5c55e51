// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.message.DeadLetterHeaders;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns of a listener whose inbox takes the dead letters of several groups for duplicates, since a
 * letter keeps the id of its message. One call for each message may be meant, so the warning has a
 * logger of its own. Thread-safe.
 */
final class SharedDeadLetterTopicCheck {
  private static final Logger log = LoggerFactory.getLogger(SharedDeadLetterTopicCheck.class);

  private final List<ListenerSettings> allListeners = new ArrayList<>();
  private final List<ListenerSettings> unfilteredInboxes = new ArrayList<>();
  private final Set<List<String>> warnedGroupsAndTopics = new HashSet<>();

  /** Adds listeners, and checks the earlier ones again, whose topics may have new writers. */
  synchronized void registerAndWarn(List<Listener> listeners) {
    for (Listener listener : listeners) {
      allListeners.add(listener.settings());
      if (listener.settings().hasInbox() && listener.filter().isEmpty()) {
        unfilteredInboxes.add(listener.settings());
      }
    }
    unfilteredInboxes.forEach(this::warnIfTopicIsShared);
  }

  private void warnIfTopicIsShared(ListenerSettings reader) {
    String group = reader.annotationValues().group();
    writingGroupsByTopicOf(reader)
        .forEach(
            (topic, writers) -> {
              if (writers.size() > 1 && warnedGroupsAndTopics.add(List.of(group, topic))) {
                log.warn(
                    "Group {} reads {} with an inbox and no filter, but the groups {} all write"
                        + " their dead letters there. If a message fails in two of them, the inbox"
                        + " skips the second letter as a duplicate. Give the listener a filter on"
                        + " the header {}, as docs/guides/dead-letters.md shows. If one call for"
                        + " each message is meant, turn this logger off",
                    group,
                    topic,
                    writers,
                    DeadLetterHeaders.GROUP);
              }
            });
  }

  /** The dead-letter topics that a listener reads, with the groups that write to each. */
  private Map<String, Set<String>> writingGroupsByTopicOf(ListenerSettings reader) {
    ListenerSettings.AnnotationValues reading = reader.annotationValues();
    Map<String, Set<String>> groups = new TreeMap<>();
    for (ListenerSettings writer : allListeners) {
      ListenerSettings.AnnotationValues writing = writer.annotationValues();
      // A pattern leaves out the listener's own dead-letter topic.
      if (writing.brokerBeanName().equals(reading.brokerBeanName())
          && !writer.deadLetters().equals(reader.deadLetters())) {
        writer
            .deadLetters()
            .filter(reading.topics()::includes)
            .ifPresent(
                topic ->
                    groups.computeIfAbsent(topic, any -> new TreeSet<>()).add(writing.group()));
      }
    }
    return groups;
  }
}
