// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.dedupe.DedupeKey;
import io.bowline.gap.Gap;
import io.bowline.jdbc.engine.gap.FilteredNumberRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.InboxTimeIndex;
import io.bowline.jdbc.engine.sql.schema.InboxTimeIndex.RowLocator;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.engine.DerivedMessageId;
import io.bowline.message.engine.NumberRangeSet;
import io.bowline.repair.engine.Effects;
import io.bowline.report.SentMark.SentChain;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import javax.sql.DataSource;

/**
 * Reads what the inbox of a group has recorded of one topic, in short transactions. Times are
 * milliseconds since 1970 by the database's clock. Thread-safe.
 */
public final class JdbcEffects implements Effects {
  private static final int PAGE_ROWS = 2_000;
  private static final String COLUMNS =
      "message_key, message_id, done_at, topic, source, appended_at";
  private static final String SELECT_NEWEST =
      "select done_at from %s where group_key = ? order by done_at desc";

  /** Pages have the rows of all topics, so that a rare topic makes no slow statement. */
  private static final String SELECT_PAGE =
      "select "
          + COLUMNS
          + " from %s where group_key = ?"
          + " and done_at >= ? and done_at < ? and (done_at > ? or message_key > ?)"
          + " order by done_at, message_key";

  private static final Comparator<Row> PAGE_ORDER =
      Comparator.<Row>comparingLong(row -> row.effect.at())
          .thenComparing(Row::keyBytes, Arrays::compareUnsigned);

  private final JdbcTransactionRunner transactions;
  private final JdbcTransactionRunner transactionsWithoutInbox;
  private final String topic;
  private final String group;
  private final String inboxName;

  /** For a group without a record. It follows the purge. */
  private volatile long oldestRowAt;

  private record Row(ByteBuffer key, Effect effect, String topic) {
    byte[] keyBytes() {
      byte[] bytes = new byte[key.capacity()];
      key.get(0, bytes);
      return bytes;
    }
  }

  /**
   * Opens the rows, without using them yet.
   *
   * @param inboxName the group that the inbox names, which is usually the same
   */
  public JdbcEffects(DataSource database, String topic, String group, String inboxName) {
    this.transactions = new JdbcTransactionRunner(database, InboxRows.TABLE);
    this.transactionsWithoutInbox = new JdbcTransactionRunner(database);
    this.topic = topic;
    this.group = group;
    this.inboxName = inboxName;
  }

  @Override
  public long queryNowMillis() {
    return transactions.run("Reading the clock of the inbox", Transaction::queryNowMillis);
  }

  @Override
  public boolean hasInbox(String otherTopic, String otherGroup) {
    return transactionsWithoutInbox
        .run("Listing the groups", t -> InboxGroupRows.findInboxName(t, otherTopic, otherGroup))
        .isPresent();
  }

  @Override
  public OptionalLong findCompleteSince() {
    if (!transactionsWithoutInbox.run("Looking for an inbox", InboxRows.TABLE::isReadable)) {
      return OptionalLong.empty();
    }
    Optional<InboxGroupRows.RecordedGroup> recorded =
        transactions.run(
            "Reading the record of group " + group, t -> InboxGroupRows.find(t, topic, inboxName));
    if (recorded.isPresent()) {
      return OptionalLong.of(recorded.get().completeSinceMillis());
    }
    OptionalLong oldest = findFirst(oldestRowAt).stream().mapToLong(Effect::at).findFirst();
    oldestRowAt = oldest.orElse(oldestRowAt);
    return oldest;
  }

  @Override
  public long findLastEffectOfOlderMember() {
    return transactions
        .run(
            "Reading the inbox of group " + group,
            t -> {
              t.forceIndexes();
              return t.queryWithLimit(
                  SELECT_NEWEST.formatted(tableByAge(t)),
                  row -> row.getLong(1),
                  InboxGroupKeys.unsaved(inboxName),
                  1);
            })
        .stream()
        .findFirst()
        .orElse(0L);
  }

