// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.Internal;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Names;
import io.bowline.gap.Gap;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.gap.engine.GapStoreAdmin;
import io.bowline.jdbc.engine.outbox.KeptSizeLimit;
import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.outbox.SentLaneNumberRows;
import io.bowline.jdbc.engine.outbox.SentMessageRows;
import io.bowline.jdbc.engine.sql.purge.ExpiredRowSweeper;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.purge.PurgeableRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.message.engine.NumberRangeSet;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The sent messages that an outbox {@linkplain JdbcOutbox#keepSent keeps} in the table {@code
 * bowline_outbox_sent}. Until they are deleted, they can be sent again:
 *
 * <pre>{@code
 * Resent<KeyNumbers> answer = outbox.sent().resend(gap);
 * }</pre>
 *
 * <p>A resent message is moved from this table back into the outbox, with its id and key number,
 * and returns to this table when the broker has confirmed it. <b>It arrives after newer messages of
 * its key</b>; resent messages keep their order among themselves. A consumer with an inbox does not
 * apply again what it had processed. See {@code docs/guides/outbox.md}. Thread-safe.
 */
public final class OutboxLedger {
  /** The most message ids or key numbers that one call may resend: 10,000. */
  public static final int MOST_AT_ONCE = 10_000;

  /** How many messages are resent in one transaction. */
  static final int ROWS_AT_ONCE = 500;

  /** Limits the size of a gap to resend, since the ids of its messages are held in memory. */
  private static final int MAX_GAP_MESSAGES = 100_000;

  private static final String RESEND_BY_TIME =
      "Resend what was sent at that time, with ids(…) or bowline gap resend --since";

  private final JdbcTransactionRunner transactions;
  private final String outboxName;
  private final @Nullable String keySequenceSource;
  private final Runnable wakeRelays;
  private final boolean dryRun;

  OutboxLedger(
      JdbcTransactionRunner transactions,
      String outboxName,
      @Nullable String keySequenceSource,
      Runnable wakeRelays) {
    this(transactions, outboxName, keySequenceSource, wakeRelays, false);
  }

  private OutboxLedger(
      JdbcTransactionRunner transactions,
      String outboxName,
      @Nullable String keySequenceSource,
      Runnable wakeRelays,
      boolean dryRun) {
    this.dryRun = dryRun;
    this.transactions = transactions;
    this.outboxName = outboxName;
    this.keySequenceSource = keySequenceSource;
    this.wakeRelays = wakeRelays;
  }

  /** A ledger whose {@code resend} methods change nothing, and return what they would resend. */
  @CheckReturnValue
  public OutboxLedger dryRun() {
    return new OutboxLedger(transactions, outboxName, keySequenceSource, () -> {}, true);
  }

  /**
   * Resends exactly the messages of a gap. They are found by the lane numbers that the relays have
   * recorded, or else by the numbers of their keys, if the gap names all of them.
   *
   * @return the result; missing ones as ranges, where those of lane numbers have an empty key
   * @throws IllegalArgumentException if the messages can be found in neither way, as for a loss
   *     that the broker revealed, a gap of another sender or an outbox that has kept nothing, or if
   *     they are more than 100,000. Nothing is resent then
   * @throws JdbcStoreException as {@link #resend(String, KeyNumbers)}
   */
  public Resent<KeyNumbers> resend(Gap gap) {
    SortedMap<Long, String> recorded =
        transactions.run(
            "Looking for the messages of a gap in outbox " + outboxName,
            t -> new SentLaneNumberRows(t, outboxName).findMessageIds(gap, MAX_GAP_MESSAGES + 1));
    if (recorded.size() > MAX_GAP_MESSAGES) {
      throw cannotResendError(
          gap,
          "it has more than %d messages. %s, in parts".formatted(MAX_GAP_MESSAGES, RESEND_BY_TIME));
    }
    return recorded.isEmpty() ? resendByKeyNumbers(gap) : resendByLaneNumbers(gap, recorded);
  }

