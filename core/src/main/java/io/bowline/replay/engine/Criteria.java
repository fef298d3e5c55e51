// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.LetterFacts;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** The conditions that select dead letters, combined with AND. Pure; not thread-safe. */
public final class Criteria implements Predicate<Received> {
  private static final int MAX_NAMED_IDS = 100;

  private final List<String> names = new ArrayList<>();
  private Predicate<Received> builtIn = letter -> true;
  private Predicate<Received> ofUser = letter -> true;
  private boolean oneId;
  private boolean userCode;

  public void all() {
    names.add("all");
  }

  public void ids(Set<String> ids) {
    oneId |= ids.size() == 1;
    List<String> first = ids.stream().sorted().limit(MAX_NAMED_IDS).toList();
    String more = first.size() < ids.size() ? " and " + (ids.size() - first.size()) + " more" : "";
    add("ids " + first + more, letter -> ids.contains(letter.id()));
  }

  public void key(String key) {
    add("key " + key, letter -> letter.key().filter(key::equals).isPresent());
  }

  public void cause(String cause) {
    add("cause " + cause, letter -> LetterCause.of(letter).isNamed(cause));
  }

  public void reason(String part) {
    add(
        "reason with " + part,
        letter -> letter.headers().getOrDefault(DeadLetterHeaders.REASON, "").contains(part));
  }

  public void since(Instant from) {
    add(
        "since " + from,
        letter -> LetterFacts.time(letter).filter(at -> !at.isBefore(from)).isPresent());
  }

  public void until(Instant to) {
    add("until " + to, letter -> LetterFacts.time(letter).filter(to::isAfter).isPresent());
  }

  public void topic(String topic) {
    add("topic " + topic, letter -> topic.equals(letter.headers().get(DeadLetterHeaders.TOPIC)));
  }

  public void where(Predicate<Received> choice) {
    names.add("a condition in code");
    ofUser = ofUser.and(choice);
    userCode = true;
  }

  private void add(String name, Predicate<Received> condition) {
    names.add(name);
    builtIn = builtIn.and(condition);
  }

  public boolean isEmpty() {
    return names.isEmpty();
  }

  public boolean namesOneId() {
    return oneId;
  }

  boolean runsUserCode() {
    return userCode;
  }

  /** Tests without the user's code, which must see each letter only once. */
  boolean mayMatch(Received letter) {
    return builtIn.test(letter);
  }

  @Override
  public boolean test(Received letter) {
    return builtIn.test(letter) && ofUser.test(letter);
  }

  @Override
  public String toString() {
    return String.join(", ", names);
  }
}
