// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.reconcile;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.engine.store.RowKeyDigest;
import io.bowline.gap.ChainState;
import io.bowline.gap.GapStore;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.jdbc.JdbcGapStore;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * The rows that an outbox and two groups leave behind at 1,000 messages a second. The server
 * generates them, since sending a million messages would take much longer than comparing them.
 */
final class FilledLedgers {
  static final String OUTBOX = "shop";
  static final String TOPIC = "reconciled-orders";

  /** The group that has applied every message. */
  static final String HEALTHY_GROUP = "billing";

  /** The group that has lost every message but the first. */
  static final String LOSING_GROUP = "shipping";

  private static final int ID_CHARS = 36;
  private static final int BODY_BYTES = 200;
  private static final int ROWS_PER_STATEMENT = 50_000;
  private static final String ID = "lpad(concat(seq), " + ID_CHARS + ", '0')";

  private final BenchmarkDatabase database;
  private final boolean isPostgres;
  private final long beganAt = System.currentTimeMillis() - Duration.ofHours(1).toMillis();
  private int messages;

  FilledLedgers(BenchmarkDatabase database) throws SQLException {
    this.database = database;
    this.isPostgres = database.address().startsWith("jdbc:postgresql:");
    database.execute(
        "insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at)"
            + " values (?, 0, '', 0, 0)",
        OUTBOX);
    addInboxRows(LOSING_GROUP, 1, 1);
    saveProgress(LOSING_GROUP, 1);
  }

  /** Adds messages until there are so many. */
  void growTo(int total) throws SQLException {
    while (messages < total) {
      int first = messages + 1;
      messages = Math.min(total, messages + ROWS_PER_STATEMENT);
      addKeptMessages(first, messages);
      addInboxRows(HEALTHY_GROUP, first, messages);
    }
    saveProgress(HEALTHY_GROUP, messages);
    if (isPostgres) {
      database.vacuumAndCheckpoint();
    } else {
      database.execute("analyze table bowline_outbox_sent, bowline_outbox_number, bowline_inbox");
    }
  }

  private void addKeptMessages(int first, int last) throws SQLException {
    database.execute(
        ("insert into bowline_outbox_sent (outbox, lane, line_key, key_number, topic, key_name,"
                + " message_id, message, appended_at, sent_at) select ?, 0, ?, seq, ?,"
                + " concat('customer-', mod(seq, 10000)), %s, ?, ? + seq, ? + seq from %s")
            .formatted(ID, series(first, last)),
        OUTBOX,
        RowKeyDigest.of(TOPIC),
        TOPIC,
        new byte[BODY_BYTES],
        beganAt,
        beganAt);
    database.execute(
        ("insert into bowline_outbox_number (chain_key, lane_number, outbox, message_id, recorded)"
                + " select ?, seq, ?, %s, ? + seq from %s")
            .formatted(ID, series(first, last)),
        RowKeyDigest.of(OUTBOX, TOPIC, 0, OUTBOX, 1),
        OUTBOX,
        beganAt);
  }

  private void addInboxRows(String group, int first, int last) throws SQLException {
    String rowKey =
        isPostgres
            ? "substring(sha256(? || convert_to(%s, 'UTF8')) from 1 for 16)"
            : "unhex(left(sha2(concat(?, %s), 256), 32))";
    database.execute(
        ("insert into bowline_inbox (message_key, group_key, topic, group_name, message_id,"
                + " done_at) select %s, ?, ?, ?, %s, ? + seq from %s")
            .formatted(rowKey.formatted(ID), ID, series(first, last)),
        digestInputBeforeId(group),
        RowKeyDigest.of(group, 2),
        TOPIC,
        group,
        beganAt);
  }

  /** {@link RowKeyDigest} hashes each name after its length. */
  private static byte[] digestInputBeforeId(String group) {
    return ByteBuffer.allocate(3 * Integer.BYTES + TOPIC.length() + group.length())
        .putInt(TOPIC.length())
        .put(TOPIC.getBytes(UTF_8))
        .putInt(group.length())
        .put(group.getBytes(UTF_8))
        .putInt(ID_CHARS)
        .array();
  }

  private String series(int first, int last) {
    return (isPostgres ? "generate_series(%d, %d) as seq" : "seq_%d_to_%d").formatted(first, last);
  }

  private void saveProgress(String group, int finished) {
    GapStore store = JdbcGapStore.in(database.dataSource());
    ChainState chain =
        new ChainState(
            OUTBOX,
            1,
            new ChainState.Extent(1, finished, true),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            ChainState.Counts.NONE);
    if (!store.save(store.claim(new GroupLane(TOPIC, group, 0)), List.of(chain))) {
      throw new IllegalStateException("Another program has claimed the lane of " + group);
    }
  }
}
