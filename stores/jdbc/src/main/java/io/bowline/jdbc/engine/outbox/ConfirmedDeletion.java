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
  private static final int MAX_ROWS_PER_STATEMENT = 2_000;

  private static final String SELECT_MESSAGE_IDS =
      "select id, outbox, message_id from bowline_outbox where id in (%s) order by id";

  /**
   * Deletes the rows that still hold the confirmed messages. With the statistics of an empty table,
   * PostgreSQL may scan the whole lane index for each id. Only {@code order by} makes it prefer the
   * primary key, and only a subquery can have that clause.
   */
  static final String DELETE_IF_UNCHANGED =
      "delete from bowline_outbox where ctid = any (array(select ctid from bowline_outbox"
          + " where id = any (cast(? as bigint[])) order by id)) and "
          + RowIdentities.CONTAINS_ROW_CONDITION
          + " is true and outbox is not distinct from ?";

  private final Transaction transaction;
  private final String outbox;
  private final boolean keepsCopies;

  public ConfirmedDeletion(Transaction transaction, String outbox, boolean keepsCopies) {
    this.transaction = transaction;
    this.outbox = outbox;
    this.keepsCopies = keepsCopies;
  }

  /**
   * Deletes rows of lanes whose leases are still valid.
   *
   * @return the leases that are no longer valid, whose rows were not changed
   */
  public Set<LaneLease> deleteByIds(Map<LaneLease, List<Long>> confirmed) throws SQLException {
    Set<LaneLease> held = new OutboxLanes(transaction, outbox).lockHeld(confirmed.keySet());
    deleteRows(
        held.stream().flatMap(lease -> confirmed.getOrDefault(lease, List.of()).stream()).toList());
    return lostLeases(confirmed.keySet(), held);
  }

  /**
   * As {@link #deleteByIds}, but only rows that still hold the confirmed messages.
   *
   * @param confirmed for each lane, the message ids by row id
   */
  public Set<LaneLease> deleteIfUnchanged(Map<LaneLease, Map<Long, String>> confirmed)
      throws SQLException {
    Set<LaneLease> held = new OutboxLanes(transaction, outbox).lockHeld(confirmed.keySet());
    Map<Long, String> messages = new HashMap<>();
    held.forEach(lease -> messages.putAll(confirmed.get(lease)));
    boolean byColumn =
        transaction.dialect().supportsArrays()
            && messages.values().stream().allMatch(RowIdentities::fitsColumn);
    // A remaining row may hold its message although column message_id differs, as after an edit.
    if (!byColumn || deleteByArrays(messages) < messages.size()) {
      deleteRows(findUnchanged(messages));
    }
    return lostLeases(confirmed.keySet(), held);
  }

  private static Set<LaneLease> lostLeases(Set<LaneLease> all, Set<LaneLease> held) {
    Set<LaneLease> lost = new HashSet<>(all);
    lost.removeAll(held);
    return lost;
  }

  /** Deletes unchanged rows, and copies them if configured, in one statement. Returns how many. */
  private int deleteByArrays(Map<Long, String> messages) throws SQLException {
    String sql =
        keepsCopies
            ? SentRows.deleteAndCopySql(transaction.dialect(), DELETE_IF_UNCHANGED)
            : DELETE_IF_UNCHANGED;
    int deleted = 0;
    for (List<Long> some :
        IdList.partition(messages.keySet().stream().sorted().toList(), MAX_ROWS_PER_STATEMENT)) {
      long[] rows = some.stream().mapToLong(Long::longValue).toArray();
      String[] ids = some.stream().map(messages::get).toArray(String[]::new);
      deleted += transaction.update(sql, rows, rows, ids, outbox);
    }
    return deleted;
  }

  private void deleteRows(List<Long> ids) throws SQLException {
    if (keepsCopies && !ids.isEmpty()) {
      new SentRows(transaction, outbox).copyFromOutbox(ids);
    }
    transaction
        .dialect()
        .deleteByKeys(transaction, OutboxTables.ROWS.name(), "id", ids, "id is not null");
  }

  /** The ids of the rows that still hold the given messages, which are message ids by row id. */
  List<Long> findUnchanged(Map<Long, String> messages) throws SQLException {
    List<Long> same = new ArrayList<>();
    for (Held row :
        IdList.queryInParts(
            transaction, SELECT_MESSAGE_IDS, Held::fromRow, List.copyOf(messages.keySet()))) {
      String messageId = Objects.requireNonNull(messages.get(row.id));
      // The outbox name is compared here, not in SQL, so that the query uses the primary key.
      if (row.outbox.equals(outbox)
          && (row.messageId.equals(messageId) || hasMessage(row.id, messageId))) {
        same.add(row.id);
      }
    }
    return same;
  }

  /** Whether a row holds this message. Decodes it, since {@code message_id} may be truncated. */
  private boolean hasMessage(long id, String messageId) throws SQLException {
    StoredRow stored = StoredRow.fetchByIds(transaction, List.of(id)).get(id);
    OutboxRow row = stored == null ? null : stored.row();
    return row != null && row.message().id().orElseThrow().equals(messageId);
  }

  private record Held(long id, String outbox, String messageId) {
    static Held fromRow(ResultSet row) throws SQLException {
      return new Held(row.getLong(1), row.getString(2), row.getString(3));
    }
  }
}
