// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.cli.find.SearchRequest.Criteria;
import io.bowline.cli.terminal.Unreachable;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TransportException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds out where messages of a topic are, for {@code bowline find} and the console. It searches in
 * the order in which messages travel, so that one which moves on meanwhile is seen in two places
 * rather than in none. Confined to one thread.
 */
public final class MessageSearch {
  private static final String DEAD_LETTER_SUFFIX = "(?i)[._-]+(dead([._-]?letters?)?|dlq|dlt)";
  private static final Pattern DEAD_LETTER_NAME = Pattern.compile(".+" + DEAD_LETTER_SUFFIX);

  private final SearchRequest request;
  private final SearchFindings findings;
  private final List<StoreSearch> stores;

  private MessageSearch(SearchFindings findings, List<StoreSearch> stores) {
    this.request = findings.request;
    this.findings = findings;
    this.stores = stores;
  }

  /**
   * Runs a search. A part that fails is named in the result, and the others still answer.
   *
   * @param broker returns a connection that the caller closes; null to search only the stores
   */
  public static SearchResult run(
      SearchRequest request,
      SearchControl control,
      List<StoreSearch> stores,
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
            control,
            bowline == null ? NameSpellings.EXACT : NameSpellings.of(bowline.admin()));
    if (brokerFailure != null) {
      findings.recordFailure("the broker", brokerFailure);
    }
    new MessageSearch(findings, stores).searchAllPlaces(bowline);
    return findings.toResult();
  }

  private void searchAllPlaces(@Nullable Bowline bowline) {
    stores.forEach(store -> store.searchOutboxes(findings));
    stores.forEach(store -> store.searchRetryStore(findings));
    Set<String> groups = new TreeSet<>(request.groups());
    boolean topicWasRead = false;
    if (bowline != null) {
      TopicSearch messages = new TopicSearch(bowline.admin(), findings);
      messages.readPositions(request.groups());
      readTopics(bowline, messages);
      groups.addAll(messages.groups());
      topicWasRead = messages.wasTopicRead();
    }
    if (!topicWasRead) {
      findings.recordIncomplete(Evidence.EARLIER_MESSAGES);
    }
    if (stores.isEmpty()) {
      findings.recordIncomplete(Evidence.RETRY_STORES);
      findings.recordIncomplete(Evidence.PROCESSED_IDS);
    }
    KeptMessageVerdicts verdicts = new KeptMessageVerdicts(findings, stores);
    groups.addAll(verdicts.findGroupsWithInbox());
    searchInboxesAndDedupeStores(groups, topicWasRead);
    if (bowline != null) {
      verdicts.addToFindings(bowline);
    }
  }

  /**
   * Reads the dead letters and then the topic, so that it has the copy of each letter that was seen
   * to be replayed. Then it looks up the failures of the topic's acknowledged messages by id, since
   * a limit, the range of time or a correction may have hidden them. A message may also have moved
   * on meanwhile, so the dead letters come after the retry store.
   */
  private void readTopics(Bowline bowline, TopicSearch messages) {
    TimeLimitedTopicReader scan =
        new TimeLimitedTopicReader(findings.control, request.readTimeout());
    List<DeadLetterSearch> letters = readDeadLetters(bowline, messages, scan);
    messages.readMessages(scan);
    Set<String> acknowledged = findings.acknowledgedIds();
    stores.forEach(store -> store.searchRetryStoreByIds(findings, acknowledged));
    for (DeadLetterSearch search : letters) {
      search.addLeftOutLettersOf(acknowledged);
      search.addMatchesToFindings();
    }
  }

  private List<DeadLetterSearch> readDeadLetters(
      Bowline bowline, TopicSearch messages, TimeLimitedTopicReader scan) {
    SearchRequest.DeadLetterTopics topics = request.deadLetterTopics();
    String whyNone = "no topic is named like " + request.topic() + ".dead";
    if (topics == null) {
      try {
        topics = chooseDeadLetterTopics(bowline.admin());
      } catch (TransportException unlisted) {
        topics = new SearchRequest.DeadLetterTopics(List.of(), List.of());
        whyNone = String.valueOf(unlisted.getMessage());
      }
    }
    List<DeadLetterSearch> letters = new ArrayList<>();
    for (String topic : Stream.concat(topics.own().stream(), topics.others().stream()).toList()) {
      DeadLetterSearch search =
          new DeadLetterSearch(
              bowline, findings, scan, topic, topics.own().contains(topic), messages);
      search.read();
      letters.add(search);
    }
    topics
        .withoutLetters()
        .forEach((topic, fingerprint) -> {
          DeadLetterSearch search =
              new DeadLetterSearch(bowline, findings, scan, topic, false, messages);
          search.markAsRead(fingerprint);
          letters.add(search);
        });
    // The letters may go to a topic with an unusual name, whatever other topics are named like.
    if (request.deadLetterTopics() == null
        && letters.stream().noneMatch(DeadLetterSearch::isForSearchedTopic)) {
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

  private SearchRequest.DeadLetterTopics chooseDeadLetterTopics(BrokerAdmin admin) {
    String topic = findings.spellings.usual(request.topic());
    List<String> all = listTopicsNamedLikeDeadLetters(admin);
    List<String> own = all.stream().filter(isNamedLikeDeadLettersOf(topic)).toList();
    return new SearchRequest.DeadLetterTopics(
        own, all.stream().filter(dead -> !own.contains(dead) && !dead.equals(topic)).toList());
  }

  /**
   * Asks the inboxes and dedupe stores which groups have processed the messages. These stores can
   * be read only by group and message id.
   */
  private void searchInboxesAndDedupeStores(Set<String> knownGroups, boolean topicWasRead) {
    findings
        .sightings()
        .map(one -> one.place().group())
        .filter(Objects::nonNull)
        .forEach(knownGroups::add);
    boolean hasMessages = !findings.messageIds().isEmpty();
    Set<String> ids = findings.idsToLookUpInStores();
    Set<String> groups = new TreeSet<>(findings.spellings.inStores(knownGroups));
    stores.forEach(search -> search.searchProcessedIds(findings, groups, ids));
    if (!stores.isEmpty() && knownGroups.isEmpty() && hasMessages) {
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
