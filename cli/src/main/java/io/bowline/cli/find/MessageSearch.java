// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.Bowline;
import io.bowline.cli.console.Store;
import io.bowline.cli.find.MessageSearchState.MessageLocation;
import io.bowline.cli.terminal.Unreachable;
import io.bowline.transport.TransportException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds out where messages of a topic are, for {@code bowline find} and the console. It searches in
 * the order in which messages travel, so that one which moves on meanwhile is seen in two places
 * rather than in none. Confined to one thread.
 */
public final class MessageSearch {
  private final SearchRequest request;
  private final MessageSearchState findings;
  private final List<StoreSearch> stores = new ArrayList<>();

  public MessageSearch(SearchRequest request, SearchControl control) {
    this.request = request;
    this.findings = new MessageSearchState(request, control);
  }

  /**
   * Adds a store to search.
   *
   * @param label names it in the result, without secrets
   */
  public void addStore(String label, Store store) {
    stores.add(StoreSearch.of(findings, stores.size(), label, store));
  }

  /**
   * Runs the search once. A part that fails is named in the result, and the others still answer.
   *
   * @param broker returns a connection that the caller closes; null to search only the stores
   */
  public MessageSearchState run(Supplier<@Nullable Bowline> broker) {
    Bowline bowline = tryConnect(broker);
    if (bowline != null) {
      findings.spellings = NameSpellings.of(bowline.admin());
    }
    stores.forEach(StoreSearch::searchUnsent);
    Set<String> groups = new TreeSet<>(request.groups());
    boolean topicWasRead = false;
    if (bowline == null) {
      stores.forEach(StoreSearch::searchRetryStore);
    } else {
      TopicSearch messages = new TopicSearch(bowline.admin(), findings);
      messages.readPositions(request.groups());
      stores.forEach(StoreSearch::searchRetryStore);
      readTopics(bowline, messages);
      stores.forEach(store -> store.searchRetryStoreByIds(messages.idsOfCorrectedReplays()));
      groups.addAll(messages.groups());
      topicWasRead = messages.wasTopicRead();
    }
    searchInboxesAndDedupeStores(groups, topicWasRead);
    return findings;
  }

  private @Nullable Bowline tryConnect(Supplier<@Nullable Bowline> broker) {
    try {
      return broker.get();
    } catch (Unreachable away) {
      findings.recordFailure("the broker", away);
      return null;
    }
  }

  /**
   * Reads the dead letters and then the topic. The topic is last, so that it has the copy of each
   * letter that was seen to be replayed.
   */
  private void readTopics(Bowline bowline, TopicSearch messages) {
    TimeLimitedTopicReader scan =
        new TimeLimitedTopicReader(findings.control, request.readTimeout());
    List<DeadLetterSearch> letters =
        Objects.requireNonNullElseGet(
                request.deadLetterTopics(), () -> usualDeadLetterTopics(bowline))
            .stream()
            .map(dead -> new DeadLetterSearch(bowline, findings, scan, dead))
            .toList();
    letters.forEach(search -> search.read(messages.groups(), request.joinReplayGroup()));
    messages.readMessages(scan);
    letters.forEach(search -> search.addLettersToFindings(messages));
  }

  /** Matches the usual names of a topic's dead-letter topic, such as {@code TOPIC.dead}. */
  public static Predicate<String> isNamedLikeDeadLettersOf(String topic) {
    return Pattern.compile(Pattern.quote(topic) + "(?i)[._-]+(dead([._-]?letters?)?|dlq|dlt)")
        .asMatchPredicate();
  }

  private List<String> usualDeadLetterTopics(Bowline bowline) {
    String why = "no topic is named like " + request.topic() + ".dead";
    try {
      List<String> found =
          bowline.admin().topics().stream()
              .map(findings.spellings::usual)
              .filter(isNamedLikeDeadLettersOf(findings.spellings.usual(request.topic())))
              .toList();
      if (!found.isEmpty()) {
        return found;
      }
    } catch (TransportException unlisted) {
      why = String.valueOf(unlisted.getMessage());
    }
    findings.recordUnchecked("dead letters", why + ". Give --dead-letters or --no-dead-letters");
    return List.of();
  }

  /**
   * Asks the inboxes and dedupe stores which groups have processed the messages. These stores can
   * be read only by group and message id.
   */
  private void searchInboxesAndDedupeStores(Set<String> knownGroups, boolean topicWasRead) {
    findings.sortedLocations().stream()
        .map(MessageLocation::group)
        .filter(Objects::nonNull)
        .forEach(knownGroups::add);
    Set<String> ids = findings.idsToLookUpInStores();
    Set<String> groups = new TreeSet<>(findings.spellings.inStores(knownGroups));
    stores.forEach(search -> search.searchProcessedIds(groups, ids));
    if (!stores.isEmpty() && knownGroups.isEmpty() && !ids.isEmpty()) {
      findings.recordUnchecked(
          "inboxes and dedupe stores", "no group of the topic is known. Give --group");
    }
    SearchRequest.Criteria wanted = request.criteria();
    if (!stores.isEmpty() && wanted.requiredId() == null && !topicWasRead) {
      findings.recordUnchecked(
          "other applied messages" + (wanted.requiredKey() == null ? "" : " of the key"),
          "stores record them by id, and the topic was not read: "
              + (wanted.anyOf() ? "only an id finds them" : "give --id"));
    }
  }
}
