// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.replay.ReplayBuilder;
import io.bowline.transport.BrokerAdmin;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * The topics and groups that the console shows. Immutable.
 *
 * @param topics without duplicates
 * @param groups those of services, sorted
 * @param deadLetters the dead letters that are known by their replay group or by name, sorted
 * @param omissions why something may be missing
 */
record Topology(
    List<String> topics, List<Group> groups, List<Group> deadLetters, List<String> omissions) {
  /** The most topics, the most groups, and the most groups with dead letters. */
  static final int MAX = 100;

  private static final String REPLAY = ReplayBuilder.reader("");

  /** Returns the topics and groups that the operator has named, without asking the broker. */
  static Topology named(ConsoleSettings.Named named) {
    return new Topology(
        named.topics(),
        pairs(named.topics(), named.groups()),
        pairs(named.deadLetters(), named.groups()),
        List.of("The broker has not listed its topics and groups."));
  }

  private static List<Group> pairs(List<String> topics, List<String> groups) {
    return topics.stream()
        .flatMap(topic -> groups.stream().map(group -> new Group(topic, group)))
        .toList();
  }

  /**
   * Asks the broker for its topics and groups.
   *
   * @throws io.bowline.transport.TransportException if it does not answer
   */
  static Topology of(BrokerAdmin admin, ConsoleSettings.Named named) {
    List<String> omissions = new ArrayList<>();
    Set<String> all = new LinkedHashSet<>(named.deadLetters());
    all.addAll(
        named.topics().isEmpty()
            ? listed(admin::topics, "Name the topics after the address.", omissions)
            : named.topics());
    List<String> topics = first(all, "topics", omissions);
    Set<Group> groups = new TreeSet<>(Group.BY_NAMES);
    Set<Group> dead = new TreeSet<>(Group.BY_NAMES);
    dead.addAll(pairs(named.deadLetters(), named.groups()));
    for (String topic : topics) {
      List<String> unlisted = named.groups().isEmpty() ? omissions : new ArrayList<>();
      for (String name : listed(() -> admin.groups(topic), "Name groups with --group.", unlisted)) {
        if (name.endsWith(REPLAY) && name.length() > REPLAY.length()) {
          dead.add(new Group(topic, name.substring(0, name.length() - REPLAY.length())));
        } else {
          groups.add(new Group(topic, name));
        }
      }
    }
    pairs(named.topics(), named.groups()).stream()
        .filter(one -> knows(admin, one))
        .forEach(groups::add);
    for (String name : named.groups()) {
      if (groups.stream().noneMatch(group -> group.name().equals(name))) {
        omissions.add(
            "No topic has the group %s: check the name, and name its topic.".formatted(name));
      }
    }
    if (!named.topics().isEmpty() && dead.isEmpty() && named.deadLetters().isEmpty()) {
      omissions.add("Only the named topics are searched for dead letters: see --dead-letters.");
    }
    return new Topology(
        topics,
        first(groups, "groups", omissions),
        first(dead, "groups with dead letters", omissions),
        omissions);
  }

  private static boolean knows(BrokerAdmin admin, Group group) {
    try {
      return admin.knowsGroup(group.topic(), group.name());
    } catch (RuntimeException failure) {
      if (Broker.isRefusal(failure)) {
        return false;
      }
      throw failure;
    }
  }

  private static List<String> listed(
      Supplier<List<String>> list, String advice, List<String> omissions) {
    try {
      return list.get();
    } catch (RuntimeException failure) {
      if (!Broker.isRefusal(failure)) {
        throw failure;
      }
      if (omissions.stream().noneMatch(known -> known.endsWith(advice))) {
        omissions.add(failure.getMessage() + ". " + advice);
      }
      return List.of();
    }
  }

  static <T> List<T> first(Set<T> all, String what, List<String> omissions) {
    if (all.size() > MAX) {
      omissions.add(
          "Only %d of %d %s are shown. Name the topics after the address."
              .formatted(MAX, all.size(), what));
    }
    return all.stream().limit(MAX).toList();
  }
}
