// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.DeadLetterHeaderReader;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** The conditions that select dead letters, combined with AND. Pure; not thread-safe. */
public final class DeadLetterCriteria implements Predicate<Received> {
  private static final int MAX_IDS_IN_DESCRIPTION = 100;

  private final List<String> descriptions = new ArrayList<>();
  private Predicate<Received> builtInCondition = _ -> true;
  private Predicate<Received> userCondition = _ -> true;
  private boolean selectsOneId;
  private boolean hasUserCondition;

  public void selectAll() {
    descriptions.add("all");
  }

  public void selectIds(Set<String> ids) {
    selectsOneId |= ids.size() == 1;
    List<String> first = ids.stream().sorted().limit(MAX_IDS_IN_DESCRIPTION).toList();
    String more = first.size() < ids.size() ? " and " + (ids.size() - first.size()) + " more" : "";
    addCondition(
        "ids " + first + more,
        letter -> ids.contains(letter.id()) || letter.formerId().filter(ids::contains).isPresent());
  }

  public void selectKey(String key) {
    addCondition("key " + key, letter -> letter.key().filter(key::equals).isPresent());
  }

  public void selectCause(String cause) {
    addCondition("cause " + cause, letter -> DeadLetterCause.of(letter).matchesName(cause));
  }

  public void selectReasonContaining(String part) {
    addCondition(
        "reason with " + part,
        letter -> letter.headers().getOrDefault(DeadLetterHeaders.REASON, "").contains(part));
  }

  public void selectSince(Instant from) {
    addCondition(
        "since " + from,
        letter ->
            DeadLetterHeaderReader.deadLetteredAt(letter)
                .filter(at -> !at.isBefore(from))
                .isPresent());
  }

  public void selectUntil(Instant to) {
    addCondition(
        "until " + to,
        letter -> DeadLetterHeaderReader.deadLetteredAt(letter).filter(to::isAfter).isPresent());
  }

  public void selectOriginalTopic(String topic, List<String> spellings) {
    addCondition(
        "topic " + topic,
        letter -> spellings.contains(letter.headers().getOrDefault(DeadLetterHeaders.TOPIC, "")));
  }

  public void selectWhere(Predicate<Received> condition) {
    descriptions.add("a condition in code");
    userCondition = userCondition.and(condition);
    hasUserCondition = true;
  }

  private void addCondition(String name, Predicate<Received> condition) {
    descriptions.add(name);
    builtInCondition = builtInCondition.and(condition);
  }

  public boolean isEmpty() {
    return descriptions.isEmpty();
  }

  public boolean namesOneId() {
    return selectsOneId;
  }

  boolean runsUserCode() {
    return hasUserCondition;
  }

  /** Tests without the user's code, which must see each letter only once. */
  boolean matchesBuiltInConditions(Received letter) {
    return builtInCondition.test(letter);
  }

  @Override
  public boolean test(Received letter) {
    return builtInCondition.test(letter) && userCondition.test(letter);
  }

  @Override
  public String toString() {
    return String.join(", ", descriptions);
  }
}
