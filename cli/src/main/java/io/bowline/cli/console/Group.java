// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import java.util.Comparator;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A group of a topic; or a dead-letter topic, and the group whose handler failed. */
record Group(String topic, String name) {
  static final Comparator<Group> BY_NAMES =
      Comparator.comparing(Group::topic).thenComparing(Group::name);

  static Group of(Parameters parameters) {
    return new Group(parameters.required("topic"), parameters.required("group"));
  }

  Link link(String path) {
    return new Link(path).withParameter("topic", topic).withParameter("group", name);
  }

  /** Returns the given values for a template, together with this group's topic and name. */
  Map<String, Object> toModel(@Nullable Object... namesAndValues) {
    Map<String, Object> model = View.model(namesAndValues);
    model.putAll(View.model("topic", Shown.formatName(topic), "group", Shown.formatName(name)));
    return model;
  }
}
