// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.repair.engine.MessageVerdict;
import io.bowline.repair.engine.SelfCheckStore;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import javax.sql.DataSource;

/** The state of a group's own reconciliation, beside its inbox. Thread-safe. */
public final class JdbcSelfCheckStore implements SelfCheckStore {
  private static final RequiredTable STATUS =
      new RequiredTable(
          InboxGroupRows.TABLE.name(), "reader_key, check_due_at, checked_at, missing");
  static final RequiredTable POSITIONS =
      new RequiredTable("bowline_inbox_checked", "reader_key, sender_key, sender, checked_until");

  private final JdbcTransactionRunner transactions;
  private final String topic;
  private final String inboxName;
  private final byte[] readerKey;

  public JdbcSelfCheckStore(DataSource database, String topic, String inboxName) {
    this.transactions =
        new JdbcTransactionRunner(database, STATUS, POSITIONS, UnsettledMessageRows.TABLE);
    this.topic = topic;
    this.inboxName = inboxName;
    this.readerKey = InboxGroupRows.keyOf(topic, inboxName);
  }

  @Override
  public Optional<Status> readStatus() {
    return transactions.run(
        "Reading the state of a reconciliation",
        t ->
            t.queryFirst(
                "select %s, check_due_at, checked_at, coalesce(missing, -1), (select count(*) from bowline_inbox_unsettled u where u.reader_key = ? and verdict = 'OLDER_THAN_GROUP') from bowline_inbox_group where reader_key = ?"
                    .formatted(t.dialect().nowMillisSql()),
                row ->
                    new Status(
                        row.getLong(1),
                        row.getLong(2),
                        row.getLong(3),
                        row.getLong(4) < 0 ? OptionalLong.empty() : OptionalLong.of(row.getLong(4)),
                        row.getLong(5)),
                readerKey,
                readerKey));
  }

  @Override
  public boolean tryClaimRun(Status seen, long nextDueAt) {
    return transactions.run(
        "Beginning a reconciliation",
        t ->
            t.update(
                    "update bowline_inbox_group set check_due_at = ?, checked_at ="
                        + " coalesce(checked_at, ?) where reader_key = ? and coalesce(check_due_at,"
                        + " 0) = ?",
                    nextDueAt,
                    seen.now(),
                    readerKey,
                    seen.dueAt())
                > 0);
  }

  @Override
  public State readState() {
    return transactions.run(
        "Reading how far a reconciliation has come",
        t -> {
          Map<String, Long> positions = new HashMap<>();
          t.forEachRow(
              "select sender, checked_until from bowline_inbox_checked where reader_key = ?",
              row -> positions.put(row.getString(1), row.getLong(2)),
              readerKey);
          return new State(positions, new UnsettledMessageRows(t, topic, inboxName).read(false));
        });
  }

  @Override
  public void saveRun(State before, State after, OptionalLong missing, boolean isComplete) {
    Set<String> settled = new HashSet<>(before.unsettled().keySet());
    settled.removeAll(after.unsettled().keySet());
    Map<String, MessageVerdict> changed = new HashMap<>(after.unsettled());
    changed.entrySet().removeAll(before.unsettled().entrySet());
    transactions.run(
        "Saving a reconciliation",
        t -> {
          // The lock of this row orders two runs that overlap.
          t.update(
              "update bowline_inbox_group set checked_at = %s, missing = nullif(?, -1) where reader_key = ?"
                  .formatted(isComplete ? t.dialect().nowMillisSql() : "checked_at"),
              missing.orElse(-1),
              readerKey);
          new UnsettledMessageRows(t, topic, inboxName).replace(settled, changed);
          if (!after.checkedUntil().equals(before.checkedUntil())) {
            t.update("delete from bowline_inbox_checked where reader_key = ?", readerKey);
            t.executeBatch(
                "insert into bowline_inbox_checked ("
                    + POSITIONS.columns()
                    + ") values (?, ?, ?, ?)",
                List.copyOf(after.checkedUntil().entrySet()),
                one -> List.of(readerKey, RowKey.of(one.getKey()), one.getKey(), one.getValue()));
          }
          return true;
        });
  }

  @Override
  public String toStoredId(String messageId) {
    return RowKey.truncateName(messageId);
  }
}