  private Resent<KeyNumbers> resendByLaneNumbers(
      Gap gap, SortedMap<Long, String> messageIdsByLaneNumber) {
    List<Resent<String>> parts = new ArrayList<>();
    for (List<String> some :
        SqlInClause.partition(
            messageIdsByLaneNumber.values().stream().distinct().toList(), ROWS_AT_ONCE)) {
      parts.add(
          resendAndWakeRelays(
              some.size() + " messages",
              t -> new SentMessageRows(t, outboxName, dryRun).resend(gap.topic(), some)));
    }
    Resent<String> all = mergeResults(parts);
    messageIdsByLaneNumber.values().removeIf(Set.copyOf(all.missing())::contains);
    NumberRangeSet missing = new NumberRangeSet();
    missing.add(gap.from(), gap.to());
    messageIdsByLaneNumber.keySet().forEach(number -> missing.remove(number, number));
    return new Resent<>(
        all.resent(),
        all.waiting(),
        missing.lowestRanges(missing.rangeCount()).stream()
            .map(range -> new KeyNumbers("", range.from(), range.to()))
            .toList());
  }

  private Resent<KeyNumbers> resendByKeyNumbers(Gap gap) {
    if (gap.keys().isEmpty()) {
      requireKeptMessages(gap);
      throw cannotResendError(
          gap,
          "it names no keys, and its numbers are not recorded there, as for a loss that the broker"
              + " revealed, another sender, messages that are no longer kept, or a database without"
              + " the table bowline_outbox_number. "
              + RESEND_BY_TIME);
    }
    if (keySequenceSource != null && !keySequenceSource.equals(gap.source())) {
      throw cannotResendError(
          gap, "the numbers of this outbox are those of source " + keySequenceSource);
    }
    long named = gap.keys().stream().mapToLong(key -> key.to() - key.from() + 1).sum();
    if (named < gap.to() - gap.from() + 1) {
      requireKeptMessages(gap);
      throw cannotResendError(
          gap, "it names the keys of only " + named + " of its messages. " + RESEND_BY_TIME);
    }
    return mergeResults(gap.keys().stream().map(numbers -> resend(gap.topic(), numbers)).toList());
  }

  /**
   * Fails if the outbox has no sent message at all, so that no other way to resend a gap can help.
   *
   * @hidden for the command line
   */
  @Internal
  public void requireKeptMessages(Gap gap) {
    if (transactions.run(
        "Looking for sent messages of outbox " + outboxName,
        t -> new SentMessageRows(t, outboxName).isEmpty())) {
      throw cannotResendError(
          gap,
          "the outbox has kept no sent messages. Relays keep them only for the time of keepSent"
              + " (bowline.outbox.keep-sent). "
              + GapStoreAdmin.UNKEPT_MESSAGES_ADVICE);
    }
  }

  private IllegalArgumentException cannotResendError(Gap gap, String reason) {
    return new IllegalArgumentException(
        "Nothing was resent from outbox %s for the gap in lane %d of topic %s: %s"
            .formatted(outboxName, gap.lane(), LogSafeText.formatName(gap.topic()), reason));
  }

