// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.Bowline;
import io.bowline.cli.find.FoundMessage;
import io.bowline.cli.find.MessageMatcher;
import io.bowline.cli.find.MessageSearch;
import io.bowline.cli.find.SearchControl;
import io.bowline.cli.find.SearchRequest;
import io.bowline.cli.find.SearchRequest.Choice;
import io.bowline.cli.find.SearchResult;
import io.bowline.cli.find.TimeRange;
import io.bowline.cli.find.TopicFingerprint;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.cli.topics.TailCommand;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One search of the console. It chooses the topics and their dead-letter topics, and runs the
 * search of {@code bowline find} on each. One thread runs it, and any may watch or cancel it.
 */
final class ConsoleSearch implements SearchControl {
  /** The most matches that are kept from one topic or table. */
  private static final int MAX_MATCHES_PER_PLACE = 25;

  /** No further topic is searched once this many messages are found by id, key or body. */
  private static final int MAX_MESSAGES = 200;

  /** The most that is kept of a body: 4 KiB. */
  private static final int MAX_BODY_BYTES = 4 << 10;

  /**
   * What the operator has asked for.
   *
   * @param term empty for all messages in the range of time
   * @param topic null for all topics of the console
   * @param newest how many of each topic's newest messages are read
   * @param join whether dead letters are read even where that counts as a delivery
   * @param messageId the only match that is shown, with more of its body; null for all matches
   */
  record Question(
      String term,
      @Nullable String topic,
      TimeRange time,
      long newest,
      boolean join,
      @Nullable String messageId) {}

  /** How many messages of a topic were read so far; the total is 0 if it is not known. */
  record Progress(String topic, long done, long total) {}

  /** A part that was not searched; the topic is empty if that holds for all. */
  record Omission(SkippedCheck part, String topic) {}

  final Question question;
  final List<FoundMessage> messages = new CopyOnWriteArrayList<>();

  /** Each topic that was searched, with the parts that were read for it. */
  final List<Map.Entry<String, List<String>>> checked = new CopyOnWriteArrayList<>();

  final Set<Omission> unchecked = new CopyOnWriteArraySet<>();
  final Set<String> notes = new CopyOnWriteArraySet<>();
  final Set<Bound> reachedBounds = new CopyOnWriteArraySet<>();

  private final DeadLetterAccess letters;
  private final ConsoleStores stores;
  private final ConsoleSettings.Named named;
  private volatile @Nullable Progress progress;
  private volatile int topicCount;
  private volatile boolean cancelled;

  private ConsoleTopology topology;
  private @Nullable Bowline connection;
  private DeadLetterGroupFinder.Result deadLetters =
      new DeadLetterGroupFinder.Result(List.of(), List.of(), Map.of());

  /**
   * @param lastKnownTopology is used if the broker does not answer
   */
  ConsoleSearch(
      Question question,
      DeadLetterAccess letters,
      ConsoleStores stores,
      ConsoleSettings.Named named,
      ConsoleTopology lastKnownTopology) {
    this.question = question;
    this.letters = letters;
    this.stores = stores;
    this.named = named;
    this.topology = lastKnownTopology;
  }

  void run() {
    listBrokerTopics();
    Choice choice = unchecked.isEmpty() ? Choice.COMPLETE : Choice.INCOMPLETE;
    MessageSearch search = prepareSearch();
    List<String> topics = question.topic == null ? chooseTopics(search) : List.of(question.topic);
    topicCount = topics.size();
    for (String topic : topics) {
      String reasonToEnd = reasonToEnd(search);
      if (reasonToEnd != null) {
        skip(
            "topics " + String.join(", ", topics.subList(checked.size(), topics.size())),
            reasonToEnd);
        break;
      }
      showProgress(topic, 0, 0);
      List<String> groups =
          named.groups().isEmpty() && connection != null ? List.of() : groupsOf(topic);
      add(search.search(topic, groups, chooseDeadLetterTopics(topic, choice)));
    }
    search.listLargeTables().forEach(part -> skip(part.what(), part.why()));
  }

