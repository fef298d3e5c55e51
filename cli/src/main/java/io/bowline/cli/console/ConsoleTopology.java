// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.find.NameSpellings;
import io.bowline.cli.topics.GroupsOfTopics;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.transport.BrokerAdmin;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The topics and groups that the console shows. Immutable.
 *
 * @param topics without duplicates
 * @param groups those of services, sorted
 * @param deadLetterGroups the dead letters that are known by their replay group or by name, sorted
 * @param omissionWarnings why something may be missing
 * @param spellings compares these names with those in stores
 */
record ConsoleTopology(
    List<String> topics,
    List<ConsoleTopicGroup> groups,
    List<ConsoleTopicGroup> deadLetterGroups,
    List<String> omissionWarnings,
    NameSpellings spellings) {
  /**
   * The most entries that the console shows in each of its lists: topics, groups, and groups with
   * dead letters.
   */
  static final int MAX_ENTRIES = 100;

  /** Returns the topics and groups that the operator has named, without asking the broker. */
  static ConsoleTopology fromConfiguredNames(ConsoleSettings.Named named) {
    return new ConsoleTopology(
        named.topics(),
        allTopicGroupPairs(named.topics(), named.groups()),
        allTopicGroupPairs(named.deadLetters(), named.groups()),
        List.of("The broker has not listed its topics and groups."),
        NameSpellings.EXACT);
  }

  private static List<ConsoleTopicGroup> allTopicGroupPairs(
      List<String> topics, List<String> groups) {
    return topics.stream()
        .flatMap(topic -> groups.stream().map(group -> new ConsoleTopicGroup(topic, group)))
        .toList();
  }

  /**
   * Asks the broker for its topics and groups.
   *
   * @throws io.bowline.transport.TransportException if it does not answer
   */
  static ConsoleTopology readFromBroker(BrokerAdmin admin, ConsoleSettings.Named named) {
    List<String> omissions = new ArrayList<>();
    NameSpellings spellings = NameSpellings.of(admin);
    Set<String> all = new LinkedHashSet<>(named.deadLetters());
    all.addAll(named.topics());
    if (named.topics().isEmpty()) {
      listOrNoteOmission(admin::topics, "Name the topics after the address.", omissions)
          .forEach(topic -> all.add(chooseSpelling(topic, named.deadLetters(), spellings)));
    }
    List<String> topics = truncateToLimit(all, "topics", omissions);
    Set<ConsoleTopicGroup> groups = new TreeSet<>(ConsoleTopicGroup.BY_NAMES);
    Set<ConsoleTopicGroup> dead = new TreeSet<>(ConsoleTopicGroup.BY_NAMES);
    dead.addAll(allTopicGroupPairs(named.deadLetters(), named.groups()));
    GroupsOfTopics known = GroupsOfTopics.read(admin, topics);
    for (String topic : topics) {
      List<String> unlisted = named.groups().isEmpty() ? omissions : new ArrayList<>();
      for (String name :
          listOrNoteOmission(() -> known.of(topic), "Name groups with --group.", unlisted)) {
        String owner = ReplayGroups.ownerOf(name).orElse(null);
        if (owner != null) {
          dead.add(new ConsoleTopicGroup(topic, chooseSpelling(owner, named.groups(), spellings)));
        } else {
          groups.add(new ConsoleTopicGroup(topic, chooseSpelling(name, named.groups(), spellings)));
        }
      }
    }
    allTopicGroupPairs(named.topics(), named.groups()).stream()
        .filter(one -> isKnownToBroker(admin, one))
        .forEach(groups::add);
    for (String name : named.groups()) {
      if (groups.stream().noneMatch(group -> group.groupName().equals(name))) {
        omissions.add(
            "No topic has the group %s: check the name, and name its topic.".formatted(name));
      }
    }
    if (!named.topics().isEmpty() && dead.isEmpty() && named.deadLetters().isEmpty()) {
      omissions.add("Only the named topics are searched for dead letters: see --dead-letters.");
    }
    return new ConsoleTopology(
        topics,
        truncateToLimit(groups, "groups", omissions),
        truncateToLimit(dead, "groups with dead letters", omissions),
        omissions,
        spellings);
  }

  /** Spells a listed name as the operator has, or else in the usual way. */
  private static String chooseSpelling(String listed, List<String> named, NameSpellings spellings) {
    return named.stream()
        .filter(name -> spellings.areSame(name, listed))
        .findFirst()
        .orElseGet(() -> spellings.usual(listed));
  }

  /** The names under which a store may have recorded a group of a topic. */
  Stream<ConsoleTopicGroup> namesInStores(ConsoleTopicGroup group) {
    return allTopicGroupPairs(
        spellings.inStores(List.of(group.topic())), spellings.inStores(List.of(group.groupName())))
        .stream();
  }

  private static boolean isKnownToBroker(BrokerAdmin admin, ConsoleTopicGroup group) {
    try {
      return admin.knowsGroup(group.topic(), group.groupName());
    } catch (RuntimeException failure) {
      if (LazyBrokerConnection.isRefusal(failure)) {
        return false;
      }
      throw failure;
    }
  }

  private static List<String> listOrNoteOmission(
      Supplier<List<String>> list, String advice, List<String> omissions) {
    try {
      return list.get();
    } catch (RuntimeException failure) {
      if (!LazyBrokerConnection.isRefusal(failure)) {
        throw failure;
      }
      if (omissions.stream().noneMatch(known -> known.endsWith(advice))) {
        omissions.add(failure.getMessage() + ". " + advice);
      }
      return List.of();
    }
  }

  static <T> List<T> truncateToLimit(Set<T> all, String pluralNoun, List<String> omissions) {
    if (all.size() > MAX_ENTRIES) {
      omissions.add(
          "Only %d of %d %s are shown. Name the topics after the address."
              .formatted(MAX_ENTRIES, all.size(), pluralNoun));
    }
    return all.stream().limit(MAX_ENTRIES).toList();
  }
}
