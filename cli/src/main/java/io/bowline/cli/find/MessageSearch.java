// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.cli.find.DatabaseSearch.Table;
import io.bowline.cli.find.SearchRequest.Choice;
import io.bowline.cli.find.SearchRequest.Criteria;
import io.bowline.cli.find.SearchRequest.DeadLetterTopics;
import io.bowline.cli.repair.Store;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.cli.terminal.Unreachable;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TransportException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds out where messages are, for {@code bowline find} and the console. It searches in the order
 * in which messages travel, so that one which moves on meanwhile is seen in two places rather than
 * in none. Confined to one thread.
 */
public final class MessageSearch {
  private static final String DEAD_LETTER_SUFFIX = "(?i)[._-]+(dead([._-]?letters?)?|dlq|dlt)";
  private static final Pattern DEAD_LETTER_NAME = Pattern.compile(".+" + DEAD_LETTER_SUFFIX);

  private final SearchRequest request;
  private final TimeLimitedTopicReader reader;
  private final Map<Place.StoreName, Store> stores = new LinkedHashMap<>();
  private final List<DatabaseSearch> databases = new ArrayList<>();
  private final NameSpellings spellings;
  private @Nullable Bowline bowline;
  private @Nullable Unreachable brokerFailure;

  /** The broker's topics that are named like dead letters; null until they were listed. */
  private @Nullable List<String> namedLikeDeadLetters;

  /**
   * Prepares a search of any number of topics, whose time begins now. It scans each table once.
   *
   * @param broker returns a connection that the caller closes; null to search only the stores
   * @param labels names the store with an index, if there are several
   * @param topics the only ones that will be searched; empty for any
   */
  public MessageSearch(
      SearchRequest request,
      SearchControl control,
      Supplier<@Nullable Bowline> broker,
      List<? extends Store> stores,
      IntFunction<String> labels,
      List<String> topics) {
    try {
      bowline = broker.get();
    } catch (Unreachable away) {
      brokerFailure = away;
    }
    this.request = request;
    this.reader = new TimeLimitedTopicReader(control, request.readTimeout());
    this.spellings = bowline == null ? NameSpellings.EXACT : NameSpellings.of(bowline.admin());
    Set<String> names = Set.copyOf(spellings.inStores(topics));
    Predicate<String> isWanted = topic -> topics.isEmpty() || names.contains(topic);
    for (int i = 0; i < stores.size(); i++) {
      Place.StoreName name =
          new Place.StoreName(i, stores.size() == 1 ? "the store" : labels.apply(i));
      this.stores.put(name, stores.get(i));
      if (stores.get(i).kind() == Store.Kind.SQL) {
        databases.add(
            new DatabaseSearch(stores.get(i).database(), name, request, isWanted, reader));
      }
    }
  }

  /** Finds the topics that have matches in stores. A failure is reported with each topic later. */
  public List<String> findTopicsWithMatches() {
    return databases.stream().flatMap(search -> search.findTopics().stream()).toList();
  }

  /** What the size of a table has left out so far, for all topics. */
  public List<SkippedCheck> listLargeTables() {
    return databases.stream().flatMap(DatabaseSearch::listLargeTables).toList();
  }

  public boolean hasTimeLeft() {
    return !reader.timeLeft().isZero();
  }

  /**
   * Searches a topic. A part that fails is named in the result, and the others still answer.
   *
   * @param groups the groups to ask; if empty, all that the broker lists
   */
  public SearchResult search(String topic, List<String> groups, DeadLetterTopics deadLetterTopics) {
    SearchFindings findings = new SearchFindings(request, topic, reader, spellings);
    if (brokerFailure != null) {
      findings.recordFailure("the broker", brokerFailure);
    }
    for (Table table : Table.values()) {
      databases.forEach(search -> search.searchMessages(findings, table));
    }
    if (bowline == null) {
      searchTablesByIds(findings);
      searchOutcomes(findings, groups, false);
    } else {
      TopicSearch messages = new TopicSearch(bowline.admin(), findings);
      messages.readPositions(groups);
      List<DeadLetterSearch> letters =
          readDeadLetters(bowline, findings, messages, deadLetterTopics);
      messages.readMessages(); // after the letters, to have the copy of each that was replayed
      searchTablesByIds(findings);
      letters.forEach(search -> search.addLeftOutLettersOf(findings.sentIds()));
      messages.readLeftOutCopies();
      searchOutcomes(findings, messages.groups(), messages.wasTopicRead());
    }
    return findings.toResult();
  }