  /**
   * Resends messages of a key by their numbers: one of {@link Gap#keys()}.
   *
   * @param numbers a key with its first and last number, both included
   * @return the result; missing ones as ranges
   * @throws IllegalArgumentException unless {@code 1 <= from <= to}, and they are at most {@link
   *     #MOST_AT_ONCE}
   * @throws JdbcStoreException if the database fails: some may have been resent, {@value
   *     #ROWS_AT_ONCE} in a transaction. Repeating the call is safe
   */
  public Resent<KeyNumbers> resend(String topic, KeyNumbers numbers) {
    Objects.requireNonNull(topic);
    long last = numbers.from() + MOST_AT_ONCE - 1;
    if (numbers.from() < 1 || numbers.to() < numbers.from() || numbers.to() > last) {
      throw new IllegalArgumentException(
          "From 1 to "
              + MOST_AT_ONCE
              + " numbers of a key, each at least 1, can be sent again at once, but it was "
              + numbers
              + ": ask for it in parts");
    }
    List<Resent<Long>> parts = new ArrayList<>();
    for (long from = numbers.from(); from <= numbers.to(); from += ROWS_AT_ONCE) {
      long to = Math.min(numbers.to(), from + ROWS_AT_ONCE - 1);
      KeyNumbers some = new KeyNumbers(numbers.key(), from, to);
      parts.add(
          resendAndWakeRelays(
              "key " + some.key(),
              t -> new SentMessageRows(t, outboxName, dryRun).resend(topic, some)));
    }
    Resent<Long> all = mergeResults(parts);
    return new Resent<>(all.resent(), all.waiting(), toRanges(numbers.key(), all.missing()));
  }

  private static List<KeyNumbers> toRanges(String key, List<Long> ascendingNumbers) {
    List<KeyNumbers> ranges = new ArrayList<>();
    for (long number : ascendingNumbers) {
      int last = ranges.size() - 1;
      if (last >= 0 && ranges.get(last).to() == number - 1) {
        ranges.set(last, new KeyNumbers(key, ranges.get(last).from(), number));
      } else {
        ranges.add(new KeyNumbers(key, number, number));
      }
    }
    return ranges;
  }

  /**
   * Resends messages by their ids, in the order in which they were sent. If an id was used in
   * several topics, all those messages are resent; {@link #resend(String, List)} selects one topic.
   *
   * @return the result
   * @throws IllegalArgumentException if they are more than {@link #MOST_AT_ONCE}
   * @throws JdbcStoreException if the database fails: some may have been resent. Repeating the call
   *     is safe
   */
  public Resent<String> resend(List<String> messageIds) {
    return resendByIds(null, messageIds);
  }

  /**
   * Resends messages of one topic by their ids, such as those from {@link #ids}, in the order in
   * which they were sent.
   *
   * @return the result
   * @throws IllegalArgumentException if the topic is blank, or the ids are more than {@link
   *     #MOST_AT_ONCE}
   * @throws JdbcStoreException if the database fails: some may have been resent. Repeating the call
   *     is safe
   */
  public Resent<String> resend(String topic, List<String> messageIds) {
    return resendByIds(Names.required("topic", topic), messageIds);
  }

  private Resent<String> resendByIds(@Nullable String topic, List<String> messageIds) {
    List<String> ids = List.copyOf(new LinkedHashSet<>(messageIds));
    if (ids.size() > MOST_AT_ONCE) {
      throw new IllegalArgumentException(
          "At most "
              + MOST_AT_ONCE
              + " messages can be sent again at once, but it was "
              + ids.size()
              + ": ask for them in parts");
    }
    List<Resent<String>> parts = new ArrayList<>();
    for (List<String> some : SqlInClause.partition(sortBySendOrder(topic, ids), ROWS_AT_ONCE)) {
      parts.add(
          resendAndWakeRelays(
              some.size() + " messages",
              t -> new SentMessageRows(t, outboxName, dryRun).resend(topic, some)));
    }
    return mergeResults(parts);
  }

  /**
   * The ids of the first kept messages of a topic that were sent in a span of time: the candidates
   * for a gap that does not name its messages. Changes nothing.
   *
   * @param from by the database's clock; a message is recorded shortly after its confirm
   * @param until excluded
   * @throws IllegalArgumentException if the topic is blank, or {@code maxIds} is negative
   * @throws JdbcStoreException if the database fails
   */
  public List<String> ids(String topic, Instant from, Instant until, int maxIds) {
    Names.required("topic", topic);
    if (maxIds < 0) {
      throw new IllegalArgumentException(
          "The number of ids to list must not be negative, but it was " + maxIds);
    }
    return transactions.run(
        "Looking for sent messages of outbox " + outboxName,
        t -> new SentMessageRows(t, outboxName).findIdsSentBetween(topic, from, until, maxIds));
  }

