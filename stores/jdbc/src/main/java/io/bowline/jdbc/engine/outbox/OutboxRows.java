// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sql.Dialect;
import io.bowline.jdbc.engine.sql.IdList;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Pending;
import io.bowline.sequence.SequenceKey;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The waiting messages of an outbox, in one transaction of a relay. */
public final class OutboxRows {
  /** The most bytes of a message that is read with its row; larger ones are read separately. */
  private static final int SMALL = 4_096;

  /** The most rows that one read looks at for further rows of parked keys. */
  private static final int SWEPT = 5_000;

  /** Up to this many lanes are read without asking first which of them have rows. */
  private static final int FEW_LANES = 4;

  /**
   * Also returns whether each row is parked, and the epoch of the lane's lease. One statement reads
   * all of that, so a key that is unparked meanwhile is seen either as parked or from its first
   * row.
   */
  private static final String OF_A_LANE = ofALane("", "");

  /**
   * Up to an id, which is its first and its fifth parameter, it returns the ids of messages instead
   * of the messages.
   */
  private static final String WITHOUT_KNOWN =
      ofALane(" and id > ?", ", case when id <= ? then message_id end");

  /** As the index is ordered: by id alone, H2 reads and sorts the whole lane. */
  static final String IN_ORDER = " order by outbox, lane, id";

  private static final String AFTER = " and id > ?" + IN_ORDER;
  static final String READ = OF_A_LANE + IN_ORDER;
  static final String READ_UNKNOWN = WITHOUT_KNOWN + IN_ORDER;
  static final String READ_AFTER = OF_A_LANE + AFTER;
  static final String KEYS_AFTER =
      "select id, "
          + ParkedKeys.OF_ROW
          + " from bowline_outbox where outbox %s and lane = ?"
          + AFTER;
  private static final String KEYS =
      "select id, " + ParkedKeys.OF_ROW + " from bowline_outbox where id in (%s)";
  static final String SUM =
      "select sum(id) from bowline_outbox where outbox = ? and lane = ? and id <= ?";
  private static final String LARGE =
      "select id, key_number, message from bowline_outbox where id in (%s)";
  static final String READY =
      "select l.lane from bowline_outbox_lane l where l.outbox = ? and l.owner = ?"
          + " and (%s) is not null";
  private static final String WITH_ROWS =
      "select l.lane from bowline_outbox_lane l where l.outbox = ? and (%s) is not null"
          + " and l.lane in (%s)";
  private static final String FIRST_AFTER =
      "select o.id from bowline_outbox o where o.outbox %s and o.lane = l.lane and o.id > ?"
          + " order by o.outbox, o.lane, o.id";
  private static final String HELD =
      "select id, outbox, message_id from bowline_outbox where id in (%s)";
  private static final String MOVE = "update bowline_outbox set lane = ? where id in (%s)";
  private static final String ROWS = "select 1 as one from bowline_outbox where outbox = ?";
  private static final String BY_TOPIC =
      "select topic, count(*) from bowline_outbox where outbox = ? and lane >= 0 group by topic";
  private static final String COUNT_PARKED =
      "select count(*) from bowline_outbox_parked where outbox = ?";
  private static final String OF_LANE =
      "select o.appended_at from bowline_outbox o where o.outbox %s and o.lane = l.lane"
          + " order by o.outbox, o.lane, o.id";
  static final String OLDEST =
      "select min(x.first_at) from (select (%s) as first_at from bowline_outbox_lane l"
          + " where l.outbox = ?) x";

  /** Used until the first relay has created the lanes. */
  private static final String OLDEST_WITHOUT_LANES =
      "select appended_at from bowline_outbox where outbox = ? and lane >= 0 order by id";

  private final Transaction transaction;
  private final String outbox;

  public OutboxRows(Transaction transaction, String outbox) {
    this.transaction = transaction;
    this.outbox = outbox;
  }

  private static String ofALane(String fetchedIf, String furtherColumn) {
    return "select id, key_number, line_key, lane, octet_length(message),"
        + " case when octet_length(message) <= "
        + SMALL
        + fetchedIf
        + " then message end,"
        + " case when exists (select 1 from bowline_outbox_parked where outbox = ?) then "
        + ParkedKeys.OF_ROW
        + " end, (select epoch from bowline_outbox_lane where outbox = ? and lane = ?)"
        + furtherColumn
        + " from bowline_outbox where outbox %s and lane = ?";
  }

