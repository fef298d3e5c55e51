// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.cli.repair.Store;
import io.bowline.cli.find.SearchRequest.Criteria;
import io.bowline.cli.find.SearchRequest.DeadLetterTopics;
import io.bowline.cli.find.TableMatches.Table;
import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.cli.terminal.Unreachable;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TransportException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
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
  private final List<StoreSearch> stores = new ArrayList<>();

  /**
   * Prepares a search of any number of topics, whose time begins now. It scans each table once.
   *
   * @param labels names the store with an index, if there are several
   * @param topics accepts the topics of the search, in each spelling
   */
  public MessageSearch(
      SearchRequest request,
      SearchControl control,
      List<? extends Store> stores,
      IntFunction<String> labels,
      Predicate<String> topics) {
    this.request = request;
    this.reader = new TimeLimitedTopicReader(control, request.readTimeout());
    for (int i = 0; i < stores.size(); i++) {
      Place.StoreName name =
          new Place.StoreName(i, stores.size() == 1 ? "the store" : labels.apply(i));
      this.stores.add(new StoreSearch(name, stores.get(i), request, topics, reader));
    }
  }

  /** Finds the topics that have matches in stores. A failure is reported with each topic later. */
  public List<String> findTopicsWithMatches() {
    return stores.stream()
        .flatMap(store -> Stream.ofNullable(store.tables))
        .flatMap(tables -> tables.findTopics().stream())
        .toList();
  }

  /** What the size of a table has left out so far, for all topics. */
  public List<SkippedCheck> listLargeTables() {
    String why =
        String.format(
            Locale.ROOT,
            "the table has more than %,d rows, so only the first exact matches were read. The"
                + " command find with --ignore-case, --headers and --keys reads it all",
            TableMatches.MAX_ROWS_TO_COMPARE_LOOSELY);
    return stores.stream()
        .flatMap(store ->
            Stream.ofNullable(store.tables)
                .flatMap(TableMatches::comparedExactly)
                .map(table ->
                    new SkippedCheck("other matches in " + store.nameOfPart(table.label), why)))
        .toList();
  }

  public boolean hasTimeLeft() {
    return !reader.timeLeft().isZero();
  }

  /**
   * Searches a topic. A part that fails is named in the result, and the others still answer.
   *
   * @param groups the groups to ask; if empty, all that the broker lists
   * @param deadLetterTopics null to choose them by their names
   * @param broker returns a connection that the caller closes; null to search only the stores
   */
  public SearchResult search(
      String topic,
      List<String> groups,
      @Nullable DeadLetterTopics deadLetterTopics,
      Supplier<@Nullable Bowline> broker) {
    Bowline bowline = null;
    Unreachable brokerFailure = null;
    try {
      bowline = broker.get();
    } catch (Unreachable away) {
      brokerFailure = away;
    }
    SearchFindings findings =
        new SearchFindings(
            request,
            topic,
            reader,
            bowline == null ? NameSpellings.EXACT : NameSpellings.of(bowline.admin()));
    if (brokerFailure != null) {
      findings.recordFailure("the broker", brokerFailure);
    }
    for (Table table : Table.values()) {
      stores.forEach(store -> store.searchMessages(findings, table));
    }
    if (bowline == null) {
      searchTablesByIds(findings);
      searchOutcomes(findings, null, groups, false);
    } else {
      TopicSearch messages = new TopicSearch(bowline.admin(), findings);
      messages.readPositions(groups);
      List<DeadLetterSearch> letters =
          readDeadLetters(bowline, findings, messages, deadLetterTopics);
      messages.readMessages(); // after the letters, to have the copy of each that was replayed
      searchTablesByIds(findings);
      letters.forEach(search -> search.addLeftOutLettersOf(findings.sentIds()));
      messages.readLeftOutCopies();
      searchOutcomes(findings, bowline, messages.groups(), messages.wasTopicRead());
    }
    return findings.toResult();
  }

  /**
   * A limit, the range of time or a correction may have hidden a step of a message that was found.
   * It may also have moved on meanwhile, so the dead letters must be looked up after this.
   */
  private void searchTablesByIds(SearchFindings findings) {
    for (Table table : List.of(Table.KEPT, Table.RETRY, Table.LETTERS)) {
      stores.forEach(store -> store.searchByIds(findings, table, findings.sentIds()));
    }
  }

  private static List<DeadLetterSearch> readDeadLetters(
      Bowline bowline,
      SearchFindings findings,
      TopicSearch messages,
      @Nullable DeadLetterTopics named) {
    DeadLetterTopics topics = named;
    String whyNone = "no topic is named like " + findings.topic + ".dead";
    if (topics == null) {
      try {
        topics = chooseDeadLetterTopics(bowline.admin(), findings.spellings.usual(findings.topic));
      } catch (TransportException unlisted) {
        topics = new DeadLetterTopics(List.of(), List.of());
        whyNone = String.valueOf(unlisted.getMessage());
      }
    }
    List<DeadLetterSearch> letters = new ArrayList<>();
    for (String topic : Stream.concat(topics.own().stream(), topics.others().stream()).toList()) {
      letters.add(
          new DeadLetterSearch(bowline, findings, topic, topics.own().contains(topic), messages));
      letters.getLast().read();
    }
    topics
        .withoutLetters()
        .forEach((topic, fingerprint) -> {
          letters.add(new DeadLetterSearch(bowline, findings, topic, false, messages));
          letters.getLast().markAsRead(fingerprint);
        });
    if (!topics.areAllKnown()) {
      findings.recordIncomplete(Evidence.DEAD_LETTERS);
    }
    // The letters may go to a topic with an unusual name, whatever other topics are named like.
    if (named == null && letters.stream().noneMatch(DeadLetterSearch::isForSearchedTopic)) {
      findings.recordIncomplete(Evidence.DEAD_LETTERS);
      findings.recordUnchecked(
          "dead letters", whyNone + ". Give --dead-letters or --no-dead-letters");
    }
    return letters;
  }

  /** Matches the usual names of a topic's dead-letter topic, such as {@code TOPIC.dead}. */
  public static Predicate<String> isNamedLikeDeadLettersOf(String topic) {
    return Pattern.compile(Pattern.quote(topic) + DEAD_LETTER_SUFFIX).asMatchPredicate();
  }

  /** Lists the broker's topics that are named like dead letters, in their usual spelling. */
  public static List<String> listTopicsNamedLikeDeadLetters(BrokerAdmin admin) {
    return admin.topics().stream()
        .map(NameSpellings.of(admin)::usual)
        .filter(DEAD_LETTER_NAME.asMatchPredicate())
        .toList();
  }

  private static DeadLetterTopics chooseDeadLetterTopics(BrokerAdmin admin, String topic) {
    List<String> all = listTopicsNamedLikeDeadLetters(admin);
    List<String> own = all.stream().filter(isNamedLikeDeadLettersOf(topic)).toList();
    return new DeadLetterTopics(
        own, all.stream().filter(dead -> !own.contains(dead) && !dead.equals(topic)).toList());
  }

  /** Asks the stores what each group did. Inboxes can be read only by group and message id. */
  private void searchOutcomes(
      SearchFindings findings,
      @Nullable Bowline bowline,
      Collection<String> listedGroups,
      boolean topicWasRead) {
    if (!topicWasRead) {
      findings.recordIncomplete(Evidence.EARLIER_MESSAGES);
    }
    if (stores.isEmpty()) {
      findings.recordIncomplete(Evidence.RETRY_STORES);
      findings.recordIncomplete(Evidence.PROCESSED_IDS);
      findings.recordOptionalPart(
          new SkippedCheck("outboxes, retry stores and inboxes", "give --store"),
          "Outboxes, retry stores and inboxes are searched with --store");
    }
    RecordedOutcomes outcomes = new RecordedOutcomes(findings, stores);
    Set<String> knownGroups = new TreeSet<>(listedGroups);
    knownGroups.addAll(outcomes.findGroups());
    findings
        .sightings()
        .flatMap(one -> Stream.ofNullable(one.place().group()))
        .forEach(knownGroups::add);
    Set<String> ids = findings.idsToLookUpInStores();
    Set<String> groups = new TreeSet<>(findings.spellings.inStores(knownGroups));
    stores.forEach(search -> search.searchProcessedIds(findings, groups, ids));
    // A store still knows a group that was removed from the broker.
    outcomes.addToFindings(bowline, listedGroups.isEmpty() ? knownGroups : listedGroups);
    if (!stores.isEmpty() && knownGroups.isEmpty() && !findings.messageIds().isEmpty()) {
      findings.recordUnchecked(
          "inboxes and dedupe stores", "no group of the topic is known. Give --group");
    }
    Criteria wanted = request.criteria();
    if (!stores.isEmpty() && wanted.requiredId() == null && !topicWasRead) {
      findings.recordUnchecked(
          "other applied messages" + (wanted.requiredKey() == null ? "" : " of the key"),
          "stores record them by id, and the topic was not read: "
              + (wanted.anyOf() ? "only an id finds them" : "give --id"));
    }
  }
}