  private void add(SearchResult result) {
    for (FoundMessage message : result.messages()) {
      if (message.matchesOnlyByHeader() && messages.size() >= MAX_MESSAGES) {
        skip("further matches in headers", "too many messages match: " + remedy(Bound.MATCHES));
      } else {
        messages.add(message);
      }
    }
    result.unchecked().forEach(part -> unchecked.add(new Omission(part, result.topic())));
    notes.addAll(result.notes());
    reachedBounds.addAll(result.reachedBounds());
    checked.add(Map.entry(result.topic(), result.checked()));
  }

  private MessageSearch prepareSearch() {
    int bodyBytes = question.messageId == null ? MAX_BODY_BYTES : PageFormatter.MAX_BODY_BYTES;
    SearchRequest.Criteria criteria = SearchRequest.Criteria.asTyped(question.term, question.time);
    MessageMatcher matcher =
        new MessageMatcher(criteria, OptionalInt.of(bodyBytes), true, question.messageId);
    return new MessageSearch(
        new SearchRequest(
            matcher,
            question.join,
            true,
            MAX_MATCHES_PER_PLACE,
            question.newest,
            DeadLetterAccess.OPERATION_TIMEOUT),
        this,
        () -> connection,
        stores.all().stream().map(ConsoleStores.CachedStore::store).toList(),
        index -> stores.all().get(index).queryCache().displayAddress(),
        question.topic == null ? named.topics() : List.of(question.topic));
  }

  private @Nullable String reasonToEnd(MessageSearch search) {
    if (cancelled) {
      return CANCELLED;
    }
    if (messages.stream().filter(one -> !one.matchesOnlyByHeader()).count() >= MAX_MESSAGES) {
      return "too many messages match: " + remedy(Bound.MATCHES);
    }
    return search.hasTimeLeft() ? null : "the time ended; " + remedy(Bound.TIME);
  }

  /** Lists topics, groups and dead letters anew, so that a stale list hides no message. */
  private void listBrokerTopics() {
    try {
      Bowline bowline = letters.broker.getOrConnect();
      topology = ConsoleTopology.readFromBroker(bowline.admin(), named);
      deadLetters = letters.groupSearch.findGroupsWithDeadLetters(topology);
      connection = bowline;
      topology.omissionWarnings().forEach(why -> skip("some topics or groups", why));
      deadLetters.omissions().forEach(why -> skip("some dead letters", why));
    } catch (RuntimeException failed) {
      skip("the broker", String.valueOf(failed.getMessage()));
    }
  }

  /**
   * Returns the topics of the console, except for dead-letter topics that are read with another
   * one. It adds the topics of those dead letters and, unless the operator has named the topics,
   * those with matches in stores.
   */
  private List<String> chooseTopics(MessageSearch search) {
    // A topic is searched once, under any of its spellings.
    Set<String> topics = new TreeSet<>(Comparator.comparing(topology.spellings()::usual));
    if (named.topics().isEmpty()) {
      topics.addAll(search.findTopicsWithMatches());
    }
    topics.addAll(topology.topics());
    deadLetters.contentsByTopic().values().forEach(read -> topics.addAll(read.origins()));
    topics.stream()
        .filter(topic -> !isDeadLetterTopic(topic))
        .flatMap(topic -> deadLetterTopicsOf(topic).stream())
        .filter(dead -> groupsOf(dead).isEmpty())
        .toList()
        .forEach(topics::remove);
    List<String> omissions = new ArrayList<>();
    List<String> chosen = ConsoleTopology.truncateToLimit(topics, "topics", omissions);
    omissions.forEach(why -> skip("some topics", why));
    if (chosen.isEmpty()) {
      skip("messages", "no topic is known: enter one");
    }
    return chosen;
  }

  private boolean isDeadLetterTopic(String topic) {
    return groupsOf(topic).isEmpty()
        && deadLetters.groups().stream()
            .anyMatch(group -> topology.spellings().areSame(group.topic(), topic));
  }