  /**
   * A limit, the range of time or a correction may have hidden a step of a message that was found.
   * It may also have moved on meanwhile, so the dead letters must be looked up after this.
   */
  private void searchTablesByIds(SearchFindings findings) {
    for (Table table : List.of(Table.KEPT, Table.RETRY, Table.LETTERS)) {
      databases.forEach(search -> search.searchByIds(findings, table));
    }
  }

  private List<DeadLetterSearch> readDeadLetters(
      Bowline broker, SearchFindings findings, TopicSearch messages, DeadLetterTopics chosen) {
    Set<String> topics = new LinkedHashSet<>(chosen.own());
    topics.addAll(chosen.withoutLetters().keySet());
    String whyNone = "no topic is named like " + findings.topic + ".dead";
    boolean isListed = true;
    try {
      List<String> known =
          Stream.concat(Stream.of(findings.topic), topics.stream()).map(spellings::usual).toList();
      if (chosen.choice() != Choice.NAMED) {
        listTopicsNamedLikeDeadLetters(broker.admin())
            .filter(dead -> !known.contains(dead))
            .forEach(topics::add);
      }
    } catch (TransportException unlisted) {
      isListed = false;
      whyNone = String.valueOf(unlisted.getMessage());
    }
    Predicate<String> isNamedAfterTopic = isNamedLikeDeadLettersOf(spellings.usual(findings.topic));
    List<DeadLetterSearch> letters = new ArrayList<>();
    for (String topic : topics) {
      boolean isOwn = chosen.own().contains(topic) || isNamedAfterTopic.test(topic);
      letters.add(new DeadLetterSearch(broker, findings, topic, isOwn, messages));
      letters.getLast().readUnless(chosen.withoutLetters().get(topic));
    }
    // The letters may go to a topic with an unusual name, whatever other topics are named like.
    if (chosen.choice() == Choice.NONE
        && letters.stream().noneMatch(DeadLetterSearch::isForSearchedTopic)) {
      findings.recordIncomplete(Evidence.DEAD_LETTERS);
      findings.recordUnchecked(
          "dead letters", whyNone + ". Give --dead-letters or --no-dead-letters");
    } else if (!isListed) {
      findings.recordIncomplete(Evidence.DEAD_LETTERS);
      findings.recordUnchecked("dead-letter topics that were not named", whyNone);
    } else if (chosen.choice() == Choice.INCOMPLETE) {
      findings.recordIncomplete(Evidence.DEAD_LETTERS);
    }
    return letters;
  }

  /** Matches the usual names of a topic's dead-letter topic, such as {@code TOPIC.dead}. */
  public static Predicate<String> isNamedLikeDeadLettersOf(String topic) {
    return Pattern.compile(Pattern.quote(topic) + DEAD_LETTER_SUFFIX).asMatchPredicate();
  }

  public static boolean isNamedLikeDeadLetters(String topic) {
    return DEAD_LETTER_NAME.matcher(topic).matches();
  }

  private Stream<String> listTopicsNamedLikeDeadLetters(BrokerAdmin admin) {
    if (namedLikeDeadLetters == null) {
      namedLikeDeadLetters =
          admin.topics().stream()
              .map(spellings::usual)
              .filter(MessageSearch::isNamedLikeDeadLetters)
              .toList();
    }
    return namedLikeDeadLetters.stream();
  }

  private void searchOutcomes(
      SearchFindings findings, Collection<String> groups, boolean topicWasRead) {
    new RecordedOutcomes(findings, databases, stores).addToFindings(bowline, groups);
    if (!topicWasRead) {
      findings.recordIncomplete(Evidence.EARLIER_MESSAGES);
    }
    Criteria wanted = request.criteria();
    if (stores.isEmpty()) {
      findings.recordIncomplete(Evidence.RETRY_STORES);
      findings.recordIncomplete(Evidence.PROCESSED_IDS);
      findings.recordOptionalPart("outboxes, retry stores and inboxes", "give --store");
    } else if (wanted.requiredId() == null && !topicWasRead) {
      findings.recordUnchecked(
          "other applied messages" + (wanted.requiredKey() == null ? "" : " of the key"),
          "stores record them by id, and the topic was not read: "
              + (wanted.anyOf() ? "only an id finds them" : "give --id"));
    }
  }
}
