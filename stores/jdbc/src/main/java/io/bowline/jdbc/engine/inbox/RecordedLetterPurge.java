// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.engine.Durations;
import io.bowline.engine.store.StoreRetention;
import io.bowline.jdbc.engine.letters.RecordedLetter;
import io.bowline.jdbc.engine.letters.RecordedLetter.State;
import io.bowline.jdbc.engine.letters.RecordedLetterRows;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler.StepResult;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Ends the records of the dead letters of one topic and group. It looks each one up in the inbox,
 * so that a message pays nothing for it. That must happen before the inbox forgets the effect,
 * which it keeps for at least an hour. Thread-safe.
 */
public final class RecordedLetterPurge implements PurgeScheduler.PurgeTask {
  private static final int PAGE_ROWS = 500;

  /** The rest after a pass, for each page but the first, so that many letters cost little. */
  private static final Duration REST_PER_PAGE = Duration.ofMinutes(1);

  private static final Duration MAX_REST = Duration.ofMinutes(30);

  /**
   * A record ends before its letter by this part of the topic's retention, and at most by {@link
   * #MAX_LEAD}. Otherwise the letter would seem lost from its deletion until the next pass.
   */
  private static final int LEADS_PER_RETENTION = 20;

  private static final Duration MAX_LEAD = MAX_REST.multipliedBy(2);

  private final JdbcTransactionRunner transactions;
  private final String topic;
  private final String group;
  private final InboxRows inbox;
  private final RecordedLetterRows letters;
  private final Retention retention;
  private volatile Function<String, Optional<Duration>> retentionOfLetterTopic =
      _ -> Optional.empty();

  // Only runStep uses these.
  private @Nullable RecordedLetter position;
  private int pagesOfPass;
  private long nextPassNanos = System.nanoTime();

  /**
   * How long records stay.
   *
   * @param ofLetters after this time a letter counts as discarded; null to follow its topic
   * @param ofInbox a discard is remembered as an effect is, since a sender may have kept the
   *     message
   * @param margin how much longer than that it stays
   */
  public record Retention(@Nullable Duration ofLetters, StoreRetention ofInbox, Duration margin) {}

  private record Page(@Nullable RecordedLetter last, int deletedRows) {}

  RecordedLetterPurge(
      JdbcTransactionRunner transactions, String topic, String group, Retention retention) {
    this.transactions = transactions;
    this.topic = topic;
    this.group = group;
    this.inbox = new InboxRows(group);
    this.letters = new RecordedLetterRows(topic, group);
    this.retention = retention;
  }

  void follow(Function<String, Optional<Duration>> retentionOfLetterTopic) {
    this.retentionOfLetterTopic = retentionOfLetterTopic;
  }

  @Override
  public StepResult runStep() {
    if (position == null && System.nanoTime() - nextPassNanos < 0) {
      return StepResult.DONE;
    }
    Page page = purgePageAfter(position);
    position = page.last;
    if (position != null) {
      pagesOfPass++;
    } else {
      nextPassNanos =
          System.nanoTime() + Math.min(MAX_REST.toNanos(), REST_PER_PAGE.toNanos() * pagesOfPass);
      pagesOfPass = 0;
    }
    return new StepResult(page.deletedRows, position != null, Duration.ZERO);
  }

  /** Makes a whole pass on the caller's thread. */
  void purgeAll() {
    RecordedLetter after = null;
    do {
      after = purgePageAfter(after).last;
    } while (after != null);
  }

  private Page purgePageAfter(@Nullable RecordedLetter after) {
    String operation = "Ending the records in table " + RecordedLetterRows.TABLE_NAME;
    List<RecordedLetter> page =
        transactions.run(operation, t -> letters.readPage(t, after, PAGE_ROWS));
    if (page.isEmpty()) {
      return new Page(null, 0);
    }
    long now = transactions.run(operation, Transaction::queryNowMillis);
    long discardedUpTo = findEndOfExpiredDiscards(page, now);
    Set<RecordedLetter> expired = findExpiredLetters(page, now);
    int deleted = transactions.run(operation, t -> endRecords(t, page, expired, discardedUpTo));
    return new Page(page.size() < PAGE_ROWS ? null : page.get(PAGE_ROWS - 1), deleted);
  }

  /** It may ask the broker, which must not happen in a transaction. */
  private long findEndOfExpiredDiscards(List<RecordedLetter> page, long now) {
    long latest = now - retention.ofInbox.remembers().plus(retention.margin).toMillis();
    if (page.stream()
        .noneMatch(one -> one.state() == State.DISCARDED && one.changedAt() <= latest)) {
      return latest;
    }
    StoreRetention.Expiry expiry = retention.ofInbox.findExpiry();
    return expiry.keptTopics().contains(topic)
        ? 0
        : now - expiry.age().plus(retention.margin).toMillis();
  }

  /** It may ask the broker too, once for each dead-letter topic. */
  private Set<RecordedLetter> findExpiredLetters(List<RecordedLetter> page, long now) {
    Map<String, Optional<Duration>> maxAgeByTopic = new HashMap<>();
    Set<RecordedLetter> expired = new HashSet<>();
    for (RecordedLetter letter : page) {
      Duration maxAge = retention.ofLetters;
      if (maxAge == null && letter.expiresWithTopic()) {
        maxAge = maxAgeByTopic.computeIfAbsent(letter.letterTopic(), this::findMaxAge).orElse(null);
      }
      if (maxAge != null && letter.recordedAt() <= now - maxAge.toMillis()) {
        expired.add(letter);
      }
    }
    return expired;
  }

  private Optional<Duration> findMaxAge(String letterTopic) {
    return retentionOfLetterTopic
        .apply(letterTopic)
        .map(kept -> kept.minus(Durations.min(kept.dividedBy(LEADS_PER_RETENTION), MAX_LEAD)));
  }

  private int endRecords(
      Transaction transaction,
      List<RecordedLetter> page,
      Set<RecordedLetter> expired,
      long discardedUpTo)
      throws SQLException {
    transaction.forceIndexes();
    Set<String> applied =
        inbox.findRecordedIds(
            transaction, topic, page.stream().map(RecordedLetter::inboxId).toList());
    int deleted = 0;
    long forgottenUpTo = 0;
    for (RecordedLetter letter : page) {
      boolean isDiscarded = letter.state() == State.DISCARDED;
      if (applied.contains(letter.inboxId())) {
        deleted += RecordedLetterRows.deleteIfUnchanged(transaction, letter);
      } else if (isDiscarded && letter.changedAt() <= discardedUpTo) {
        deleted += RecordedLetterRows.deleteIfUnchanged(transaction, letter);
        forgottenUpTo = Math.max(forgottenUpTo, letter.recordedAt());
      } else if (!isDiscarded && expired.contains(letter)) {
        RecordedLetterRows.discardIfUnchanged(transaction, letter);
      }
    }
    if (forgottenUpTo > 0) { // or a kept message that was discarded would seem lost
      InboxGroupRows.recordPurge(transaction, group, Map.of(topic, forgottenUpTo));
    }
    return deleted;
  }
}