  /**
   * A row as it was read.
   *
   * @param size bytes of its body, or of the whole message if it is large
   * @param row null if the message has to be read separately: it is large, unreadable, or was
   *     committed late
   * @param parked whether its key was parked at this row then
   */
  private record Found(
      long id, ByteBuffer line, int lane, long size, @Nullable OutboxRow row, boolean parked) {

    static Found of(ResultSet row) throws SQLException {
      long id = row.getLong(1);
      byte[] small = row.getBytes(6);
      OutboxRow whole = small == null ? null : Decoded.of(id, row.getLong(2), small).row;
      long size = whole == null ? row.getLong(5) : whole.message().body().length;
      ByteBuffer line = ByteBuffer.wrap(row.getBytes(3));
      return new Found(
          id, line, row.getInt(4), size, whole, ParkedKeys.isParked(id, row.getString(7)));
    }

    /** For a small, known row: its size includes headers, but the limit of bytes is for bodies. */
    Found withoutSize() {
      return new Found(id, line, lane, 0, row, parked);
    }
  }

  /** A message, or why it cannot be read. */
  private record Decoded(@Nullable OutboxRow row, String failure) {
    static Decoded of(long id, long number, byte[] message) {
      try {
        return new Decoded(
            new OutboxRow(id, Math.abs(number), OutboxCodec.decode(message), number < 0), "");
      } catch (IllegalStateException | IllegalArgumentException unreadable) {
        return new Decoded(null, String.valueOf(unreadable.getMessage()));
      }
    }
  }

  public List<OutboxRow> read(LaneLease lease, int most, long bytes) throws SQLException {
    return readFirst(List.of(lease), Map.of(), most, bytes).getOrDefault(lease, List.of());
  }

  /**
   * The first rows of a lane, without the known ones. Among those it fetches only ids, which still
   * show a row that was committed late or that holds another message now.
   */
  public List<OutboxRow> readUnknown(LaneLease lease, Map<Long, String> known, int most, long bytes)
      throws SQLException {
    long last = known.isEmpty() ? Long.MIN_VALUE : Collections.max(known.keySet());
    Set<Long> same = new HashSet<>();
    Transaction.RowReader<Found> reader =
        row -> {
          Found one = Found.of(row);
          String shown = row.getString(9);
          if (shown == null || !shown.equals(known.get(one.id))) {
            return one;
          }
          same.add(one.id);
          return one.size > SMALL ? one : one.withoutSize();
        };
    List<Object> values =
        List.of(last, outbox, outbox, lease.lane(), last, outbox, lease.lane(), most);
    List<Found> found = ifHeld(List.of(lease), ofLanes(READ_UNKNOWN, 1), values, reader);
    List<Found> first = within(withoutParked(lease, found), bytes);
    return messages(lease, first.stream().filter(one -> !same.contains(one.id)).toList()).stream()
        // The column may have only the beginning of a known id.
        .filter(row -> !row.message().id().orElseThrow().equals(known.get(row.id())))
        .toList();
  }

  /** The first rows of a lane that are not of these keys. */
  public List<OutboxRow> readExcept(
      LaneLease lease, Set<SequenceKey> keys, long after, int most, long bytes)
      throws SQLException {
    List<byte[]> lines =
        keys.stream().map(key -> OutboxTables.line(key.topic(), key.key())).toList();
    List<Object> values =
        new ArrayList<>(List.of(outbox, outbox, lease.lane(), outbox, lease.lane()));
    int marks = IdList.padded(lines);
    for (int i = 0; i < marks; i++) {
      values.add(lines.get(i % lines.size()));
    }
    Collections.addAll(values, after, most);
    String query = OF_A_LANE + " and line_key not in (?" + ", ?".repeat(marks - 1) + ")" + AFTER;
    List<Found> found = ifHeld(List.of(lease), ofLanes(query, 1), values, Found::of);
    return messages(lease, within(withoutParked(lease, found), bytes));
  }