  private List<String> sortBySendOrder(@Nullable String topic, List<String> ids) {
    return ids.size() <= ROWS_AT_ONCE
        ? ids
        : transactions.run(
            "Looking for sent messages of outbox " + outboxName,
            t -> new SentMessageRows(t, outboxName).sortBySendOrder(topic, ids));
  }

  private static <T> Resent<T> mergeResults(List<Resent<T>> parts) {
    List<String> resent = new ArrayList<>();
    List<String> waiting = new ArrayList<>();
    List<T> missing = new ArrayList<>();
    for (Resent<T> part : parts) {
      resent.addAll(part.resent());
      waiting.addAll(part.waiting());
      missing.addAll(part.missing());
    }
    return new Resent<>(resent, waiting, missing);
  }

  private <T> Resent<T> resendAndWakeRelays(
      String messagesDescription, JdbcTransactionRunner.TransactionWork<Resent<T>> work) {
    Resent<T> answer =
        transactions.run(
            "Sending " + messagesDescription + " of outbox " + outboxName + " again", work);
    wakeRelays.run();
    return answer;
  }

  /**
   * Deletes messages that were sent longer ago than this, 1,000 in a transaction, and returns their
   * number. Relays do so in the background.
   *
   * @throws IllegalArgumentException if it is negative
   * @throws IllegalStateException after {@link #dryRun}
   * @throws JdbcStoreException if the database fails; rows deleted before stay deleted
   */
  public long purge(Duration minAge) {
    if (dryRun) {
      throw new IllegalStateException("Purging outbox " + outboxName + " has no dry run");
    }
    if (minAge.isNegative()) {
      throw new IllegalArgumentException(
          "The age of messages to purge must not be negative, but it was " + minAge);
    }
    if (hasLaneNumberTable()) {
      newSweeper(SentLaneNumberRows.purgeableRows(outboxName), minAge).deleteOlderThan(minAge);
    }
    return newSweeper(SentMessageRows.purgeableRows(outboxName), minAge).deleteOlderThan(minAge);
  }

  /** Whether the table of lane numbers, which earlier releases did not need, can be read. */
  private boolean hasLaneNumberTable() {
    return transactions.run(
        "Looking for the lane numbers of outbox " + outboxName,
        OutboxTables.SENT_LANE_NUMBERS::isReadable);
  }

  private ExpiredRowSweeper newSweeper(PurgeableRows rows, Duration minAge) {
    return new ExpiredRowSweeper(transactions, rows, minAge, ExpiredRowSweeper.DEFAULT_PAGE_SIZE);
  }

  /**
   * Starts to delete sent messages in the background once their retention has passed.
   *
   * @param maxBytes the size above which the oldest are deleted earlier; null for no limit
   */
  PurgeScheduler startPurge(Duration retention, @Nullable Long maxBytes, Duration interval) {
    ExpiredRowSweeper messages = newSweeper(SentMessageRows.purgeableRows(outboxName), retention);
    ExpiredRowSweeper numbers = newSweeper(SentLaneNumberRows.purgeableRows(outboxName), retention);
    String table = OutboxTables.SENT_MESSAGES.name();
    PurgeScheduler purge =
        maxBytes == null
            ? new PurgeScheduler()
                .addTask(table, messages)
                .addTask(OutboxTables.SENT_LANE_NUMBERS.name(), numbers)
            : new PurgeScheduler()
                .addTask(
                    table,
                    new KeptSizeLimit(
                        transactions, outboxName, maxBytes, List.of(messages, numbers)));
    return purge.scheduleEvery(interval).runAllEarly();
  }
}