  @Override
  public Predicate<String> readDismissals() {
    Set<String> dismissed =
        transactions.run(
            "Reading the dismissed messages of group " + group,
            t ->
                UnsettledMessageRows.TABLE.isReadable(t)
                    ? new UnsettledMessageRows(t, topic, inboxName).read(true).keySet()
                    : Set.of());
    return id -> dismissed.contains(RowKey.truncateName(id));
  }

  private static String tableByAge(Transaction transaction) throws SQLException {
    return transaction.dialect().withIndexHint(InboxRows.TABLE_NAME, "bowline_inbox_old");
  }

  @Override
  public NumberRangeSet findFilteredNumbers(SentChain id, long first, long last) {
    Gap.Chain chain = new Gap.Chain(topic, group, id.source(), id.epoch(), id.lane());
    return transactions.run(
        "Reading what group " + group + " has filtered",
        t ->
            FilteredNumberRows.TABLE.isReadable(t)
                ? FilteredNumberRows.read(t, chain, first, last)
                : new NumberRangeSet());
  }

  @Override
  public Map<String, Effect> find(List<String> ids) {
    return ids.isEmpty()
        ? Map.of()
        : transactions.run("Reading the inbox of group " + group, t -> find(t, ids));
  }

  private Map<String, Effect> find(Transaction transaction, List<String> ids) throws SQLException {
    transaction.forceIndexes();
    List<RowLocator> locators =
        ids.stream()
            .map(id -> new RowLocator(RowKey.of(topic, inboxName, id), RowKey.truncateName(id)))
            .toList();
    Map<ByteBuffer, Effect> rows = new HashMap<>();
    InboxTimeIndex.read(transaction, COLUMNS, JdbcEffects::toRow, locators)
        .forEach(row -> rows.put(row.key, row.effect));
    Map<String, Effect> applied = new HashMap<>();
    for (int i = 0; i < ids.size(); i++) {
      String id = ids.get(i);
      Effect row = rows.get(ByteBuffer.wrap(locators.get(i).rowKey()));
      // Messages with derived ids share the row of their base id, so the inbox's own rule decides.
      if (isDerived(id) || (row != null && isDerived(row.idColumn()))) {
        InboxRows.findProcessedAt(transaction, new DedupeKey(topic, inboxName, id))
            .ifPresent(at ->
                applied.put(id, new Effect(RowKey.truncateName(id), at.toEpochMilli(), "", 0)));
      } else if (row != null) {
        applied.put(id, row);
      }
    }
    return applied;
  }

  private static boolean isDerived(String id) {
    return DerivedMessageId.parse(id).isPresent();
  }

  private static Row toRow(ResultSet row) throws SQLException {
    String source = Objects.requireNonNullElse(row.getString(5), "");
    return new Row(
        ByteBuffer.wrap(row.getBytes(1)),
        new Effect(row.getString(2), row.getLong(3), source, row.getLong(6)),
        row.getString(4));
  }

  @Override
  public void forEachPage(long since, long until, Predicate<List<Effect>> visitor) {
    String topicColumn = RowKey.truncateName(topic);
    Row last = new Row(ByteBuffer.allocate(0), new Effect("", since - 1, "", 0), "");
    for (long from = since; ; from = last.effect.at()) {
      List<Row> page = readPage(from, until, last);
      List<Effect> ofTopic =
          page.stream().filter(row -> row.topic.equals(topicColumn)).map(Row::effect).toList();
      if ((!ofTopic.isEmpty() && !visitor.test(ofTopic)) || page.size() < PAGE_ROWS) {
        return;
      }
      last = page.get(PAGE_ROWS - 1);
    }
  }

  private List<Row> readPage(long from, long until, Row after) {
    return transactions.run(
        "Reading the inbox of group " + group,
        transaction -> {
          transaction.forceIndexes();
          List<Row> rows = new ArrayList<>();
          for (byte[] groupKey : InboxGroupKeys.current(inboxName)) {
            rows.addAll(
                transaction.queryWithLimit(
                    SELECT_PAGE.formatted(tableByAge(transaction)),
                    JdbcEffects::toRow,
                    groupKey,
                    from,
                    until,
                    after.effect.at(),
                    after.keyBytes(),
                    PAGE_ROWS));
          }
          return rows.stream().sorted(PAGE_ORDER).limit(PAGE_ROWS).toList();
        });
  }
}