  /**
   * The first rows of several lanes; without empty lanes.
   *
   * @param after for each lane the id behind which it is read; empty to read all from their starts
   */
  public Map<LaneLease, List<OutboxRow>> readFirst(
      List<LaneLease> asked, Map<LaneLease, Long> after, int most, long bytes) throws SQLException {
    List<LaneLease> leases = asked.size() > FEW_LANES ? withRows(asked, after) : asked;
    List<Found> found = leases.isEmpty() ? List.of() : found(leases, after, most);
    Map<Integer, List<Found>> byLane = new HashMap<>();
    found.forEach(one -> byLane.computeIfAbsent(one.lane, lane -> new ArrayList<>()).add(one));
    Map<LaneLease, List<Found>> first = new LinkedHashMap<>();
    List<Found> all = new ArrayList<>();
    for (LaneLease lease : inOrder(leases)) {
      List<Found> ofLane = byLane.get(lease.lane());
      if (ofLane != null) {
        List<Found> rows = withoutParked(lease, ofLane);
        first.put(lease, rows);
        all.addAll(rows);
      }
    }
    int left = within(all, bytes).size();
    Map<LaneLease, List<OutboxRow>> read = new LinkedHashMap<>();
    for (var one : first.entrySet()) {
      List<Found> rows = one.getValue().subList(0, Math.min(left, one.getValue().size()));
      read.put(one.getKey(), messages(one.getKey(), rows));
      left -= rows.size();
    }
    return read;
  }

  /** Leaves out empty lanes, by a query that costs much less than reading them. */
  private List<LaneLease> withRows(List<LaneLease> leases, Map<LaneLease, Long> after)
      throws SQLException {
    long lowest = after.isEmpty() ? Long.MIN_VALUE : Collections.min(after.values());
    List<Integer> lanes = leases.stream().map(LaneLease::lane).toList();
    List<Integer> found =
        IdList.list(
            transaction,
            lanesWithRows(transaction.dialect()),
            row -> row.getInt(1),
            lanes,
            outbox,
            lowest);
    return leases.stream().filter(lease -> found.contains(lease.lane())).toList();
  }

  /** A query with the outbox, an id and a list of lanes as parameters. */
  static String lanesWithRows(Dialect dialect) {
    String first = dialect.limit(FIRST_AFTER.formatted(dialect.leadingEquals("l.outbox")), "1");
    return WITH_ROWS.formatted(first, "%s");
  }

  /** The sum of the ids of a lane up to this one, modulo 2^64. */
  public long sumOfIds(int lane, long last) throws SQLException {
    return transaction
        .first(
            SUM,
            row -> Objects.requireNonNullElse(row.getBigDecimal(1), BigDecimal.ZERO),
            outbox,
            lane,
            last)
        .orElse(BigDecimal.ZERO)
        .longValue();
  }

  private static List<LaneLease> inOrder(List<LaneLease> leases) {
    return leases.stream().sorted(Comparator.comparing(LaneLease::lane)).toList();
  }

  /** The first rows of each of these lanes, ordered by id; none of a lane that was taken over. */
  private List<Found> found(List<LaneLease> leases, Map<LaneLease, Long> after, int most)
      throws SQLException {
    int lanes = IdList.padded(leases);

    List<Object> values = new ArrayList<>();
    for (int i = 0; i < lanes; i++) {
      LaneLease lease = i < leases.size() ? leases.get(i) : null;
      int lane = lease == null ? OutboxTables.NO_LANE : lease.lane();
      Collections.addAll(values, outbox, outbox, lane, outbox, lane);
      if (!after.isEmpty()) {
        values.add(lease == null ? 0L : after.getOrDefault(lease, 0L));
      }
      values.add(most);
    }
    return ifHeld(leases, ofLanes(after.isEmpty() ? READ : READ_AFTER, lanes), values, Found::of);
  }

  private List<Found> ifHeld(
      List<LaneLease> leases,
      String query,
      List<Object> values,
      Transaction.RowReader<Found> reader)
      throws SQLException {
    long[] epochs = new long[OutboxTables.LANES];
    leases.forEach(lease -> epochs[lease.lane()] = lease.epoch());
    Transaction.RowReader<Optional<Found>> ifHeld =
        row ->
            row.getLong(8) == epochs[row.getInt(4)]
                ? Optional.of(reader.read(row))
                : Optional.empty();
    List<Found> all = new ArrayList<>();
    transaction.list(query, ifHeld, values.toArray()).forEach(row -> row.ifPresent(all::add));
    all.sort(Comparator.comparingLong(Found::id)); // a union need not keep the order of its parts
    return all;
  }