  private List<String> groupsOf(String topic) {
    return topology.groups().stream()
        .filter(group -> topology.spellings().areSame(group.topic(), topic))
        .map(ConsoleTopicGroup::groupName)
        .filter(group -> !TailCommand.isTailGroup(group))
        .toList();
  }

  /**
   * Returns the topics that may have dead letters of a topic. Where a dead-letter topic could not
   * be read, its groups decide, if those of the topic were listed. One that begins with a message
   * of another client is known only by its name.
   */
  private List<String> deadLetterTopicsOf(String topic) {
    List<String> groups = groupsOf(topic);
    boolean isListed =
        topology.topics().stream().anyMatch(one -> topology.spellings().areSame(one, topic));
    Stream<String> byLetters =
        deadLetters.groups().stream()
            .filter(dead -> {
              DeadLetterGroupFinder.Contents read = deadLetters.contentsByTopic().get(dead.topic());
              return read == null
                  ? !isListed || groups.contains(dead.groupName())
                  : read.origins().contains(topic)
                      || read.origins().size() > ConsoleTopology.MAX_ENTRIES;
            })
            .map(ConsoleTopicGroup::topic);
    Predicate<String> isNamedLikeItsLetters =
        MessageSearch.isNamedLikeDeadLettersOf(topology.spellings().usual(topic));
    Stream<String> byName =
        topology.topics().stream()
            .filter(dead -> isNamedLikeItsLetters.test(topology.spellings().usual(dead)));
    return Stream.concat(byLetters, byName).distinct().toList();
  }

  /**
   * Chooses where the dead letters of a topic are searched. A topic that had none of them when it
   * was read may get its first during the search, if it has the name for that or no group.
   */
  private SearchRequest.DeadLetterTopics chooseDeadLetterTopics(String topic, Choice choice) {
    List<String> own = deadLetterTopicsOf(topic);
    Map<String, TopicFingerprint> withoutLetters = new TreeMap<>();
    deadLetters
        .contentsByTopic()
        .forEach((dead, read) -> {
          if (Stream.concat(Stream.of(topic), own.stream())
                  .noneMatch(known -> topology.spellings().areSame(known, dead))
              && (MessageSearch.isNamedLikeDeadLetters(dead) || groupsOf(dead).isEmpty())) {
            withoutLetters.put(dead, read.fingerprint());
          }
        });
    return new SearchRequest.DeadLetterTopics(own, withoutLetters, choice);
  }

  void skip(String what, String why) {
    unchecked.add(new Omission(new SkippedCheck(what, why), ""));
  }

  void cancel() {
    cancelled = true;
  }

  /** The progress in the current topic; null while the topics are being listed. */
  @Nullable Progress progress() {
    return progress;
  }

  int topicCount() {
    return topicCount;
  }

  @Override
  public void showProgress(String topic, long done, long total) {
    progress = new Progress(topic, done, total);
  }

  @Override
  public boolean isCancelled() {
    return cancelled;
  }

  @Override
  public String remedy(Bound bound) {
    return switch (bound) {
      case MATCHES -> "search for an id, a longer text or a shorter time";
      case RANGE -> "choose a longer range, or enter a time";
      case REST -> "choose a longer range in each topic";
      case TIME -> "choose one topic or a shorter range, or use bowline find";
      case DELIVERY -> "Reading them counts as a delivery";
    };
  }

  @Override
  public Optional<String> anyGroup() {
    return topology.groups().stream().map(ConsoleTopicGroup::groupName).findFirst();
  }

  @Override
  public <T> T readAsMember(String deadLetterTopic, String group, Supplier<T> read) {
    ConsoleTopicGroup owner = new ConsoleTopicGroup(deadLetterTopic, group);
    return letters.runUnderGroupLock(
        new DeadLetterAccess.LetterFilter(owner, null, null, null), _ -> read.get());
  }
}
