// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import java.util.Comparator;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A group of a topic; or a dead-letter topic, and the group whose handler failed. */
record ConsoleTopicGroup(String topic, String groupName) {
  static final Comparator<ConsoleTopicGroup> BY_NAMES =
      Comparator.comparing(ConsoleTopicGroup::topic).thenComparing(ConsoleTopicGroup::groupName);

  static ConsoleTopicGroup of(HttpRequestParameters parameters) {
    return new ConsoleTopicGroup(parameters.required("topic"), parameters.required("group"));
  }

  ConsoleLink link(String path) {
    return new ConsoleLink(path).withParameter("topic", topic).withParameter("group", groupName);
  }

  /** Returns the given values for a template, together with this group's topic and name. */
  Map<String, Object> toModel(@Nullable Object... namesAndValues) {
    Map<String, Object> model = PageView.model(namesAndValues);
    model.putAll(
        PageView.model(
            "topic",
            PageFormatter.formatName(topic),
            "group",
            PageFormatter.formatName(groupName)));
    return model;
  }
}
