// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sql.IdList;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Deletes the rows of confirmed messages, and keeps copies if configured, in one transaction. */
public final class ConfirmedDeletion {
  /** The most rows of one statement with arrays, which must end within its time limit. */
  private static final int AT_ONCE = 2_000;

  private static final String HELD =
      "select id, outbox, message_id from bowline_outbox where id in (%s) order by id";

  /**
   * With the statistics of an empty table, PostgreSQL may scan the whole index of the lanes for
   * each id. Only an order makes it prefer the primary key, and only a subquery can have one.
   */
  static final String IF_UNCHANGED =
      "delete from bowline_outbox where ctid = any (array(select ctid from bowline_outbox"
          + " where id = any (cast(? as bigint[])) order by id)) and "
          + RowIdentities.CONTAIN_ROW
          + " is true and outbox is not distinct from ?";

  private final Transaction transaction;
  private final String outbox;
  private final boolean kept;

  public ConfirmedDeletion(Transaction transaction, String outbox, boolean kept) {
    this.transaction = transaction;
    this.outbox = outbox;
    this.kept = kept;
  }

  /**
   * Deletes rows of lanes whose leases are still valid.
   *
   * @return the other leases, whose rows were not changed
   */
  public Set<LaneLease> deleteByIds(Map<LaneLease, List<Long>> confirmed) throws SQLException {
    Set<LaneLease> held = new OutboxLanes(transaction, outbox).lockHeld(confirmed.keySet());
    delete(
        held.stream().flatMap(lease -> confirmed.getOrDefault(lease, List.of()).stream()).toList());
    return without(confirmed.keySet(), held);
  }

  /**
   * As {@link #deleteByIds}, but only rows that still hold the confirmed messages.
   *
   * @param confirmed for each lane the ids of messages, by the ids of their rows
   */
  public Set<LaneLease> deleteIfUnchanged(Map<LaneLease, Map<Long, String>> confirmed)
      throws SQLException {
    Set<LaneLease> held = new OutboxLanes(transaction, outbox).lockHeld(confirmed.keySet());
    Map<Long, String> messages = new HashMap<>();
    held.forEach(lease -> messages.putAll(confirmed.get(lease)));
    boolean byColumn =
        transaction.dialect().hasArrays()
            && messages.values().stream().allMatch(RowIdentities::fitsColumn);
    // A row that is left may hold its message although the column differs, as after an edit.
    if (!byColumn || deleteByArrays(messages) < messages.size()) {
      delete(findUnchanged(messages));
    }
    return without(confirmed.keySet(), held);
  }

  private static Set<LaneLease> without(Set<LaneLease> all, Set<LaneLease> held) {
    Set<LaneLease> lost = new HashSet<>(all);
    lost.removeAll(held);
    return lost;
  }

  /** Compares, deletes and copies in one statement. Returns how many rows it has deleted. */
  private int deleteByArrays(Map<Long, String> messages) throws SQLException {
    String sql = kept ? SentRows.withCopy(transaction.dialect(), IF_UNCHANGED) : IF_UNCHANGED;
    int deleted = 0;
    for (List<Long> some : IdList.parts(messages.keySet().stream().sorted().toList(), AT_ONCE)) {
      long[] rows = some.stream().mapToLong(Long::longValue).toArray();
      String[] ids = some.stream().map(messages::get).toArray(String[]::new);
      deleted += transaction.update(sql, rows, rows, ids, outbox);
    }
    return deleted;
  }

  private void delete(List<Long> ids) throws SQLException {
    if (kept && !ids.isEmpty()) {
      new SentRows(transaction, outbox).copyFromOutbox(ids);
    }
    transaction.dialect().deleteByKeys(transaction, OutboxTables.ROWS.name(), "id", ids, "true");
  }

  /** The rows that still hold these messages, which are given by the ids of their rows. */
  List<Long> findUnchanged(Map<Long, String> messages) throws SQLException {
    List<Long> same = new ArrayList<>();
    for (Held row : IdList.list(transaction, HELD, Held::of, List.copyOf(messages.keySet()))) {
      String messageId = Objects.requireNonNull(messages.get(row.id));
      // The name is compared here, so that the database has no other index to choose.
      if (row.outbox.equals(outbox)
          && (row.messageId.equals(messageId) || hasMessage(row.id, messageId))) {
        same.add(row.id);
      }
    }
    return same;
  }

  /** Reads the message itself, since the column with its id may be truncated. */
  private boolean hasMessage(long id, String messageId) throws SQLException {
    StoredRow stored = StoredRow.fetch(transaction, List.of(id)).get(id);
    OutboxRow row = stored == null ? null : stored.row();
    return row != null && row.message().id().orElseThrow().equals(messageId);
  }

  private record Held(long id, String outbox, String messageId) {
    static Held of(ResultSet row) throws SQLException {
      return new Held(row.getLong(1), row.getString(2), row.getString(3));
    }
  }
}