  /** The query for this number of lanes. */
  private String ofLanes(String ofOne, int lanes) {
    String read = byIndex(transaction.dialect(), ofOne);
    return lanes == 1
        ? read
        : String.join(" union all ", Collections.nCopies(lanes, "(" + read + ")"));
  }

  /** A query for rows of a lane, with the outbox and a limit as parameters. */
  static String byIndex(Dialect dialect, String query) {
    return dialect.limit(query.formatted(dialect.leadingEquals("?")));
  }

  /** A query that looks at the first row of each lane {@code l}. */
  static String withFirstRows(Dialect dialect, String query) {
    return query.formatted(
        dialect.limit(OF_LANE.formatted(dialect.leadingEquals("l.outbox")), "1"));
  }

  /** Moves rows of parked keys aside, and returns the others. */
  private List<Found> withoutParked(LaneLease lease, List<Found> all) throws SQLException {
    List<Found> rows = new ArrayList<>();
    List<Found> aside = new ArrayList<>();
    for (Found found : all) {
      List<Found> to = found.parked ? aside : rows;
      to.add(found);
    }
    if (!aside.isEmpty()) {
      putAside(lease, aside, rows.isEmpty());
    }
    return rows;
  }

  /** As many rows as fit into this number of bytes, but at least one. */
  private static List<Found> within(List<Found> rows, long bytes) {
    long size = 0;
    for (int i = 0; i < rows.size(); i++) {
      size += rows.get(i).size;
      if (i > 0 && size > bytes) {
        return rows.subList(0, i);
      }
    }
    return rows;
  }

  /**
   * The messages of rows; without those that another relay has deleted meanwhile. An unreadable row
   * is parked with its key.
   */
  private List<OutboxRow> messages(LaneLease lease, List<Found> rows) throws SQLException {
    List<Long> apart = new ArrayList<>();
    for (Found one : rows) {
      if (one.row == null) {
        apart.add(one.id);
      }
    }
    Map<Long, Decoded> large = large(apart);
    List<OutboxRow> all = new ArrayList<>(rows.size());
    Set<ByteBuffer> stopped = new HashSet<>();
    for (Found one : rows) {
      Decoded decoded = one.row == null ? large.get(one.id) : new Decoded(one.row, "");
      if (decoded == null || (!stopped.isEmpty() && stopped.contains(one.line))) {
        continue;
      }
      if (decoded.row != null) {
        all.add(decoded.row);
      } else {
        stopped.add(one.line);
        new OutboxParking(transaction, outbox).parkUnreadable(lease, one.id, decoded.failure);
      }
    }
    return all;
  }

  private Map<Long, Decoded> large(List<Long> all) throws SQLException {
    Map<Long, Decoded> large = new HashMap<>();
    IdList.list(transaction, LARGE, OutboxRows::decoded, all)
        .forEach(row -> large.put(row.getKey(), row.getValue()));
    return large;
  }

  private static Map.Entry<Long, Decoded> decoded(ResultSet row) throws SQLException {
    long id = row.getLong(1);
    return Map.entry(id, Decoded.of(id, row.getLong(2), row.getBytes(3)));
  }

  /**
   * Checks again under the lock of the lane, since the key may have been unparked meanwhile.
   *
   * @param more whether many rows of parked keys may follow these
   */
  private void putAside(LaneLease lease, List<Found> aside, boolean more) throws SQLException {
    if (!new OutboxLanes(transaction, outbox).isHeld(lease)) {
      return;
    }
    List<Long> ids = aside.stream().map(Found::id).toList();
    List<Optional<Long>> still = IdList.list(transaction, KEYS, OutboxRows::idIfParked, ids);
    if (more) { // without reading their messages
      String next = byIndex(transaction.dialect(), KEYS_AFTER);
      long last = ids.get(ids.size() - 1);
      still.addAll(
          transaction.list(next, OutboxRows::idIfParked, outbox, lease.lane(), last, SWEPT));
    }
    move(still.stream().flatMap(Optional::stream).toList(), OutboxTables.aside(lease.lane()));
  }

  private static Optional<Long> idIfParked(ResultSet row) throws SQLException {
    long id = row.getLong(1);
    return ParkedKeys.isParked(id, row.getString(2)) ? Optional.of(id) : Optional.empty();
  }

  /** Moves rows to another lane. */
  void move(List<Long> ids, int lane) throws SQLException {
    IdList.update(transaction, MOVE, ids, lane);
  }

  /**
   * The rows that still hold the messages that were read from them. A database assigns the id of a
   * row again after a restore, a failover or a truncation.
   *
   * @param read for each lane the ids of messages, by the ids of their rows
   */
  public Map<LaneLease, List<Long>> unchanged(Map<LaneLease, Map<Long, String>> read)
      throws SQLException {
    Map<Long, String> shown =
        messageIds(read.values().stream().flatMap(rows -> rows.keySet().stream()).toList());
    Map<LaneLease, List<Long>> same = new HashMap<>();
    for (var lane : read.entrySet()) {
      List<Long> ids = new ArrayList<>();
      for (var row : lane.getValue().entrySet()) {
        String now = shown.get(row.getKey());
        if (now != null && (now.equals(row.getValue()) || holds(row.getKey(), row.getValue()))) {
          ids.add(row.getKey());
        }
      }
      same.put(lane.getKey(), ids);
    }
    return same;
  }

  /** Reads the message itself, since the column with its id may be truncated. */
  private boolean holds(long id, String messageId) throws SQLException {
    Decoded found = large(List.of(id)).get(id);
    return found != null
        && found.row != null
        && found.row.message().id().orElseThrow().equals(messageId);
  }

  /** Compares the name here, so that the database has no other index to choose. */
  private Map<Long, String> messageIds(List<Long> all) throws SQLException {
    Map<Long, String> messages = new HashMap<>();
    for (Held row : IdList.list(transaction, HELD, Held::of, all)) {
      if (row.outbox.equals(outbox)) {
        messages.put(row.id, row.messageId);
      }
    }
    return messages;
  }

  private record Held(long id, String outbox, String messageId) {
    static Held of(ResultSet row) throws SQLException {
      return new Held(row.getLong(1), row.getString(2), row.getString(3));
    }
  }

  /**
   * Deletes confirmed rows of lanes whose leases are still valid, and keeps copies of them if
   * configured.
   *
   * @return the leases that are no longer valid, whose rows were not changed
   */
  public Set<LaneLease> finish(Map<LaneLease, List<Long>> confirmed, boolean kept)
      throws SQLException {
    Set<LaneLease> held = new OutboxLanes(transaction, outbox).held(confirmed.keySet());
    Set<LaneLease> lost = new HashSet<>();
    List<Long> ids = new ArrayList<>();
    confirmed.forEach(
        (lease, some) -> {
          if (held.contains(lease)) {
            ids.addAll(some);
          } else {
            lost.add(lease);
          }
        });
    if (kept && !ids.isEmpty()) {
      new SentRows(transaction, outbox).file(ids);
    }
    transaction.dialect().deleteByIds(transaction, OutboxTables.ROWS.name(), ids);
    return lost;
  }

  public List<Integer> ready(String relay) throws SQLException {
    return transaction.list(
        withFirstRows(transaction.dialect(), READY), row -> row.getInt(1), outbox, relay);
  }

  public Pending pending() throws SQLException {
    long now = transaction.now();
    Dialect dialect = transaction.dialect();
    long oldest = transaction.number(withFirstRows(dialect, OLDEST), outbox);
    if (oldest == 0 && !new OutboxLanes(transaction, outbox).known()) {
      oldest = transaction.number(dialect.limit(OLDEST_WITHOUT_LANES, "1"), outbox);
    }
    Duration age = oldest == 0 ? Duration.ZERO : Duration.ofMillis(Math.max(0, now - oldest));
    return new Pending(
        count(Pending.MOST_COUNTED), age, (int) transaction.number(COUNT_PARKED, outbox));
  }

  /** How many messages wait, counted up to a limit. */
  public long count(long most) throws SQLException {
    return transaction.count(ROWS, outbox, most);
  }

  /** How many messages wait whose keys are not parked, counted up to a limit. */
  long countUnparked(long most) throws SQLException {
    return transaction.count(ROWS + " and lane >= 0", outbox, most);
  }

  /** How many messages of each topic wait whose keys are not parked. Reads them all. */
  Map<String, Long> countByTopic() throws SQLException {
    Map<String, Long> counts = new LinkedHashMap<>();
    transaction
        .list(BY_TOPIC, row -> Map.entry(row.getString(1), row.getLong(2)), outbox)
        .forEach(topic -> counts.put(topic.getKey(), topic.getValue()));
    return counts;
  }
}
